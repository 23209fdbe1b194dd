name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]

permissions:
  contents: read

concurrency:
  group: ${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # Nothing is compiled twice here, and the runner's disk is small.
  CARGO_INCREMENTAL: 0

jobs:
  make:
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: rust:1.95.0-bookworm
      # The fault tests make network namespaces, cgroups and loop devices. The image's test uses the runner's Docker.
      options: --init --privileged
      volumes:
        - /dev:/dev
        - /usr/bin/docker:/usr/bin/docker
        - /usr/libexec/docker/cli-plugins:/usr/libexec/docker/cli-plugins
    env:
      RAKIT_REQUIRE_SERVERS: 1
    strategy:
      fail-fast: false
      matrix:
        command:
          - tests/newcomer/demo
          - make check
          - make servers test
          - make acceptance
          - make long ARGS="--partition count:1/2"
          - make long ARGS="--partition count:2/2"
          - make shake
    steps:
      - uses: actions/checkout@v4
        with:
          # Released versions are built from their commits.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
        with:
          cache: dev
      - run: ${{ matrix.command }}

  # Another distribution, an ordinary user, no Makefile and no server.
  cargo:
    name: plain cargo
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      # Any value replaces the flags of .cargo/config.toml.
      RUSTFLAGS: -Dwarnings
    steps:
      - uses: actions/checkout@v4
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends cmake libclang-dev nasm
      - run: rustup toolchain install
      - run: cargo test --workspace --locked
      - run: cargo test --package node-verify --locked
      - run: cargo clippy --locked

  package:
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The program then runs on Debian 12 and later.
    container: rust:1.95.0-bookworm
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/prepare
        with:
          cache: production
      - run: make release
      - name: The tag names the program's version
        run: test "$(target/production/rakit --version)" = "rakit ${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: target/dist
          if-no-files-found: error

  publish:
    needs: [make, cargo, package]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
      - run: sha256sum --check SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md in the archive." ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
