package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"vcn/api"
	"vcn/daemon/agent/terminal"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/pause"
	"vcn/internal/vitals"
	"vcn/rolls"
)

// Source is where assignments come from and reports go to: a Raft peer.
type Source interface {
	// Assignment returns the host's assignment once its version is above after,
	// or the unchanged one when the server's wait has run out. With after 0 it
	// returns at once, and what it returns is no older than the call.
	Assignment(ctx context.Context, after uint64) (model.Assignment, error)
	Report(ctx context.Context, r model.HostReport) error
	// Holdings hands the leader of a restored state what this host has.
	Holdings(ctx context.Context, h model.Holdings) error
	// Image opens the image stream of a host that has it.
	Image(ctx context.Context, host, digest string, bootOnly bool) (io.ReadCloser, error)
	// Memory connects to the SendMemory of another host.
	Memory(ctx context.Context, host, ticket string) (hostops.Incoming, error)
	// Roll returns the packed files of an added roll.
	Roll(ctx context.Context, digest string) ([]byte, error)
	// Lease asks the leader how long, from now on, this host counts as alive whatever happens. What the
	// answer allows is true of assignments of that version and later.
	Lease(ctx context.Context, req model.LeaseRequest) (lasts time.Duration, version uint64, err error)
	// Vouch asks a storage host which of its disks this one still has, each named with its user, and for
	// how long from now on nobody else gets them.
	Vouch(ctx context.Context, storage string, disks map[string]string) (lasts time.Duration, kept []string, err error)
	// Disk opens the stream that the SendDisk of a transfer's source writes. FlushCopy calls that of its target.
	Disk(ctx context.Context, source, volume string, try uint64) (io.ReadCloser, error)
	FlushCopy(ctx context.Context, target, volume string, try uint64) (epoch string, err error)
}

// Config is what an agent needs. Targets is nil on a host without class storage, and Volumes on one
// without a store; PublicBridge is empty if the host has none.
type Config struct {
	HostID       string
	ClusterID    string
	DataDir      string // seeds, console logs, the last assignment
	PublicBridge string
	GuestMTU     int // bytes, told to guests on the private network; 0: Ethernet's 1500
	Site         rolls.Site
	// WorkerDelay is how long a worker waits before its first start, so that
	// the frontend, which it needs, boots first where hosts share processors.
	WorkerDelay time.Duration
	// BootsMax is how many nodes may boot at once; 0: any number.
	BootsMax int
	Source   Source
	Catalog  *rolls.Catalog // the rolls that come with vcn
	Domains  hostops.Domains
	Networks hostops.Networks
	Volumes  hostops.Volumes
	Targets  hostops.Targets
	// Initiators attaches disks of other hosts to this one; nil leaves that to
	// each node's hypervisor.
	Initiators hostops.Initiators
	Images     hostops.Images
	Mirrors    hostops.Mirrors
	// Shared is the shared store, and Backups the repository; each is nil without one. Only the agent of that store has Bars.
	Shared  hostops.SharedStore
	Backups hostops.Backups
	Bars    hostops.Bars
	// Leases limits the time for which nodes may use their networks; without it they may always.
	Leases hostops.Leases
	// Guards binds frontends to their public addresses; without it they may use any.
	Guards hostops.Guards
	// Connections checks the taps and portals of running nodes; without it they are neither checked nor repaired.
	Connections hostops.Connections
	// Clocks sets the clocks of closed frontends; without it they drift.
	Clocks hostops.Clocks
	// Throttles bounds the network rates of nodes; without it they have none.
	Throttles hostops.Throttles
	// Devices is nil on a host without pools.
	Devices hostops.Devices
	// Shares serves the site's directories; without it no node starts that needs one.
	Shares hostops.Shares
	// Neighbours asks the public network who has an address; nil does not ask.
	Neighbours hostops.Neighbours
	// RivalsEvery is how often it is asked about a frontend that runs; 0: never.
	RivalsEvery time.Duration
	// Guests runs commands in nodes; without it running nodes are never changed,
	// and no worker is ever known to be drained.
	Guests hostops.Guests
	// Jobs takes the last jobs of frontends; without it they are not recorded.
	Jobs JobRecorder
	// Serials are the consoles of nodes; only Terminal needs them.
	Serials hostops.Serials
	// Meters tells what nodes use; without it nobody is told, and no node that powers off is known to write.
	Meters hostops.Meters
	// BootID names the present boot of the host, and Reboot ends it. Without a BootID no order to reboot is followed.
	BootID string
	Reboot func(context.Context) error
	// TestGuests proves after a reboot that guests run; without it the host gives no such proof.
	TestGuests hostops.TestGuests
	// SpaceEvery is how often Run asks a frontend how full its disks are; 0 asks no node.
	SpaceEvery time.Duration
	// InventoryEvery is how often Run asks a node how it differs from its image; 0: only when the state wants a fresh answer.
	InventoryEvery time.Duration
	// InUseEvery is how often Run asks a node without load whether it is in use; 0 asks no node.
	InUseEvery time.Duration
	// CompareEvery is how often Run compares a frontend's scheduler with the assignment; 0: never.
	CompareEvery time.Duration
	Log          *slog.Logger
	// Files stores the files below DataDir; nil uses the host's disk.
	Files Files
	// Go runs a step beside its caller. Nil starts a goroutine. It is for callers that decide
	// themselves when each step goes on; see Look.
	Go func(ctx context.Context, step func(context.Context))
}

// Limits of the agent.
const (
	resyncEvery = 15 * time.Second // full look without any event
	resyncIdle  = 45 * time.Second // the same on a host that holds nothing; under reportAgain and blindAfter
	retryFirst  = 500 * time.Millisecond
	retryMax    = 30 * time.Second
	// retryLasting is the pause after a build's lasting failure. The image is taken from this host long
	// before that, unless an operator wants it again at once.
	retryLasting   = 2 * time.Minute
	reportTimeout  = 10 * time.Second
	observeTimeMax = time.Minute // a driver that hangs must not freeze the host
	// aloneAfter is how long a host that has started waits for a peer's word, before it goes by the
	// copy that it keeps. What that names may run elsewhere by now, or be over.
	aloneAfter = 10 * time.Second

	assignmentRetryMax = 5 * time.Second
)

// Agent runs the reconcile loop. Make one with New, run it with Run.
type Agent struct {
	cfg         Config
	log         *slog.Logger
	wake        chan struct{}
	queuesWake  chan struct{} // wakes followQueues
	answered    chan struct{} // see sendHoldings
	runsChanged chan struct{} // see followRuns

	mu     sync.Mutex
	assign model.Assignment
	live   bool // assign came from a peer since the start
	steps  map[string]*step
	netted map[int]string    // VLAN to digest of what was last ensured
	served map[string]string // volume to digest of what was last published
	ranAt  map[string]time.Time
	ready  map[string]time.Time // when a frontend first answered
	wg     sync.WaitGroup
	began  time.Time
	// restored says that the kept assignment may be from a backup. The agent then does nothing until it is live.
	restored bool
	// vouched is when this host last told another one that it still has a volume.
	vouched map[string]time.Time
	sight   sight
	slots   [poolsEnd]chan struct{} // taken by steps while they run
	sums    map[string]string       // the clusterSum of each cluster of assign
	drains  map[string]*drainState  // by reservation, for frontends here
	rivals  map[string]rivalState   // likewise
	lease   lease
	offers  map[string]*offer // by ticket
	pauses  map[hostops.LeasedNode]migrationPause
	kept    keptBack
	hold    hold
	spaces  map[hostops.LeasedNode]space
	loads   map[string]api.LoadHistory // by reservation
	queues  map[hostops.LeasedNode]queueState
	runs    map[hostops.LeasedNode]runState
	uses    map[hostops.LeasedNode]use
	traffic traffic

	comparisons map[hostops.LeasedNode]*comparison
	inventories map[hostops.LeasedNode]inventoryState
	jobs        map[hostops.LeasedNode]*jobsState
	loadDays    map[string]api.LoadHistory // by reservation
	transfers   transfers
	lostShares  []vitals.Share
	bars        bars
	drift       drift
	shutdown    shutdown
	cutOffs     cutOffs

	rebootBegun string // id of the order for which Config.Reboot has succeeded
	testGuest   testGuestResult

	beginning sync.Mutex // see beginCopy
	binding   sync.Mutex // see bindCards
	claiming  sync.Mutex // see claimDevices
	throttled throttled
	scratch   sync.Map // ids of the volumes of WithScratch

	memos     clusterMemos
	accounts  keptAccounts
	boots     *boots
	builds    turns
	consoles  chan struct{} // taken by those who read one
	terminals *terminal.Terminals
	reading   reading
}

// step is the work on one object.
type step struct {
	object  model.Object // what is reported while it runs
	running bool
	removes bool
	cancel  context.CancelFunc
	tries   int
	next    time.Time // not before
	failed  string
	lasting bool   // failed is a lasting failure of a build
	damaged bool   // it has failed at damaged data of the repository
	output  string // of the scripts of a build that has failed
	what    string
	// endedInLook says that it has ended since the present look began. That look may have missed its effect.
	endedInLook bool
	// unanswered says that it has failed because a node gave no answer.
	unanswered bool
	// unchanged says that it is a build which has found nothing new.
	unchanged bool
}

// New prepares an agent and reads the assignment kept from before, if any.
func New(cfg Config) (*Agent, error) {
	if cfg.HostID == "" || cfg.DataDir == "" || cfg.Source == nil || cfg.Domains == nil || cfg.Networks == nil || cfg.Images == nil || cfg.Catalog == nil {
		return nil, errors.New("make agent: host id, data directory, source, catalog, domains, networks and images are needed")
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Files == nil {
		cfg.Files = hostFiles{cfg.DataDir}
	}
	a := &Agent{
		cfg: cfg, log: cfg.Log, wake: make(chan struct{}, 1), queuesWake: make(chan struct{}, 1), answered: make(chan struct{}, 1),
		steps: map[string]*step{}, netted: map[int]string{}, served: map[string]string{},
		ranAt: map[string]time.Time{}, ready: map[string]time.Time{}, vouched: map[string]time.Time{}, began: time.Now(), sight: sight{at: time.Now()}, drains: map[string]*drainState{}, rivals: map[string]rivalState{},
		offers: map[string]*offer{}, pauses: map[hostops.LeasedNode]migrationPause{},
		spaces: map[hostops.LeasedNode]space{}, queues: map[hostops.LeasedNode]queueState{}, uses: map[hostops.LeasedNode]use{},
		runs: map[hostops.LeasedNode]runState{}, runsChanged: make(chan struct{}, 1), comparisons: map[hostops.LeasedNode]*comparison{}, inventories: map[hostops.LeasedNode]inventoryState{},
		consoles: make(chan struct{}, consoleReadersMax), reading: reading{slot: make(chan struct{}, 1)},
		lease: lease{wake: make(chan struct{}, 1), limits: true}, boots: newBoots(cfg.BootsMax), jobs: map[hostops.LeasedNode]*jobsState{},
	}
	a.terminals = terminal.New(func(ctx context.Context, reservation, node string) (hostops.SerialPort, error) {
		return cfg.Serials.OpenSerial(ctx, reservation, node)
	})
	if cfg.Go == nil {
		a.cfg.Go = func(ctx context.Context, step func(context.Context)) { a.wg.Go(func() { step(ctx) }) }
	}
	for p := range a.slots {
		a.slots[p] = make(chan struct{}, poolLimits[p].running)
	}
	for _, d := range []string{cfg.DataDir, a.nodesDir()} {
		if err := a.cfg.Files.Mkdir(d); err != nil {
			return nil, fmt.Errorf("make agent directory: %w", err)
		}
	}
	a.removeEmptyDirs()
	kept, whole, err := loadAssignment(a.cfg.Files, a.assignmentPath(), &a.accounts)
	if err != nil {
		// Without it this host waits for a peer's word before it does anything.
		cfg.Log.Error("the assignment kept from before cannot be read and is set aside", "err", err)
		if err := os.Rename(a.assignmentPath(), a.assignmentPath()+".damaged"); err != nil {
			return nil, fmt.Errorf("set aside damaged assignment: %w", err)
		}
	}
	if a.kept, err = loadKept(a.cfg.Files, a.keptPath()); err != nil {
		return nil, err
	}
	if err := a.loadTransfers(); err != nil {
		return nil, err
	}
	a.loadCutOffs()
	if kept.Host == cfg.HostID {
		if a.assign, a.restored = kept, !whole || !isOriginal(a.cfg.Files, a.assignmentPath()); a.restored {
			cfg.Log.Info("the kept assignment may be from a backup: no node starts until a Raft peer has answered")
		}
		_, a.sums = a.memos.keep(kept, cfg.Site)
	}
	return a, nil
}

func (a *Agent) assignmentPath() string { return filepath.Join(a.cfg.DataDir, AssignmentFile) }
func (a *Agent) nodesDir() string       { return filepath.Join(a.cfg.DataDir, "nodes") }

// Run reconciles until ctx ends, then cancels steps and waits for them. It
// leaves guests, networks and disks as they are.
func (a *Agent) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var loops sync.WaitGroup
	loops.Go(func() { a.pollAssignments(ctx) })
	rep := newReporter(a.cfg.Source, a.log)
	loops.Go(func() { rep.run(ctx) })
	loops.Go(func() { a.keepLeases(ctx) })
	loops.Go(func() { a.sendHoldings(ctx) })
	loops.Go(func() { a.runProbes(ctx) })
	events := a.cfg.Domains.Watch(ctx)
	for {
		report, next := a.Look(ctx)
		if report.Host != "" {
			a.mu.Lock()
			rep.set(report, a.assign)
			a.mu.Unlock()
		}
		timer := time.NewTimer(next)
		select {
		case <-ctx.Done():
			timer.Stop()
			loops.Wait()
			a.wg.Wait()
			a.LeaveLeases(context.WithoutCancel(ctx))
			return nil
		case <-a.wake:
		case _, ok := <-events:
			if !ok {
				events = nil
			}
		case <-timer.C:
		}
		timer.Stop()
	}
}

// retry sets when the same step may run again.
func (s *step) retry() {
	s.next = time.Now().Add(pause.Backoff{First: retryFirst, Max: retryMax}.Nth(s.tries))
	s.tries++
}

// poke wakes the loop; wakes coalesce.
func (a *Agent) poke() {
	pause.Wake(a.wake)
}

// Look observes the host once and starts the steps that are needed. It returns what to report,
// which has no host while there is nothing to say, and after how long the next look is due at the
// latest. Run does it again and again. Whoever calls it instead of Run drives time: see Config.Go.
func (a *Agent) Look(ctx context.Context) (model.HostReport, time.Duration) {
	a.mu.Lock()
	for _, s := range a.steps {
		s.endedInLook = false
	}
	a.mu.Unlock()
	if a.isShuttingDown() {
		return model.HostReport{}, a.advanceShutdown(ctx)
	}
	return a.reconcileHost(ctx)
}

// reconcileHost is Look at all times but a shutdown.
func (a *Agent) reconcileHost(ctx context.Context) (model.HostReport, time.Duration) {
	a.mu.Lock()
	as, live, sums, holds := a.assign, a.live, a.sums, a.hold.active()
	// Read before the host is: a step that ends between the two is then seen
	// either as running or by what it made.
	ranBefore := a.running()
	a.mu.Unlock()
	octx, cancel := context.WithTimeout(ctx, observeTimeMax)
	a.bindCards(octx)
	a.throttle(octx, as)
	seen, err := a.look(octx, as, holds || as.Census)
	cancel()
	if err != nil {
		if ctx.Err() == nil {
			a.log.Warn("cannot observe host", "err", err)
		}
		return model.HostReport{}, time.Second
	}
	now := time.Now()
	a.mu.Lock()
	a.lostShares = lostShares(seen)
	a.hideScratch(seen)
	a.sawNodes(seen)
	alone := !live && !holds
	if wait := aloneAfter - now.Sub(a.began); alone && wait > 0 {
		a.mu.Unlock()
		return model.HostReport{}, wait
	} else if alone && a.restored {
		a.mu.Unlock()
		return model.HostReport{}, resyncEvery
	}
	a.updateDrift(as, seen, now)
	kept := a.keptNow(as, seen)
	input := diffInput{
		assign: as, live: live || holds, seen: seen, now: now,
		netted: a.netted, served: a.served, ranAt: a.ranAt,
		workerDelay: a.cfg.WorkerDelay, boots: a.boots, storage: a.cfg.Volumes != nil,
		attaches: a.cfg.Initiators != nil, offers: a.offers,
		guests: a.cfg.Guests != nil, sums: sums, spaces: a.spaces, queues: a.queues, runs: a.runs, uses: a.uses, drains: a.drains, readyAt: a.ready,
		neighbours: a.cfg.Neighbours != nil && a.cfg.RivalsEvery > 0 && a.cfg.PublicBridge != "", rivals: a.rivals, leased: a.leased(now), began: a.began, vouched: a.vouched,
		transfers: a.transfers, bars: a.bars, kept: kept, bootID: a.cfg.BootID, rebootBegun: a.rebootBegun,
		drifts: a.drift.nodes, traffic: a.traffic, comparisons: a.comparisons, inventories: a.inventories, testsGuests: a.cfg.TestGuests != nil, testGuest: a.testGuest,
	}
	acts := diff(input)
	if len(a.queues) > 0 {
		pause.Wake(a.queuesWake)
	}
	if live {
		if err := a.keepBack(as, kept, acts); err != nil {
			a.mu.Unlock()
			a.log.Error("nothing is changed on this host", "err", err)
			return model.HostReport{}, resyncEvery
		}
	}
	if holds || as.Census {
		suspendSteps(acts)
	}
	next := a.dispatch(ctx, acts, now)
	if next == resyncEvery && nothingHeld(acts) {
		next = resyncIdle
	}
	objects := describe(acts, a.steps, ranBefore)
	a.completeReport(objects, input, holds)
	a.mu.Unlock()
	if !live {
		return model.HostReport{}, next
	}
	return model.HostReport{Host: a.cfg.HostID, Applied: as.Version, Objects: objects}, next
}

// dispatch starts the actions whose object is idle and due, cancels steps that
// nobody wants any more, and returns when the next one is due. The caller
// holds a.mu.
func (a *Agent) dispatch(ctx context.Context, acts []action, now time.Time) time.Duration {
	next := resyncEvery
	wanted := map[string]bool{}
	for _, act := range acts {
		wanted[act.key] = true
		s := a.steps[act.key]
		if s != nil && s.running && !s.removes && act.overtakes && act.what != s.what {
			s.cancel()
		}
		if act.run == nil {
			if act.due.After(now) {
				next = min(next, act.due.Sub(now))
			}
			continue
		}
		if s == nil {
			s = &step{}
			a.steps[act.key] = s
		}
		if s.running {
			if act.removes && !s.removes {
				s.cancel() // the thing being made is to go
			}
			continue
		}
		if s.endedInLook {
			continue // its end has asked for another look
		}
		if s.what != act.what {
			s.tries, s.failed, s.next = 0, "", time.Time{}
		}
		if s.next.After(now) {
			next = min(next, s.next.Sub(now))
			continue
		}
		a.start(ctx, s, act)
	}
	for key, s := range a.steps {
		if wanted[key] {
			continue
		}
		if !s.running {
			delete(a.steps, key)
		} else if !s.removes {
			s.cancel() // removal goes on to its end: what is seen goes before the last of it
		}
	}
	return next
}
