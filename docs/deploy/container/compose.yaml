# Three nodes on one machine, to try the image. For a real count each node is on a machine and a disk of its own.
#
#   umask 077; openssl rand -base64 18 >admin.password
#   docker run --rm --user "$(id -u)" --volume "$PWD:/cluster" --workdir /cluster rakit:0.6.0 \
#     init --cluster-dir cluster --nodes 3 --host node-1 --host node-2 --host node-3 --admin-password-file admin.password
#   chown -R 10001:10001 cluster/node-*
#   docker compose --file docs/deploy/container/compose.yaml --project-directory . up --detach
#   docker compose --project-name rakit exec node-1 rakit status --ops http://127.0.0.1:8083
#
# One node after the other is changed like this: the others go on, and `exec` waits until it has handed over.
#
#   docker compose --project-name rakit exec node-1 rakit node drain 1 --ops http://127.0.0.1:8083
#   docker compose --file docs/deploy/container/compose.yaml --project-directory . up --detach --no-deps --wait node-1
name: rakit

x-node: &node
  image: rakit:0.6.0
  build:
    context: .
    dockerfile: docs/deploy/container/Dockerfile
  # Also after a power cut. An engine cannot tell a crash from a refusal (exit codes 2 and 5): a node that keeps restarting
  # says why in the last line of its log.
  restart: unless-stopped
  init: false
  stop_grace_period: 60s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 2g
  pids_limit: 512
  ulimits:
    nofile: 65536
  environment:
    # No scanner here: no photo is taken in.
    RAKIT_SCANNER_ADDRESS: ""
    # The node waits up to a day for its disk, the clock and its ports.
    RAKIT_WAIT_S: "86400"
    LANG: en_US.UTF-8

services:
  node-1:
    <<: *node
    hostname: node-1
    volumes: ["./cluster/node-1:/var/lib/rakit"]
    ports: ["8080:8080", "8081:8081"]
  node-2:
    <<: *node
    hostname: node-2
    volumes: ["./cluster/node-2:/var/lib/rakit"]
    ports: ["8090:8080", "8091:8081"]
  node-3:
    <<: *node
    hostname: node-3
    volumes: ["./cluster/node-3:/var/lib/rakit"]
    ports: ["8100:8080", "8101:8081"]
