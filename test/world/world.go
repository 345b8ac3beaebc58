package world

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/rolls"
)

// World is one cluster of hosts with its users, and all that befalls them. One seed decides
// everything that happens in it.
type World struct {
	staffed    bool // see members.go
	links      linkMails
	seed       uint64
	rng        *rand.Rand
	sched      *sched
	catalog    *rolls.Catalog
	fabric     *fake.Fabric
	hosts      []*host
	store      *host // the shared store, or nil; see storage.go
	repository fake.Repository
	// repositoryAway keeps the leader from listing backups, and no host can read damagedBackup.
	repositoryAway bool
	damagedBackup  string
	forgetsKindly  bool           // all hosts were upgraded when the operator first tried to forget one
	copying        bool           // people move, copy and back up their data
	copied         map[string]int // transfers that were done, by kind and way
	copies         []*host        // of data directories, that were not refused
	log            *log
	disks          disks
	custody        custody
	oldDisks       oldDisks
	gaps           gaps
	recovery       *recovery // nil unless a restore is under way
	guests         []guest   // that ran before the last restore, and were not heard since
	downtimes      []downtime
	excused        map[excuse]bool
	access         access
	villagers      villagers
	people         people
	quotas         quotas
	budgets        budgets
	queues         queues
	bounds         bounds
	idling         idling
	shares         shares
	patching       patching
	visits         visits
	runs           runs
	mail           mail
	books          books
	resizes        resizes
	uids           uids
	packed         map[packing]bool
	faults         []fault // to come
	began          time.Time

	leader    *host // nil while there is none
	term      int
	ledUntil  time.Time // when the last term ended
	termLife  *life
	duties    *duties
	attaches  bool          // hosts use the kernel's initiator
	maintains bool          // operators announce maintenances
	crowded   bool          // a host has room for one worker, and owners wait for room
	equipped  bool          // hosts have devices
	calm      bool          // a script plays it: everything takes its usual time, and the first host leads
	healed    bool          // faults are over
	platform  string        // of all hosts; empty: nodes do not migrate
	varied    bool          // hosts differ in their revisions
	idleMax   time.Duration // between two looks that find nothing new
	stirred   time.Time     // when something last went wrong
	stray     int           // one report in so many comes again, or late
	befallen  int           // faults so far
	suffering int           // faults that are not over

	vlans     map[int]string                  // the reservation of each, by the state
	addresses []address                       // room for checkAddresses
	ips       map[hostops.LeasedNode][]string // that hosts were told to give their nodes

	announced    []*announcement       // maintenances that the operator has announced
	still        map[string]standstill // by reservation
	owing        map[string]time.Time  // by debt: since when
	workedBefore map[string]int        // at the last examination
	worked       map[string]int        // by task of the leader: its commands that the state took
	commands     map[fsm.Type]bool     // that the state has taken

	tamper  tamper
	failure string
	story   io.Writer // gets a line for each event; may be nil
	digest  uint64    // of the story
}

// fail ends the world: something is not as it must be.
func (w *World) fail(format string, args ...any) {
	if w.failure == "" {
		w.failure = fmt.Sprintf(format, args...)
		w.note("FAILED: " + w.failure)
	}
}

// note adds to the story.
func (w *World) note(what string) {
	at := time.Since(w.began)
	const prime = 1099511628211 // FNV-1a
	w.digest = (w.digest ^ uint64(at)) * prime
	for i := range len(what) {
		w.digest = (w.digest ^ uint64(what[i])) * prime
	}
	if w.story != nil {
		fmt.Fprintf(w.story, "%12s  %s\n", at.Round(time.Millisecond), what)
	}
}

// talk is where vcnd on a host logs to: the story, if one is told.
func (w *World) talk(host string) *slog.Logger {
	if w.story == nil {
		return slog.New(slog.DiscardHandler)
	}
	plain := &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == slog.LevelKey {
			return slog.Attr{}
		}
		return a
	}}
	return slog.New(slog.NewTextHandler(w.story, plain)).With("on", host)
}

// some is a time around d: mostly shorter, now and then much longer.
func (w *World) some(d time.Duration) time.Duration {
	if w.calm {
		return d/8 + time.Duration(w.rng.Int64N(int64(time.Millisecond)))
	}
	switch w.rng.IntN(20) {
	case 0:
		return time.Duration(w.rng.Int64N(int64(10 * d)))
	case 1, 2, 3, 4:
		return time.Duration(w.rng.Int64N(int64(2 * d)))
	}
	return time.Duration(w.rng.Int64N(int64(d)/4 + 1))
}

func (w *World) commitTime() time.Duration {
	if w.calm { // so no entry is under way when the script acts
		return 0
	}
	return w.some(30 * time.Millisecond)
}

func (w *World) host(id string) *host {
	for _, h := range w.keepers() {
		if h.id == id {
			return h
		}
	}
	return nil
}

// pokeAll has all hosts looked at.
func (w *World) pokeAll() {
	for _, h := range w.keepers() {
		h.poke(0)
	}
}

// sessionsMoved has those hosts looked at whose guests have lost a disk.
func (w *World) sessionsMoved() {
	for _, h := range w.hosts {
		for d := range h.machine.Active {
			if d.State == hostops.DomainPaused {
				h.poke(0)
				break
			}
		}
	}
}

// emptyWorld makes a world without hosts.
func emptyWorld(seed uint64, faults []fault, catalog *rolls.Catalog, story io.Writer) *World {
	w := &World{seed: seed, faults: faults, rng: rand.New(rand.NewPCG(seed, 1)), catalog: catalog, fabric: fake.NewFabric(), began: time.Now(), story: story, idleMax: idleMax,
		packed: map[packing]bool{}, vlans: map[int]string{}, worked: map[string]int{}, still: map[string]standstill{}, ips: map[hostops.LeasedNode][]string{}}
	w.sched = &sched{rng: w.rng, tell: w.note, jobs: make(chan func())}
	w.log = &log{w: w, format: firstFormat(faults), state: fsm.New(slog.New(slog.DiscardHandler))}
	w.log.state.SetWitness(w.log.auditCommand)
	w.log.local.FSM, w.log.view = w.log.state, w.log.state.View()
	w.ledUntil, w.excused = w.began, map[excuse]bool{}
	w.access = access{w: w, denials: map[denial]uint64{}}
	w.quotas.w, w.queues.w, w.idling.w, w.runs.w, w.villagers.w, w.visits.w = w, w, w, w, w, w
	w.patching.w = w
	w.oldDisks = oldDisks{w: w, ran: map[string]bool{}, promised: map[string]*oldDisk{}}
	w.disks = disks{w: w, used: map[string]bool{}, lost: map[string]bool{}, records: map[string]int64{}, sources: map[backupKey]string{},
		staleCaches: map[pageCache]lostWrite{}}
	w.custody = custody{w: w, siteCopies: map[string]*host{}, retention: map[string]time.Duration{}, backupRetention: map[backupKey]time.Duration{},
		data: map[string]*datum{}, consents: map[string][]*consent{}, keeps: map[series]int{}, spoiled: map[string]time.Time{}, replaces: map[string]string{},
		keptUntil: map[string]time.Time{}, opened: map[string]bool{}}
	w.gaps = gaps{unmade: map[string]bool{}, orphans: map[string]bool{}, plugged: map[[2]string]bool{}}
	w.commands = map[fsm.Type]bool{}
	w.copied = map[string]int{}
	w.people = people{w: w, life: newLife(), told: map[string]*promise{}, kept: map[string]bool{}}
	w.budgets, w.shares = budgets{w: w}, shares{w: w}
	w.books, w.bounds = books{}, bounds{w: w}
	w.resizes = resizes{}
	return w
}

// newWorld makes a cluster of hosts that has formed. Its hosts keep their files below dir.
func newWorld(seed uint64, faults []fault, dir string, catalog *rolls.Catalog, story io.Writer) *World {
	w := emptyWorld(seed, faults, catalog, story)
	w.attaches = w.rng.IntN(2) == 0
	w.platform = []string{"", "alike", "alike"}[w.rng.IntN(3)]
	w.maintains, w.crowded, w.mail = w.rng.IntN(7) == 0, w.rng.IntN(14) == 0, mail{used: w.rng.IntN(8) == 0}
	all := []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}
	site := [][]api.Class{all, {api.ClassCompute, api.ClassStorage}, {api.ClassGateway, api.ClassCompute}, {api.ClassCompute, api.ClassStorage}}[:3+w.rng.IntN(2)]
	if bookedUp(seed) {
		site = [][]api.Class{all, all, all}
	}
	for _, classes := range site {
		w.addHost(dir, 2*time.Second, classes...)
	}
	w.varyHosts()
	w.equip()
	w.furnish(dir)
	w.form()
	return w
}

func (w *World) addHost(dir string, bootTime time.Duration, classes ...api.Class) {
	i := len(w.hosts)
	h := &host{w: w, n: i, id: fmt.Sprintf("host-%d", i), classes: classes, gossip: model.HostAlive, reads: w.log.format, alone: map[int]string{}, bootTime: bootTime}
	h.dir, h.files = filepath.Join(dir, h.id), &tree{data: map[string][]byte{}}
	h.kernel = kernel{w: w, h: h}
	h.machine = fake.New(fake.Config{Name: h.id, Fabric: w.fabric, ReadyAfter: h.bootTime, TotalBytes: 200 << 30, SharesBlocks: i == 1})
	h.revision = 1
	h.machine.SetCPU(h.cpu())
	h.settleAt(1 + i)
	w.hosts = append(w.hosts, h)
}

// form starts the hosts as one cluster.
func (w *World) form() {
	w.found()
	for _, h := range w.hosts {
		h.start()
	}
	w.elect()
}

// found writes the log of a cluster that has formed.
func (w *World) found() {
	at, ages := w.began, w.rng.IntN(9) == 0
	if ages {
		at = at.Add(time.Duration(w.rng.Int64N(int64(busyFor))) - api.FreshMin)
	}
	ca, err := pki.NewCA("world", "world")
	if err != nil {
		panic(err) // the world's own
	}
	lastVLAN := 101 + w.rng.IntN(4)
	if bookedUp(w.seed) {
		lastVLAN = 109
	}
	w.mustApply(fsm.ClusterInit{Token: model.Token{ID: "op", Kind: api.TokenOperator, Hash: make([]byte, 32), Expires: w.began.Add(10 * 365 * 24 * time.Hour)},
		Meta: fsm.Meta{ClusterID: "world", Name: "world", CACert: ca.CertPEM, CAKey: ca.KeyPEM, GossipKey: []byte("gossip"), Expect: 3,
			Pools: fsm.Pools{VLANFirst: 100, VLANLast: lastVLAN, Subnets: "10.64.0.0/16", SubnetBits: 24, PublicFirst: "192.0.2.10", PublicLast: "192.0.2.15",
				PublicBits: 24, PublicGateway: "192.0.2.1", MACPrefix: "02:76:63"}}}, at)
	for _, h := range w.keepers() {
		w.mustApply(fsm.HostRegister{Host: h.describe()}, at)
	}
	w.mustApply(fsm.Formed{}, at)
	if w.staffed = w.seed%5 == 2; w.staffed {
		w.links = linkMails{}
		w.introduceBen(at)
	}
	if w.mail.used && !w.calm {
		w.introduceManager(at)
	}
	if byChance := !w.calm && w.seed%5 == 4; byChance {
		w.villagers.foundVillage(at)
	}
	w.visits.introduce(at)
	if ages {
		w.wantImagesAt(at)
	}
	w.keepDeleted(at)
}

func (w *World) mustApply(cmd fsm.Command, at time.Time) {
	text, err := fsm.EncodeAs(cmd, at, w.log.format)
	if err != nil {
		panic(err) // the world's own
	}
	e := &entry{cmd: text}
	w.log.pending = append(w.log.pending, e)
	w.log.commit(e)
	if err := e.result.(fsm.Result).Err; err != nil {
		panic(err)
	}
}

// run lets events happen for d, or until something is not as it must be.
func (w *World) run(d time.Duration) {
	until := time.Now().Add(d)
	for w.failure == "" && w.sched.next(until) {
		w.stopDying()
		w.stopOutdated()
		w.befall()
	}
	if rest := time.Until(until); rest > 0 && w.failure == "" {
		time.Sleep(rest)
	}
}

// close ends everything that still runs.
func (w *World) close() {
	all := slices.Concat(w.keepers(), w.copies)
	for _, h := range all {
		h.crash()
	}
	w.people.life.end()
	w.sched.close()
	for _, h := range all {
		_ = h.machine.Close()
	}
}

// ids are made of the time, too, and package uuid never gives the same twice.
var ids = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// committed is told of each entry that is committed, and of the state before it.
func (w *World) committed(e *entry, before *fsm.View) {
	if err := e.result.(fsm.Result).Err; err != nil {
		w.note(ids.ReplaceAllString(err.Error(), "ID"))
	} else {
		w.commands[typeOf(e.cmd)] = true
		if _, task := w.worked[e.by]; task {
			w.worked[e.by]++
		}
	}
	if w.story != nil {
		for _, event := range w.log.view.Events(before.Index(), math.MaxInt, "") {
			fmt.Fprintf(w.story, "%12s  event %s: %s\n", time.Since(w.began).Round(time.Millisecond), event.Kind, event.Message())
		}
	}
	if w.recovery == nil { // else rows jump from one history to another
		w.must("a commit", cmp.Or(w.idling.check(before, w.log.view, e), w.runs.check(before, w.log.view, e), w.checkOpenings(before, w.log.view, e))) // they end promises that checkState knows of
		w.must("a commit", w.visits.check(w.log.view))
		w.checkState()
		w.checkEntry(e, before)
	} else if !w.log.view.InRecovery() {
		w.endRecovery()
		w.checkState()
		w.must("a recovery", w.custody.check(before, w.log.view))
	}
	for _, h := range w.keepers() {
		if p := h.proc; p != nil {
			p.news()
		}
	}
	if w.duties != nil {
		w.duties.news()
	}
}
