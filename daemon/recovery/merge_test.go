package recovery_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var owner = caller.Caller{Token: "op", Name: "operator", Project: "studio"}

// site is a rig whose hosts do at once what they are told.
type site struct {
	*controltest.Rig
	t *testing.T
}

func newSite(t *testing.T) site {
	s := site{controltest.New(t, controltest.Options{}), t}
	s.Control.Begin(t.Context())
	return s
}

func (s site) done(r *model.Reservation, err error) model.Reservation {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
	s.Settle()
	return s.cluster(r.ID)
}

func (s site) cluster(id string) model.Reservation {
	r, _ := s.FSM.View().Reservation(id)
	return r
}

func (s site) reserve(name string) model.Reservation {
	s.t.Helper()
	return s.done(s.Control.Reserve(s.t.Context(), owner, controltest.Spec(name, 2)))
}

func (s site) change(id string, c api.Change) model.Reservation {
	s.t.Helper()
	return s.done(s.Control.Change(s.t.Context(), owner, id, c, ""))
}

// restore goes back to a state, merges it with some answers, and returns what the operator is told.
func (s site) restore(saved *fsm.View, held []model.Holdings) string {
	s.t.Helper()
	s.Restore(saved)
	return strings.Join(api.Recovery{Differences: s.Merge(held).Differences}.Lines(), "\n")
}

func sameMachines(a, b model.Reservation) bool {
	return slices.EqualFunc(a.Nodes, b.Nodes, func(x, y model.Node) bool {
		return x.Seat() == y.Seat() && x.Volume == y.Volume && x.Generation == y.Generation
	})
}

func withoutRecords(held []model.Holdings) []model.Holdings {
	for i := range held {
		held[i].Assignment.Records = model.Records{}
	}
	return held
}

func TestNothingDiffersIfHostsHaveOnlyReported(t *testing.T) {
	s := newSite(t)
	lab := s.reserve("lab")
	saved := s.FSM.View()
	s.SettleOnce()
	if told := s.restore(saved, s.Holdings()); told != "" || !sameMachines(lab, s.cluster(lab.ID)) {
		t.Errorf("the operator is told %q, and the nodes are %+v", told, s.cluster(lab.ID).Nodes)
	}
}

func TestClusterKeepsItsLaterEndAndWorkers(t *testing.T) {
	s := newSite(t)
	lab := s.reserve("lab")
	saved := s.FSM.View()
	lab = s.change(lab.ID, api.Change{Extend: new("7d"), Workers: map[string]int{lab.Nodes[1].Group: 3}})
	told := s.restore(saved, s.Holdings())
	if got := s.cluster(lab.ID); !got.End.Equal(lab.End) || !sameMachines(got, lab) || !strings.Contains(told, "it has 4 nodes, not 3") {
		t.Errorf("it ends at %s with %+v; the operator is told %q", got.End, got.Nodes, told)
	}
}

func TestNarrowerFirewallRulesWin(t *testing.T) {
	closed, open := []string{api.ReachNone}, []string{}
	for name, rules := range map[string][2][]string{"closed since": {{"192.0.2.0/24"}, closed}, "opened since": {closed, open}} {
		s := newSite(t)
		lab := s.change(s.reserve("lab").ID, api.Change{Reach: &rules[0]})
		saved := s.FSM.View()
		s.change(lab.ID, api.Change{Reach: &rules[1]})
		s.restore(saved, s.Holdings())
		if p := s.FSM.View().AssignmentFor(lab.Nodes[0].Host).Clusters[lab.ID].Closed; p == nil || len(p.Reach) > 0 {
			t.Errorf("%s: the gateway is told %+v", name, p)
		}
	}
}

func TestClusterThatBeganLaterReplacesItsEndedNamesake(t *testing.T) {
	s := newSite(t)
	old := s.reserve("lab")
	saved := s.FSM.View()
	s.done(s.Control.Release(t.Context(), owner, old.ID))
	lab := s.reserve("lab")
	s.restore(saved, s.Holdings())
	if got := s.cluster(lab.ID); got.State != api.StateActive || !sameMachines(got, lab) || s.cluster(old.ID).State != api.StateEnded {
		t.Errorf("the new one is %s, and the old one %s", got.State, s.cluster(old.ID).State)
	}
	s.change(lab.ID, api.Change{Extend: new("1h")})
}

func TestOlderRecordYieldsItsVLANAndKeepsItsDisks(t *testing.T) {
	s := newSite(t)
	old := s.reserve("old")
	saved := s.FSM.View()
	lab := s.reserve("lab")
	held := s.Holdings()
	for i := range held {
		records := &held[i].Assignment.Records
		records.Clusters = slices.DeleteFunc(records.Clusters, func(c model.ClusterRecord) bool { return c.Reservation.ID == old.ID })
		for j := range records.Clusters {
			records.Clusters[j].Reservation.VLAN, records.Clusters[j].Reservation.Name = old.VLAN, old.Name
		}
	}
	s.restore(saved, held)
	got := s.cluster(old.ID)
	if _, hasHomes := s.FSM.View().HomeDisk(&got); got.State != api.StateParked || got.Name != "old-old1" || !hasHomes {
		t.Errorf("it is %s as %s; it has homes: %v", got.State, got.Name, hasHomes)
	}
	if got := s.cluster(lab.ID); got.State != api.StateActive {
		t.Errorf("the newer one is %s", got.State)
	}
}

func TestOlderRecordYieldsItsPromisedAddressAndBooksItNoLonger(t *testing.T) {
	s := newSite(t)
	reserve := func(name string) (model.Reservation, model.Address) {
		spec := controltest.Spec(name, 1)
		spec.KeepAddress = true
		r := s.done(s.Control.Reserve(t.Context(), owner, spec))
		address, _ := s.FSM.View().PromisedAddress(&r)
		return r, address
	}
	old, promise := reserve("old")
	saved := s.FSM.View()
	reserve("lab")
	held := s.Holdings()
	for i := range held {
		records := &held[i].Assignment.Records
		records.Clusters = slices.DeleteFunc(records.Clusters, func(c model.ClusterRecord) bool { return c.Reservation.ID == old.ID })
		for j := range records.Clusters {
			c := &records.Clusters[j]
			c.Reservation.Nodes = slices.Clone(c.Reservation.Nodes)
			c.Address.Value, c.Reservation.Nodes[0].PublicIP = promise.Value, promise.Value
		}
	}
	s.restore(saved, held)
	if got := s.cluster(old.ID); got.State != api.StateParked {
		t.Errorf("the older cluster is %s, want parked", got.State)
	}
	if left := s.FSM.View().BookingsOf(promise.Owner()); len(left) > 0 {
		t.Errorf("its address is still booked: %v", left)
	}
}

func TestOlderRecordYieldsAnInheritedHostKeyAndResumesWithAnother(t *testing.T) {
	const hostKey = model.FrontendHostKey
	s := newSite(t)
	old := s.reserve("old")
	saved := s.FSM.View()
	lab := s.reserve("lab")
	held := s.Holdings()
	for i := range held {
		records := &held[i].Assignment.Records
		records.Clusters = slices.DeleteFunc(records.Clusters, func(c model.ClusterRecord) bool { return c.Reservation.ID == old.ID })
		for j := range records.Clusters {
			records.Clusters[j].Reservation.Secrets = old.Secrets
		}
	}
	if told := s.restore(saved, held); !strings.Contains(told, "SSH host key") || s.cluster(old.ID).State != api.StateParked {
		t.Fatalf("it is %s, and the operator is told: %s", s.cluster(old.ID).State, told)
	}
	if got := s.cluster(lab.ID); got.State != api.StateActive || !slices.Equal(got.Secrets[hostKey], old.Secrets[hostKey]) {
		t.Errorf("the newer one is %s, or has lost its key", got.State)
	}
	resumed := s.done(s.Control.Resume(t.Context(), owner, old.ID, old.Spec.Slot))
	if key := resumed.Secrets[hostKey]; len(key) == 0 || slices.Equal(key, old.Secrets[hostKey]) {
		t.Errorf("it is %s without a new key", resumed.State)
	}
}

func TestNodeWhoseStoreIsAbsentGoesBeyondAllGenerations(t *testing.T) {
	s := newSite(t)
	lab := s.reserve("lab")
	held := slices.DeleteFunc(s.Holdings(), func(h model.Holdings) bool { return lab.Nodes[1].Location().On(h.Host) })
	s.restore(s.FSM.View(), held)
	if n := s.cluster(lab.ID).Nodes[1]; n.Generation < 1<<32 || n.Volume != lab.Nodes[1].Volume {
		t.Errorf("it is %+v", n)
	}
}

func TestAssignmentsOfAnOlderReleaseGiveTheEndAndKeepUnknownHomes(t *testing.T) {
	s := newSite(t)
	lab := s.reserve("lab")
	saved := s.FSM.View()
	lab = s.change(lab.ID, api.Change{Extend: new("7d")})
	s.reserve("later")
	told := s.restore(saved, withoutRecords(s.Holdings()))
	if got := s.cluster(lab.ID); !got.End.Equal(lab.End) || !sameMachines(got, lab) {
		t.Errorf("it ends at %s with %+v", got.End, got.Nodes)
	}
	if unknown := s.FSM.View().UnknownVolumes(); len(unknown) != 1 || !strings.Contains(told, "studio/later: a host has nodes of it") {
		t.Errorf("unknown are %+v; the operator is told %q", unknown, told)
	}
}

func TestMovedVolumeIsFoundByWhateverItsStoreHasLeft(t *testing.T) {
	for name, left := range map[string]func([]model.Holdings) []model.Holdings{
		"its record":                slices.Clone[[]model.Holdings],
		"its assignment":            withoutRecords,
		"nothing, since it is down": func(held []model.Holdings) []model.Holdings { return held[:2] },
		"its label": func(held []model.Holdings) []model.Holdings {
			for i := range held {
				held[i].Assignment, held[i].Unverified = model.Assignment{}, true
			}
			return held
		},
	} {
		s := newSite(t)
		s.Apply(fsm.VolumeCreate{ID: "dv-1", Name: "thesis", Project: "studio", Host: controltest.HostID(1), SizeBytes: 1 << 30})
		s.Settle()
		saved := s.FSM.View()
		to, _ := saved.Host(controltest.HostID(2))
		if err := s.Control.MoveVolume(t.Context(), owner, "dv-1", api.VolumeMove{To: to.Name}); err != nil {
			t.Fatal(err)
		}
		s.Settle()
		s.restore(saved, left(s.Holdings()))
		if got, _ := s.FSM.View().DataVolume("dv-1"); !got.Location().On(to.ID) {
			t.Errorf("by %s it is %+v", name, got.Disk)
		}
	}
}

func TestCopyOfAMoveStaysWhileTheHostThatWroteToItIsAbsent(t *testing.T) {
	writer, source, target := controltest.HostID(0), controltest.HostID(1), controltest.HostID(2)
	for _, writerAnswers := range []bool{true, false} {
		s := newSite(t)
		s.Apply(fsm.VolumeCreate{ID: "dv-1", Name: "thesis", Project: "studio", Host: source, SizeBytes: 1 << 30})
		s.Settle()
		saved := s.FSM.View()
		held := slices.DeleteFunc(s.Holdings(), func(h model.Holdings) bool { return h.Host == writer && !writerAnswers })
		receiver := &held[slices.IndexFunc(held, func(h model.Holdings) bool { return h.Host == target })]
		receiver.Disks = append(receiver.Disks, model.StoredDisk{ID: "dv-1", SizeBytes: 1 << 30})
		receiver.Assignment.Transfers = []model.TransferWork{{Kind: model.TransferMove, From: source, To: target, User: model.DiskUser{Host: writer},
			Copies: []model.CopyWork{{Source: "dv-1", Target: model.VolumeWork{ID: "dv-1"}}}}}
		s.Restore(saved)
		if discarded := slices.Contains(s.Merge(held).Discard[target], "dv-1"); discarded != writerAnswers {
			t.Errorf("the writer answers: %t; the copy is discarded: %t", writerAnswers, discarded)
		}
	}
}

func TestBookingGetsItsKeptHomesBackAndItsOwnerIsAskedToCheckIt(t *testing.T) {
	s := newSite(t)
	spec := controltest.Spec("lab", 1)
	spec.Slot.Start = time.Now().Add(24 * time.Hour).Format(time.RFC3339)
	lab := s.done(s.Control.Reserve(t.Context(), owner, spec))
	saved := s.FSM.View()
	s.change(lab.ID, api.Change{AtEnd: &api.AtEnd{KeepHomes: "kept"}})
	s.restore(saved, s.Holdings())
	if got := s.cluster(lab.ID); got.HomeVolume != "kept" || got.Spec.KeptHomes() != "kept" {
		t.Errorf("its homes are %q", got.HomeVolume)
	}
	events := s.FSM.View().Events(saved.Index(), 100, lab.ID)
	if !slices.ContainsFunc(events, func(e model.Event) bool { return e.Kind == "reservation.recovered" }) {
		t.Errorf("its owner is told %+v", events)
	}
}

func TestBookingWithKeptHomesOutlastsTwoRestores(t *testing.T) {
	s := newSite(t)
	spec := controltest.Spec("lab", 1)
	spec.Slot.Start = time.Now().Add(24 * time.Hour).Format(time.RFC3339)
	spec.AtEnd = &api.AtEnd{KeepHomes: "kept"}
	lab := s.done(s.Control.Reserve(t.Context(), owner, spec))
	saved := s.FSM.View()
	s.restore(saved, nil) // no store says whether the homes were used
	s.restore(saved, s.Holdings())
	if got := s.cluster(lab.ID); got.State != api.StateBooked {
		t.Errorf("it is %s: %s", got.State, got.Message)
	}
}

func TestOpeningOfALostCourseGoesOnByItself(t *testing.T) {
	s := newSite(t)
	saved := s.FSM.View()
	lab := s.reserve("lab")
	held := s.Holdings()
	for _, h := range held {
		for i := range h.Assignment.Records.Clusters {
			h.Assignment.Records.Clusters[i].Reservation.Opens = "lost"
		}
	}
	s.restore(saved, held)
	if got := s.cluster(lab.ID); got.Opens != "" || !got.Running() {
		t.Errorf("it is %s, and opens %q", got.State, got.Opens)
	}
}

func TestBookingThatMayHaveBegunOnAnAbsentStoreWaitsForItsHomes(t *testing.T) {
	now := time.Now()
	s := site{controltest.New(t, controltest.Options{Now: func() time.Time { return now }}), t}
	spec := controltest.Spec("lab", 1)
	spec.Slot.Start = now.Add(time.Hour).Format(time.RFC3339)
	lab := s.done(s.Control.Reserve(t.Context(), owner, spec))
	now = now.Add(time.Hour)
	s.restore(s.FSM.View(), s.Holdings()[:2])
	step := func(want api.State) {
		t.Helper()
		if _, err := s.Control.Step(t.Context()); err != nil || s.cluster(lab.ID).State != want {
			t.Fatalf("it is %s, want %s: %v", s.cluster(lab.ID).State, want, err)
		}
	}
	step(api.StateBooked)
	store, homes := controltest.HostID(2), fsm.HomeDiskID(lab.ID)
	s.Apply(fsm.HostReport{Host: store, Applied: s.FSM.Index(), Objects: []model.Object{
		{Kind: model.KindVolume, ID: homes, State: model.ObjKept, Generation: 9, Label: model.DiskLabel{Project: "studio", Name: "lab.homes"}}}})
	step(api.StateProvisioning)
	if got, _ := s.FSM.View().DataVolume(homes); !got.Location().On(store) || got.Generation <= 9 {
		t.Errorf("its homes are %+v", got.Disk)
	}
}
