#!/bin/bash
# usage: postgres.sh FOLDER PORT SECONDS CLIENTS FORM
#
# Runs a primary and two standbys on PORT and the two ports after it. A commit waits for the flush of one standby, and
# clients use TLS. Prints forms a second for two loads: form and request key only, then also the five sums above it.
set -euo pipefail

folder=$1 port=$2 seconds=$3 clients=$4 form=$5
versions=(/usr/lib/postgresql/*/bin)
programs=${versions[-1]}
as_owner=()
cd "$folder"
# PostgreSQL refuses to run as root.
if [ "$(id -u)" = 0 ]; then
    chown postgres .
    as_owner=(setpriv --reuid=postgres --regid=postgres --clear-groups)
fi

run() { "${as_owner[@]}" env HOME="$folder" PATH="$programs:$PATH" PGHOST=127.0.0.1 PGPORT="$port" PGDATABASE=postgres "$@"; }
start() { run pg_ctl --pgdata "$1" --options "-p $((port + $1))" --log "$1.log" --wait start >/dev/null; }
stop_all() { for server in 2 1 0; do run pg_ctl --pgdata $server --mode immediate stop >/dev/null 2>&1 || true; done; }
trap stop_all EXIT

run initdb --pgdata 0 --auth trust --no-locale >/dev/null
run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bench -keyout 0/server.key -out 0/server.crt 2>/dev/null
cat >>0/postgresql.conf <<'SETTINGS'
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
ssl = on
shared_buffers = 512MB
max_wal_size = 4GB
synchronous_standby_names = 'ANY 1 (*)'
SETTINGS
start 0
for standby in 1 2; do
    run pg_basebackup --pgdata $standby --write-recovery-conf --checkpoint fast
    start $standby
done

run psql --quiet --set ON_ERROR_STOP=1 <<SQL
create table forms (station bigint primary key, form jsonb not null);
create table requests (key uuid primary key, station bigint not null);
create table sums (regions int, region int, first bigint, second bigint, third bigint, forms int, primary key (regions, region));
create function report(station bigint, levels int[]) returns void language plpgsql as \$\$
declare
    size int;
begin
    insert into requests values (gen_random_uuid(), station);
    insert into forms values (station, '$form');
    foreach size in array levels loop
        update sums set first = first + 100, second = second + 60, third = third + 20, forms = forms + 1
        where regions = size and region = station % size;
    end loop;
end \$\$;
insert into sums select size, generate_series(0, size - 1), 0, 0, 0, 0 from unnest(array[20000, 1667, 120, 10, 1]) size;
SQL

for levels in '' 20000,1667,120,10,1; do
    printf '%s\n' '\set station random(1, 9000000000000000)' "select report(:station, '{$levels}');" >load.sql
    run PGSSLMODE=require pgbench --no-vacuum --protocol prepared --client "$clients" --time "$seconds" --file load.sql |
        awk '/^tps/ { print $3 }'
done
