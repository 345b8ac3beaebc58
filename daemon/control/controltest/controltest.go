package controltest

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/control"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/fsmtest"
	"vcn/fsm/model"
	"vcn/internal/vitals"
	"vcn/rolls"
)

// Rig is one replicated state with a control that leads.
type Rig struct {
	FSM      *fsm.FSM
	Applier  *fsmtest.Local
	Gossip   *Gossip
	Control  *control.Control
	Catalog  *rolls.Catalog
	Operator string // the text of an operator's token
	CA       pki.CA
	tb       testing.TB
	format   byte
	config   control.Config

	additions *sync.Map // by node; see ReportAdditions
}

// Options say what New makes. Zero values: three hosts, formed.
type Options struct {
	ClusterID string // default cluster-1
	Hosts     int
	Forming   bool
	CPUs      int            // of each host; default 16
	Pools     fsm.Pools      // default: VLANs 100-199, 10.64.0.0/12 by /24, 192.0.2.10-250
	Catalog   *rolls.Catalog // default: the built-in rolls
	Delay     time.Duration  // of a commit
	// EditHost changes the n-th host, from 0, before it registers.
	EditHost func(n int, h *model.Host)
	// Now is the true time; default time.Now. For tests that drive time themselves.
	Now      func() time.Time
	Notifier control.Notifier
	Trail    control.Trail
	MailLink control.LinkMailer
	Packages plan.Packages // default: none, so that packages are not checked
	// ImagePackages lists the packages of images. By default nobody knows.
	ImagePackages control.PackageLister
	// Sizes tells what the packages of recipes take. By default nobody knows.
	Sizes func(context.Context, []rolls.Recipe) ([]int64, error)
	// Installed tells what the packages of an image take. By default nobody knows.
	Installed func(context.Context, rolls.Recipe) (int64, error)
	// Backups lists the backups in the repository. By default there is no repository.
	Backups           func(ctx context.Context, project string) ([]api.Backup, error)
	ForgetBackups     func(ctx context.Context, ids []string) error
	PruneBackups      func(ctx context.Context) error
	PruneBackupsFully func(ctx context.Context) error
	AskCeph           func(ctx context.Context, daemons []string) (refusal string, err error)
	CheckBackups      control.RepositoryChecker
	// BuildAhead is that of control.Config.
	BuildAhead *control.BuildAhead
	// LiveHosts makes each long gap in the log an outage.
	LiveHosts bool
	// Format is that of the first log entries; default: the newest.
	Format byte
	Log    *slog.Logger
}

// Gossip is a stand-in for what gossip says of hosts.
type Gossip struct {
	mu       sync.Mutex
	members  []control.Member
	voters   int
	changed  chan struct{}
	skew     map[string]time.Duration
	mute     map[string]bool
	faults   map[string]string
	now      func() time.Time
	Internal map[string]string
}

// Members lists the hosts. Each says the time, unless it is made mute.
func (g *Gossip) Members() []control.Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	out := append([]control.Member(nil), g.members...)
	for i := range out {
		if m := &out[i]; !g.mute[m.HostID] {
			m.Wall = g.now().Add(g.skew[m.HostID])
		}
	}
	return out
}

// leaderNow is the wall clock of the first host, which leads.
func (g *Gossip) leaderNow() time.Time {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.now().Add(g.skew[HostID(0)])
}

// SetClock sets how far a host's wall clock is ahead of the true time. The first
// host leads.
func (g *Gossip) SetClock(host string, ahead time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.skew[host], g.mute[host] = ahead, false
}

// Mute makes a host say no time, as one that has not advertised yet.
func (g *Gossip) Mute(host string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.mute[host] = true
}

// Voters counts the voters.
func (g *Gossip) Voters() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.voters
}

// SetReads says up to which format of the log the program of a host reads, and tells control.
func (g *Gossip) SetReads(host string, format byte) {
	g.mu.Lock()
	for i := range g.members {
		if g.members[i].HostID == host {
			g.members[i].Reads = format
		}
	}
	g.mu.Unlock()
	g.tell()
}

// SetShutdown says how far a host is with its reboot or power-off.
func (g *Gossip) SetShutdown(host string, phase vitals.Shutdown) {
	g.mu.Lock()
	for i := range g.members {
		if g.members[i].HostID == host {
			g.members[i].Shutdown = phase
		}
	}
	g.mu.Unlock()
	g.tell()
}

// SetFault says what keeps a host from its work, and whether that keeps it from writing the log.
func (g *Gossip) SetFault(host, fault string, behindLog bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.faults[host] = fault
	for i := range g.members {
		if g.members[i].HostID == host {
			g.members[i].BehindLog = behindLog
		}
	}
}

func (g *Gossip) fault(host string) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.faults[host]
}

func (g *Gossip) tell() {
	select {
	case g.changed <- struct{}{}:
	default:
	}
}

// SetVoters says how many there are.
func (g *Gossip) SetVoters(n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.voters = n
}

// Set says how a host is, and tells control.
func (g *Gossip) Set(host, status string) {
	g.mu.Lock()
	for i := range g.members {
		if g.members[i].HostID == host {
			g.members[i].Status = status
		}
	}
	g.mu.Unlock()
	g.tell()
}

// HostID is the id of the n-th host, from 0.
func HostID(n int) string { return fmt.Sprintf("host-%03d", n) }

// Spec is a small valid specification.
func Spec(name string, workers int) api.Spec {
	return api.Spec{
		Name: name, Project: "studio", Slot: api.Slot{Start: api.StartAsap, For: "8h"},
		Workers: []api.WorkerGroup{{Count: workers}},
		Rolls:   []string{"slurm"},
		Users:   []api.User{{Name: "alice", Keys: []string{Key}, Admin: true}},
	}
}

// Key is an ssh public key.
const Key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHJYC6GAkjHpDLpdzivMq3+FJOwJCwK1mTEoT/mlTEmQ alice@studio"

// New makes a rig.
func New(tb testing.TB, o Options) *Rig {
	tb.Helper()
	if o.ClusterID == "" {
		o.ClusterID = "cluster-1"
	}
	if o.Hosts == 0 {
		o.Hosts = 3
	}
	if o.CPUs == 0 {
		o.CPUs = 16
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Pools.Subnets == "" {
		o.Pools = fsm.Pools{VLANFirst: 100, VLANLast: 199, Subnets: "10.64.0.0/12", SubnetBits: 24,
			PublicFirst: "192.0.2.10", PublicLast: "192.0.2.250", PublicBits: 24, PublicGateway: "192.0.2.1", MACPrefix: "02:76:63"}
	}
	r := &Rig{tb: tb, additions: new(sync.Map), FSM: fsm.New(o.Log), Catalog: o.Catalog, Gossip: &Gossip{
		changed: make(chan struct{}, 1), voters: min(o.Hosts, 3), skew: map[string]time.Duration{}, mute: map[string]bool{}, faults: map[string]string{}, now: o.Now,
	}}
	r.Applier = &fsmtest.Local{FSM: r.FSM, Delay: o.Delay}
	r.format = cmp.Or(o.Format, fsm.FormatReads)
	var err error
	if r.Catalog == nil {
		r.Catalog, err = rolls.Builtin()
		r.must(err)
	}
	r.CA, err = pki.NewCA(o.ClusterID, "lab")
	r.must(err)
	text, row, err := control.NewToken(o.ClusterID, r.CA.CertPEM, api.TokenOperator)
	r.must(err)
	row.Expires = o.Now().Add(365 * 24 * time.Hour)
	r.Operator = text
	r.Apply(fsm.ClusterInit{Token: row, Meta: fsm.Meta{ClusterID: o.ClusterID, Name: "lab", CACert: r.CA.CertPEM, CAKey: r.CA.KeyPEM,
		GossipKey: []byte("0123456789abcdef0123456789abcdef"), Expect: min(o.Hosts, 3), Pools: o.Pools}})
	r.addHosts(o)
	if !o.Forming {
		r.Apply(fsm.Formed{})
	} else {
		r.Gossip.SetVoters(1)
	}
	r.config = control.Config{BuildAhead: o.BuildAhead, LiveHosts: o.LiveHosts, Issuer: Issuer, Trail: o.Trail, Applier: r.Applier, State: r.FSM, Members: r.Gossip, Catalog: r.Catalog,
		Changed: r.Gossip.changed, Now: r.Gossip.leaderNow, Notifier: o.Notifier, Site: "https://vcn.example.org", MailLink: o.MailLink, Packages: o.Packages, Sizes: o.Sizes, Installed: o.Installed, Backups: o.Backups, ForgetBackups: o.ForgetBackups,
		PruneBackups: o.PruneBackups, PruneBackupsFully: o.PruneBackupsFully, AskCeph: o.AskCeph, ImagePackages: o.ImagePackages,
		HostFault: r.Gossip.fault, CheckBackups: o.CheckBackups, OperatorMail: "operators@example.org", Log: o.Log}
	r.Restart()
	return r
}

// Outage sets the clocks of all hosts ahead, and has that time recorded as an outage of the site.
func (r *Rig) Outage(length time.Duration) {
	entry, err := fsm.Encode(fsm.OutageNote{}, r.Gossip.now().Add(length))
	r.must(err)
	_, _, err = r.Applier.Apply(r.tb.Context(), entry)
	r.must(err)
	for _, m := range r.Gossip.Members() {
		r.Gossip.SetClock(m.HostID, length)
	}
}

// Restart replaces Control by one that has just started.
func (r *Rig) Restart() {
	var err error
	r.Control, err = control.New(r.config)
	r.must(err)
}

func (r *Rig) addHosts(o Options) {
	for i := range o.Hosts {
		classes := []api.Class{api.ClassCompute, api.ClassStorage}
		if i%3 == 0 {
			classes = []api.Class{api.ClassCompute, api.ClassGateway}
		}
		if o.Hosts == 1 {
			classes = []api.Class{api.ClassCompute, api.ClassGateway, api.ClassStorage}
		}
		h := model.Host{ID: HostID(i), Name: fmt.Sprintf("h%d", i), Classes: classes,
			Internal: fmt.Sprintf("127.9.%d.%d:7443", i/250, i%250+1), API: fmt.Sprintf("127.9.%d.%d:8443", i/250, i%250+1),
			Storage: fmt.Sprintf("127.9.%d.%d:3260", i/250, i%250+1), Underlay: fmt.Sprintf("127.9.%d.%d", i/250, i%250+1),
			CPUs: o.CPUs, MemoryBytes: 64 << 30, StorageBytes: 2 << 40, Accel: "tcg", Network: "vxlan", Version: "test", EnforcesReach: true,
			Boot: model.Boot{ID: "first", Kernel: "6.12.43+deb13-amd64", CanReboot: true}}
		if o.EditHost != nil {
			o.EditHost(i, &h)
		}
		r.Apply(fsm.HostRegister{Host: h})
		r.Gossip.members = append(r.Gossip.members, control.Member{HostID: HostID(i), Status: model.HostAlive, Votes: i < 3, Gossip: fmt.Sprintf("127.9.%d.%d:7946", i/250, i%250+1)})
	}
}

// KeepDeleted sets how long deleted volumes stay. A new rig keeps none.
func (r *Rig) KeepDeleted(length string) {
	m, _ := r.FSM.View().Meta()
	p, err := m.Policy.OrDefault(), error(nil)
	p.KeepDeleted, err = api.ParseDuration(length)
	r.must(err)
	r.Apply(fsm.PolicySet{Policy: p})
}

func (r *Rig) must(err error) {
	r.tb.Helper()
	if err != nil {
		r.tb.Fatal(err)
	}
}

// Apply2 commits a command past the Applier's hook, for use inside it.
func (r *Rig) Apply2(cmd fsm.Command) {
	before := r.Applier.Hook()
	r.Applier.SetHook(nil)
	defer func() { r.Applier.SetHook(before) }()
	r.Apply(cmd)
}

// Apply commits a command and fails the test if it is refused.
func (r *Rig) Apply(cmd fsm.Command) fsm.Result {
	r.tb.Helper()
	format := max(r.format, r.FSM.View().Format())
	entry, err := fsm.EncodeAs(cmd, r.Gossip.now(), max(format, fsm.FormatPrevious))
	r.must(err)
	entry[0] = format // a rig may begin as a site of an older release
	answer, _, err := r.Applier.Apply(context.Background(), entry)
	r.must(err)
	res := answer.(fsm.Result)
	r.must(res.Err)
	return res
}

// Report says for a host, whatever it is asked to hold, that it holds it well, that
// nodes are off that shall be, and that no job runs on workers that leave.
// It returns the index of the assignment it reported on.
func (r *Rig) Report(host string) uint64 {
	r.tb.Helper()
	return r.ReportObjects(host, func(*model.Object) {})
}

// ReportNodes lets every host report, with what edit makes of its nodes.
func (r *Rig) ReportNodes(edit func(*model.Object)) {
	r.tb.Helper()
	for _, h := range r.FSM.View().Hosts() {
		r.ReportObjects(h.ID, func(o *model.Object) {
			if o.Kind == model.KindNode {
				edit(o)
			}
		})
	}
}

// ReportObjects is Report with what edit makes of each object.
func (r *Rig) ReportObjects(host string, edit func(*model.Object)) uint64 {
	r.tb.Helper()
	a := r.FSM.View().AssignmentFor(host)
	rep := fsm.HostReport{Host: host, Applied: a.Index}
	for _, n := range a.Networks {
		rep.Objects = append(rep.Objects, model.Object{Kind: model.KindNetwork, ID: fmt.Sprint(n.VLAN), Reservation: n.Reservation, State: model.ObjReady})
	}
	for _, i := range a.Images {
		rep.Objects = append(rep.Objects, model.Object{Kind: model.KindImage, ID: i.Recipe, State: model.ObjReady, Digest: "sha256-" + i.Recipe[:16], SizeBytes: 1 << 30})
	}
	status, _ := r.FSM.View().HostStatus(host)
	for _, o := range status.Objects { // hosts keep images
		wanted := slices.ContainsFunc(a.Images, func(i model.ImageWork) bool { return i.Recipe == o.ID })
		if o.State == model.ObjReady && o.Kind == model.KindImage && !wanted && !slices.Contains(a.Retired, o.ID) {
			rep.Objects = append(rep.Objects, o)
		}
	}
	for _, v := range a.Volumes {
		rep.Objects = append(rep.Objects, model.Object{Kind: model.KindVolume, ID: v.ID, Reservation: v.Reservation, Generation: v.Generation, State: model.ObjReady})
	}
	for _, n := range a.Nodes {
		state := model.ObjReady
		if n.Off {
			state = model.ObjOff
		}
		if n.Run && !n.Stop {
			rep.Objects = append(rep.Objects, model.Object{Kind: model.KindNode, ID: n.Reservation + "/" + n.Node, Reservation: n.Reservation, Node: n.Node, Generation: n.Generation, State: state,
				Inventory: r.answerAsk(n)})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(a.Clusters)) {
		for _, d := range a.Clusters[id].Drain {
			rep.Objects = append(rep.Objects, model.Object{Kind: model.KindDrain, ID: id + "/" + d.Node, Reservation: id, Node: d.Node, State: model.ObjReady})
		}
	}
	for _, x := range a.Transfers {
		rep.Objects = append(rep.Objects, transferDone(host, x)...)
	}
	for i := range rep.Objects {
		edit(&rep.Objects[i])
	}
	r.Apply(rep)
	return a.Index
}

// transferDone returns the objects that a host reports once it has done its part of a transfer's stage.
func transferDone(host string, x model.TransferWork) (out []model.Object) {
	add := func(mine bool, kind, id string, size int64) {
		if mine {
			out = append(out, model.Object{Kind: kind, ID: id, Migration: x.Try, State: model.ObjReady, SizeBytes: size, Digest: "4f2a91c7"})
		}
	}
	add(host == x.User.Host && (x.Stage == model.StageFreezing || x.Stage == model.StageCopying), model.KindMirror, x.User.Reservation+"/"+x.User.Node, 0)
	for _, c := range x.Copies {
		add(host == x.From, model.KindOutgoing, c.Source, c.Target.SizeBytes)
		add(host == x.To, model.KindIncoming, c.Target.ID, 0)
		add(host == x.To && x.Stage == model.StageSaving, model.KindBackup, c.Target.ID, 0)
	}
	return out
}

// SettleOnce lets every host that is alive report once.
func (r *Rig) SettleOnce() {
	r.tb.Helper()
	for _, h := range r.FSM.View().Hosts() {
		if h.Status == model.HostAlive {
			r.Report(h.ID)
		}
	}
}

// Settle lets every host report until nothing changes but the index.
func (r *Rig) Settle() {
	r.tb.Helper()
	for range 6 {
		r.SettleOnce()
	}
}
