package world

import (
	"bytes"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/agent"
	"vcn/daemon/control"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/place"
	"vcn/internal/vitals"
)

// host is one physical machine: its disks, its power, its cables, and the process vcnd on it.
type host struct {
	w        *World
	id       string
	n        int
	classes  []api.Class
	machine  *fake.Host
	dir      string // of vcnd
	files    *tree  // below dir
	bootTime time.Duration
	proc     *process // nil while vcnd does not run

	cordonAsked time.Time // when an operator last asked to cordon or drain it

	revision       int // index into revisions
	otherProcessor bool

	ip       string
	marks    place.Place // of the machine
	place    place.Place // that its data directory keeps
	original *host       // whose data directory it has a copy of; nil for a host

	dark      bool // without power
	darkSince time.Time
	gone      bool             // for good
	served    []hostops.Export // before that
	deaf      bool             // nothing reaches it from other hosts
	mute      bool             // nothing it says reaches others
	unheardBy *host            // its messages do not reach this one
	gossip    string
	shutdown  vitals.Shutdown // as gossip has it
	reads     byte            // the newest log format that its program reads
	brittle   bool            // vcnd dies at one of its next changes of a file
	skew      time.Duration   // of its clock
	slow      int             // how much slower than usual
	full      bool            // its disks
	filled    bool            // its store alone
	emptied   time.Time       // when its store was last no longer filled
	room      model.StoreRoom // as it has measured last
	troubled  bool            // its drivers fail now and then
	kernel    kernel
	boot      bootState

	damagedImages []vitals.DamagedImage // as gossip has them

	// alone has the networks that it made while nobody answered, by what it knew. They may be of
	// clusters that are over.
	alone    map[int]string
	incoming []string                      // volumes of which it was ever the target of a move
	granted  map[string][]model.AccessWork // for a planted mistake: who ever had access to a volume
}

func (h *host) takes() time.Duration {
	return h.w.some(200*time.Millisecond) * time.Duration(max(h.slow, 1))
}

// process is vcnd while it runs.
type process struct {
	*life
	h       *host
	agent   *agent.Agent
	control *control.Control
	looks   *task // of the agent at its host
	leases  *task // likewise, at those of its nodes
	queues  *task // and at the queues of its frontends
	surveys *task // and at the inventories that the state waits for
	runs    *task
	leased  bool // the leader granted the last lease that was asked for
	dying   bool
	leaving *life // of a clean stop
	polling bool
	latest  model.HostReport
	sent    model.HostReport // the last report that arrived
	sending bool
	answers bool             // it repeats its answer to a recovery
	retry   time.Duration    // of a report that got no answer
	fresh   bool             // a peer has answered since the start
	version uint64           // of the assignment that it got last
	era     uint64           // of that assignment
	nodes   []model.NodeWork // of that assignment
	refused []vitals.Copy    // copies that told it of themselves

	shutsDown bool // with its host
}

// aloneKey marks the context of a step that an agent chose before any peer had answered. The answer may
// come while the step runs.
type aloneKey struct{}

// eraKey has the era of the assignment for which the agent chose a step.
type eraKey struct{}

// start starts vcnd.
func (h *host) start() {
	if h.dark || h.proc != nil || h != h.w.store && (h.outdated() || !h.admitted()) {
		return
	}
	w := h.w
	p := &process{h: h, life: newLife()}
	c := agent.Config{
		HostID: h.id, DataDir: h.dir, Files: files{h.files, p}, PublicBridge: fake.PublicLink, Catalog: w.catalog, Source: peer{p},
		Domains: domains{h.machine.Domains(), p}, Networks: networks{h.machine.Networks(), p},
		Images: images{h.machine.Images(), p}, Guests: guests{h.machine.Guests(), p}, Leases: &h.kernel, WorkerDelay: time.Second, BootsMax: 2,
		Connections: h.machine.Connections(), Neighbours: publicNetwork{w},
		BootID: h.bootID(), Reboot: p.reboot,
		Go: func(ctx context.Context, step func(context.Context)) {
			if ctx = context.WithValue(ctx, eraKey{}, p.era); !p.fresh {
				ctx = context.WithValue(ctx, aloneKey{}, true)
			}
			w.sched.spawn(ctx, p.life, w.some(50*time.Millisecond), "step of "+h.id, func(ctx context.Context) {
				step(ctx)
				actorOf(ctx).inTurn()
				h.poke(0)
			})
		},
	}
	if c.Volumes = (volumes{h.machine.Volumes(), p}); h.has(api.ClassStorage) {
		c.Targets = targets{h.machine.Targets(), p}
	}
	if h.testsGuests() {
		c.TestGuests = testGuests{h.machine.TestGuests(), p}
	}
	if patches(w.seed) {
		c.InventoryEvery = agent.InventoryEvery
	}
	if w.equipped {
		c.Devices = devices{h.machine.Devices(), p}
	}
	if w.attaches {
		c.Initiators = initiators{h.machine.Initiators(), p}
	}
	c.Log = w.talk(h.id)
	var err error
	if p.agent, err = agent.New(p.equipCopies(c)); err != nil {
		w.fail("start the agent of %s: %v", h.id, err)
		return
	}
	var notifier control.Notifier
	if w.mail.used {
		notifier = &outbox{p: p, pending: map[string]bool{}}
	}
	if p.control, err = control.New(control.Config{
		Applier: applier{h}, State: w.log.state, Members: members{h}, Catalog: w.catalog, Now: h.wall, Notifier: notifier, Site: worldSite, MailLink: w.mailLink, Backups: w.listBackups, ForgetBackups: w.forgetBackups,
		PruneBackups: w.repository.Prune, CheckBackups: w.checkRepository, ImagePackages: w.listPackages, OperatorMail: "operators@example.org",
		Trail: trail{h}, Errors: control.Errors{NotLeader: is(errNotLeader), Unknown: is(errUnknown)}, Log: c.Log,
	}); err != nil {
		w.fail("start the control of %s: %v", h.id, err)
		return
	}
	h.proc = p
	p.looks = &task{w: w, life: p.life, name: "look at " + h.id, look: p.look}
	p.leases = &task{w: w, life: p.life, name: "look at leases of " + h.id, look: p.lookAtLeases}
	p.queues = &task{w: w, life: p.life, name: "look at queues of " + h.id, look: p.lookAtQueues}
	p.surveys = &task{w: w, life: p.life, name: "look at inventories of " + h.id, look: p.lookAtInventories}
	p.runs = &task{w: w, life: p.life, name: "look at runs of " + h.id, look: p.lookAtRuns}
	h.poke(0)
	if w.term > 0 && h != w.store {
		h.heard()
		w.sched.spawn(p.ctx, p.life, w.some(time.Second), "register "+h.id, p.register)
	}
	p.news()
}

func is(want error) func(error) bool { return func(err error) bool { return errors.Is(err, want) } }

func (h *host) has(c api.Class) bool {
	for _, o := range h.classes {
		if o == c {
			return true
		}
	}
	return false
}

// wall is what the host's clock shows.
func (h *host) wall() time.Time { return time.Now().Add(h.skew) }

// crash ends vcnd, wherever it is. What it has made stays.
func (h *host) crash() {
	if p := h.proc; p != nil {
		h.proc = nil
		if p.leaving != nil {
			p.leaving.end()
		}
		if p.end(); h != h.w.store {
			h.heard()
		}
		if h.w.leader == h {
			h.w.loseLeader()
		}
	}
}

// reaches says whether the host can ask the leader something and hear the answer.
func (h *host) reaches() bool {
	return h.talksWith(h.w.leader)
}

// tells says whether the host's messages arrive at vcnd on another one.
func (h *host) tells(o *host) bool {
	h, o = h.speaker(), o.speaker()
	return h != nil && o != nil && o.proc != nil && (o == h || !h.mute && !o.deaf && h.unheardBy != o)
}

func (h *host) talksWith(o *host) bool { return h.tells(o) && o.tells(h) }

// poke has the host looked at, because something has happened on it.
func (h *host) poke(in time.Duration) {
	if p := h.proc; p != nil {
		p.looks.soon(in + h.w.some(5*time.Second))
	}
}

// look looks at the host once, as the agent's loop does.
func (p *process) look(ctx context.Context) time.Duration {
	p.measure(ctx)
	rep, next := p.agent.Look(ctx)
	if p.agent.LeasesWait() && p.h != p.h.w.store {
		p.leases.soon(0)
	}
	p.answerRecovery()
	if rep.Host != "" {
		if p.h == p.h.w.store { // the images are the leader's
			rep.Objects = slices.DeleteFunc(rep.Objects, func(o model.Object) bool { return o.Kind == model.KindImage })
		}
		p.h.w.idling.mark(&rep)
		p.h.w.visits.mark(&rep)
		if f := p.h.w.tamper.report; f != nil {
			f(p.h, &rep)
		}
		p.latest = rep
		p.report()
	}
	if next >= idleFirst {
		return 0
	}
	return next
}

// report sends the latest report, one at a time, until it has arrived.
func (p *process) report() {
	if p.sending || same(p.latest, p.sent) {
		return
	}
	p.sending = true
	w := p.h.w
	w.sched.spawn(p.ctx, p.life, w.some(3*time.Second), "report of "+p.h.id, func(ctx context.Context) {
		rep := p.latest
		err := errors.New("no leader answers")
		leader := w.leader
		if p.h.tells(leader) {
			if w.stray > 0 && w.rng.IntN(w.stray) == 0 {
				w.strays(rep)
			}
			err = w.leader.proc.control.Report(ctx, rep)
		}
		if err == nil && leader.tells(p.h) {
			p.sent, p.retry = rep, 0
		} else {
			p.sent = model.HostReport{} // the leader may have either
			p.retry = min(2*p.retry+2*time.Second, time.Minute)
			actorOf(ctx).wait(w.some(p.retry), "report again")
		}
		p.sending = false
		p.report()
	})
}

func same(a, b model.HostReport) bool {
	return a.Host == b.Host && a.Applied == b.Applied && slices.Equal(a.Objects, b.Objects)
}

// register tells the leader what the host is, until it has heard it.
func (p *process) register(ctx context.Context) {
	for wait := time.Second; ; wait = min(2*wait, p.h.w.idleMax) {
		if p.h.reaches() && p.h.w.leader.proc.control.RegisterHost(ctx, p.h.describe()) == nil {
			return
		}
		actorOf(ctx).wait(wait, "register again")
	}
}

// news has the host ask for its assignment soon.
func (p *process) news() {
	if !p.polling && (!p.fresh || p.h.w.log.view.AssignmentVersion(p.h.id) != p.version) {
		p.polling = true
		p.h.w.sched.after(p.h.w.some(3*time.Second), "poll "+p.h.id, p.poll)
	}
}

// poll gets the host's assignment. The first answer since the start is of the present state; later
// ones may be of a peer that lags behind.
func (p *process) poll() {
	w := p.h.w
	p.polling = false
	if p.over {
		return
	}
	if !p.h.reaches() {
		p.polling = true
		w.sched.after(w.some(5*time.Second), "poll "+p.h.id, p.poll)
		return
	}
	v := w.log.view
	if p.fresh && w.rng.IntN(4) == 0 {
		v = w.log.views[w.rng.IntN(len(w.log.views))]
		p.news()
	}
	if p.fresh && v.AssignmentVersion(p.h.id) == p.version {
		return
	}
	as := v.AssignmentFor(p.h.id)
	if f := w.tamper.assignment; f != nil {
		f(p.h, &as)
	}
	if err := p.agent.Learn(as); err == nil && as.Hold != "" {
		p.fresh, p.version = true, as.Version
		p.h.poke(0)
	} else if err == nil {
		p.fresh, p.version = true, as.Version
		p.era, p.nodes = as.Era, as.Nodes
		if as.Reboot.ID != "" {
			p.h.boot.order = as.Reboot.ID
		}
		if old := p.h.files.assignment; old != nil {
			w.must("an assignment", w.access.checkAssignment(&old.Assignment, &as))
		}
		p.h.files.assignment = &storedAssignment{as, v}
		w.noteIPs(&as)
		for _, x := range as.Transfers {
			for _, c := range x.Copies {
				if x.To == as.Host && !slices.Contains(p.h.incoming, c.Target.ID) {
					p.h.incoming = append(p.h.incoming, c.Target.ID)
				}
			}
		}
		if p.h != w.store {
			p.leases.soon(0)
		}
		if len(as.Runs) > 0 {
			p.runs.soon(w.some(20 * time.Second))
		}
		if awaitsInventory(as) {
			p.surveys.soon(w.some(2 * time.Second))
		}
		if w.queues.used {
			p.queues.soon(w.some(20 * time.Second))
		}
		p.h.poke(0)
	} else if !p.polling {
		p.polling = true
		w.sched.after(w.some(30*time.Second), "poll "+p.h.id, p.poll)
	}
}

func (h *host) describe() model.Host {
	if h == h.w.store {
		return h.describeStore()
	}
	ip, storeAddr := h.ip, ""
	if h.w.store != nil {
		storeAddr = h.storeAddr().String()
	}
	return model.Host{ID: h.id, Name: "h" + string(rune('0'+h.n)), Classes: h.classes, Internal: ip + ":7443", API: ip + ":8443",
		Storage: ip + ":3260", Underlay: ip, CPUs: 8, MemoryBytes: 16 << 30, StorageBytes: 200 << 30, Accel: "tcg", Platform: h.platform(), GuestCPU: h.cpu().Offer(), Network: "vxlan", Version: "test",
		EnforcesReach: true, Boot: model.Boot{ID: h.bootID(), Kernel: "6.12", CanReboot: true},
		Incarnation: h.place.Incarnation, Devices: h.devices(), StoreAddr: storeAddr, Room: h.room, SharesBlocks: h.machine.Volumes().SharesBlocks()}
}

// peer is how an agent reaches the others. Its assignments and reports go their own way.
type peer struct{ p *process }

func (s peer) Assignment(context.Context, uint64) (model.Assignment, error) {
	return model.Assignment{}, errors.New("the world hands out assignments")
}

func (s peer) Report(context.Context, model.HostReport) error {
	return errors.New("the world takes reports")
}

func (s peer) Holdings(context.Context, model.Holdings) error {
	return errors.New("the world takes holdings")
}

// Lease asks the leader.
func (s peer) Lease(ctx context.Context, req model.LeaseRequest) (time.Duration, uint64, error) {
	w, a := s.p.h.w, actorOf(ctx)
	a.wait(w.some(20*time.Millisecond), "ask for a lease")
	s.p.leased = false
	leader := w.leader
	if !s.p.h.tells(leader) {
		return 0, 0, errors.New("no leader answers")
	}
	lasts, version, err := w.leader.proc.control.Lease(ctx, s.p.h.id, req)
	a.wait(w.some(20*time.Millisecond), "get a lease")
	if !leader.tells(s.p.h) {
		return 0, 0, errors.New("the answer is lost")
	}
	s.p.leased = err == nil
	return lasts, version, err
}

// Vouch asks the host of some disks.
func (s peer) Vouch(_ context.Context, id string, disks map[string]string) (time.Duration, []string, error) {
	from := s.p.h.w.host(id)
	if !s.p.h.tells(from) {
		return 0, nil, errors.New("the host does not answer")
	}
	lasts, kept := from.proc.agent.Vouch(s.p.h.id, disks)
	if !from.tells(s.p.h) {
		return 0, nil, errors.New("the answer is lost")
	}
	return lasts, kept, nil
}

func (s peer) Roll(context.Context, string) ([]byte, error) { return nil, errors.New("no such roll") }

// Image reads an image of another host.
func (s peer) Image(ctx context.Context, id, digest string, bootOnly bool) (io.ReadCloser, error) {
	actorOf(ctx).wait(s.p.h.takes(), "fetch image")
	from := s.p.h.w.host(id)
	if !s.p.h.talksWith(from) {
		return nil, errors.New("the host does not answer")
	}
	var b bytes.Buffer
	err := from.machine.Images().Export(ctx, digest, bootOnly, &b)
	return io.NopCloser(&b), err
}

// members is what a host hears of the others by gossip.
type members struct{ *host }

// Members lists the hosts as gossip has them.
func (m members) Members() []control.Member {
	out := make([]control.Member, 0, len(m.w.hosts))
	for _, h := range m.w.hosts {
		wall := h.wall()
		if m.w.tamper.gullible && m.w.leader != nil {
			wall = m.w.leader.wall()
		}
		reads := min(h.reads, m.reads) // an old program knows of no newer format
		if m.w.tamper.forward {
			reads = m.reads
		}
		out = append(out, control.Member{HostID: h.id, Status: h.gossip, Votes: h.votes(), Gossip: h.id + ":7946", Wall: wall, Reads: reads, Shutdown: h.shutdown,
			DamagedImages: h.damagedImages})
		if h.proc != nil {
			out[len(out)-1].Copies = h.proc.refused
		}
	}
	return out
}

// Voters counts the hosts that vote.
func (m members) Voters() int { return min(3, len(m.w.hosts)) }

func (h *host) nodesDir() string { return filepath.Join(h.dir, "nodes") }

// strays has a report come once more, some time later: the network had kept it.
func (w *World) strays(rep model.HostReport) {
	l := newLife()
	w.sched.spawn(l.ctx, l, w.some(10*time.Second), "stray report of "+rep.Host, func(ctx context.Context) {
		if w.leader != nil {
			_ = w.leader.proc.control.Report(ctx, rep)
		}
		actorOf(ctx).wait(time.Minute, "repeat the report of "+rep.Host) // as hosts do every minute
		if p := w.host(rep.Host).proc; p != nil {
			p.sent = model.HostReport{}
			p.report()
		}
	})
}
