# The front door of Holdfast. `make help` lists what there is.

SHELL := /bin/bash
.DEFAULT_GOAL := help

# Where SwiftPM builds. Two checkouts of one tree at work need two.
export SCRATCH ?= .build
# Where `make install` puts things. DESTDIR is put in front of every path, for packagers.
PREFIX ?= /usr/local
SYSCONFDIR ?= /etc
DESTDIR ?=
# How many random faults `make storm` plays, and from which seed; an empty seed lets the lab draw and print one.
FAULTS ?= 50
SEED ?=
# Which seeds `make swarm` plays in the simulator, and for how many simulated hours each.
SEEDS ?= 1..100
HOURS ?= 2
# The programs that go into the packages. If this names a folder with ready programs, nothing is compiled.
BINARIES ?=
# The GnuPG key that signs the apt repository. If it is empty, a key is made and kept in SCRATCH/apt-key.
APT_KEY ?=
# Which cases `make test-recovery` plays; all if empty.
CASES ?=

swift_build := swift build --scratch-path $(SCRATCH)
release_build := $(swift_build) -c release --static-swift-stdlib
binaries = $(SCRATCH)/release
packaged = $(or $(BINARIES),$(binaries))

.PHONY: help deps build debug demo demo-xapi test-xapi xcp-bundle test test-all test-monitoring test-libvirt mutants exhaust lint format storm bench matrix swarm test-vm install uninstall clean
.PHONY: test-changes test-stalls
.PHONY: deb rpm apt-repo test-packages
.PHONY: test-recovery
.PHONY: test-page

help:  ## Say what each target does
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | expand -t 15
	@echo
	@echo "Settings: SCRATCH=$(SCRATCH) PREFIX=$(PREFIX) SYSCONFDIR=$(SYSCONFDIR) DESTDIR=$(DESTDIR) FAULTS=$(FAULTS) SEED=$(SEED)"

deps:  ## Install the missing Debian packages for the build and the lab (apt, with sudo where not root)
	@scripts/install-deps.sh

build: deps  ## Build everything for release
	$(release_build)

debug: deps  ## Build everything for debugging, with the tests
	$(swift_build) --build-tests

demo: deps  ## Pull the plug, the storage cable and the network cable of a pool on this machine
	@scripts/demo.sh

demo-xapi:  ## The same with two hosts below a stand-in for XCP-ng's XAPI (root)
	@scripts/install-deps.sh --xapi
	@scripts/quick.sh build
	@Tests/Integration/xapi-demo $(SCRATCH)-quick/release

xcp-bundle: build  ## Build the RPM for XCP-ng and XenServer, in SCRATCH/xcp
	@scripts/install-deps.sh --xapi
	@packaging/xcp/build.sh $(binaries) $(SCRATCH)/xcp

test-xapi: xcp-bundle  ## Test that bundle on Xen, and below a stand-in for XAPI: all cases, then FAULTS random faults (root)
	packaging/xcp/test.sh $(SCRATCH)/xcp
	scripts/install-vm-deps.sh --xen
	scripts/install-deps.sh --servers
	scripts/xapi/xen.py $(SCRATCH)/xcp/tree
	HOLDFAST_BUNDLE=$(SCRATCH)/xcp/tree scripts/xapi/cases.py $(binaries)
	HOLDFAST_BUNDLE=$(SCRATCH)/xcp/tree scripts/xapi/storm.py $(binaries) --faults $(FAULTS) --seed $(or $(SEED),1)

.PHONY: test-rehearsal
test-rehearsal: deps  ## Give 20 faults to a rehearsing and an armed lab and compare them, then hold the drills (root)
	@scripts/quick.sh build
	scripts/lab-rehearsal.py $(SCRATCH)-quick/release faults
	scripts/lab-rehearsal.py $(SCRATCH)-quick/release switches
	scripts/lab-rehearsal.py $(SCRATCH)-quick/release drills

test: deps  ## Run the unit tests, a short swarm and one storm in the lab
	@scripts/test.sh

test-all: test  ## Run the long tests as well: real servers, libvirt, real kernels, searches, mutants
	@scripts/install-deps.sh --servers
	@scripts/install-deps.sh --xapi
	@scripts/test-more.sh

test-libvirt:  ## Test the libvirt driver on real libvirtds with QEMU guests, also under faults (root)
	@scripts/install-deps.sh --servers
	scripts/quick.sh test --no-parallel --filter HypervisorLibvirtTests
	@scripts/install-vm-deps.sh --short
	scripts/guests/cases.py $(SCRATCH)-quick/release
	scripts/guests/storm.py $(SCRATCH)-quick/release

test-recovery: build  ## Test fence agents, early starts and NFS locks, and print the table of recovery times (root)
	@scripts/install-deps.sh --servers
	@scripts/install-deps.sh --recovery
	@scripts/install-vm-deps.sh --short
	@test -x $(SCRATCH)/sushy/bin/sushy-emulator || \
		{ python3 -m venv $(SCRATCH)/sushy && $(SCRATCH)/sushy/bin/pip install --quiet sushy-tools==2.2.0; }
	HOLDFAST_SUSHY_PYTHON=$(abspath $(SCRATCH))/sushy/bin/python scripts/recovery/cases.py $(binaries) $(CASES)

test-page:  ## Drive the Cockpit page in Chromium against the lab, and test the support bundle under sos (root)
	@scripts/install-deps.sh --page
	scripts/quick.sh build
	scripts/page/cases.py $(SCRATCH)-quick/release
	scripts/page/support.py $(SCRATCH)-quick/release

test-changes: deps  ## Make pools from bare hosts in the lab, and change them under random faults (root)
	@scripts/install-deps.sh --gluster
	@scripts/quick.sh build
	scripts/changes/cases.py $(SCRATCH)-quick/release

test-stalls:  ## Let deaths stall the storage: ten times each on iSCSI and NFS, and once on a real GlusterFS (root)
	@scripts/install-deps.sh --servers
	@scripts/install-deps.sh --gluster
	@scripts/quick.sh build
	scripts/changes/cases.py $(SCRATCH)-quick/release gluster
	printf '%s\n' iscsi nfs | xargs -P 2 -I KIND bash -o pipefail -c '$(SCRATCH)-quick/release/holdfast-lab outages \
		--id stallKIND --statefile KIND --profile default --kind death --timed --seconds 30 70 110 30 70 110 30 70 110 30 | sed -u "s/^/KIND /"'

test-vm: build  ## Prove fencing on real kernels in virtual machines, and the units under systemd (root)
	@scripts/install-deps.sh --servers
	@scripts/test-vm.sh $(binaries)

mutants: deps  ## Break the protocol on purpose, one clause at a time, and see that the proof notices
	@scripts/mutants.sh $(SCRATCH)

exhaust: build  ## Search every interleaving within bounds: rules for leases, and whole engines (minutes, up to 5 GiB)
	@$(binaries)/holdfast-sim exhaust

lint:  ## Check the formatting and the documentation comments (changes nothing)
	swift format lint --strict --parallel --recursive Sources Tests

format:  ## Format the sources in place
	swift format format --in-place --parallel --recursive Sources Tests

storm: build  ## Play FAULTS random faults from SEED against a pool of three hosts (root)
	@scripts/storm.sh $(binaries) $(FAULTS) $(SEED)

test-monitoring: build  ## Test metrics and alerts against Prometheus, Alertmanager and a mail server (root)
	scripts/monitoring/cases.py $(binaries)

bench: build  ## Measure the simulator, the idle cost of the daemon and the heartbeat flood
	@Benchmarks/run.sh $(binaries)

matrix: build  ## Play the fault matrix in the simulator and print it beside xhad's
	@$(binaries)/holdfast-sim matrix

swarm: build  ## Play random faults in the simulator: seeds SEEDS, each for HOURS of simulated time
	@$(binaries)/holdfast-sim swarm --seeds $(SEEDS) --hosts 2..5 --hours $(HOURS)

install:  ## Install binaries, units, sample configuration, completions and manual pages (after make build)
	@scripts/install.sh install $(binaries) "$(DESTDIR)" "$(PREFIX)" "$(SYSCONFDIR)"

uninstall:  ## Remove what make install installed; configuration, keys and state stay
	@scripts/install.sh uninstall $(binaries) "$(DESTDIR)" "$(PREFIX)" "$(SYSCONFDIR)"

deb: $(if $(BINARIES),,build)  ## Build the Debian packages for this machine's Debian release, in SCRATCH/deb
	@scripts/install-deps.sh --packages
	@packaging/build.sh deb $(packaged) $(SCRATCH)/deb

rpm: $(if $(BINARIES),,build)  ## Build the RPM packages with this machine's libraries, in SCRATCH/rpm
	@scripts/install-deps.sh --packages
	@packaging/build.sh rpm $(packaged) $(SCRATCH)/rpm

apt-repo: deb  ## Make a signed apt repository of the Debian packages, in SCRATCH/apt
	@packaging/apt-repo.sh $(SCRATCH)/deb $(SCRATCH)/apt $(APT_KEY)

test-packages: apt-repo rpm  ## Check the packages, then install, upgrade and remove them on three container hosts (root)
	@scripts/install-deps.sh --package-tests
	packaging/lint.sh $(SCRATCH)/deb $(SCRATCH)/rpm
	scripts/package-test.sh $(SCRATCH)/apt

clean:  ## Remove everything that was built
	rm -rf $(SCRATCH) $(SCRATCH)-quick $(SCRATCH)-mutants
