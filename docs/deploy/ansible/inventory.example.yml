# Copy it and change the names. Ansible's control node keeps the authority in `cluster_dir`.
nodes:
  vars:
    ansible_user: root
    # The release that a new node gets, and the folder with its Debian package.
    rakit_release: 0.6.0
    rakit_packages: "{{ inventory_dir }}"
    # Made by install.yml where it does not exist yet; keep a copy of its folder ca in a safe.
    cluster_name: pemilu
    cluster_dir: "{{ inventory_dir }}/cluster"
    admin_password_file: "{{ inventory_dir }}/admin.password"
  hosts:
    # `number` counts from 1 and never changes; the host's name is the one that nodes and officers use.
    # In several data centres, give every host a site: {number: 1, site: jakarta} (docs/operating/sites.md).
    node-1: {number: 1}
    node-2: {number: 2}
    node-3: {number: 3}
