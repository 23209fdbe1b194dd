name: Prepare
description: Readies a Rust container for the Makefile, which installs everything else.

inputs:
  cache:
    description: Names the cache of RocksDB's objects. Jobs of one Cargo profile share it.
    required: true

runs:
  using: composite
  steps:
    # The clone belongs to the runner's user, and the container runs as root.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
    # For SeaweedFS, MinIO, cargo-deny and actionlint.
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - uses: actions/cache@v4
      with:
        path: |
          ~/.cache/ccache
          ~/.cache/rakit/rocksdb
        key: rocksdb-${{ inputs.cache }}-${{ hashFiles('Cargo.lock', '.cargo/config.toml', '.ci/bin/c++') }}
        restore-keys: rocksdb-${{ inputs.cache }}-
