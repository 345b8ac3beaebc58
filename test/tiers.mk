# "make vet" runs vet once for all packages.
TEST = $(GO) test -vet=off -ldflags=-w
TEST_RACE = CGO_ENABLED=1 $(TEST) -race
# The tags that follow take the place of those in GOFLAGS.
TAGS = -tags=hashicorpmetrics,
# A test that hangs ends after this time and says where.
TIMEOUT ?= 80m
# These tests are never taken from Go's cache.
TAGGED = -count=1 -timeout $(TIMEOUT) -p 1 $(TAGS)
# Go knows a test again only if its timeout is the same.
CACHED = -timeout 40m $(TAGS)
TOOL = GOBIN=$(CURDIR)/build $(GO) install
STATICCHECK = honnef.co/go/tools/cmd/staticcheck@v0.8.2
OASDIFF = github.com/oasdiff/oasdiff@v1.46.0
GOVULNCHECK = golang.org/x/vuln/cmd/govulncheck@v1.11.0
# All tests compile together with these.
ALL_TAGS = hashicorpmetrics,standin,programs,oracle,browser,rooted,scenarios,lab,labguest,labinstall,labdevices,labserver,labreboot,labencrypt,labfirstsite,labxen,clients

# Tests are found in their files, so that a new one cannot be forgotten.
SOURCES = $(filter-out build,$(patsubst %/,%,$(wildcard */)))
files-with = $(sort $(shell grep -rlE --include='*_test.go' '$(1)' $(SOURCES)))
packages-of = $(sort $(patsubst %/,./%,$(dir $(1))))
tests-of = $(filter-out TestMain,$(shell grep -hoE '^func Test\w+' $(1) /dev/null | cut -c6-))
# only gives "go test" its packages. PKGS and RUN narrow a part: make test-unit PKGS=./fsm RUN=TestSnapshot
only = $(if $(RUN),-run '$(RUN)') $(or $(PKGS),$(1))
# exactly is a pattern that matches these names of tests.
exactly = '^($(subst $() ,|,$(1)))$$'
# in-files gives "go test" the tests of some files, and no others of their packages.
in-files = -run $(call exactly,$(call tests-of,$(1))) $(call only,$(call packages-of,$(1)))
SCENARIO_FILES = $(call files-with,^//go:build .*scenarios)
ROOTED_FILES = $(filter-out $(SCENARIO_FILES),$(call files-with,^//go:build .*rooted))
BROWSER_FILES = $(filter-out $(SCENARIO_FILES),$(call files-with,^//go:build .*browser))
# Those of stories_test.go take longest.
STORIES = $(call tests-of,test/e2e/stories_test.go $(filter-out %/stories_test.go,$(filter test/e2e/%,$(ROOTED_FILES))))
FIRST_STORY = TestClusterOutlivesItsLeader
ORACLE_FILES = $(call files-with,^//go:build oracle)

PARTS = build/vcn-batch test/all

##@ Test

check: test-runner ## before each commit: quick tests, generated files, gofmt, vet; needs Go alone
	@$(PARTS) -x test-quick vet

test: build-deps ## the unit tests, some simulated clusters and a real one; as root
	@$(MAKE) --no-print-directory -j2 slurm-images programs
	@$(MAKE) --no-print-directory test-runner
	@$(PARTS) -j 2 test-unit $(FIRST_STORY)

# The parts of the first line keep all processors busy, and would starve the guests of the second.
test-system: test-first ## the rest of CI: lint, race detector, long simulations, more worlds, other stories, the upgrade, browser; as root
	@$(PARTS) -j 2 test-race lint test-world test-simulations
	@$(PARTS) -j 3 test-hosts $(filter-out $(FIRST_STORY),$(STORIES)) test-browser

test-long: test-first ## fresh seeds, scenarios and the labs; hours; as root
	@$(PARTS) $(LONG_PARTS)

# In no tier: it needs the network, and its result changes without a commit. It judges the go that is first on PATH.
VULNDB ?= https://vuln.go.dev
vulncheck: build-deps ## known vulnerabilities that the code reaches, in Go and in modules (VULNDB=https://vuln.go.dev)
	$(TOOL) -ldflags=-w $(GOVULNCHECK)
	PATH="$$($(GO) env GOROOT)/bin:$$PATH" build/govulncheck -db $(VULNDB) -show version ./...

Test%: test-deps build test-images ## one story or scenario; "make list-stories" has the names
	$(if $(STORY_FILE),,$(error there is no story or scenario $@: see "make list-stories"))
	$(TEST) $(TAGGED)programs,browser,rooted,scenarios -v -run '^$@$$' $(call only,$(call packages-of,$(STORY_FILE)))
STORY_FILE = $(filter $(ROOTED_FILES) $(SCENARIO_FILES),$(call files-with,^func $@\b))

list-stories:
	@printf '%s\n' $(STORIES) $(call tests-of,$(SCENARIO_FILES))

update: unit-deps ## write anew what is generated: references in docs, docs/openapi.json, golden files
	$(TEST) -count=1 $(TAGS)programs ./api/event ./cli ./daemon/httpapi ./fsm ./rolls ./hostops/libvirt ./test/reference -update

test-runner:
	@$(GO) build -o build/vcn-batch ./test/batch
	@$(GO) build -o build/vcn-failures ./test/failures

# What the parts share. See demo about the order.
test-first:
	@$(MAKE) --no-print-directory -j2 test-images test-programs

# The demo has built the same images.
slurm-images: unit-deps build/vcn-golden
	@if [ ! -e $(VCN_CACHE) ] && [ -d $(DEMO_DIR)/images ]; then \
		mkdir -p $(VCN_CACHE)/images && cp -a $(DEMO_DIR)/cache $(VCN_CACHE)/ && cp -a $(DEMO_DIR)/images/[0-9a-f]* $(VCN_CACHE)/images/ || rm -rf $(VCN_CACHE); fi
	@build/vcn-golden -cache $(VCN_CACHE) slurm

test-images: test-deps slurm-images
	@build/vcn-golden -cache $(VCN_CACHE) -rolls test/e2e/testdata slurm,no-aslr

test-programs: programs
	@$(MAKE) --no-print-directory -o test-deps build/vcn-lab test-runner

##@ Parts of check and test (PKGS=./fsm and RUN=TestName narrow a part)

test-quick: ## tests without a build tag, but those named …_Slow and …_NoRace
	$(TEST) -skip '_(Slow|NoRace)$$' $(call only,./...)

vet: ## gofmt, and vet with all build tags
	@bad=$$("$$($(GO) env GOROOT)/bin/gofmt" -l $(SOURCES)) || exit 1; test -z "$$bad" || { echo "not gofmt-ed: $$bad"; exit 1; }
	$(GO) vet -tags=$(ALL_TAGS) ./...

test-unit: unit-deps ## the unit tests, also those with the tag programs, and the first worlds; not those named …_NoRace
	$(TEST) $(CACHED)programs -skip '_NoRace$$' $(call only,./...)

##@ Parts of test-system (as root)

# oasdiff runs for less than a second, so it is compiled without optimization.
lint: build-deps vet ## vet, staticcheck, shellcheck, and whether the API keeps what the last release promised
	@deploy/install-deps lint
	test/shellcheck/run
	$(TOOL) $(STATICCHECK)
	build/staticcheck -tags $(ALL_TAGS) ./...
	$(TOOL) -ldflags=-w -gcflags='github.com/...=-dwarf=false -N -l' -gcflags='go.yaml.in/...=-dwarf=false -N -l' $(OASDIFF)
	build/oasdiff breaking --fail-on ERR $(wildcard daemon/httpapi/testdata/released/*.json) docs/openapi.json

# A test whose name ends in _NoRace is long, and one goroutine does most of its work. The race detector finds nothing
# there that it does not find in shorter tests, and takes ten times as long. test/structure only reads the sources.
RACE = $(filter-out vcn/test/structure,$(shell $(GO) list $(TAGS)programs ./...))
# These take minutes under the race detector, so only test-race-all has them. test-browser runs the pages under it.
RACE_LONG = vcn/cli vcn/cli/treecopy vcn/daemon/webui vcn/rolls vcn/test/world
test-race: unit-deps ## the quick unit tests of the concurrent packages, under the race detector
	$(TEST_RACE) $(CACHED)programs -skip '_(Slow|NoRace)$$' $(call only,$(filter-out $(RACE_LONG),$(RACE)))

test-simulations: unit-deps ## the unit tests named …_NoRace: weeks and years of a site, and each route with each token
	$(TEST) $(CACHED)programs -run '_NoRace$$' $(call only,$(call packages-of,$(call files-with,^func Test\w+_NoRace\b)))

# test-unit plays the first 20 seeds, and runs the tests that do not depend on the number of worlds.
WORLDS ?= 1000
test-world: ## more simulated clusters with faults, from fixed seeds (WORLDS=1000); needs no root
	$(TEST) -count=1 -timeout $(TIMEOUT) -v -run '^TestA?World' $(call only,./test/world) -first 21 -worlds $(WORLDS) $(if $(filter 1000,$(WORLDS)),-commands) $(WORLD_FLAGS)

# Other processes do the work here. The race detector would not see them.
test-hosts: build test-images ## real hosts: the upgrade from the last release, bad days, vcnd dev
	build/vcn-golden -cache $(VCN_CACHE) -os debian-12 slurm
	$(TEST) $(TAGGED)rooted $(call in-files,$(filter-out test/e2e/%,$(filter test/%,$(ROOTED_FILES))))

# Chromium drops its requests, also those to localhost, whenever a link or an address of its network namespace changes.
OWN_NETWORK = -exec "unshare --net sh -c 'ip link set lo up && exec \"\$$@\"' sh"

test-browser: test-deps ## the pages in Chromium
	$(TEST_RACE) -timeout $(TIMEOUT) $(TAGS)programs,browser $(OWN_NETWORK) $(call in-files,$(BROWSER_FILES))

pictures: test-deps ## take the manual's pictures anew, from the pages of a full site
	$(TEST) $(TAGGED)programs,browser,scenarios $(OWN_NETWORK) ./daemon/webui -run TestPicturesOfTheManual -pictures $(CURDIR)/docs
