package fsm

import (
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// moves is a command for nodes of the lab: name, host, name, host …
func (w *world) moves(pairs ...string) NodesMove {
	c := NodesMove{Reservation: "r1", Modified: w.get("r1").Modified, Why: "its host is lost"}
	for i := 0; i < len(pairs); i += 2 {
		c.Moves = append(c.Moves, NodeMove{Node: pairs[i], Host: pairs[i+1], User: "new-user", Secret: "new-secret-0123"})
	}
	return c
}

func TestNodeOfALostHostRunsElsewhereOnceItsDiskIsServedToNobodyElse(t *testing.T) {
	w, _ := running(t)
	disk := w.nodeIs("compute-1", model.NodeReady).Volume
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.nodeIs("compute-1", model.NodeLost)
	w.must(w.moves("compute-1", "b"))

	n := w.nodeIs("compute-1", model.NodeVolume)
	if n.Host != "b" || n.Generation != 2 || n.Volume != disk || n.Rehosted[0].IsZero() {
		t.Errorf("it is %+v, want generation 2 on b with disk %s", n, disk)
	}
	// The storage host is silent: the node waits, and its reservation says for whom.
	w.work(3, "b")
	if work := w.workOf("b", "compute-1"); work.Run || !strings.Contains(work.Wait, "not served to generation 2 yet") || work.User != "new-user" {
		t.Errorf("before the old host is cut off b is told %+v", work)
	}
	if c := w.get("r1").Conditions; len(c) != 1 || !strings.Contains(c[0].Message, "compute-1 waits for its disk: host host-a has yet to cut off whoever had it") {
		t.Errorf("conditions: %+v", c)
	}
	w.must(HostStatusSet{Host: "a", Status: model.HostDead})
	if m := w.nodeIs("compute-1", model.NodeVolume).Message; !strings.Contains(m, "host host-a has yet to cut off whoever had it, and is dead") {
		t.Errorf("with its storage host dead it says %q", m)
	}
	w.must(HostStatusSet{Host: "a", Status: model.HostAlive})

	w.work(1, "a")
	if v := workOf(w.f.View().AssignmentFor("a"), disk); v == nil || v.Generation != 2 || len(v.Access) != 1 || v.Access[0].Host != "b" || v.Access[0].Secret != "new-secret-0123" {
		t.Errorf("a serves %+v", v)
	}
	if work := w.workOf("b", "compute-1"); !work.Run {
		t.Errorf("with the old host cut off b is told %+v", work)
	}
	w.work(2, abc[:2]...)
	w.nodeIs("compute-1", model.NodeReady)
	if r := w.get("r1"); len(r.Conditions) != 0 {
		t.Errorf("all is well, and it is %+v", r.Conditions)
	}
	// The old host comes back: it is told nothing of the node any more.
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	if a := w.f.View().AssignmentFor("c"); len(a.Nodes)+len(a.Networks) != 0 {
		t.Errorf("the old host is to hold %+v", a)
	}
	w.must(ReservationRelease{ID: "r1"})
	w.work(3, abc...)
	w.state("r1", api.StateEnded)
}

// TestHostThatWasLostBeforeItSaidAnythingHoldsTheNetworkBack: nobody knows whether it had begun.
func TestHostThatWasLostBeforeItSaidAnythingHoldsTheNetworkBack(t *testing.T) {
	for name, back := range map[string]bool{"it is away at the end": false, "it has come back before": true} {
		w := formed(t)
		id := w.booked(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a", "a"}, so: 8 * time.Hour})
		w.work(4, abc...)
		move := func(from, to string) {
			w.must(HostStatusSet{Host: from, Status: model.HostDead})
			w.must(NodesMove{Reservation: id, Modified: w.get(id).Modified, Why: "w", Moves: []NodeMove{{Node: "compute-0", Host: to, User: "u", Secret: "0123456789abcdef"}}})
		}
		move("c", "b")
		move("b", "a")
		w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
		w.work(3, "a", "c")
		if back {
			w.must(HostStatusSet{Host: "b", Status: model.HostAlive})
			w.work(1, "b")
			w.must(HostStatusSet{Host: "b", Status: model.HostDead})
		}
		w.must(ReservationRelease{ID: id})
		w.work(3, "a", "c")
		if r := w.get(id); (r.State == api.StateEnded) != back {
			t.Errorf("%s: the reservation is %s: %s", name, r.State, r.Message)
		}
		w.must(HostStatusSet{Host: "b", Status: model.HostAlive})
		w.work(2, abc...)
		w.state(id, api.StateEnded)
	}
}

func TestWhatALostHostMayStillRunHoldsTheNetworkBack(t *testing.T) {
	w, _ := running(t)
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.must(w.moves("compute-1", "b"))
	w.work(3, "a", "b")
	w.must(ReservationRelease{ID: "r1"})
	w.work(3, "a", "b")
	if r := w.state("r1", api.StateEnding); !strings.Contains(r.Message, "host host-c is dead") {
		t.Errorf("it says %q", r.Message)
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	w.work(2, abc...)
	w.state("r1", api.StateEnded)
}

func TestNodesMoveOnlyWhereTheyCan(t *testing.T) {
	for _, tt := range []struct {
		name   string
		before []Command
		moves  []string
		want   error
		says   string
	}{
		{"a node of a living host", nil, []string{"compute-1", "b"}, ErrState, "may run on host host-c: stop it first"},
		{"a node whose disk is on the lost host", []Command{HostStatusSet{Host: "b", Status: model.HostDead}}, []string{"compute-0", "c"}, ErrState, "its disk is on host host-b"},
		{"a frontend to a host that is no gateway", []Command{HostStatusSet{Host: "a", Status: model.HostDead}}, []string{"frontend", "c"}, ErrState, "its disk is on host host-a"},
		{"to a dead host", []Command{HostStatusSet{Host: "c", Status: model.HostDead}, HostStatusSet{Host: "b", Status: model.HostDead}}, []string{"compute-1", "b"}, ErrHostUnfit, "host host-b is dead"},
		{"to where it is", []Command{HostStatusSet{Host: "c", Status: model.HostLeft}}, []string{"compute-1", "c"}, ErrHostUnfit, "host host-c is left"},
		{"an unknown node", []Command{HostStatusSet{Host: "c", Status: model.HostDead}}, []string{"compute-7", "b"}, ErrInvalid, `node "compute-7"`},
		{"a node twice", []Command{HostStatusSet{Host: "c", Status: model.HostDead}}, []string{"compute-1", "b", "compute-1", "a"}, ErrInvalid, "is named twice"},
		{"nothing", nil, nil, ErrInvalid, "no node"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, _ := running(t)
			for _, c := range tt.before {
				w.must(c)
			}
			err := w.do(w.moves(tt.moves...)).Err
			if !errors.Is(err, tt.want) || !strings.Contains(err.Error(), tt.says) {
				t.Errorf("got %v, want %v with %q", err, tt.want, tt.says)
			}
		})
	}
}

func TestNodeMovesOnlyWhereThereIsRoom(t *testing.T) {
	w, _ := running(t)
	w.must(w.create(want{name: "full", front: "a", workers: []string{"b"}, disks: []string{"a"}, cpus: 7, so: time.Hour}))
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	if err := w.do(w.moves("compute-1", "b")).Err; !errors.Is(err, ErrNoCapacity) {
		t.Errorf("b has no core left, and the move says %v", err)
	}
}

func TestStoppedNodeMovesFromALivingHost(t *testing.T) {
	w, _ := running(t)
	w.must(power(api.PowerStop, "compute-1"))
	if err := w.do(w.moves("compute-1", "b")).Err; !errors.Is(err, ErrState) {
		t.Errorf("it is still on its way off, and the move says %v", err)
	}
	w.work(1, abc...)
	w.nodeIs("compute-1", model.NodeStopped)
	w.must(w.moves("compute-1", "b"))
	w.work(3, abc...)
	if n := w.nodeIs("compute-1", model.NodeStopped); n.Host != "b" || !n.Rehosted[0].IsZero() {
		t.Errorf("it is %+v", n)
	}
	w.must(power(api.PowerStart, "compute-1"))
	w.work(2, abc...)
	w.nodeIs("compute-1", model.NodeReady)
}

func TestDataVolumesFollowTheirFrontend(t *testing.T) {
	w := course(t, 0)
	w.must(HostRegister{testHost("g", api.ClassGateway)})
	w.must(w.create(want{name: "class", front: "g", workers: []string{"c"}, disks: []string{"a"}, so: 8 * time.Hour, volumes: []string{"course"}}))
	w.work(6, "a", "b", "c", "g")
	w.nodeIs("frontend", model.NodeReady)
	before := w.volume("course")
	w.must(HostStatusSet{Host: "g", Status: model.HostDead})
	w.must(w.moves("frontend", "a"))
	now := w.volume("course")
	if now.Generation != before.Generation+1 || now.Node != 2 || now.Secret == before.Secret {
		t.Errorf("its data volume was %+v and is %+v", before, now)
	}
	w.work(1, "a")
	if work := w.workOf("a", "frontend"); work.Run || !strings.Contains(work.Wait, "data volume course on host-b is not served to generation") {
		t.Errorf("before its data volume is closed to the old host a is told %+v", work)
	}
	w.work(3, "b", "a")
	w.nodeIs("frontend", model.NodeReady)
}

func TestNodeSaysWhyItStaysOnALostHost(t *testing.T) {
	w, _ := running(t)
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	c := w.moves()
	c.Stays = []NodeStay{{"compute-1", "no other host has room for it"}}
	w.must(c)
	if m := w.nodeIs("compute-1", model.NodeLost).Message; m != "host host-c is dead; no other host has room for it" {
		t.Errorf("it says %q", m)
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	w.work(2, abc...)
	if n := w.nodeIs("compute-1", model.NodeReady); n.Stays != "" {
		t.Errorf("its host is back, and it stays: %q", n.Stays)
	}
}

func TestNodeThatLosesHostAfterHostIsLeftAlone(t *testing.T) {
	w, _ := running(t)
	for i, at := range []string{"b", "c", "b"} {
		n := w.nodeIs("compute-1", model.NodeReady)
		if n.RehostedOften(w.now) {
			t.Fatalf("after %d moves it is left alone", i)
		}
		w.must(HostStatusSet{Host: n.Host, Status: model.HostDead})
		w.must(w.moves("compute-1", at))
		w.must(HostStatusSet{Host: n.Host, Status: model.HostAlive})
		w.work(4, abc...)
	}
	n := w.nodeIs("compute-1", model.NodeReady)
	if !n.RehostedOften(w.now) {
		t.Error("after three moves in a minute it moves on")
	}
	if n.RehostedOften(w.now.Add(model.RehostedWithin)) {
		t.Error("after an hour it is still left alone")
	}
}

func TestHostsThatVanishTogetherAreTold(t *testing.T) {
	w := formed(t)
	w.must(HostRegister{testHost("d", api.ClassCompute)})
	lost := func(want string) {
		t.Helper()
		got := ""
		for _, h := range w.f.View().LostTogether() {
			got += h.ID
		}
		if got != want {
			t.Errorf("lost together: %q, want %q", got, want)
		}
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	lost("") // one host may always go
	w.now = w.now.Add(50 * time.Second)
	w.must(HostStatusSet{Host: "d", Status: model.HostDead})
	lost("cd")
	events := w.f.View().Events(0, 1000, "")
	if n := len(events); n == 0 || !strings.Contains(events[n-1].Message(), "hosts vanished together: host-c and host-d.") {
		t.Errorf("the last event is %+v", events[len(events)-1])
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	lost("")
	w.now = w.now.Add(2 * time.Minute)
	w.must(HostStatusSet{Host: "c", Status: model.HostDead}) // long after d
	lost("")
}

func TestNodesStayWhileTheirHostIsAwayOnPurpose(t *testing.T) {
	w, _ := running(t)
	away := HostStatusSet{Host: "c", Status: model.HostAlive, Away: w.now.Add(11 * time.Minute)}
	w.must(away)
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	if err := w.do(w.moves("compute-1", "b")).Err; !errors.Is(err, ErrState) || !strings.Contains(err.Error(), "vcnd was stopped on host host-c") {
		t.Errorf("its vcnd was stopped, and the move says %v", err)
	}
	away.Away = away.Away.Add(time.Minute)
	if err := w.do(away).Err; !errors.Is(err, ErrState) {
		t.Errorf("a dead host stays away for longer: %v", err)
	}
	w.now = w.now.Add(12 * time.Minute)
	w.must(w.moves("compute-1", "b"))
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	if h, _ := w.f.View().Host("c"); !h.Away.IsZero() {
		t.Errorf("it is back, and away until %s", h.Away)
	}
}

func TestDiskOnASilentStoreIsGivenUpOnlyOnTheNodesLivingHost(t *testing.T) {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"b", "c"}, disks: []string{"a", "a", "b"}, so: 8 * time.Hour}))
	w.work(3, abc...)
	abandon := func(host string) error {
		c := w.moves("compute-1", host)
		c.Moves[0].Storage, c.Moves[0].Volume, c.Abandons = "a", "new-disk", []string{"compute-1"}
		return w.do(c).Err
	}
	if err := abandon("c"); !errors.Is(err, ErrState) {
		t.Errorf("while its store answers: %v", err)
	}
	w.must(HostStatusSet{Host: "b", Status: model.HostDead})
	if err := abandon("a"); !errors.Is(err, ErrInvalid) {
		t.Errorf("on another host: %v", err)
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	if err := abandon("c"); !errors.Is(err, ErrState) {
		t.Errorf("while its host is silent too: %v", err)
	}
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	if err := abandon("c"); err != nil {
		t.Fatal(err)
	}
	w.work(3, "a", "c")
	if n := w.nodeIs("compute-1", model.NodeReady); n.Volume != "new-disk" || n.Generation != 2 {
		t.Errorf("it is %+v", n)
	}
}

func TestClusterStaysDegradedUntilItsWorkerRunsFromTheNewDisk(t *testing.T) {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a", "b"}, so: 8 * time.Hour}))
	w.work(3, abc...)
	w.must(HostStatusSet{Host: "b", Status: model.HostDead})
	c := w.moves("compute-0", "c")
	c.Moves[0].Storage, c.Moves[0].Volume, c.Abandons = "a", "new-disk", []string{"compute-0"}
	w.must(c)
	w.wantDegraded("compute-0 starts from a new disk")
	w.work(3, "a", "c")
	if r, _ := w.f.View().Reservation(c.Reservation); len(r.Conditions) > 0 {
		t.Errorf("it is ready, and its conditions are %+v", r.Conditions)
	}
}
