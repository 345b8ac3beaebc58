package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// change applies a change of the lab.
func (w *world) change(edit func(c *ReservationChange)) {
	w.t.Helper()
	r := w.get("r1")
	c := unchanged(&r)
	edit(&c)
	w.must(c)
}

func (w *world) addUser(name string) {
	w.t.Helper()
	w.change(func(c *ReservationChange) {
		c.Spec.Users = append(slices.Clone(c.Spec.Users), api.User{Name: name, Keys: []string{"k"}})
	})
}

// reportNodes has a host report its work, with something else about its nodes.
func (w *world) reportNodes(host string, edit func(o *model.Object)) {
	w.t.Helper()
	rep := w.obedient(host)
	for i := range rep.Objects {
		if rep.Objects[i].Kind == model.KindNode {
			edit(&rep.Objects[i])
		}
	}
	w.must(rep)
}

func (w *world) configIs(want string) {
	w.t.Helper()
	r := w.get("r1")
	var got []string
	for i := range r.Nodes {
		state, _ := w.f.View().Config(&r, &r.Nodes[i])
		got = append(got, state)
	}
	if strings.Join(got, " ") != want {
		w.t.Fatalf("the nodes are %v, want %s: %+v", got, want, r.Nodes)
	}
}

// told returns the messages of the lab's events of one kind.
func (w *world) told(kind string) (texts []string) {
	for _, e := range w.f.View().Events(0, 1000, "r1") {
		if e.Kind == kind {
			texts = append(texts, e.Message())
		}
	}
	return texts
}

func failing(o *model.Object) { o.Config, o.Message = api.ConfigFailed, "No space left on device" }

func TestNodeHasAChangeOnlyOnceItsHostSaysSo(t *testing.T) {
	w, _ := running(t)
	w.configIs("current current current")
	before := w.obedient("a")
	w.addUser("carol")
	w.must(before)
	w.configIs("updating updating updating")
	w.reportNodes("a", func(o *model.Object) { o.Config, o.Message = api.ConfigUpdating, "updating its configuration" })
	w.work(1, "b")
	w.configIs("updating current updating")
	w.reportNodes("a", func(o *model.Object) { o.Message = "kept as /etc/hosts.vcn-saved" })
	w.work(1, "c")
	w.configIs("current current current")
	if n := w.nodeIs("frontend", model.NodeReady); n.Message != "kept as /etc/hosts.vcn-saved" {
		t.Errorf("the host's message became %q", n.Message)
	}
}

func TestChangeIsAwaitedOfTheNodesThatItConcerns(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(c *ReservationChange)
		want string
	}{
		"the end":     {func(c *ReservationChange) { c.End = c.End.Add(time.Hour) }, "updating current current"},
		"a port":      {func(c *ReservationChange) { c.Spec.Expose = []string{"80/tcp"} }, "updating current current"},
		"the name":    {func(c *ReservationChange) { c.Name = "other" }, "updating updating updating"},
		"who is told": {func(c *ReservationChange) { c.Spec.Notify = &api.Notify{Mail: "a@example.org"} }, "current current current"},
		"a worker":    {func(c *ReservationChange) { *c = joining(*c) }, "updating updating updating current"},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := running(t)
			w.change(func(c *ReservationChange) { c.Spec.Users = []api.User{{Name: "alice"}} })
			w.work(1, abc...)
			w.change(c.edit)
			w.configIs(c.want)
		})
	}
}

func TestNodeThatCannotBeReachedGetsTheChangeLater(t *testing.T) {
	w, _ := running(t)
	w.must(power(api.PowerStop, "compute-0"))
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.addUser("carol")
	w.work(1, "a", "b")
	w.configIs("current deferred deferred")
	w.pass(time.Hour)
	w.must(power(api.PowerStart, "compute-0"))
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	w.reportNodes("b", func(o *model.Object) { o.Config = api.ConfigUpdating })
	w.work(1, "c")
	w.pass(time.Minute)
	w.configIs("current updating current")
	if c := w.get("r1").Conditions; len(c) > 0 {
		t.Errorf("the time in which it was off counts: %+v", c)
	}
}

func TestLagThatLastsDegradesTheClusterUntilItEnds(t *testing.T) {
	for name, c := range map[string]struct {
		report   func(w *world)
		patience time.Duration
		says     string
	}{
		"a failure":     {func(w *world) { w.reportNodes("a", failing) }, model.UpdateFailsMax, "No space left on device"},
		"a silent host": {func(*world) {}, model.UpdateMax, "its host has not seen the change yet"},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := running(t)
			w.addUser("carol")
			c.report(w)
			w.work(1, "b", "c")
			w.pass(c.patience - 5*time.Second)
			if cs := w.get("r1").Conditions; len(cs) > 0 {
				t.Fatalf("too early: %+v", cs)
			}
			w.pass(5 * time.Second)
			w.addUser("dave") // a newer change does not hide it
			c.report(w)
			want := "frontend lacks the latest change: " + c.says
			if cs, told := w.get("r1").Conditions, w.told("reservation.degraded"); len(cs) != 1 || cs[0].Message != want || !slices.Equal(told, []string{"Cluster lab is degraded. Cause: " + want + "."}) {
				t.Fatalf("conditions %+v, events %q", cs, told)
			}
			w.work(1, abc...)
			if cs := w.get("r1").Conditions; len(cs) > 0 || len(w.told("reservation.degraded.cleared")) != 1 {
				t.Errorf("it has the change, and %+v", cs)
			}
		})
	}
}

func TestLagIsToldAlsoOfAClusterThatIsDegradedAlready(t *testing.T) {
	w, _ := running(t)
	w.must(power(api.PowerStop, "compute-0"))
	w.addUser("carol")
	w.reportNodes("a", failing)
	w.pass(model.UpdateFailsMax + time.Second)
	if told := w.told("reservation.degraded"); len(told) != 2 || !strings.Contains(told[1], "No space left") {
		t.Errorf("events: %q", told)
	}
}

func TestFullDisksAreToldOnce(t *testing.T) {
	w, _ := running(t)
	full := func(o *model.Object) { o.Measured, o.Full = true, "/ is nearly full" }
	for range 2 {
		for _, host := range abc {
			w.reportNodes(host, full)
			w.work(1, host) // its vcnd was restarted, and has not measured yet
		}
	}
	want := []string{
		"Node frontend of cluster lab is running out of disk space. Details: / is nearly full.",
		"Node compute-0 of cluster lab is running out of disk space. Details: / is nearly full.",
	}
	if got := w.told("reservation.disk_full"); !slices.Equal(got, want) || len(w.told("node.disk_full")) != 1 {
		t.Errorf("owners are told %q, and of nodes %q", got, w.told("node.disk_full"))
	}
	w.reportNodes("a", func(o *model.Object) { o.Measured = true })
	if r := w.get("r1"); r.Nodes[0].Full != "" || r.Nodes[1].Full == "" || len(w.told("reservation.disk_full.cleared")) != 1 {
		t.Errorf("the frontend has room again: %+v", r.Nodes)
	}
}
