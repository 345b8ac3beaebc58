package world

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
)

// scenario is a script that a test writes step by step. Its first failure ends it.
// Its site has a leader that runs the workers, two gateways and two stores. Its node is the frontend.
type scenario struct {
	*script
	stores  []*host
	address string           // of the frontend, as its owner first saw it
	written map[string]int64 // records that users must find again, by volume
}

// playScenario plays the steps in a new site. The flag -story tells what happens.
func playScenario(t *testing.T, steps func(*scenario)) {
	t.Helper()
	playScenarioInFormat(t, fsm.FormatReads, steps)
}

// playScenarioInFormat begins with hosts that read no later log format.
func playScenarioInFormat(t *testing.T, format byte, steps func(*scenario)) {
	t.Helper()
	playScenarioOn(t, format, [][]api.Class{{api.ClassCompute}, {api.ClassGateway}, {api.ClassGateway}}, steps)
}

// playScenarioOn has hosts of the given classes in front of its two stores. The first one leads.
func playScenarioOn(t *testing.T, format byte, hosts [][]api.Class, steps func(*scenario)) {
	t.Helper()
	var story io.Writer
	if *storyFlag {
		story = t.Output()
	}
	s := &scenario{written: map[string]int64{}}
	catalog := oneRoll(t)
	simulate(t, scriptSeed, func(dir string) {
		s.script = &script{World: emptyWorld(scriptSeed, nil, catalog, story), name: api.FrontendName}
		defer s.close()
		s.calm = true
		s.log.format = format
		for _, classes := range slices.Concat(hosts, [][]api.Class{{api.ClassStorage}, {api.ClassStorage}}) {
			s.addHost(dir, 2*time.Second, classes...)
		}
		s.stores = s.hosts[len(hosts):]
		s.form()
		s.run(time.Minute)
		var player sync.WaitGroup // stopIfFailed ends its goroutine
		player.Go(func() { steps(s) })
		player.Wait()
		s.must("the last step", fsm.CheckInvariants(s.log.view))
	})
	if s.failure != "" {
		t.Error(s.failure)
	}
}

func (s *scenario) stopIfFailed() {
	if s.failure != "" {
		runtime.Goexit()
	}
}

func (s *scenario) require(ok bool, format string, args ...any) {
	if !ok {
		s.fail(format, args...)
	}
	s.stopIfFailed()
}

// waitFor lets events happen up to the first entry after which the state is as wanted.
func (s *scenario) waitFor(what string, wanted func() bool) {
	s.require(s.within(3*time.Hour, wanted), "waited in vain for %s", what)
}

// request is something that a person asks of the leader.
type request = func(context.Context, *control.Control) error

// do makes a request that must be granted.
func (s *scenario) do(what string, req request) {
	var err error
	granted := s.ask(what, func(ctx context.Context, c *control.Control) error {
		err = req(ctx, c)
		return err
	})
	s.require(granted, "%s: %v", what, err)
}

// labWith specifies a small cluster that mounts these data volumes.
func labWith(volumes ...string) api.Spec {
	spec := api.Spec{Name: "lab", Project: "studio", Slot: api.Slot{Start: api.StartAsap, For: "12h"},
		Workers: []api.WorkerGroup{{Count: 1}}, Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}}
	for _, name := range volumes {
		spec.Volumes = append(spec.Volumes, api.VolumeMount{Name: name, Mount: "/" + name})
	}
	return spec
}

func (s *scenario) bookCluster(spec api.Spec) {
	s.do("reserve", func(ctx context.Context, c *control.Control) error {
		r, err := c.Reserve(ctx, somebody(), spec)
		if err == nil {
			s.id = r.ID
		}
		return err
	})
}

// useCluster waits until the cluster runs, and writes files.
func (s *scenario) useCluster() {
	s.waitFor("an active cluster", func() bool { return s.cluster().State == api.StateActive })
	s.address = s.node().PublicIP
	s.wantClusterRunning()
	s.writeFiles()
}

func (s *scenario) startCluster(spec api.Spec) {
	s.bookCluster(spec)
	s.useCluster()
}

func (s *scenario) releaseCluster() {
	s.require(s.release(), "the release is refused")
	s.waitFor("the end of the cluster", func() bool { return !s.cluster().Live() })
}

// writeFiles has all guests write far more records than they do by themselves. So no older or blank disk catches up.
func (s *scenario) writeFiles() {
	writers := s.fabric.Writers()
	for range 5000 {
		s.must("writing files", s.write(writers))
	}
	for _, w := range writers {
		s.written[w.Volume] = s.disks.records[w.Volume]
	}
}

// createVolume returns the id of a new data volume, which no store has made yet.
func (s *scenario) createVolume(req api.VolumeRequest) (id string) {
	s.do("create "+req.Name, func(ctx context.Context, c *control.Control) error {
		d, err := c.CreateVolume(ctx, somebody(), req)
		id = d.ID
		return err
	})
	return id
}

func (s *scenario) homes() string {
	d, ok := s.log.view.HomesOf(s.cluster())
	s.require(ok, "the cluster has no homes")
	return d.ID
}

func (s *scenario) storeOf(volume string) *host {
	d := diskOf(s.log.view, volume)
	return s.host(d.Location().Server())
}

// beginMove begins to move a volume to the other store, and returns that store.
func (s *scenario) beginMove(volume string) *host {
	to := s.stores[1-slices.Index(s.stores, s.storeOf(volume))]
	s.do("move", func(ctx context.Context, c *control.Control) error {
		return c.MoveVolume(ctx, somebody(), volume, api.VolumeMove{To: to.id})
	})
	return to
}

func (s *scenario) moveVolume(volume string) {
	to := s.beginMove(volume)
	s.waitFor("the move", func() bool { return s.storeOf(volume) == to })
	s.run(time.Minute)
}

func (s *scenario) gateway() *host { return s.host(s.node().Host) }

// inflict begins one of the kinds of faults, and returns what ends it.
func (s *scenario) inflict(kind string, h *host) (end func()) {
	s.stir()
	over := h.suffer(fault{kind: kind})
	return func() {
		s.stir()
		over()
	}
}

// awaitFailover returns as soon as the state has taken the frontend from a host.
func (s *scenario) awaitFailover(from *host) {
	s.waitFor("a failover", func() bool { return s.gateway() != from })
}

// wantClusterRunning fails unless the cluster can soon be used, at its address and with its files, and stays so.
func (s *scenario) wantClusterRunning() {
	for until := time.Now().Add(10 * time.Minute); s.checkCluster() != nil && time.Now().Before(until); {
		s.run(10 * time.Second)
		s.stopIfFailed()
	}
	s.run(time.Minute)
	s.must("waiting for the cluster", s.checkCluster())
	s.stopIfFailed()
}

func (s *scenario) checkCluster() error {
	r := s.cluster()
	if r.State != api.StateActive {
		return fmt.Errorf("the cluster is %s: %s", r.State, r.Message)
	}
	if got := s.node().PublicIP; got != s.address {
		return fmt.Errorf("the cluster has the address %s, want %s", got, s.address)
	}
	disks := []string{s.homes()}
	for _, n := range r.Nodes {
		if heard := s.countHeardGuests(n.Name); heard != 1 || n.State != model.NodeReady {
			return fmt.Errorf("%s is %s (%s), and %d of its guests can be heard", n.Name, n.State, n.Message, heard)
		}
		disks = append(disks, n.Volume)
	}
	found := map[string]int64{}
	for _, w := range s.fabric.Writers() {
		found[w.Volume] = s.host(w.Storage).machine.Records(w.Volume)
	}
	for _, id := range disks {
		if records, open := found[id]; !open || records < s.written[id] {
			return fmt.Errorf("guests find %d of %d records on %s", records, s.written[id], id)
		}
	}
	return nil
}

func (s *scenario) countHeardGuests(node string) (heard int) {
	for _, h := range s.hosts {
		for _, d := range h.machine.Inventory().Domains {
			runs := d.Reservation == s.id && d.Node == node && d.State == hostops.DomainRunning
			if runs && h.machine.Speaks(leasedNode(&d)) {
				heard++
			}
		}
	}
	return heard
}

// wantFilesKept fails unless people can still get at a volume's files after an hour. They may have to undelete or adopt it.
func (s *scenario) wantFilesKept(volume string) {
	s.require(s.written[volume] > 0, "nothing was written to %s", volume)
	s.run(time.Hour)
	store := s.storeOf(volume)
	for _, o := range s.log.view.UnknownVolumes() {
		if o.ID == volume && store == nil {
			store = s.host(o.Host)
		}
	}
	s.require(store != nil && store.holds(volume), "%s is gone", volume)
	found := store.machine.Records(volume)
	s.require(found >= s.written[volume], "%s has %d of %d records", volume, found, s.written[volume])
}
