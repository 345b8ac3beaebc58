# vcn. "make" alone prints the targets.
SHELL := /bin/bash
# raft, memberlist and raft-boltdb share one metrics library only with this tag.
# Everything is compiled alike, so that programs, tests and checks share what is compiled.
# The linker drops information for debuggers, so the compiler need not make it.
GOFLAGS := -buildvcs=false -trimpath -tags=hashicorpmetrics -gcflags=all=-dwarf=false
export GOFLAGS
# The compiler and the checks take a sixth less time when they collect garbage less often.
build build/vcn-init build/vcn-golden build/vcn-lab lint test: export GOGC = 400
WORK := $(shell deploy/work-dir)
# Packages, base trees and images that tests share between runs.
export VCN_CACHE ?= $(WORK)/.cache
GO = $(shell deploy/go-path)
# Only the race detector needs cgo.
export CGO_ENABLED = 0
# "make lint" runs vet once for all packages.
TEST = $(GO) test -vet=off -ldflags=-w
TEST_RACE = CGO_ENABLED=1 $(TEST) -race
# These tests are never taken from Go's cache. The tags that follow take the place of those in GOFLAGS.
TAGGED = -count=1 -timeout $(TIMEOUT) -p 1 -tags=hashicorpmetrics,
BENCHMARK = $(TEST) -run '^$$'
TOOL = GOBIN=$(CURDIR)/build $(GO) install
# packages-with lists the packages that have a test file with a line that matches.
packages-with = $(sort $(patsubst %/,./%,$(dir $(shell grep -rl --include='*_test.go' --exclude-dir=build '$(1)' */))))
VERSION = $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS = -s -w -X vcn/daemon.Version=$(VERSION) -X vcn/cli.Version=$(VERSION)
STATICCHECK = honnef.co/go/tools/cmd/staticcheck@v0.8.2
OASDIFF = github.com/oasdiff/oasdiff@v1.39.0
APIDIFF = golang.org/x/exp/cmd/apidiff@v0.0.0-20261121134650-e1094eeca1b5
# A test that hangs ends after this time and says where. test/all gives it the time that is left.
# Tests that need no root have one that is always the same, or Go would not know them again.
TIMEOUT ?= 80m
# All tests compile together with these.
ALL_TAGS = hashicorpmetrics,standin,rooted,scenarios,lab,labguest,labinstall,labdevices,labxen,clients
UNIT_PKGS = ./...
# Those that have tests as root.
ROOTED_PKGS = $(call packages-with,^//go:build rooted)
# The longest of them, and the others; test-rooted runs ROOT_PKGS.
E2E_PKGS = ./test/e2e
IMAGE_PKGS = ./hostops/images
DRIVER_PKGS = $(filter-out $(E2E_PKGS) $(IMAGE_PKGS),$(ROOTED_PKGS))
ROOT_PKGS = $(ROOTED_PKGS)
# In these, other processes do the work. The race detector does not see them, and has
# enough to see in the tests of images that need no root.
NO_RACE = $(filter $(E2E_PKGS) $(IMAGE_PKGS),$(ROOT_PKGS))
RACE = $(filter-out $(NO_RACE),$(ROOT_PKGS))
# All that DRIVER_PKGS and E2E_PKGS leave: make test-unit 'UNIT_PKGS=$(OTHER_PKGS)'.
OTHER_PKGS = $(filter-out $(DRIVER_PKGS) $(E2E_PKGS),$(patsubst vcn/%,./%,$(shell $(GO) list ./...)))
# Where "make install" puts things; DESTDIR is set in front, for packages.
PREFIX ?= /usr/local
BINDIR = $(PREFIX)/bin
UNITDIR = $(PREFIX)/lib/systemd/system
DEMO_DIR = $(WORK)/.demo
DEMO = build/vcn-demo -dir $(DEMO_DIR)

# No target is a file whose age make could judge: Go knows better what is out of date.
.PHONY: $(shell grep -hoE '^[a-z][a-z/-]*:' $(MAKEFILE_LIST) | tr -d :)

help: ## print the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | expand -t 14

deps: build-deps ## install the Debian packages and the Go that the demo needs
	@deploy/install-deps

test-deps: build-deps
	@deploy/install-deps test

build-deps:
	@deploy/install-deps build

build: build/vcn-init ## build vcnd, vcnctl, vcn-init, vcn-installer and the demo into build/
	$(GO) build -ldflags "$(LDFLAGS)" -o build/ ./daemon/vcnd ./cli/vcnctl
	$(GO) build -ldflags "-s -w -buildid=" -o build/vcn-installer ./daemon/netboot/installer
	$(GO) build -o build/vcn-demo ./test/demo

build/vcn-init: build-deps
	@mkdir -p build
	$(GO) build -ldflags "-s -w -buildid=" -o $@ ./rolls/vcninit

build/vcn-golden: build/vcn-init
	$(GO) build -o $@ ./test/golden

install: ## install vcnd, vcnctl, vcn-init, vcn-installer and the units (DESTDIR, PREFIX=/usr/local)
	@if [ ! -x build/vcnd ] || [ ! -x build/vcnctl ] || [ ! -x build/vcn-init ] || [ ! -x build/vcn-installer ]; then $(MAKE) build; fi
	install -d "$(DESTDIR)$(BINDIR)" "$(DESTDIR)$(UNITDIR)"
	install -m 755 build/vcnd build/vcnctl build/vcn-init build/vcn-installer "$(DESTDIR)$(BINDIR)/"
	@if [ -d build/clients ]; then install -Dm 644 -t "$(DESTDIR)$(PREFIX)/share/vcn/clients" build/clients/*.gz; fi
	@for u in vcnd.service vcnd-target.service; do \
		echo "$(DESTDIR)$(UNITDIR)/$$u"; \
		sed 's|^ExecStart=[^ ]*/vcnd|ExecStart=$(BINDIR)/vcnd|' "deploy/$$u" >"$(DESTDIR)$(UNITDIR)/$$u" && chmod 644 "$(DESTDIR)$(UNITDIR)/$$u" || exit 1; \
	done
	install -Dm 644 -t "$(DESTDIR)$(UNITDIR)/libvirtd.service.d" deploy/libvirtd.service.d/vcn.conf
	@if [ -z "$(DESTDIR)" ] && [ -d /run/systemd/system ]; then systemctl daemon-reload; fi

clients: build-deps ## vcnctl for macOS, Windows and Linux, in build/clients; hosts offer these for download
	@deploy/clients "$(LDFLAGS)"

package: build clients ## a Debian package for hosts and for vcnctl, in build/
	@deploy/package

REPOSITORY ?= build/repository
repository: package ## a signed apt repository with that package: KEY=… names the key (REPOSITORY=build/repository)
	@deploy/repository "$(REPOSITORY)" "$(KEY)"

# One processor installs packages and builds images, while the other compiles.
demo: ## three hosts, one reserved cluster, one job; leaves it running
	@$(MAKE) --no-print-directory -j2 demo-images programs
	@$(DEMO) up

# Images need a part of the code only, so that part comes first. Two go commands at a time would both
# compile what they share.
programs: build/vcn-golden
	@$(MAKE) --no-print-directory -o build/vcn-init build

demo-images: deps build/vcn-golden
	@build/vcn-golden -cache $(DEMO_DIR) slurm

# A demo that runs needs its program to be ended, also after "make clean".
DEMO_IS_THERE = [ -e $(DEMO_DIR)/run ] || [ -e $(DEMO_DIR)/forwarder.pid ] || ls /run/netns/vcndemo-* >/dev/null 2>&1
DEMO_BUILD = if [ ! -x build/vcn-demo ]; then mkdir -p build && $(GO) build -o build/vcn-demo ./test/demo; fi

demo-stop: ## end the demo; leaves nothing but its cache in .demo
	@if $(DEMO_IS_THERE); then $(DEMO_BUILD) && $(DEMO) down; else echo "no demo is running"; fi

demo-purge: ## end the demo and remove its cache too
	@if $(DEMO_IS_THERE); then $(DEMO_BUILD) && $(DEMO) purge; else rm -rf $(DEMO_DIR); fi

# CI ends a run after 90 minutes without a word. This one says before what was under way.
test: build-deps ## everything that CI runs; ends with the time of each part
	@$(GO) build -o build/vcn-batch ./test/batch
	@timeout --foreground -s ALRM 86m build/vcn-batch test/all

# What the parts of "make test" share. See demo about the order.
test-first:
	@$(MAKE) --no-print-directory -j2 test-images test-programs

test-images: test-deps build/vcn-golden
	@build/vcn-golden -cache $(VCN_CACHE) -os debian-12 slurm

test-programs: programs
	@$(MAKE) --no-print-directory -o test-deps build/vcn-lab

# staticcheck has all packages compiled with their tests. After test-unit, COMPILED=-race lets it use what is there.
# oasdiff runs for less than a second, so it is compiled without optimization.
lint: build-deps ## formatting, vet, staticcheck, and whether the API keeps what releases promised
	@set -o pipefail; bad=$$(git ls-files -z '*.go' | xargs -0 -r "$$($(GO) env GOROOT)/bin/gofmt" -l) || exit 1; test -z "$$bad" || { echo "not gofmt-ed: $$bad"; exit 1; }
	$(GO) vet -tags=$(ALL_TAGS) ./...
	@mkdir -p build
	$(TOOL) $(STATICCHECK)
	$(if $(COMPILED),CGO_ENABLED=1 GOFLAGS="$(GOFLAGS) $(COMPILED)") build/staticcheck -tags $(ALL_TAGS) ./...
	$(TOOL) -ldflags=-w -gcflags='github.com/...=-dwarf=false -N -l' -gcflags='go.yaml.in/...=-dwarf=false -N -l' $(OASDIFF)
	@for old in daemon/httpapi/testdata/released/*.json; do echo "$$old against docs/openapi.json"; build/oasdiff breaking --fail-on ERR $$old docs/openapi.json || exit 1; done
	$(TOOL) -ldflags=-w $(APIDIFF)
	APIDIFF=build/apidiff PATH="$$($(GO) env GOROOT)/bin:$$PATH" test/apidiff/run

# A test whose name ends in _NoRace is long, and one goroutine does most of its work. The race detector finds nothing
# there that it does not find in shorter tests, and takes ten times as long. test-world runs those of test/world.
NO_RACE_TESTS = _NoRace$$
NO_RACE_TEST_PKGS = $(filter-out ./test/world,$(call packages-with,^func Test.*_NoRace))

test-unit: test-deps ## tests that need no root
	$(TEST_RACE) -timeout 40m -skip '$(NO_RACE_TESTS)' $(UNIT_PKGS)
	$(TEST) -timeout 40m -run '$(NO_RACE_TESTS)' $(NO_RACE_TEST_PKGS)
	$(TEST) -timeout 40m -run TestLoginsLeaveNothing ./hostops/iscsi/targetd # many more than with -race

# The seeds are the commit's, so that each commit plays worlds that nobody has played before.
WORLDS ?= 2500
test-world: build-deps ## simulated clusters with faults, in virtual time
	$(TEST) -count=1 -timeout $(TIMEOUT) -v ./test/world -worlds $(WORLDS)

test-rooted: test-deps build ## tests with real links, guests and disks; as root
	$(if $(RACE),$(TEST_RACE) $(TAGGED)rooted $(RACE))
	$(if $(NO_RACE),$(TEST) $(TAGGED)rooted -v $(NO_RACE))

# Their images have compilers, MPI and Python. To build and copy them takes longer than CI has.
SCENARIOS ?= TestDebian13|TestOwnImage|TestFarm|TestClass|TestCourse|TestAppliances|TestRolls|TestThirtyWorkers|TestAWorkerThatHangs|TestDataOutlivesHosts|TestWorkersFollowTheQueue|TestIdleClusterIsParked
scenarios: TIMEOUT = 4h
scenarios: build test-images ## the farm, the class, a course in a browser, a cluster of several appliances, an imported image, each roll on each system, large clusters, data that outlives hosts, and elastic and idle clusters, with real guests; not a part of "make test"; as root
	$(TEST) $(TAGGED)rooted,scenarios -run '$(SCENARIOS)' -v ./test/e2e
	$(TEST) $(TAGGED)rooted,scenarios -run 'TestDebiansFullKernel|TestNVIDIA|OfAThousand' -v ./hostops/images
	$(TEST) $(TAGGED)scenarios -run TestListsSuitEverybody ./daemon/webui

test-long: WORLDS = 10000
test-long: test-world scenarios lab-guest lab-live lab-install lab-devices lab-xen upgrade-first test-clients ## all tests that are no part of "make test"; as root

test-clients: clients ## vcnctl for Windows under wine, and for arm64 under qemu-user
	@deploy/install-deps clients
	$(TEST) $(TAGGED)clients -run TestProgramsOf -v ./cli

upgrade-first: test-deps build ## hosts are upgraded from the first release; "make test" begins at the last one; as root
	$(TEST) $(TAGGED)rooted -v ./test/upgrade -from d7e2db0

build/vcn-lab: test-deps
	@mkdir -p build
	$(GO) build -ldflags "-s -w" -o build/vcn-labd ./test/lab/labd
	$(GO) build -o build/vcn-lab ./test/lab/vcnlab

lab: build build/vcn-lab ## tests on a kernel with 802.1Q, LVM, LIO, in QEMU; as root
	@test/lab/run

lab-guest: build build/vcn-lab ## a reserved cluster on two such hosts, one of Debian 13 and one of 12, installed as by an operator; not a part of "make test"; as root
	$(TEST) $(TAGGED)labguest -v ./test/labguest

lab-live: build build/vcn-lab ## the same with Debian 13 on both, so that a node migrates live; not a part of "make test"; as root
	$(TEST) $(TAGGED)labguest -run TestLabGuest -v ./test/labguest -b debian-13

lab-devices: build build/vcn-lab ## two projects get the same devices through VFIO, one after the other; not a part of "make test"; as root
	$(TEST) $(TAGGED)labguest,labdevices -run TestLabDevices -v ./test/labguest

lab-xen: TIMEOUT = 2h
lab-xen: build build/vcn-lab ## the drivers' suites under Xen, and clusters on a host with QEMU and one with Xen; not a part of "make test"; as root
	$(TEST) $(TAGGED)labguest,labxen -run TestLabXen -v ./test/labguest

# The image of hosts takes minutes to build, and a machine as long to boot twice: more than CI has.
lab-install: build build/vcn-lab ## the same, and the second host installs itself over the network; not a part of "make test"; as root
	$(TEST) $(TAGGED)labguest,labinstall -v ./test/labguest -installs

# Benchmarks that need no root, those that do, and those of the whole, with guests.
BENCH = ./api/recur ./cluster ./daemon/control ./daemon/httpapi ./daemon/webui ./cli/simulate ./fsm ./hostops/restic ./placement ./rolls ./test/bench
BENCH_ROOTED = ./hostops/volume ./hostops/netlink ./hostops/iscsi/targetd
BENCH_CALENDAR = Calendar|WhenRefused

# These take longer than all others: a calendar of 10 000 hosts, and the same month played by
# more policies. BENCH_SKIP=none measures them, too.
BENCH_SKIP ?= Calendar/hosts=10000|MonthOfABusyCentre/w

bench: build test-images ## speed and memory, each beside a peer or the physical limit; as root
	$(BENCHMARK) -bench '$(BENCH_CALENDAR)' -skip '$(BENCH_SKIP)' -benchmem -timeout 30m ./daemon/control
	$(BENCHMARK) -bench . -skip '$(BENCH_CALENDAR)|$(BENCH_SKIP)' -benchmem -benchtime 0.1s $(BENCH)
	$(BENCHMARK) $(TAGGED)rooted -bench . -skip Reserve -benchmem -benchtime 1x $(BENCH_ROOTED) ./test/bench
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench Move -benchtime 1x ./test/e2e

# They build some thirty images, and boot two clusters for each roll. ROLLS=slurm,oar measures only those.
bench-rolls: deps build ## what each roll adds to images and boots, and five rolls in one image; as root
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench '$(if $(ROLLS),RollsAdd,Rolls)' -benchtime 1x ./test/bench -rolls '$(ROLLS)'

DIR ?= /var/tmp
bench-node: ## processor, memory, disk and network of a worker beside those of this host (PEER=ADDRESS DIR=… FLAGS=…); on a host of your own
	@test/bench/node '$(PEER)' '$(DIR)' $(FLAGS)

# Hosts are real, and nodes are stand-ins. All of it takes an hour and a quarter.
SIZES ?= 25:100,25:1000,100:1000
SPREAD ?= 4,40
QUIET ?= 10,100
bench-size: TIMEOUT = 3h
bench-size: build test-images ## large clusters (SIZES=HOSTS:NODES,…), an image for many hosts (SPREAD=HOSTS,…), and many hosts at rest (QUIET=HOSTS,…); as root
	$(GO) build -tags=hashicorpmetrics,standin -o build/standin/ ./daemon/vcnd
	cp build/vcnctl build/vcn-init build/standin/
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench '$(if $(SIZES),Size,none)|$(if $(SPREAD),Spread,none)|$(if $(QUIET),Quiet,none)' -benchtime 1x ./test/bench -sizes '$(SIZES)' -spread '$(SPREAD)' -quiet '$(QUIET)'

test-bench: test-deps build test-images ## the benchmarks of "make bench", once at their smallest size; as root
	$(BENCHMARK) -timeout $(TIMEOUT) -short -bench . -benchtime 1x $(BENCH)
	$(BENCHMARK) $(TAGGED)rooted -short -bench . -benchtime 1x $(BENCH_ROOTED)
	$(BENCHMARK) $(TAGGED)rooted -short -bench 'Idle|Provision' -benchtime 1x ./test/bench

clean: ## remove what was built
	rm -rf build

update: test-deps ## write anew what is generated: references in docs, docs/openapi.json, golden files
	$(TEST) -count=1 ./cli ./daemon/httpapi ./fsm ./rolls ./hostops/libvirt ./test/reference -update
