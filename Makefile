# vcn. "make" alone prints the targets.
SHELL := /bin/bash
# raft, memberlist and raft-boltdb share one metrics library only with this tag.
# Everything is compiled alike, so that programs, tests and checks share what is compiled.
# The linker drops information for debuggers, so the compiler need not make it.
GOFLAGS := -buildvcs=false -trimpath -tags=hashicorpmetrics -gcflags=all=-dwarf=false
export GOFLAGS
# The compiler and the checks take a sixth less time when they collect garbage less often.
build guest-programs build/vcn-golden build/vcn-lab lint check test test-system: export GOGC = 400
WORK := $(shell deploy/work-dir)
# Packages, base trees and images that tests share between runs.
export VCN_CACHE ?= $(WORK)/.cache
GO = $(shell deploy/go-path)
# Only the race detector needs cgo.
export CGO_ENABLED = 0
COMMIT = $(shell git describe --always --dirty --exclude '*' 2>/dev/null)
VERSION = $(shell deploy/version)$(addprefix +,$(COMMIT))
LDFLAGS = -s -w -X vcn/daemon.Version=$(VERSION) -X vcn/cli.Version=$(VERSION)
# Where "make install" puts things; DESTDIR is set in front, for packages.
PREFIX ?= /usr/local
BINDIR = $(PREFIX)/bin
UNITDIR = $(PREFIX)/lib/systemd/system
DEMO_DIR = $(WORK)/.demo
DEMO = build/vcn-demo -dir $(DEMO_DIR)

help:
	@awk -F ':.*## ' '/^##@ / {print "\n" substr($$0, 5)} /^[a-zA-Z][a-z%0-9-]*:.*## / {sub(/%/, "NAME", $$1); printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

##@ Build and install

deps: build-deps ## install the Debian packages and the Go that the demo needs
	@deploy/install-deps

unit-deps: build-deps
	@deploy/install-deps unit

# After unit-deps, because two runs of apt cannot overlap.
test-deps: unit-deps
	@deploy/install-deps test

build-deps:
	@deploy/install-deps build

build: guest-programs ## build vcnd, vcnctl, vcn-init, vcn-guest, vcn-installer, vcn-measure and the demo into build/
	$(GO) build -ldflags "$(LDFLAGS)" -o build/ ./daemon/vcnd ./cli/vcnctl
	$(GO) build -ldflags "-s -w -buildid=" -o build/vcn-installer ./daemon/netboot/installer
	$(GO) build -ldflags "-s -w -buildid=" -o build/vcn-measure ./daemon/hostcheck/measure
	$(GO) build -o build/vcn-demo ./test/demo

# Their digests are part of each image's, so they have neither a version nor a build ID.
guest-programs: build-deps
	@mkdir -p build
	$(GO) build -ldflags "-s -w -buildid=" -o build/vcn-init ./rolls/vcninit
	$(GO) build -ldflags "-s -w -buildid=" -o build/vcn-guest ./rolls/vcnguest

build/vcn-golden: guest-programs
	$(GO) build -o $@ ./test/golden

INSTALLED = $(addprefix build/,vcnd vcnctl vcn-init vcn-guest vcn-installer vcn-measure)
install: ## install vcnd, vcnctl, vcn-init, vcn-guest, vcn-installer, vcn-measure and the units (DESTDIR, PREFIX=/usr/local)
	@for program in $(INSTALLED); do [ -x $$program ] || exec $(MAKE) build; done
	install -d "$(DESTDIR)$(BINDIR)" "$(DESTDIR)$(UNITDIR)"
	install -m 755 $(INSTALLED) "$(DESTDIR)$(BINDIR)/"
	@if [ -d build/clients ]; then install -Dm 644 -t "$(DESTDIR)$(PREFIX)/share/vcn/clients" build/clients/*.gz; fi
	@if [ -d build/manual ]; then cd build && find manual -type f -exec install -Dm 644 {} "$(abspath $(DESTDIR)$(PREFIX))/share/vcn/{}" ';'; fi
	@for u in vcnd.service vcnd-target.service; do \
		echo "$(DESTDIR)$(UNITDIR)/$$u"; \
		sed 's|^ExecStart=[^ ]*/vcnd|ExecStart=$(BINDIR)/vcnd|' "deploy/$$u" >"$(DESTDIR)$(UNITDIR)/$$u" && chmod 644 "$(DESTDIR)$(UNITDIR)/$$u" || exit 1; \
	done
	install -Dm 644 -t "$(DESTDIR)$(UNITDIR)/libvirtd.service.d" deploy/libvirtd.service.d/vcn.conf
	install -Dm 644 -t "$(DESTDIR)/etc/apparmor.d/abstractions/libvirt-qemu.d" deploy/apparmor/vcn
	install -Dm 644 -t "$(DESTDIR)/etc/needrestart/conf.d" deploy/needrestart/vcn.conf
	@if [ -z "$(DESTDIR)" ] && [ -d /run/systemd/system ]; then systemctl daemon-reload; fi

clients: build-deps ## vcnctl for macOS, Windows and Linux, in build/clients; hosts offer these for download
	@deploy/clients "$(LDFLAGS)"

docs: build-deps ## the manual as a site with a search, in build/manual; hosts serve it
	@deploy/install-deps docs
	@deploy/manual/build

package: build clients docs ## a Debian package for hosts and for vcnctl, in build/
	@deploy/package

REPOSITORY ?= build/repository
repository: package ## a signed apt repository with that package: KEY=… names the key (REPOSITORY=build/repository)
	@deploy/repository "$(REPOSITORY)" "$(KEY)"

clean: ## remove what was built
	rm -rf build

##@ Try it (as root)

# One processor installs packages and builds images, while the other compiles.
demo: ## three hosts, one reserved cluster, one job; leaves it running
	@$(MAKE) --no-print-directory -j2 demo-images programs
	@$(DEMO) up

# Images need a part of the code only, so that part comes first. Two go commands at a time would both
# compile what they share.
programs: build/vcn-golden
	@$(MAKE) --no-print-directory -o guest-programs build

demo-images: deps build/vcn-golden
	@build/vcn-golden -cache $(DEMO_DIR) slurm

# A demo that runs needs its program to be ended, also after "make clean".
DEMO_IS_THERE = [ -e $(DEMO_DIR)/run ] || [ -e $(DEMO_DIR)/forwarder.pid ] || ls /run/netns/vcndemo-* >/dev/null 2>&1
DEMO_BUILD = if [ ! -x build/vcn-demo ]; then mkdir -p build && $(GO) build -o build/vcn-demo ./test/demo; fi

demo-stop: ## end the demo; leaves nothing but its cache in .demo
	@if $(DEMO_IS_THERE); then $(DEMO_BUILD) && $(DEMO) down; else echo "no demo is running"; fi

demo-purge: ## end the demo and remove its cache too
	@if $(DEMO_IS_THERE); then $(DEMO_BUILD) && $(DEMO) purge; else rm -rf $(DEMO_DIR); fi

include test/tiers.mk test/long.mk test/bench.mk

# No target is a file whose age make could judge: Go knows better what is out of date.
.PHONY: $(shell grep -hoE '^[a-z][a-z0-9/-]*:' $(MAKEFILE_LIST) | tr -d :)
