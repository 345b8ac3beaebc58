package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"vcn/internal/place"
	"vcn/internal/qemupath"
)

// Node is one host's part in the cluster. All methods are safe for concurrent use.
type Node struct {
	cfg       Config
	log       *slog.Logger
	net       Network
	storage   Storage
	id        *identity
	fsm       *onceFSM
	gossip    *gossip
	saved     *peersFile
	out       *expelled
	proofs    *peerProofs
	listener  *listener
	web       *web
	raftAddr  pinned // ourselves
	startedAt time.Time
	inFlight  chan struct{}
	packer    packer
	refused   refused
	replaced  atomic.Pointer[place.Claim]
	granter   atomic.Pointer[Granter]

	groupMu  sync.Mutex // start and stop of Raft
	group    atomic.Pointer[group]
	warm     bool   // Raft starts again, and the state machine has all that its snapshot has; groupMu guards it
	timing   Timing // with which Raft starts; groupMu guards it
	patience patience
	sealing  atomic.Bool                // new Raft data is sealed from its beginning
	follows  atomic.Pointer[Succession] // nil: the first group of all

	startIndex  atomic.Uint64             // of the last entry that the log had when this process started
	confirmedAt atomic.Pointer[time.Time] // see StateAge

	comparing chan struct{} // full while this host compares the peers' states
	peerAdded chan struct{} // wakes watchStates

	dutyMu sync.Mutex
	duties []duty
	term   *term

	watchMu  sync.Mutex
	watchers map[chan struct{}]struct{}

	spawnMu sync.Mutex
	closed  bool
	done    chan struct{}
	wg      sync.WaitGroup
}

// New starts a node: listener, gossip, and Raft where there is data (or
// Config.Bootstrap). It waits for nobody: call Join next, then watch.
func New(cfg Config) (*Node, error) {
	if err := cfg.check(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, log: cfg.Log, net: cfg.Net, storage: cfg.Storage, timing: cfg.Timing,
		fsm: newOnceFSM(cfg.FSM, cfg.Format), startedAt: time.Now(), inFlight: make(chan struct{}, applyInFlightMax),
		watchers: map[chan struct{}]struct{}{}, done: make(chan struct{}),
		comparing: make(chan struct{}, 1), peerAdded: make(chan struct{}, 1),
	}
	if n.net == nil {
		n.net = sockets{}
	}
	// Others share the directory, and need to pass through it: what is ours in it is 0600 or in raft, 0700.
	if err := qemupath.Mkdir(cfg.DataDir); err != nil {
		return nil, fmt.Errorf("make cluster data directory: %w", err)
	}
	if n.storage == nil {
		n.storage = cfg.files()
	}
	var err error
	n.out = openExpelled(cfg.DataDir, cfg.credentials(), n.log)
	if n.id, err = newIdentity(&n.cfg, n.out.has); err != nil {
		return nil, err
	}
	known, err := readSuccession(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	n.follows.Store(known)
	n.proofs = &peerProofs{byHost: map[string]PeerProof{}}
	n.saved = openPeersFile(cfg.DataDir, n.log)
	n.gossip = newGossip(n)
	if err := n.start(); err != nil {
		n.close()
		return nil, err
	}
	return n, nil
}

// start opens things in the order in which they need each other: the listener
// gives the address, Raft gives the role, gossip tells both.
func (n *Node) start() (err error) {
	if n.listener, err = n.listen(); err != nil {
		return err
	}
	n.raftAddr = pinned{n.cfg.HostID, advertised(n.cfg.Advertise, n.listener.raw.Addr())}
	n.web = n.newWeb()
	n.listener.serve()
	n.spawn(func() { n.web.serve(n.listener.http, n.log) })
	n.RunAsLeader("autopilot", n.fly)
	n.RunAsLeader("reconcile", n.reconcileGroup)
	if err := n.resume(); err != nil {
		return err
	}
	n.startIndex.Store(n.LastLogIndex())
	if err := n.gossip.start(); err != nil {
		return err
	}
	err = n.gossip.update(true, func(a *Advert) {
		a.Internal, a.Gossip, a.Follows = n.raftAddr.addr, n.GossipAddr(), n.follows.Load()
	})
	if err != nil {
		return err
	}
	if n.cfg.View != nil {
		n.RunAsLeader("compare states", n.watchStates)
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.spawn(func() { <-n.done; cancel() })
	n.spawn(func() { n.gossip.publish(ctx) })
	n.spawn(func() { n.gossip.spread(ctx) })
	n.spawn(func() { n.gossip.exchange(ctx) })
	n.spawn(func() { n.rejoin(ctx) })
	n.spawn(func() { n.keepUp(ctx) })
	n.spawn(func() { n.watchVitals(ctx) })
	n.spawn(func() { n.confirmState(ctx) })
	if n.cfg.Format != nil {
		n.spawn(func() { n.takeCheckpoints(ctx) })
	}
	if n.cfg.MTU != nil {
		n.spawn(func() { n.gossip.echo(ctx) })
		n.spawn(func() { n.gossip.probePaths(ctx) })
	}
	return nil
}

// advertised is the configured address, else the one the socket got.
func advertised(want netip.AddrPort, got net.Addr) string {
	if want.IsValid() {
		return want.String()
	}
	return got.String()
}

// spawn runs f in a goroutine that Shutdown waits for; false once it has begun.
func (n *Node) spawn(f func()) bool {
	n.spawnMu.Lock()
	defer n.spawnMu.Unlock()
	if n.closed {
		return false
	}
	n.wg.Go(f)
	return true
}

func (n *Node) closing() bool {
	n.spawnMu.Lock()
	defer n.spawnMu.Unlock()
	return n.closed
}

// Addr is the internal listener's own address.
func (n *Node) Addr() net.Addr { return n.listener.raw.Addr() }

// GossipAddr is where others reach this host's gossip.
func (n *Node) GossipAddr() string { return n.gossip.list.LocalNode().Address() }

// rememberPeers saves the gossip addresses of who is alive.
func (n *Node) rememberPeers() {
	var addrs []string
	for _, m := range n.Members() {
		if m.Status == StatusAlive && m.HostID != n.cfg.HostID && m.Gossip != "" {
			addrs = append(addrs, m.Gossip)
		}
	}
	if err := n.saved.save(addrs); err != nil {
		n.log.Warn("peers not remembered", "err", err)
	}
}

// Shutdown stops this host's part: it stays in the Raft group, and a
// restart resumes. A leader hands over first, if ctx and a quorum allow. It
// returns when every goroutine has ended, duties included, or with ctx's error while they still end.
func (n *Node) Shutdown(ctx context.Context) error {
	if n.IsLeader() && !n.closing() {
		tctx, cancel := context.WithTimeout(ctx, transferTimeMax)
		if g := n.group.Load(); g != nil && len(g.servers()) > 1 {
			if err := g.wait(tctx, g.raft.LeadershipTransfer()); err != nil {
				n.log.Info("leadership not handed over", "err", err)
			}
		}
		cancel()
	}
	ended := make(chan error, 1)
	go func() { ended <- n.close() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return fmt.Errorf("shut down cluster node: %w", ctx.Err())
	}
}

// close ends everything, in this order: nothing new begins; Raft (its duties
// end with it); the internal HTTP and listener; gossip; the rest.
func (n *Node) close() error {
	n.spawnMu.Lock()
	if n.closed {
		n.spawnMu.Unlock()
		n.wg.Wait()
		return nil
	}
	n.closed = true
	close(n.done)
	n.spawnMu.Unlock()

	n.groupMu.Lock()
	err := n.stopGroup()
	n.groupMu.Unlock()
	if n.web != nil {
		err = errors.Join(err, n.web.server.Close())
	}
	if n.listener != nil {
		n.listener.close()
	}
	if n.web != nil {
		n.web.transport.CloseIdleConnections()
	}
	if n.gossip.list != nil {
		err = errors.Join(err, n.gossip.list.Shutdown())
	}
	n.wg.Wait()
	if err != nil {
		return fmt.Errorf("shut down cluster node: %w", err)
	}
	return nil
}
