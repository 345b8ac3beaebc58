package world

import (
	"context"
	"io"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/jobqueue"
	"vcn/rolls"
)

// scriptSeed gives a world none of the traits that depend on its seed.
const scriptSeed = 4

// script is a calm world with one cluster, in which things are done to one node. That node and a worker's disk have
// hosts of their own, and two spare ones each. The rest of the cluster is on the leader.
type script struct {
	*World
	id, name   string // of the reservation and the node
	extra      bool   // the node is an extra worker
	hangs      bool   // its guest does not get ready
	wish       wishes
	checkAtEnd func() error // of a pair, if it is not nil
	spared     []*host      // are cordoned until the reboots are over
}

// wishes are what people were granted, and have not taken back.
type wishes struct {
	gone, off, ended, parked bool
	notDisk, notHost         string    // that the node is to lose
	startedAfter             time.Time // of its guest
}

func newScript(role api.Role, migrates bool, dir string, c *rolls.Catalog, story io.Writer) *script {
	const boot = 5 * time.Second // longer than a report takes
	s := &script{World: emptyWorld(scriptSeed, nil, c, story), name: api.FrontendName}
	if s.calm = true; migrates {
		s.platform = "alike"
	}
	rest, own := []api.Class{api.ClassCompute, api.ClassStorage}, []api.Class{api.ClassGateway}
	if role == api.RoleWorker {
		s.name, rest, own = "compute-0", []api.Class{api.ClassGateway, api.ClassStorage}, rest
	}
	s.addHost(dir, boot, rest...)
	for _, class := range slices.Repeat(own, 3) {
		s.addHost(dir, boot, class)
	}
	s.tamper.report = func(_ *host, r *model.HostReport) {
		for i, o := range r.Objects {
			if s.hangs && o.Kind == model.KindNode && o.ID == s.id+"/"+s.name && o.State == model.ObjReady {
				r.Objects[i].State = model.ObjBooting
			}
		}
	}
	s.form()
	s.run(time.Second)
	return s
}

func (s *script) cluster() *model.Reservation {
	r, _ := s.log.view.Reservation(s.id)
	return &r
}

// node returns the node. It has no name if the cluster lacks it.
func (s *script) node() *model.Node {
	nodes := s.cluster().Nodes
	if i := slices.IndexFunc(nodes, func(n model.Node) bool { return n.Name == s.name }); i >= 0 {
		return &nodes[i]
	}
	return &model.Node{}
}

// within lets events happen until the state is as wanted, and reports whether that was in time.
func (s *script) within(d time.Duration, wanted func() bool) bool {
	for until := time.Now().Add(d); !wanted(); {
		for seen := s.log.index; seen == s.log.index; {
			if s.failure != "" || !s.sched.next(until) {
				return false
			}
		}
	}
	return true
}

func (s *script) await(what string, wanted func() bool) {
	if !s.within(time.Hour, wanted) {
		s.fail("waited in vain for %s: %+v", what, *s.node())
	}
}

func (s *script) awaitNode(state string) {
	s.await("a node that is "+state, func() bool { return s.node().State == state })
}

// ask makes a request at the leader, and reports whether it was granted.
func (s *script) ask(what string, do func(context.Context, *control.Control) error) (granted bool) {
	answered := false
	s.operator(what, func(ctx context.Context, c *control.Control) error {
		err := do(ctx, c)
		answered, granted = true, err == nil
		return err
	})
	for until := time.Now().Add(time.Minute); !answered && s.failure == ""; {
		if !s.sched.next(until) {
			s.fail("%s: no answer", what)
		}
	}
	return granted
}

// reserve brings the cluster up. If the node is a worker, it has yet to join.
func (s *script) reserve(length string) {
	spec := api.Spec{Name: "lab", Project: "studio", Slot: api.Slot{Start: api.StartAsap, For: length},
		Workers: []api.WorkerGroup{{Count: 1}}, Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}}
	worker := s.name != api.FrontendName
	if worker {
		spec.Workers[0] = api.WorkerGroup{UpTo: 3}
	}
	stores := slices.DeleteFunc(slices.Clone(s.hosts[1:]), func(h *host) bool { return !h.has(api.ClassStorage) })
	s.cordon(stores...)
	s.ask("reserve", func(ctx context.Context, c *control.Control) error {
		r, err := c.Reserve(ctx, somebody(), spec)
		if err == nil {
			s.id = r.ID
		}
		return err
	})
	s.await("an active cluster", func() bool { return s.cluster().State == api.StateActive })
	if s.uncordon(stores...); worker {
		s.cordon(s.leader)
	}
}

func (s *script) cordon(hosts ...*host) {
	for _, h := range hosts {
		s.ask("cordon", func(ctx context.Context, c *control.Control) error {
			return h.cordon(ctx, c, "nothing new goes here")
		})
	}
}

func (s *script) uncordon(hosts ...*host) {
	for _, h := range hosts {
		s.ask("uncordon", func(ctx context.Context, c *control.Control) error {
			return c.Uncordon(ctx, operator(), h.id, api.UncordonRequest{})
		})
	}
}

// hold keeps each operation at its stage: only reports of hosts and moves by the leader take one further.
func (s *script) hold() { s.log.held = []fsm.Type{fsm.TypeHostReport, fsm.TypeNodesMove} }

func (s *script) allow(types ...fsm.Type) {
	s.log.held = slices.DeleteFunc(s.log.held, func(t fsm.Type) bool { return slices.Contains(types, t) })
	s.duties.wake(time.Second)
}

// goOn ends all that the script has put in the node's way.
func (s *script) goOn() {
	s.hangs = false
	s.allow(fsm.TypeHostReport, fsm.TypeNodesMove)
	s.pokeAll()
}

func (s *script) change(what string, ch api.Change) bool {
	return s.ask(what, func(ctx context.Context, c *control.Control) error {
		return errOf(c.Change(ctx, somebody(), s.id, ch, ""))
	})
}

func (s *script) resize(workers int) bool {
	return s.change("resize", api.Change{Workers: map[string]int{"compute": workers}})
}

func (s *script) join() bool {
	if !s.extra {
		return s.resize(1)
	}
	s.queues.used = true
	came := false
	s.leader.machine.Handle("/usr/bin/timeout", func(context.Context, string, string, hostops.GuestCommand) hostops.GuestResult {
		q := jobqueue.Queue{Busy: []string{s.name}} // so it is not given back before its end
		if !came {
			q = jobqueue.Queue{}
			q.Add(jobqueue.Jobs{Count: 1, Need: jobqueue.Need{Workers: 1, Seconds: 300}})
		}
		return hostops.GuestResult{Stdout: []byte(q.String())}
	})
	s.queues.stirred(s.id)
	came = s.within(time.Hour, func() bool { return s.node().Extra() })
	// A job that still waited in the state would prolong the worker for as long as reports are held.
	return came && s.within(time.Minute, func() bool {
		s.queues.stirred(s.id)
		return len(s.log.view.Queue(s.cluster()).Jobs) == 0
	})
}

func (s *script) leave() bool {
	ok := s.change("remove", api.Change{Remove: []string{s.name}})
	s.wish.gone = s.wish.gone || ok
	return ok
}

func (s *script) stay() {
	if leaves := s.node().LeftIndex == 0; s.resize(len(s.cluster().Nodes)-1) && leaves && !s.extra {
		s.wish.gone, s.wish.notDisk = false, "" // the leave has replaced a reinstall
	}
}

func (s *script) endExtra() bool {
	s.wish.gone = true
	return s.within(time.Hour, func() bool { return !s.node().AwaitsEnd() })
}

func (s *script) reinstall() bool { return s.reinstallInTurn(s.name, 0) }

func (s *script) reinstallInTurn(name string, atOnce int) bool {
	disk := s.node().Volume
	ok := s.ask("reinstall", func(ctx context.Context, c *control.Control) error {
		return errOf(c.Reinstall(ctx, somebody(), s.id, api.ReinstallRequest{Nodes: []string{name}, AtOnce: atOnce}))
	})
	if ok && name == s.name {
		s.wish.notDisk, s.wish.off = disk, false
	}
	return ok
}

func (s *script) reinstallAfterAnother() bool {
	s.resize(len(model.Fixed(s.cluster().Nodes)))
	s.await("another worker", func() bool { return s.cluster().WorkersReady() })
	return s.reinstallInTurn("compute-1", 0) && s.reinstallInTurn(s.name, 1)
}

func (s *script) handOverAfterBuild() bool { return s.rollOut() && s.reinstall() }

// packages are added one by one, by each rollout.
var packages = []string{"hello", "make"}

// build has the images of so many rollouts built, so that each begins with its change.
func (s *script) build(rollouts int) {
	for i := range rollouts {
		s.ask("build", func(ctx context.Context, c *control.Control) error {
			return errOf(c.WantImages(ctx, api.ImageRequest{Rolls: s.cluster().Rolls, Packages: packages[:i+1]}))
		})
	}
	s.await("images", func() bool {
		return !slices.ContainsFunc(s.log.view.Images(), func(i model.Image) bool { return i.Digest == "" })
	})
}

func (s *script) addPackages(n int) bool {
	return s.change("change packages", api.Change{Packages: new(slices.Clone(packages[:len(s.cluster().Spec.Packages)+n]))})
}

func (s *script) rollOut() bool { return s.addPackages(1) }
func (s *script) rollBack()     { s.addPackages(-1) }

func (s *script) drain() bool {
	s.wish.notHost = s.node().Host
	return s.ask("drain", func(ctx context.Context, c *control.Control) error {
		return s.host(s.wish.notHost).drain(ctx, c, "a fan is loud")
	})
}

// drainInVain has the migration fail, so that the node is evicted.
func (s *script) drainInVain() bool {
	for _, h := range s.hosts {
		h.machine.Fail("Domains.Receive", -1, errDriver)
	}
	return s.drain() && s.within(time.Hour, func() bool { return s.node().Cold })
}

func (s *script) endDrain() {
	s.ask("end the drain", func(ctx context.Context, c *control.Control) error {
		return c.EndDrain(ctx, operator(), s.wish.notHost)
	})
	s.wish.notHost = ""
}

func (s *script) switchOff(h *host) {
	s.stir()
	h.powerOff()
	s.await("a dead host", func() bool {
		known, _ := s.log.view.Host(h.id)
		return known.Status != model.HostAlive
	})
}

func (s *script) loseHost() bool {
	s.switchOff(s.host(s.node().Host))
	return true
}

// strand loses the node's host while no other one can take the node. They can when it returns.
func (s *script) strand() bool {
	s.cordon(s.hosts[1:]...)
	defer s.uncordon(s.hosts[1:]...)
	return s.loseHost() && s.within(time.Hour, func() bool { return s.node().Stays != "" })
}

func (s *script) loseDisk() bool {
	h := s.host(s.node().Storage)
	s.switchOff(h)
	h.gone = true
	return s.ask("forget", func(ctx context.Context, c *control.Control) error {
		return errOf(c.Forget(ctx, operator(), h.id, api.ForgetRequest{Reason: "burnt"}))
	})
}

func (s *script) power(action string) bool {
	ok := s.ask(action, func(ctx context.Context, c *control.Control) error {
		return errOf(c.Power(ctx, somebody(), s.id, api.PowerRequest{Action: action, Nodes: []string{s.name}}))
	})
	if ok { // a worker that is to be reinstalled starts from its new disk
		s.wish.off = action == api.PowerStop && (s.wish.notDisk == "" || s.name == api.FrontendName)
	}
	if ok && action == api.PowerRestart {
		s.wish.startedAfter = time.Now()
	}
	return ok
}

func (s *script) stop() bool    { return s.power(api.PowerStop) }
func (s *script) restart() bool { return s.power(api.PowerRestart) }
func (s *script) start()        { s.power(api.PowerStart) }

// hang keeps the guest from getting ready. A worker that is not there joins for that.
func (s *script) hang() bool {
	s.hangs = true
	return s.node().Name != "" || s.join()
}

func (s *script) park() bool {
	s.wish = wishes{gone: s.wish.gone, parked: true}
	return s.ask("park", func(ctx context.Context, c *control.Control) error {
		return errOf(c.Park(ctx, somebody(), s.id, api.ParkRequest{For: "1d"}))
	})
}

func (s *script) resume() {
	s.wish.parked = false
	s.uncordon(s.leader)
	s.ask("resume", func(ctx context.Context, c *control.Control) error {
		return errOf(c.Resume(ctx, somebody(), s.id, api.Slot{Start: api.StartAsap, For: "8h"}))
	})
}

func (s *script) release() bool {
	s.wish.ended = true
	return s.ask("release", func(ctx context.Context, c *control.Control) error { return s.people.release(ctx, c, somebody(), s.id) })
}

func (s *script) endSlot() bool {
	s.wish.ended = true
	over := s.within(time.Hour, func() bool { return !s.cluster().Running() })
	if r := s.cluster(); r.Outcome == api.StateParked && !s.host(r.Nodes[0].Host).inOrder() { // nobody could save their files
		s.wish.ended, s.wish.parked = false, true
	}
	return over
}
