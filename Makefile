# The front door of Holdfast. `make help` lists what there is.

SHELL := /bin/bash
.DEFAULT_GOAL := help

# Where SwiftPM builds. Two checkouts of one tree at work need two.
export SCRATCH ?= .build
# Where `make install` puts things. DESTDIR is put in front of every path, for packagers.
PREFIX ?= /usr/local
SYSCONFDIR ?= /etc
DESTDIR ?=
# For `make integration`: markers such as "page" or "not ceph", words of case names, and more options of pytest.
M ?=
K ?=
ARGS ?=
# For `make integration` and `make soak`: the only part to run. scripts/integration.sh lists them.
export PART ?=
# How many labs run side by side.
export LANES ?= 16
# What `make packages` builds. xcp is the RPM for XCP-ng and XenServer, and source the source RPM for EL 9 and 10.
KINDS ?= $(shell packaging/this-release.sh)
# With "no", it packs the programs of the last build.
export COMPILE ?= yes
# The GnuPG key that signs the packages. If it is empty, a key is made and kept in SCRATCH/signing-key.
export SIGNING_KEY ?=

binaries = $(SCRATCH)/release
# Line tables are enough for backtraces. The linker drops unused code only if it need not export it.
release = scripts/swift.sh build $(SCRATCH) --static-swift-stdlib -Xswiftc -gline-tables-only -Xcc -gline-tables-only \
	-Xlinker --no-export-dynamic

.PHONY: help deps build tools demo test test-all integration soak mutants fuzz lint format docs bench install uninstall packages clean

help:  ## Show this list
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | expand -t 13

deps:  ## Install the missing Debian packages for the build
	@scripts/install-deps.sh

build: deps  ## Build the programs that hosts run
	HOLDFAST_SCOPE=shipped $(release)

tools: deps  ## Build those, and also the lab, the simulator and the generator of the reference
	$(release)

demo:  ## Pull the plug and the cables of a pool on this machine; XAPI=1: below a stand-in for XAPI
ifdef XAPI
	@scripts/install-deps.sh --xapi
	@scripts/quick.sh build
	@Tests/Integration/xapi-demo $(SCRATCH)-quick/release
else
	@scripts/install-deps.sh --lab
	@scripts/demo.sh
endif

test:  ## Run the unit tests, a short swarm and one failover in the lab
	@scripts/install-deps.sh --lab
	@scripts/test.sh

test-all: test  ## Run what CI runs: also searches, mutants and more cases (root)
	@scripts/test-more.sh

integration: tools  ## Run the integration cases (root); choose some with M=MARKER or K=NAME
	@scripts/integration.sh "not soak" "$(M)" -k "$(K)" $(ARGS)

soak: tools  ## Run the long storms and other repetitions (root; hours); one part with PART=NAME
	@scripts/integration.sh soak "$(M)" -k "$(K)" $(ARGS)

mutants: deps  ## Break the protocol on purpose, and see that the proof notices
	@scripts/mutants.sh $(SCRATCH)

fuzz: deps  ## Fuzz each decoder of outside bytes for ten minutes
	@scripts/fuzz.sh

lint:  ## Check the Swift, the Python, the shell scripts and the page
	@scripts/install-deps.sh --lint
	@scripts/lint.sh

format:  ## Format the sources in place
	swift format format --in-place --parallel --recursive Sources Tests

docs: tools  ## Print docs/reference/settings.md again, and build the site in SCRATCH/site
	@scripts/install-deps.sh --docs
	$(binaries)/holdfast-reference >docs/reference/settings.md
	@scripts/site.sh $(binaries)

bench: tools  ## Measure the simulator, the idle daemon and a flood of heartbeats
	@Benchmarks/run.sh $(binaries)

install:  ## Install programs, units and manual pages below PREFIX (after make build)
	@scripts/install.sh install $(binaries) "$(DESTDIR)" "$(PREFIX)" "$(SYSCONFDIR)"

uninstall:  ## Remove them again; configuration, keys and state stay
	@scripts/install.sh uninstall $(binaries) "$(DESTDIR)" "$(PREFIX)" "$(SYSCONFDIR)"

packages:  ## Build signed packages for this system (root); for others, KINDS="debian12 debian13 xcp source"
	@packaging/release.sh $(KINDS)

clean:  ## Remove everything that was built
	rm -rf $(SCRATCH) $(SCRATCH)-quick $(SCRATCH)-fuzz $(SCRATCH)-logs
