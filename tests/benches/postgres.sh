#!/bin/bash
# usage: postgres.sh FOLDER PORT writes SECONDS CLIENTS FORM
#        postgres.sh FOLDER PORT copy REGIONS FORMS
#
# Runs a primary and two standbys on PORT and the two ports after it. A commit waits for the flush of one standby, and
# clients may use TLS. Then runs one of the functions at the end.
set -euo pipefail

folder=$1 port=$2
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

# Prints forms a second for two loads: form and request key only, then also the five sums above it.
writes() {
    local seconds=$1 clients=$2 form=$3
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
}

timed() {
    local TIMEFORMAT=%R
    { time run psql --quiet --set ON_ERROR_STOP=1 "${@/#/--command=}" >/dev/null 2>&3; } 3>&2 2>&1
}

# Prints the seconds of loading a table of forms with a history and sums, and then those of exporting it with names.
copy() {
    local columns sums='' names='' column digits
    IFS=, read -ra columns <"$2"
    columns=("${columns[@]:1}")
    for column in "${columns[@]}"; do sums+=", sum($column) $column"; done
    for digits in 2 4 6 10; do names+=" join regions r$digits on r$digits.kode = left(kode_tps, $digits)"; done
    timed "create table forms (kode_tps text primary key $(printf ', %s int' "${columns[@]}"))" \
        'create table history (key uuid primary key, at timestamptz, like forms)' \
        'create table regions (kode text primary key, tingkat int, induk text, nama text, a int, b int, c int, d int)' \
        '\copy regions from pstdin csv header' <"$1" >/dev/null
    timed begin '\copy forms from pstdin csv header' 'insert into history select gen_random_uuid(), now(), * from forms' \
        "create table sums as select left(kode_tps, d) region, count(*) $sums from forms, unnest(array[0, 2, 4, 6, 10]) d group by 1" \
        commit <"$2"
    timed "copy (select r2.nama, r4.nama, r6.nama, r10.nama, f.* from forms f $names order by kode_tps) to stdout csv"
}

"${@:3}"
