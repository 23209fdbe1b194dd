# One recipe for each thing a developer does; CI runs these and nothing else.
#
# Plain cargo builds the same files in the same directory. The demo and the tests use the profile `dev`, packages and benchmarks
# `production` (docs/developing/testing.md).

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

export CARGO_TARGET_DIR ?= $(CURDIR)/target
ifneq ($(words $(CARGO_TARGET_DIR)),1)
$(error jemalloc cannot be built in a path with spaces: set CARGO_TARGET_DIR to a folder without them)
endif
# Its `c++` compiles RocksDB in a fraction of the time.
export PATH := $(CURDIR)/.ci/bin:$(PATH)
# Any RUSTFLAGS replaces the flags of .cargo/config.toml, which the simulations and the package need. The user's flags win.
ifneq ($(origin RUSTFLAGS),undefined)
own_flags := --cfg tokio_unstable $(if $(filter x86_64,$(shell uname -m)),-Ctarget-cpu=x86-64-v2 -Ctarget-feature=+pclmulqdq)
override RUSTFLAGS := $(if $(findstring $(own_flags),$(RUSTFLAGS)),,$(own_flags) )$(RUSTFLAGS)
export RUSTFLAGS
endif

bin := $(CARGO_TARGET_DIR)/debug
production := $(CARGO_TARGET_DIR)/production
# The compilers run faster with huge pages, which many kernels give only on request. Tests and the demo must not inherit this.
huge_pages := MALLOC_CONF=thp:always GLIBC_TUNABLES=glibc.malloc.hugetlb=1
cargo := $(huge_pages) cargo
cargo_flags := --workspace --locked
nextest := cargo nextest run $(cargo_flags) --tests
# `no` builds the package's program without the optimiser's counts.
PGO ?= yes
# The previous release: nodes of it run beside those of what is here, and are upgraded from and to it.
previous = $(shell awk -F '"' '/^version *=/ { version = $$2 } END { print version }' tests/releases.toml)
other = $(CARGO_TARGET_DIR)/releases/$(previous)/rakit
# The output of all tests (.config/nextest.toml), and its lines about what this machine lacks.
report := target/nextest/ci/junit.xml
skipped = { grep -ohs 'SKIPPED[^<]*' $(report) || true; } | sed "s/&quot;/\"/g; s/&apos;/'/g; s/&gt;/>/g; s/&lt;/</g; s/&amp;/\&/g" | sort -u
# A small machine gets two slots for each core, because most tests often wait. Busy tests take two (.config/nextest.toml).
# Larger ones keep nextest's default, which respects a container's quota.
slots = NEXTEST_TEST_THREADS=$${NEXTEST_TEST_THREADS:-$$(cores=$$(nproc); ((cores <= 4)) && echo $$((2 * cores)) || echo num-cpus)}
run_tests = @rm -f $(report); code=0; $(slots) $(nextest) --profile ci --run-ignored all $(1) || code=$$?; $(skipped); exit $$code
# An injected bug must be detected: any other end is a failure.
noticed = if $(1); then exit 1; else [ $$? = 1 ]; fi

.PHONY: help setup compilers runner servers command package-program optimised build build-tests demo install pictures unit test \
	acceptance sample long check lint fmt clippy javascript tidy deny doc bench pgo simulate shake chaos soak doctor fuzz contract release releases

help: ## what there is
	@awk -F ':.*## ' '/^[a-z]+:.*## / { printf "make %-10s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

setup: ## install everything that tests and benchmarks need (Debian packages, cargo tools)
	.ci/setup quick test check javascript acceptance long measure

compilers:
	@.ci/setup compile

runner:
	@.ci/setup test

servers:
	@.ci/setup acceptance

command: compilers
	$(cargo) build --locked --package rakit

package-program: compilers
	$(huge_pages) .ci/pgo build $(CARGO_TARGET_DIR) $(PGO)

# The node is the package's program. The others measure or disturb it.
optimised: package-program ## compile every program with the profile `production`, for measuring
	$(cargo) build --profile production $(cargo_flags) --bin rakit-bench --bin rakit-chaos

build: compilers ## compile every program
	$(cargo) build $(cargo_flags) --bins

# One call for programs and tests, so that no core waits for the last program.
build-tests: compilers
	$(cargo) build $(cargo_flags) --bins --tests

demo: command ## three nodes on this machine and the count of 2024 arriving; ARGS="--nodes 5 --speed 10"
	exec $(bin)/rakit demo $(ARGS)

install: compilers ## build the optimised program and install it in cargo's bin folder; ARGS="--root DIR"
	$(cargo) install --locked --path node $(ARGS)

pictures: build servers ## renew the manual's pictures from a demo
	node tests/browser/pictures.mjs $(bin)/rakit docs/pictures

# A filter chooses the crate: `--package` would select other features and compile the libraries again.
unit: runner ## unit tests; CRATE=api runs those of one crate
	$(nextest) -E 'package($(or $(CRATE),*)) - binary_id(tests::it)' $(ARGS)

test: runner build-tests ## every crate: unit tests, simulation, old data and real clusters; needs no root, server or browser
	$(call run_tests,$(ARGS))

acceptance_tests := binary_id(tests::it) - default() - group(long) - test(/^tidy::/) | test(::script_of_the_)
# The screens, the front door, the installation, and some tests for each other kind of server.
sampled := test(/^(api_page|deploying|entry_app|public_name|publish|raw_requests|site)::/) | test(::script_of_the_) \
	| test(/^(log::go_client|metrics::exposition|operators::first_election|proxies::nginx|sms::gateway)::/) \
	| test(/^photos::(bucket_contract|shared|withdrawal)::/)

acceptance: build-tests releases servers ## tests with browsers, proxies, scanner, object store, systemd, SMS and the last release
	$(call run_tests,--ignore-default-filter -E '$(acceptance_tests)' $(ARGS))

sample: build-tests servers ## the part of `make acceptance` that `.ci/run` has time for
	$(call run_tests,--ignore-default-filter -E '($(acceptance_tests)) & ($(sampled))' $(ARGS))

long: build-tests releases servers ## the longest tests; ARGS="--partition count:1/2"
	@.ci/setup long
	$(call run_tests,--ignore-default-filter -E 'group(long)' $(ARGS))

check: lint doc ## everything about the code that is not a test of what it does

lint: fmt clippy javascript tidy deny

fmt:
	cargo fmt --all --check

clippy: compilers
	$(cargo) clippy $(cargo_flags) --all-targets -- -D warnings
	$(cargo) clippy --locked -p store --no-default-features --lib -- -D warnings

javascript:
	@.ci/setup javascript
	node tests/lint/check.mjs

tidy: runner
	$(nextest) --no-fail-fast --status-level fail -E 'package(tests) & test(/^tidy::/)'

deny:
	@.ci/setup check
	cargo deny --log-level warn check licenses bans sources

doc: compilers
	RUSTDOCFLAGS="-D warnings" $(cargo) doc $(cargo_flags) --no-deps --quiet
	cargo test $(cargo_flags) --doc --quiet

# The load generator is optimised too, or it would measure itself.
bench: package-program ## writes beside etcd and PostgreSQL, public pages beside nginx, the disk; ARGS="--rounds 3"
	@.ci/setup acceptance measure
	$(cargo) build --profile production $(cargo_flags) --bin rakit-bench
	$(production)/rakit-bench $(ARGS)

pgo: build ## renew the counts that guide the optimiser of `make release`
	@.ci/setup acceptance measure pgo
	.ci/pgo train $(CARGO_TARGET_DIR)

# A sweep of 20 seeds or more fails unless it covers every kind of fault. Fresh seeds could miss one by chance, so there are
# fewer of them.
simulate: build
	$(bin)/rakit-chaos sim --sweep 50 --seconds 20
	$(bin)/rakit-chaos sim --sweep 16 --seconds 20 --seed $$(date +%s)

# The part of `make chaos` that the workflow repeats on every change. Where the machine refuses a fault, the run says SKIPPED and
# ends with 4.
shake: build simulate servers ## 50 fixed and 16 fresh simulated runs, and four minutes of faults on real processes
	$(bin)/rakit-chaos soak --runs 4 --seconds 60 --simulated 0 --nodes 3 --no-latency-limits $(addprefix --scenario ,kills hosts disks mixed) $(ARGS) || [ $$? = 4 ]

# These enforce latency limits, so they run the `production` program. The released version is built as for tests.
chaos soak: bin := $(production)

chaos: optimised releases ## every fault on real processes and 300 simulated runs, two hours; ARGS="--seed 2 --dir DIR"
	@.ci/setup measure
	$(MAKE) acceptance ARGS=releases::
	$(bin)/rakit-chaos crash --rounds 200 $(ARGS)
	$(bin)/rakit-chaos crash --rounds 5 --fault hang-leader $(ARGS)
	$(bin)/rakit-chaos crash --rounds 3 --fault pause-leader $(ARGS)
	$(bin)/rakit-chaos crash --rounds 6 --fault fill-one $(ARGS)
	$(bin)/rakit-chaos crash --rounds 20 --fault fail-flush $(ARGS)
	$(call noticed,$(bin)/rakit-chaos crash --rounds 4 --fault cut-all --inject no-flush $(ARGS))
	$(bin)/rakit-chaos members
	$(bin)/rakit-chaos snapshot
	$(bin)/rakit-chaos snapshot --megabytes 256 --cuts 3
	$(bin)/rakit-chaos snapshot --megabytes 256 --cuts 3 --round-trip-ms 60
	$(bin)/rakit-chaos backup
	$(bin)/rakit-chaos bad-entry
	for options in '--nodes 3' '--nodes 5' --bucket --sites; do $(bin)/rakit-chaos drill $$options || exit 1; done
	$(bin)/rakit-chaos distance --seconds 60
	$(bin)/rakit-chaos live bucket --seconds 180
	$(bin)/rakit-chaos log
	$(bin)/rakit-chaos sms $(ARGS)
	for bug in wiped-directory new-key swapped-numbers kept-outbox stolen-secret; do $(call noticed,$(bin)/rakit-chaos sms --messages 2000 --inject $$bug $(ARGS)) || exit 1; done
	$(bin)/rakit-chaos flood
	$(bin)/rakit-chaos gaps --compare-etcd
	$(bin)/rakit-chaos soak --runs 11 --seconds 60 --simulated 0 --nodes 3 --other $(other) $(addprefix --scenario ,kills survivors pauses partitions hosts bad-lines hand-overs disks operators upgrades interruptions) || [ $$? = 4 ]
	$(bin)/rakit-chaos soak --runs 2 --seconds 120 --simulated 0 --nodes 5 --other $(other) $(addprefix --scenario ,upgrades interruptions) || [ $$? = 4 ]
	$(bin)/rakit-chaos live side-by-side --seconds 600 --other $(other) || [ $$? = 4 ]
	for nodes in 3 5; do $(bin)/rakit-chaos live mixed --nodes $$nodes --seconds 180 --report $(CARGO_TARGET_DIR)/chaos/mixed-$$nodes || [ $$? = 4 ]; done
	for bug in blind-scanner lost-photo shared-attempt forgotten-attempt unsent-sign-out borrowed-name lost-step lost-line double-line old-event other-event wrong-find torn-file mixed-file skipped-form wrong-sirekap; do $(call noticed,$(bin)/rakit-chaos live hand-overs --seconds 10 --no-latency-limits --inject $$bug) || exit 1; done
	$(call noticed,$(bin)/rakit-chaos live survivors --seconds 10 --no-latency-limits --inject young-survivor)
	$(call noticed,$(bin)/rakit-chaos live upgrades --seconds 10 --no-latency-limits --inject closed-ports)
	$(call noticed,$(bin)/rakit-chaos live interruptions --seconds 10 --no-latency-limits --fault 'roll-out interrupted' --inject forgotten-round)
	$(call noticed,$(bin)/rakit-chaos live side-by-side --seconds 10 --no-latency-limits --other $(other) --inject other-state)
	$(bin)/rakit-chaos sim --sweep 200
	$(bin)/rakit-chaos sim --sweep 100 --distances
	$(bin)/rakit-chaos sim --sweep 200 --rollback --seconds 20
	$(bin)/rakit-chaos sim --sweep 50 --twice --seconds 20
	$(bin)/rakit-chaos sim --injected-bugs --seconds 40

soak: optimised releases servers ## all faults again and again until stopped; ARGS="--minutes 600 --report DIR"
	$(bin)/rakit-chaos soak --other $(other) $(ARGS)

# Reads bytes as everything that is stored, sent or handed in; docs/developing/testing.md says what is covered.
fuzz: compilers ## each fuzz target for so long, two at a time; SECONDS=300 ARGS="api_photos store_rows"
	@.ci/setup fuzz
	.ci/fuzz $(or $(SECONDS),300) $(ARGS)

contract: build ## asks a running API all that its description allows, and more; SECONDS=100
	@.ci/setup contract
	.ci/contract $(or $(SECONDS),100)

release: package-program ## binary, archive, Debian package and checksums in target/dist; PGO=no builds without the optimiser's counts
	@.ci/setup release
	.ci/release $(production) $(CARGO_TARGET_DIR)/dist

releases: compilers ## build the previous release from its commit
	$(huge_pages) .ci/releases $(CARGO_TARGET_DIR) $(previous)

doctor: build servers ## what fault injection this machine allows
	$(bin)/rakit-chaos doctor $(ARGS)
