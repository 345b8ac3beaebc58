##@ Parts of test-long (as root)

LONG_PARTS = test-race-all test-drivers test-builder test-oracle test-bench lab fresh-worlds fresh-seeds $(call tests-of,$(SCENARIO_FILES)) \
	lab-first-site lab-guest lab-live lab-install lab-devices lab-gpu lab-server lab-reboot lab-encrypt lab-xen upgrade-0.1 upgrade-0.5 test-clients
LAB_GUESTS = -v $(call only,./test/labguest)

test-race-all: unit-deps ## all unit tests under the race detector, but those named …_NoRace
	$(TEST_RACE) $(CACHED)programs -skip '_NoRace$$' $(call only,$(RACE))

test-rooted: test-first ## the stories, test-hosts, and the next two
	@$(PARTS) -j 3 $(STORIES) test-hosts test-drivers test-builder

test-drivers: test-deps build ## the drivers, with real links, disks, libvirt and Ceph
	$(TEST_RACE) $(TAGGED)programs,rooted $(call in-files,$(filter-out test/% hostops/images/%,$(ROOTED_FILES)))

# Other processes do the work here. The race detector would not see them.
test-builder: test-images ## images are built, imported and booted
	@mkdir -p $(VCN_CACHE)/builder && cp -alf $(VCN_CACHE)/images/[0-9a-f]* $(VCN_CACHE)/builder/
	$(TEST) $(TAGGED)programs,rooted -v $(call in-files,$(filter hostops/images/%,$(ROOTED_FILES)))

test-oracle: ## the worlds find planted mistakes, and reach each task of the leader
	$(TEST) $(TAGGED)oracle $(call in-files,$(ORACLE_FILES))

build/vcn-lab: test-deps
	@mkdir -p build
	$(GO) build -ldflags "-s -w" -o build/vcn-labd ./test/lab/labd
	$(GO) build -o build/vcn-lab ./test/lab/vcnlab

lab: build build/vcn-lab ## the drivers on a kernel with 802.1Q, LVM and LIO, in QEMU
	@test/lab/run $(PKGS)

fresh-worlds: WORLDS = 10000
fresh-worlds: ## simulated clusters that nobody has played (WORLDS=10000); needs no root
	$(TEST) -count=1 -timeout $(TIMEOUT) -v $(call only,./test/world) -fresh -worlds $(WORLDS) $(WORLD_FLAGS)

fresh-seeds: test-deps ## the random unit tests with new seeds
	RAPID_SEED=0 $(TEST) $(TAGGED)programs $(call only,$(call packages-of,$(call files-with,"vcn/test/seed"$$)))

# Their images have compilers, MPI and Python. To build and copy them takes longer than CI has.
scenarios: test-first ## each test with the tag scenarios: farm, class, course, each roll, 30 workers … (SCENARIOS=REGEXP chooses)
ifdef SCENARIOS
	$(TEST) $(TAGGED)programs,browser,rooted,scenarios -v -run '$(SCENARIOS)' $(call packages-of,$(SCENARIO_FILES))
else
	@$(PARTS) $(call tests-of,$(SCENARIO_FILES))
endif

TestRolls TestDebian12 TestResearchersPrograms TestDailyWorkInABrowser TestBiologistPlotsInR: TIMEOUT = 3h

TestFirstVisitInFirefox: firefox-deps
firefox-deps: test-deps
	@deploy/install-deps firefox

TestManualAnswersUsersQuestions: docs

TestMonitoring: monitoring-deps
monitoring-deps: test-deps docs
	@deploy/install-deps monitoring

TestKernelsServeOnlyTheirAccount TestKernelsStartInEachWay: jupyter-deps
jupyter-deps: test-deps
	@deploy/install-deps jupyter

lab-first-site: TIMEOUT = 2h
lab-first-site: build build/vcn-lab ## three servers with Debian 13 follow the tutorial; the user is outside their network
	$(TEST) $(TAGGED)labguest,labfirstsite -run TestLabFirstSite $(LAB_GUESTS)

lab-guest: build build/vcn-lab ## a cluster on two lab machines, of Debian 13 and 12, installed as by an operator
	$(TEST) $(TAGGED)labguest $(LAB_GUESTS)

lab-live: build build/vcn-lab ## lab-guest with Debian 13 on both, and a live migration
	$(TEST) $(TAGGED)labguest -run TestLabGuest $(LAB_GUESTS) -b debian-13

lab-install: build build/vcn-lab ## lab-guest with a host that installs itself over the network
	$(TEST) $(TAGGED)labguest,labinstall $(LAB_GUESTS) -installs

lab-devices: build build/vcn-lab ## two projects get the same devices through VFIO, one after the other
	$(TEST) $(TAGGED)labguest,labdevices -run TestLabDevices $(LAB_GUESTS)

lab-gpu: TIMEOUT = 3h
lab-gpu: build build/vcn-lab ## the catalogue's entry for GPUs boots, and its notebook gets a device
	$(TEST) $(TAGGED)labguest,labdevices -run TestLabGPUBlueprint $(LAB_GUESTS)

lab-server: TIMEOUT = 2h
lab-server: build build/vcn-lab ## each kind of domain starts on Debian 12 and 13 with AppArmor and two NUMA nodes
	$(TEST) $(TAGGED)labguest,labserver -run TestLabServer $(LAB_GUESTS)

lab-reboot: TIMEOUT = 2h
lab-reboot: build build/vcn-lab ## an installed host reboots under a cluster: by systemctl, and by vcnctl under jobs
	$(TEST) $(TAGGED)labguest,labreboot -run TestLabReboot $(LAB_GUESTS)

lab-encrypt: build build/vcn-lab ## a new host and one in use get LUKS and Clevis by the how-to; their raw disks are searched
	@deploy/install-deps tang
	$(TEST) $(TAGGED)labguest,labencrypt -run TestLabEncrypt $(LAB_GUESTS)

lab-xen: TIMEOUT = 2h
lab-xen: build build/vcn-lab ## the drivers' suites under Xen, and clusters on a host with QEMU and one with Xen
	$(TEST) $(TAGGED)labguest,labxen -run TestLabXen $(LAB_GUESTS)

upgrade-%: test-deps build ## all daemons of an older release restart together under a job, as in upgrade-0.5
	$(TEST) $(TAGGED)rooted -v ./test/upgrade -from $*

test-clients: clients ## vcnctl for Windows under wine, and for arm64 under qemu-user
	@deploy/install-deps clients
	$(TEST) $(TAGGED)programs,clients -run TestProgramsOf -v ./cli
