# Another release on all nodes, one by one, under load; the same command goes on where it stopped.
#   ansible-playbook --inventory inventory.yml --extra-vars rakit_release=0.7.0 rollout.yml
# The packages of both releases lie in `rakit_packages`. Nodes that run from the archive change to the package first:
# docs/operating/upgrade.md. The order, the checks and the waiting are those of `rakit rollout`, which restarts a node when the
# others are sound and not because it is next in a list.
- name: One node after the other
  hosts: nodes
  gather_facts: false
  run_once: true
  vars:
    # A tunnel to each ops listener, which is on loopback: 8083, 8183 and so on on the control node.
    first_port: 8083
    hook: >-
      scp -q "{{ rakit_packages }}/rakit_${RAKIT_RELEASE}_amd64.deb" "{{ ansible_user }}@$RAKIT_HOST:/tmp/" &&
      ssh "{{ ansible_user }}@$RAKIT_HOST"
      "apt-get install --yes --allow-downgrades -o DPkg::Lock::Timeout=60 /tmp/rakit_${RAKIT_RELEASE}_amd64.deb &&
      systemctl restart rakit.service"
  tasks:
    - name: Roll out
      delegate_to: localhost
      ansible.builtin.shell:
        executable: /bin/bash
        cmd: |
          set -euo pipefail
          tunnels=()
          trap 'kill "${tunnels[@]}"' EXIT
          words=()
          port={{ first_port }}
          for node in {{ ansible_play_hosts_all | join(' ') }}; do
              ssh -N -o ExitOnForwardFailure=yes -L "$port:127.0.0.1:8083" "{{ ansible_user }}@$node" >/dev/null 2>&1 &
              tunnels+=($!)
              words+=(--ops "http://127.0.0.1:$port")
              port=$((port + 100))
          done
          for attempt in {1..30}; do
              rakit cluster check "${words[@]}" && break
              sleep 1
          done
          rakit rollout --apply --release {{ rakit_release }} "${words[@]}" \
              --state {{ inventory_dir }}/rakit-rollout.json --restart {{ hook | quote }}
      register: rolled
      changed_when: "'restarting' in rolled.stdout + rolled.stderr"
