##@ Benchmarks

BENCHMARK = $(TEST) $(TAGS)programs -run '^$$'

# Benchmarks that need no root, those that do, and those of the whole, with guests.
BENCH = ./api/recur ./cluster ./daemon/agent ./daemon/control ./daemon/httpapi ./daemon/transfer ./daemon/webui ./cli/simulate ./fsm ./hostops/restic ./placement ./rolls ./test/bench
BENCH_ROOTED = ./hostops/volume ./hostops/netlink ./hostops/iscsi/targetd
BENCH_CALENDAR = Calendar|WhenRefused

# These take longer than all others: a calendar of 10 000 hosts, and the same month played by
# more policies. BENCH_SKIP=none measures them, too.
BENCH_SKIP ?= Calendar/hosts=10000|MonthOfABusyCentre/w

bench: build test-images ## speed and memory, each beside a peer or the physical limit; as root
	$(BENCHMARK) -bench '$(BENCH_CALENDAR)' -skip '$(BENCH_SKIP)' -benchmem -timeout 30m ./daemon/control
	$(BENCHMARK) -bench . -skip '$(BENCH_CALENDAR)|$(BENCH_SKIP)' -benchmem -benchtime 0.1s $(BENCH)
	$(BENCHMARK) -bench . -benchtime 1x -timeout 30m ./test/breadth
	$(BENCHMARK) -bench RunOfSmallFiles -benchtime 5x ./cli
	$(BENCHMARK) $(TAGGED)rooted -bench . -skip Reserve -benchmem -benchtime 1x $(BENCH_ROOTED) ./test/bench
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench ChangedBackup -benchtime 1x ./hostops/rbd
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench '^Benchmark(Nodes|Scratch|FirstUse|Home|Autoscaling)$$' -benchtime 1x ./test/bench
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench 'Move|ClosedFrontend' -benchtime 1x ./test/e2e
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench 'Share|Run$$' -benchtime 3x ./test/e2e

# They build some thirty images, and boot two clusters for each roll. ROLLS=slurm,oar measures only those.
bench-rolls: deps build ## what each roll adds to images and boots, and five rolls in one image; as root
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench '$(if $(ROLLS),RollsAdd,Rolls)' -benchtime 1x ./test/bench -rolls '$(ROLLS)'

VCNCTL ?= vcnctl
bench-node: ## processor, memory, disk and network of a worker, and the link between two, beside those of their hosts (HOSTS=… FLAGS=…); on a site of your own
	$(VCNCTL) host check $(or $(HOSTS),--all) $(FLAGS)

# Hosts are real, and nodes are stand-ins. All of it takes an hour and a quarter.
SIZES ?= 25:100,25:1000,100:1000
SPREAD ?= 4,40
QUIET ?= 20,200
QUIET_FOR ?= 10m
bench-size: TIMEOUT = 3h
bench-size: build test-images ## large clusters (SIZES=HOSTS:NODES,…), an image for many hosts (SPREAD=HOSTS,…), and many hosts that start and rest (QUIET=HOSTS,… QUIET_FOR=10m); as root
	$(GO) build -tags=hashicorpmetrics,standin -o build/standin/ ./daemon/vcnd
	cp build/vcnctl build/vcn-init build/vcn-guest build/standin/
	$(BENCHMARK) $(TAGGED)rooted,scenarios -bench '$(if $(SIZES),Size,none)|$(if $(SPREAD),Spread,none)|$(if $(QUIET),Quiet,none)' -benchtime 1x ./test/bench -sizes '$(SIZES)' -spread '$(SPREAD)' -quiet '$(QUIET)' -quiet-for $(QUIET_FOR)

test-bench: test-deps build test-images ## the benchmarks of "make bench", once at their smallest size; a part of "make test-long"
	$(BENCHMARK) -timeout $(TIMEOUT) -short -bench . -benchtime 1x $(BENCH) ./test/breadth
	$(BENCHMARK) $(TAGGED)rooted -short -bench . -benchtime 1x $(BENCH_ROOTED)
	$(BENCHMARK) $(TAGGED)rooted -short -bench 'Idle|Provision' -benchtime 1x ./test/bench
