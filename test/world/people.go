package world

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const aliceKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHJYC6GAkjHpDLpdzivMq3+FJOwJCwK1mTEoT/mlTEmQ alice@studio"

// people are those who use the clusters. What they ask for may contradict each other.
type people struct {
	w     *World
	life  *life
	made  int
	told  map[string]*promise // by reservation: what its owner was told last
	disks []string            // ids of data volumes that were acknowledged
	kept  map[string]bool     // those of them that nobody has asked to delete

	studying map[*control.Control]bool // the leaders at which somebody of the course is
	clicks   int                       // that were to open it
}

// promise is what an owner was told of a reservation.
type promise struct {
	name  string
	end   time.Time
	index uint64 // of the state that said so
	given bool   // it was given up, perhaps without an answer
}

// begin has somebody ask for something now and then, for a while.
func (p *people) begin(during, every time.Duration) {
	w := p.w
	for at := w.some(every); at < during; at += time.Duration(w.rng.Int64N(int64(2 * every))) {
		w.sched.after(at, "somebody", func() {
			p.come()
			for w.rng.IntN(3) == 0 { // somebody else, at the same time
				w.sched.after(w.some(5*time.Second), "request", p.come)
			}
		})
	}
}

func (p *people) come() {
	if p.w.leader != nil {
		p.w.sched.begin(p.life.ctx, p.life, "request", p.ask)
	}
}

// ask is one request of one person, at the leader.
func (p *people) ask(ctx context.Context) {
	w := p.w
	c := w.leader.proc.control
	who := somebody()
	var live []model.Reservation
	for _, r := range w.log.view.Reservations(fsm.ReservationFilter{}) {
		if r.Live() && r.Project != village { // its bookings would keep the studio from making any
			live = append(live, r)
		}
	}
	if len(live) == 0 || len(live) < 4 && (w.crowded && len(live) == 1 || w.rng.IntN(3) == 0) {
		p.reserve(ctx, c, who)
		return
	}
	if w.staffed && w.rng.IntN(4) == 0 {
		p.hears("move ben", nil, w.access.moveBen(ctx, c))
		return
	}
	if w.staffed && w.rng.IntN(6) == 0 {
		p.mailLina(ctx, c, live[w.rng.IntN(len(live))])
		return
	}
	if w.copying && w.rng.IntN(2) == 0 {
		p.copyData(ctx, c, who, live[w.rng.IntN(len(live))])
		return
	}
	if w.rng.IntN(12) == 0 {
		p.volume(ctx, c, who)
		return
	}
	if len(p.disks) > 0 && w.rng.IntN(4) == 0 {
		p.plug(ctx, c, who, live[w.rng.IntN(len(live))])
		return
	}
	if w.rng.IntN(10) == 0 {
		p.operate(ctx, c)
		return
	}
	if r := live[w.rng.IntN(len(live))]; !w.shares.spares(r.Project) {
		p.change(ctx, c, who, r)
	}
}

func (p *people) reserve(ctx context.Context, c *control.Control, who caller.Caller) {
	w := p.w
	p.made++
	spec := api.Spec{Name: fmt.Sprintf("c%d", p.made), Project: "studio", Slot: api.Slot{Start: api.StartAsap, For: p.length()},
		Workers: []api.WorkerGroup{{Count: 1 + w.rng.IntN(2)}}, Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}}
	if w.rng.IntN(3) == 0 {
		spec.Slot.Start = w.leader.wall().Add(time.Duration(w.rng.IntN(300)) * time.Minute).UTC().Format(time.RFC3339)
	}
	if w.rng.IntN(4) == 0 {
		spec.AtEnd = &api.AtEnd{Action: api.EndPark, ParkFor: "2d"}
	}
	if w.rng.IntN(4) == 0 {
		spec.AtEnd = &api.AtEnd{Action: api.EndRelease, Grace: "10m"}
	}
	if w.mail.used && w.rng.IntN(2) == 0 {
		spec.Notify = &api.Notify{Mail: subscriberAddress}
	}
	if len(p.disks) > 0 && w.rng.IntN(2) == 0 {
		if d, ok := w.log.view.DataVolume(p.disks[w.rng.IntN(len(p.disks))]); ok && d.GoneIndex == 0 {
			spec.Volumes = []api.VolumeMount{{Name: d.Name, Mount: "/data"}}
		}
	}
	if p.made%2 == 0 {
		spec.Users = append(spec.Users, visitor(p.made))
	}
	if spec.AllMembers = w.staffed; w.staffed {
		spec.Users = append(spec.Users, lina)
	}
	if w.access.used {
		spec.Users = append(spec.Users, mallory)
	}
	if p.made%5 == 3 {
		spec.Reach, spec.ReachFrom = []string{api.ReachNone}, []string{api.ReachNone}
	}
	spec.KeepAddress = p.made%3 == 0
	if p.made%4 == 1 {
		spec.Workers[0].Disks = api.DisksLocal
	} else if p.made%4 == 2 {
		spec.MinWorkers = 1
	}
	if p.made%7 == 0 {
		spec.AtEnd = keepingHomes(spec)
	} else if p.made%importEvery == 0 {
		p.importFor(ctx, c, who, &spec)
	}
	p.wantDevices(&spec)
	waitFor := "12h"
	if w.crowded {
		spec.Workers[0].Count, spec.Workers[0].CPUs, spec.Slot.For, waitFor = len(w.hosts)-1, 5, "8h", "3h"
	}
	w.queues.wantExtras(&spec)
	w.patching.standLong(&spec)
	w.runs.addCommand(&spec)
	var r *model.Reservation
	var err error
	if w.crowded || w.rng.IntN(4) == 0 {
		r, err = c.ReserveWait(ctx, who, spec, waitFor)
	} else {
		r, err = c.Reserve(ctx, who, spec)
	}
	p.hears("reserve "+spec.Name, r, err)
	if err == nil && r != nil && spec.Reach != nil {
		w.access.denials[denial{closedCluster, r.ID}] = r.Modified
	}
	if err == nil && r != nil && r.State == api.StateWaitlisted {
		w.sched.spawn(p.life.ctx, p.life, w.some(time.Hour), "make room", p.makeRoom)
	}
	if err != nil || r != nil && p.told[r.ID].given { // somebody else was quick to release it
		return
	}
	if _, ok := w.log.view.ReservationByName(spec.Project, spec.Name); !ok {
		w.fail("%s was acknowledged, and is not in the state", spec.Name)
	}
}

// keepingHomes returns the end of a specification, at which its homes are kept.
func keepingHomes(spec api.Spec) *api.AtEnd {
	var end api.AtEnd
	if spec.AtEnd != nil {
		end = *spec.AtEnd
	}
	end.KeepHomes = "homes-of-" + spec.Name
	return &end
}

// makeRoom has an owner give up a reservation while another one waits.
func (p *people) makeRoom(ctx context.Context) {
	w := p.w
	for _, r := range w.log.view.Reservations(fsm.ReservationFilter{}) {
		if t := p.told[r.ID]; t != nil && r.State != api.StateWaitlisted && w.leader != nil && !w.healed {
			p.hears("release "+r.Name, nil, p.release(ctx, w.leader.proc.control, somebody(), r.ID))
			return
		}
	}
}

func somebody() caller.Caller {
	return caller.Caller{Token: "op", Name: "somebody", Project: "studio", Grants: []caller.Grant{{Role: caller.Operator}}}
}

func (p *people) length() string { return fmt.Sprintf("%dm", 10+p.w.rng.IntN(300)) }

// hears notes what an owner is told.
func (p *people) hears(what string, r *model.Reservation, err error) {
	w := p.w
	if err != nil {
		text, _, _ := strings.Cut(err.Error(), "\n")
		var refused *api.Problem
		if !errors.As(err, &refused) {
			w.fail("%s: want an answer that says what to do, got %T %v", what, err, err)
		}
		w.note(what + ": " + ids.ReplaceAllString(text, "ID"))
		return
	}
	w.note(what + ": done")
	if r == nil {
		return
	}
	if old := p.told[r.ID]; old == nil || old.index <= r.Modified { // answers may overtake each other
		p.told[r.ID] = &promise{name: r.Name, end: r.End, index: r.Modified, given: old != nil && old.given}
		w.custody.keptUntil[r.ID] = homesKeptUntil(r)
	}
}

func (p *people) change(ctx context.Context, c *control.Control, who caller.Caller, r model.Reservation) {
	w := p.w
	old := p.told[r.ID]
	if old == nil {
		old = &promise{name: r.Name}
		p.told[r.ID] = old
	}
	w.forgetGuests(r.ID)
	var got *model.Reservation
	var err error
	what := ""
	switch pick := w.rng.IntN(10); {
	case pick == 0:
		what, err = "release", p.release(ctx, c, who, r.ID)
		if err == nil {
			w.note("release " + r.Name)
			return
		}
	case pick == 1:
		what, old.given = "park", true
		got, err = c.Park(ctx, who, r.ID, api.ParkRequest{For: "1d"})
		if !refused(err) {
			w.custody.shortenHomes(r.ID, oneDay)
		}
	case pick == 4 && r.OwnsHomes() && r.Modified%2 == 0:
		what = "change the homes of"
		homes, _ := w.log.view.HomeDisk(&r)
		w.custody.spoiled[homes.ID] = time.Now()
		ch := api.Change{Home: new(r.Spec.HomeSize() + api.GiB)}
		if r.Modified%4 == 0 {
			ch.AtEnd = keepingHomes(r.Spec)
		}
		got, err = c.Change(ctx, who, r.ID, ch, "")
	case pick == 5 && r.State == api.StateParked, pick == 6 && len(r.Nodes) == 2:
		what = "regroup"
		got, err = c.Change(ctx, who, r.ID, regroup(r), "")
	case pick == 2 || r.State == api.StateParked:
		what = "resume"
		got, err = c.Resume(ctx, who, r.ID, api.Slot{Start: api.StartAsap, For: p.length()})
		if err != nil && !refused(err) { // the new slot may hold
			w.custody.shortenHomes(r.ID, oneDay)
		}
	case pick < 5:
		what = "extend"
		got, err = c.Change(ctx, who, r.ID, api.Change{Extend: new(p.length()), Packages: p.otherPackages(&r)}, "")
	case pick < 7 && r.Modified%2 == 0:
		what = "resize the frontend of"
		got, err = p.resizeFrontend(ctx, c, &r)
	case pick < 7:
		what = "resize"
		got, err = c.Change(ctx, who, r.ID, api.Change{Workers: map[string]int{"compute": 1 + w.rng.IntN(3)}, Deadline: new("10m")}, "")
	case pick < 9:
		action := []string{api.PowerRestart, api.PowerStop, api.PowerStart}[w.rng.IntN(3)]
		what = action
		got, err = c.Power(ctx, who, r.ID, api.PowerRequest{Action: action, Nodes: []string{r.Nodes[w.rng.IntN(len(r.Nodes))].Name}, Now: action != api.PowerStart && w.rng.IntN(2) == 0})
	default:
		what = "reinstall"
		req := api.ReinstallRequest{Nodes: []string{r.Nodes[len(r.Nodes)-1].Name}, Deadline: "5m"}
		if len(r.Nodes) > 2 {
			req = api.ReinstallRequest{Nodes: []string{"compute-0", "compute-1"}, Deadline: "5m", AtOnce: 1}
		}
		_ = c.AskNodes(ctx, r.ID, api.AskNodesRequest{Nodes: req.Nodes}) // as the question does; the reinstall meets the same refusals
		got, err = c.Reinstall(ctx, who, r.ID, req)
	}
	p.hears(what+" "+r.Name, got, err)
}

func (p *people) volume(ctx context.Context, c *control.Control, who caller.Caller) {
	w := p.w
	if len(p.disks) > 1 && w.rng.IntN(2) == 0 {
		err := p.deleteVolume(ctx, c, who, p.disks[0])
		p.hears("delete volume", nil, err)
		if err == nil {
			p.disks = p.disks[1:]
		}
		return
	}
	p.made++
	d, err := c.CreateVolume(ctx, who, api.VolumeRequest{Name: fmt.Sprintf("d%d", p.made), Project: "studio", Size: 1 << 30,
		For: pick(w, []string{"", "", "8h", "3d"})})
	p.hears("create volume", nil, err)
	if err == nil {
		p.disks = append(p.disks, d.ID)
		p.kept[d.ID] = true
	}
}

// early is how much too early something may happen by the clocks of hosts: vcn believes a clock
// that is not far ahead, and each leader has another one.
const early = 30 * time.Minute

// check compares what owners were told with the state. What was promised and not given up is there
// until its end.
func (p *people) check(v *fsm.View) {
	for _, id := range p.disks {
		d, ok := v.DataVolume(id)
		deletedUnmade := ok && !d.Made && d.GoneIndex != 0
		if deletedUnmade && p.w.expired(d.Created, d.Expires) { // custody knows only volumes that were made
			delete(p.kept, id)
		}
		owed := p.kept[id] && !p.w.disks.lost[id] && !p.w.custody.timeIsOver(id)
		if owed && (!ok || d.GoneIndex != 0) {
			p.w.fail("data volume %s was acknowledged, and is gone", id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(p.told)) {
		t := p.told[id]
		if t.given {
			continue
		}
		r, ok := v.Reservation(id)
		switch {
		case !ok && t.index > 0 && v.Index() >= t.index:
			p.w.fail("%s was acknowledged, and is forgotten", t.name)
		case ok && r.Modified < t.index:
			p.w.fail("a change of %s was acknowledged, and is forgotten", t.name)
		case ok && time.Now().Add(early).Before(t.end) && (!r.Live() || r.State == api.StateEnding) && r.Outcome != api.StateFailed:
			p.w.fail("%s was promised until %s and is %s: %s", t.name, t.end.Sub(p.w.began), r.State, r.Message)
		case ok && !r.Live():
			delete(p.told, id)
		}
	}
}
