package fsm

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

// history plays a random but plausible history: reservations come and go,
// hosts obey, lie, die, return and shrink, time passes, images fail.
type history struct {
	*world
	rt    *rapid.T
	hosts []string
	made  []string
}

func newHistory(rt *rapid.T) *history {
	return &history{world: formed(rt), rt: rt, hosts: []string{"a", "b", "c"}}
}

func (h *history) host() string { return rapid.SampledFrom(h.hosts).Draw(h.rt, "host") }

func (h *history) id() string {
	if len(h.made) == 0 {
		return "none"
	}
	return rapid.SampledFrom(h.made).Draw(h.rt, "id")
}

// draft is a command that books one reservation at random.
func (h *history) draft() ReservationBook {
	q := want{
		name:  fmt.Sprintf("n%d", rapid.IntRange(0, 6).Draw(h.rt, "name")),
		front: "a", disks: rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b"}), 1, 2).Draw(h.rt, "disks"),
		workers: rapid.SliceOfN(rapid.SampledFrom(h.hosts), 1, 3).Draw(h.rt, "workers"),
		in:      time.Duration(rapid.IntRange(0, 180).Draw(h.rt, "in")) * time.Minute,
		lead:    time.Duration(rapid.IntRange(0, 30).Draw(h.rt, "lead")) * time.Minute,
		so:      time.Duration(rapid.IntRange(1, 240).Draw(h.rt, "for")) * time.Minute,
		cpus:    rapid.IntRange(1, 4).Draw(h.rt, "cpus"),
	}
	c := h.create(q)
	r := &c.Reservations[0]
	for _, d := range h.f.View().DataVolumes("studio") {
		if d.GoneIndex == 0 && rapid.Bool().Draw(h.rt, "uses "+d.Name) {
			r.Spec.Volumes = append(r.Spec.Volumes, api.VolumeMount{Name: d.Name, Mount: "/" + d.Name})
		}
	}
	for _, a := range h.f.View().AddedRolls() {
		if rapid.Bool().Draw(h.rt, "with "+a.ID()) {
			r.Rolls = append(slices.Clone(r.Rolls), a.ID())
			break
		}
	}
	r.Spec.AtEnd, r.Spec.KeepAddress = h.atEnd(), rapid.IntRange(0, 3).Draw(h.rt, "keeps its address") == 0
	r.Grace, r.Asap = r.Spec.Grace(), rapid.Bool().Draw(h.rt, "asap")
	return c
}

func (h *history) reserve(*rapid.T) {
	c := h.draft()
	if rapid.Bool().Draw(h.rt, "keyed") {
		c.Key, c.RequestHash = c.Reservations[0].Name, []byte(c.Reservations[0].Name)
	}
	if res := h.do(c); res.Err == nil && res.Reservation.ID == c.Reservations[0].ID {
		h.made = append(h.made, c.Reservations[0].ID)
	}
}

func (h *history) obey(*rapid.T) {
	host := h.host()
	if rapid.Bool().Draw(h.rt, "later") {
		h.now = h.now.Add(time.Second)
	}
	h.do(h.obedient(host))
}

func (h *history) allObey(*rapid.T) { h.work(2, h.hosts...) }

// limp reports part of what an obedient host would, with states at random.
func (h *history) limp(*rapid.T) {
	rep := h.obedient(h.host())
	states := []string{model.ObjWaiting, model.ObjWorking, model.ObjReady, model.ObjBooting, model.ObjPaused, model.ObjOff, model.ObjStopping, model.ObjFailed, model.ObjKept}
	kept := rep.Objects[:0]
	for _, o := range rep.Objects {
		switch rapid.IntRange(0, 3).Draw(h.rt, "fate") {
		case 0:
			continue
		case 1:
			o.State, o.Message = rapid.SampledFrom(states).Draw(h.rt, "state"), rapid.SampledFrom([]string{"", "why"}).Draw(h.rt, "message")
		case 2:
			o.Generation = rapid.Uint64Range(0, 2).Draw(h.rt, "generation")
		}
		kept = append(kept, o)
	}
	rep.Objects = kept
	rep.Applied = rapid.Uint64Range(0, rep.Applied+2).Draw(h.rt, "applied")
	h.do(rep)
}

func (h *history) wait(*rapid.T) {
	h.now = h.now.Add(time.Duration(rapid.IntRange(0, 90*60).Draw(h.rt, "seconds")) * time.Second)
	if rapid.IntRange(0, 3).Draw(h.rt, "outage") == 3 {
		h.now = h.now.Add(h.minutes("without a leader", 0, 300))
		h.must(OutageNote{})
	}
	h.must(ClockAdvance{})
	h.bind()
}

// found has the Raft group founded anew from the state as it is.
func (h *history) found(*rapid.T) {
	v := h.f.View()
	h.must(GroupFounded{Era: v.Era() + 1, From: v.Clock()})
	h.must(RecoveryNote{})
	h.must(RecoveryAllow{By: "op"})
	h.endRecovery(h.unchanged())
	h.must(RemovalsAllow{By: "op"})
	h.must(SnapshotKeySet{PublicKey: fmt.Sprintf("%064x", v.Era()), Replace: true, By: "op"})
}

// skew has a leader whose clock is behind.
func (h *history) skew(*rapid.T) {
	now := h.now
	h.now = now.Add(-time.Hour)
	h.must(ClockAdvance{})
	h.now = now
}

func (h *history) release(*rapid.T) {
	id := h.id()
	if r, ok := h.pick("released", any1); ok {
		id = r.ID
	}
	h.do(ReservationRelease{ID: id, By: "op"})
}

func (h *history) fail(*rapid.T) {
	id := h.id()
	if r, ok := h.pick("fails", func(r *model.Reservation) bool { return r.State != api.StateWaitlisted }); ok {
		id = r.ID
	}
	h.do(ReservationFail{ID: id, Message: "no"})
}

func (h *history) status(*rapid.T) {
	c := HostStatusSet{Host: h.host(), Status: rapid.SampledFrom([]string{model.HostAlive, model.HostAlive, model.HostDead, model.HostLeft}).Draw(h.rt, "status")}
	if rapid.IntRange(0, 3).Draw(h.rt, "away") == 0 {
		c.Away = h.now.Add(h.minutes("for", 0, 70))
	}
	h.do(c)
}

func (h *history) cordon(*rapid.T) {
	h.must(HostCheckNote{Host: h.host(), Check: api.HostCheck{State: api.CheckPassed}})
	h.must(HostCordon{Host: h.host(), Off: rapid.IntRange(0, 3).Draw(h.rt, "off") > 0, Reason: "why", By: "op"})
}

func (h *history) barPeer(*rapid.T) {
	h.do(HostPeerSet{Host: h.host(), Allow: rapid.Bool().Draw(h.rt, "allow"), By: "op"})
}

// drain has nodes migrate, or restart.
func (h *history) drain(*rapid.T) {
	platform := rapid.SampledFrom([]string{"", "epyc"}).Draw(h.rt, "platform")
	for _, host := range h.f.View().Hosts() {
		host.Platform = platform
		h.do(HostRegister{host})
	}
	if h.f.View().Shutdown() != nil { // it refuses drains
		return
	}
	h.must(HostDrain{Host: h.host(), Off: rapid.Bool().Draw(h.rt, "cancelled"), Reason: "why", By: "op"})
}

// maintain plans a maintenance, or takes one back.
func (h *history) maintain(*rapid.T) {
	host, _ := h.f.View().Host(h.host())
	if len(host.Maintenance) > 0 && rapid.Bool().Draw(h.rt, "cancel") {
		h.must(MaintenanceEnd{Host: host.ID, ID: host.Maintenance[0].ID, By: "op"})
		return
	}
	start := h.now.Add(time.Duration(rapid.IntRange(-10, 200).Draw(h.rt, "starts")) * time.Minute)
	h.serial++
	h.do(MaintenanceSet{Host: host.ID, Maintenance: model.Maintenance{ID: fmt.Sprint("m", h.serial), Reason: "why", By: "op",
		Start: start, End: start.Add(time.Duration(rapid.IntRange(1, 200).Draw(h.rt, "lasts")) * time.Minute)}})
}

// shutDown plans a shutdown of the site now and then, or ends one.
func (h *history) shutDown(*rapid.T) {
	if list := h.f.View().Shutdowns(); len(list) > 0 {
		h.must(ShutdownEnd{ID: list[0].ID})
	} else if rapid.IntRange(0, 3).Draw(h.rt, "shut down") == 3 {
		start := h.now.Add(time.Duration(rapid.IntRange(-10, 10).Draw(h.rt, "starts")) * time.Minute)
		h.do(ShutdownSet{Maintenance: model.Maintenance{ID: "s", Reason: "why", Start: start, End: start.Add(time.Hour)}, Within: time.Minute})
	}
}

// forget loses a host now and then. The first one is the only gateway.
func (h *history) forget(*rapid.T) {
	if len(h.hosts) < 3 || rapid.IntRange(0, 3).Draw(h.rt, "forget") > 0 {
		return
	}
	id := rapid.SampledFrom(h.hosts[1:]).Draw(h.rt, "forgotten")
	h.must(HostStatusSet{Host: id, Status: model.HostDead})
	h.must(HostForget{Host: id, Reason: "why", By: "op", Notice: "signed", KeepsClusters: h.f.View().Format() >= FormatPrevious && rapid.Bool().Draw(h.rt, "keeps")})
	h.hosts = slices.DeleteFunc(slices.Clone(h.hosts), func(o string) bool { return o == id })
}

func (h *history) register(*rapid.T) {
	host, _ := h.f.View().Host(h.host())
	host.CPUs = rapid.IntRange(2, 8).Draw(h.rt, "cpus")
	host.Underlay = rapid.SampledFrom([]string{"u1", "u2"}).Draw(h.rt, "underlay")
	h.must(HostRegister{host})
}

func (h *history) image(*rapid.T) {
	recipe := rapid.SampledFrom([]string{"rec-f", "rec-w"}).Draw(h.rt, "recipe")
	h.do(ImageUpdatesNote{model.ImageUpdates{Recipe: recipe, Digest: "old", Against: h.f.View().latestEdition(recipe).Digest}})
	h.serial++
	h.do(ImageCheck{First: recipe, Recipe: fmt.Sprint("check-", h.serial), Edition: h.now.Format(time.RFC3339), Builder: h.host()})
	h.do(ImageKeep{Recipe: recipe, Keepers: []string{h.host()}})
	h.do(ImageAssign{Recipe: recipe, Builder: h.host()})
}

// edition has an image built anew, and retires what later editions have replaced.
func (h *history) edition(*rapid.T) {
	first := rapid.SampledFrom([]string{"rec-f", "rec-w"}).Draw(h.rt, "first")
	appliance := map[string]string{"rec-f": "frontend", "rec-w": "worker"}[first]
	at := h.f.View().Clock().Format(time.RFC3339Nano)
	h.do(ImageWant{Recipe: first + at, Appliance: appliance, First: first, Edition: at, Builder: h.host()})
	for _, img := range h.f.View().Images() {
		h.do(ImageRetire{img.Recipe})
	}
}

func (h *history) steps() map[string]func(*rapid.T) {
	return map[string]func(*rapid.T){
		"reserve": h.reserve, "reserve too": h.reserve, "obey": h.obey, "obey too": h.obey, "obey again": h.obey, "obey more": h.obey,
		"limp": h.limp, "wait": h.wait, "skew": h.skew, "release": h.release, "fail": h.fail,
		"all obey": h.allObey, "all obey too": h.allObey, "resume too": h.resume, "park too": h.park,
		"change": h.change, "change too": h.change, "change again": h.change, "park": h.park, "resume": h.resume,
		"reseat": h.reseat, "hold": h.hold, "take": h.take, "enlist": h.enlist, "claim": h.claim, "series": h.series, "policy": h.policy,
		"power": h.power, "reinstall": h.reinstall, "reinstall too": h.reinstall, "patch": h.patch, "status": h.status, "register": h.register, "image": h.image, "edition": h.edition, "edition too": h.edition, "cordon": h.cordon, "forget": h.forget, "maintain": h.maintain, "shut down": h.shutDown, "drain": h.drain, "drain too": h.drain,
		"move": h.move, "move too": h.move, "confirm fence": h.confirmFence, "borrow": h.borrow, "cancel resize": h.cancelResize,
		"rebuild": h.rebuild, "return room": h.returnRoom, "bar": h.barPeer,
		"codes": h.codes, "roll": h.roll, "imported": h.imported, "volume": h.volume, "volume too": h.volume,
		"login": h.login, "found": h.found, "pools": h.pools, "renumber": h.renumber, "quota": h.limit,
		"revoke again": h.revokeAgain, "rotate": h.rotate, "links": h.links, "links too": h.links,
	}
}

// TestInvariantsHoldThroughAnyHistory_NoRace checks all invariants, the clock, that
// refusals leave nothing, and that assignments change only with their version,
// after every apply (world.verify). Then everything gets well, and everything
// has to end clean.
func TestInvariantsHoldThroughAnyHistory_NoRace(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		h := newHistory(rt)
		rt.Repeat(h.steps())
		h.recover()
	})
}

// recover turns the faults off and demands an end.
func (h *history) recover() {
	for _, s := range h.f.View().Shutdowns() {
		h.must(ShutdownEnd{ID: s.ID})
		h.now = later(h.now, h.f.View().Clock()).Add(model.HostsReturnMax)
		h.must(ClockAdvance{})
	}
	for _, host := range h.hosts {
		h.must(HostStatusSet{Host: host, Status: model.HostAlive})
		h.must(HostCordon{Host: host, Off: true})
		now, _ := h.f.View().Host(host)
		for _, m := range now.Maintenance {
			h.must(MaintenanceEnd{Host: host, ID: m.ID})
		}
		now.CPUs = 8
		h.must(HostRegister{now})
	}
	for _, img := range h.f.View().Images() {
		if img.Digest == "" {
			h.do(ImageAssign{Recipe: img.Recipe, Builder: "a"})
		}
	}
	h.abandon()
	h.startAll()
	h.work(6, h.hosts...)
	h.lively()
	for _, r := range h.f.View().Reservations(ReservationFilter{}) {
		h.must(ReservationRelease{ID: r.ID})
	}
	for _, x := range h.f.View().Holds() {
		h.must(HoldRelease{ID: x.ID})
	}
	h.work(4, h.hosts...)
	for _, d := range append(h.f.View().DataVolumes(""), h.f.View().DeletedVolumes("")...) {
		if d.Reservation != "" {
			h.rt.Fatalf("nothing runs, and data volume %s is served to %s", d.Name, d.Reservation)
		}
		h.must(VolumeDelete{ID: d.ID, Purge: true})
	}
	h.work(1, h.hosts...)
	v := h.f.View()
	for _, r := range v.Reservations(ReservationFilter{}) {
		h.rt.Fatalf("reservation %s is still %s: %s; %+v holds %+v; objects %+v", r.ID, r.State, r.Message, r, v.BookingsOf(r.ID),
			list(scan[objectRow](v.reader, tabObjects, "reservation", key(r.ID))))
	}
	if n := len(v.Leases()) + len(v.Volumes("")) + len(v.DataVolumes("")) + len(v.Bookings()); n != 0 {
		h.rt.Fatalf("%d leases, volumes and bookings are left", n)
	}
	for p := range scan[timelinePart](v.reader, tabTimeline, "id", "") {
		h.rt.Fatalf("the timeline of %s has steps left: %v", p.Host, p.steps)
	}
}

// abandon releases what has lost something with a forgotten host: its leader would move it, or its owner
// would do this.
func (h *history) abandon() {
	v := h.f.View()
	for _, r := range v.Reservations(ReservationFilter{}) {
		lost := slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return v.forgotten(n.Host) || v.forgotten(n.Storage) })
		for _, m := range r.Spec.Volumes {
			d, ok := v.dataVolume(r.Project, m.Name)
			lost = lost || ok && v.forgotten(d.Host)
		}
		if lost {
			h.must(ReservationRelease{ID: r.ID})
		}
	}
}

// lively demands that with hosts that work everything has got on: what runs is
// ready, who left is gone, what ended is clean.
func (h *history) lively() {
	v := h.f.View()
	for _, r := range v.Reservations(ReservationFilter{}) {
		stuck := r.State == api.StateProvisioning || r.State == api.StateEnding && r.StopAt.IsZero()
		if r.State == api.StateReady || r.State == api.StateActive {
			for _, n := range r.Nodes {
				stuck = stuck || n.State != model.NodeReady || n.Leaving || n.Joining || n.Renews()
			}
			stuck = stuck || len(r.Conditions) > 0
		}
		if r.State == api.StateBooked || r.State == api.StateParked {
			stuck = stuck || slices.ContainsFunc(r.Conditions, func(c api.Condition) bool { return c.Type != model.CondChanged })
		}
		if stuck {
			h.rt.Fatalf("all hosts are well, and reservation %s is %s: %s, %+v, %+v", r.ID, r.State, r.Message, r.Conditions, r.Nodes)
		}
	}
}

// packed applies a log whose commands share indexes, as those of one log entry
// do. Other commands are refused then, since records were changed at other
// indexes; what must never be must not be all the same.
func packed(rt *rapid.T, log []*raft.Log) {
	f := New(quiet())
	for index := uint64(1); len(log) > 0; index++ {
		n := rapid.IntRange(1, min(8, len(log))).Draw(rt, "pack")
		var logs []*raft.Log
		for _, l := range log[:n] {
			logs = append(logs, &raft.Log{Index: index, Type: l.Type, Data: l.Data})
		}
		f.ApplyBatch(logs)
		if err := CheckInvariants(f.View()); err != nil {
			rt.Fatalf("after %d commands of index %d: %v", n, index, err)
		}
		log = log[n:]
	}
}

// TestSameLogMakesTheSameState_NoRace applies one history to three machines: entry by
// entry, in batches, and through a snapshot in the middle. Their snapshots are
// equal byte for byte.
func TestSameLogMakesTheSameState_NoRace(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		h := newHistory(rt)
		h.check = false
		rt.Repeat(h.steps())
		want := h.bytes()

		batch := New(quiet())
		for i := 0; i < len(h.log); {
			n := rapid.IntRange(1, len(h.log)-i).Draw(rt, "batch")
			logs := append([]*raft.Log{{Type: raft.LogConfiguration}}, h.log[i:i+n]...)
			if out := batch.ApplyBatch(logs); len(out) != n+1 {
				rt.Fatalf("%d answers for %d entries", len(out), n+1)
			}
			i += n
		}
		if !bytes.Equal(want, (&world{t: rt, f: batch}).bytes()) {
			rt.Fatalf("batches made another state")
		}

		packed(rt, h.log)

		at := rapid.IntRange(1, len(h.log)).Draw(rt, "snapshot after")
		first, second := New(quiet()), New(quiet())
		for _, l := range h.log[:at] {
			first.Apply(l)
		}
		saved := (&world{t: rt, f: first}).bytes()
		if err := second.Restore(io.NopCloser(bytes.NewReader(saved))); err != nil {
			rt.Fatalf("restore: %v", err)
		}
		if !bytes.Equal(saved, (&world{t: rt, f: second}).bytes()) {
			rt.Fatalf("restore made another state")
		}
		for _, l := range h.log[at:] {
			second.Apply(l)
		}
		if !bytes.Equal(want, (&world{t: rt, f: second}).bytes()) {
			rt.Fatalf("a snapshot after %d of %d entries made another state", at, len(h.log))
		}
		if err := CheckInvariants(second.View()); err != nil {
			rt.Fatalf("after restore: %v", err)
		}
	})
}

// TestTimelineIsTheSumOfItsBookings_Slow books and unbooks at random; CheckInvariants
// compares each segment with a plain sum.
func TestTimelineIsTheSumOfItsBookings_Slow(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := formed(rt)
		var ids []string
		for i := range rapid.IntRange(1, 12).Draw(rt, "n") {
			c := w.create(want{name: fmt.Sprint("n", i), front: "a", workers: []string{"b"}, disks: []string{"b"}, cpus: 1,
				in: time.Duration(rapid.IntRange(1, 6).Draw(rt, "in")) * model.Turnaround,
				so: time.Duration(rapid.IntRange(1, 6).Draw(rt, "for")) * model.Turnaround})
			if w.do(c).Err == nil {
				ids = append(ids, c.Reservations[0].ID)
			}
		}
		for _, id := range rapid.Permutation(ids).Draw(rt, "order") {
			w.must(ReservationRelease{ID: id})
			w.state(id, api.StateCancelled)
		}
	})
}
