package fsm

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

// What owners and the leader do to reservations in random histories; hosts and
// time are in property_test.go.

func (h *history) pick(name string, of func(*model.Reservation) bool) (model.Reservation, bool) {
	list := slices.DeleteFunc(h.f.View().Reservations(ReservationFilter{}), func(r model.Reservation) bool { return !of(&r) })
	if len(list) == 0 {
		return model.Reservation{}, false
	}
	return rapid.SampledFrom(list).Draw(h.rt, name), true
}

func any1(*model.Reservation) bool { return true }

func (h *history) minutes(name string, lo, hi int) time.Duration {
	return time.Duration(rapid.IntRange(lo, hi).Draw(h.rt, name)) * time.Minute
}

// seats are at random; volumes that exist stay.
func (h *history) seats(r *model.Reservation) []model.Seat {
	var out []model.Seat
	for i, n := range r.Nodes {
		s := model.Seat{Host: "a", Storage: rapid.SampledFrom([]string{"a", "b"}).Draw(h.rt, "storage")}
		if i > 0 {
			s.Host = h.host()
		}
		if n.Volume != "" {
			s.Storage = n.Storage
		}
		out = append(out, s)
	}
	return out
}

// unchanged is a change of nothing.
func unchanged(r *model.Reservation) ReservationChange {
	c := ReservationChange{ID: r.ID, Modified: r.Modified, By: "op", Name: r.Name, Start: r.Start, End: r.End, Provision: r.Provision,
		Lead: r.Lead, Grace: r.Grace, Asap: r.Asap, Zone: r.Zone, Wait: r.Wait, Spec: r.Spec, Nodes: slices.Clone(r.Nodes), Rolls: r.Rolls, Recipes: r.Recipes}
	for _, n := range r.Nodes {
		if n.Leaving {
			c.Leave = append(c.Leave, Leave{Node: n.Name, By: n.LeaveBy})
		}
	}
	return c
}

func (h *history) change(*rapid.T) {
	r, ok := h.pick("changed", any1)
	if !ok {
		return
	}
	c := unchanged(&r)
	switch rapid.IntRange(0, 14).Draw(h.rt, "what") {
	case 13, 14:
		c.Nodes[0].NextSize = model.GuestSize{CPUs: rapid.IntRange(1, 3).Draw(h.rt, "cores"), MemoryBytes: gib}
	case 11, 12:
		h.replug(&c)
	case 0, 1:
		c.End = c.End.Add(h.minutes("longer", -90, 180))
	case 2, 3:
		h.grow(&c)
	case 4, 5:
		h.shrink(&c)
	case 6:
		by := h.minutes("later", -60, 120)
		c.Start, c.End, c.Provision = c.Start.Add(by), c.End.Add(by), c.Provision.Add(by)
	case 7:
		c.Name, c.Spec.Name = "renamed", "renamed"
	case 8:
		c.Spec.AtEnd = h.atEnd()
		c.Grace = c.Spec.Grace()
	case 9:
		c.Leave = nil
		c.Spec.Users = rapid.SampledFrom([][]api.User{nil, {{Name: "anna"}}, {{Name: "ben"}, {Name: "carl"}}}).Draw(h.rt, "users")
	case 10:
		c.Recipes = map[string]string{"frontend": "rec-f", "worker": "rec-w2"}
		c.Images = []ImageWant{{Recipe: "rec-w2", Appliance: "worker", Builder: h.host()}}
		if c.Reinstall = rapid.Bool().Draw(h.rt, "reinstall"); c.Reinstall {
			for i := range c.Nodes {
				c.Nodes[i].Volume = ""
			}
			c.Binding = binding(&model.Reservation{ID: r.ID, Modified: r.Modified, Nodes: c.Nodes})
		}
	}
	if c.Wait != nil {
		c.Wait = &model.Wait{Earliest: c.Start, Latest: c.Start.Add(time.Hour), Length: c.End.Sub(c.Start)}
	}
	h.do(c.Against(&r))
}

func (h *history) grow(c *ReservationChange) {
	n := testNode(1+rapid.IntRange(0, 5).Draw(h.rt, "number"), h.host(), rapid.SampledFrom([]string{"a", "b"}).Draw(h.rt, "storage"), 1)
	if slices.ContainsFunc(c.Nodes, func(o model.Node) bool { return o.Name == n.Name }) {
		return
	}
	c.Nodes = append(c.Nodes, n)
	c.Binding = binding(&model.Reservation{ID: c.ID, Modified: c.Modified, Nodes: []model.Node{n}})
}

func (h *history) shrink(c *ReservationChange) {
	n := rapid.SampledFrom(c.Nodes).Draw(h.rt, "leaver")
	l := Leave{Node: n.Name}
	if rapid.Bool().Draw(h.rt, "deadline") {
		l.By = h.now.Add(h.minutes("deadline", 0, 60))
	}
	if r := h.get(c.ID); r.Running() {
		c.Leave = append(slices.DeleteFunc(c.Leave, func(o Leave) bool { return o.Node == n.Name }), l)
		return
	}
	c.Nodes = slices.DeleteFunc(c.Nodes, func(o model.Node) bool { return o.Name == n.Name })
}

func (h *history) atEnd() *api.AtEnd {
	return &api.AtEnd{Action: rapid.SampledFrom([]string{api.EndRelease, api.EndPark}).Draw(h.rt, "at end"),
		Grace:   rapid.SampledFrom([]string{"0s", "10m"}).Draw(h.rt, "grace"),
		ParkFor: rapid.SampledFrom([]string{"1h", "3h"}).Draw(h.rt, "park for"),
		Warn:    rapid.SampledFrom([][]string{nil, {"0s"}, {"30m", "5m"}}).Draw(h.rt, "warn")}
}

func (h *history) park(*rapid.T) {
	if r, ok := h.pick("parks", func(r *model.Reservation) bool { return r.State != api.StateWaitlisted }); ok {
		h.do(ReservationPark{ID: r.ID, By: "op", For: h.minutes("park", 60, 240)})
	}
}

// power restarts, stops or starts some nodes of a reservation.
func (h *history) power(*rapid.T) {
	r, ok := h.pick("powered", func(r *model.Reservation) bool { return len(r.Nodes) > 0 })
	if !ok {
		return
	}
	c := NodePower{ID: r.ID, By: "op", Now: rapid.Bool().Draw(h.rt, "now"),
		Action: rapid.SampledFrom([]string{api.PowerRestart, api.PowerStop, api.PowerStop, api.PowerStart}).Draw(h.rt, "action")}
	for _, n := range r.Nodes {
		if rapid.Bool().Draw(h.rt, "this one") {
			c.Nodes = append(c.Nodes, n.Name)
		}
	}
	h.do(c)
}

// reinstall gives some nodes of a reservation new disks.
func (h *history) reinstall(*rapid.T) {
	r, ok := h.pick("reinstalled", func(r *model.Reservation) bool { return len(r.Nodes) > 0 })
	if !ok {
		return
	}
	c := NodeReinstall{ID: r.ID, By: "op"}
	for _, n := range r.Nodes {
		if rapid.IntRange(0, 2).Draw(h.rt, "this one") == 0 {
			h.serial++
			c.Volumes = append(c.Volumes, newDisk(n.Name, h.serial))
		}
	}
	if rapid.Bool().Draw(h.rt, "deadline") {
		c.Deadline = h.now.Add(h.minutes("until", 0, 60))
	}
	h.do(JobsNote{Host: r.Nodes[0].Host, Record: model.JobRecord{Reservation: r.ID, Taken: h.now, Jobs: "ada|1\nnobody|2\n"}})
	for _, u := range r.Users {
		figure := model.JobFigure{Day: dayOf(h.now), UID: u.UID, JobSeconds: model.JobSeconds{Cores: int64(h.serial) * 100}}
		h.do(JobUseNote{Host: r.Nodes[0].Host, Use: model.JobUse{Reservation: r.ID, Figures: []model.JobFigure{figure}}})
	}
	h.do(InventoryAsk{Reservation: r.ID, Nodes: []string{r.Nodes[len(r.Nodes)-1].Name}})
	h.do(c)
}

// startAll starts every node that was stopped and is not leaving.
func (h *history) startAll() {
	for _, r := range h.f.View().Reservations(ReservationFilter{}) {
		c := NodePower{ID: r.ID, Action: api.PowerStart}
		for _, n := range r.Nodes {
			if n.Power.Off && !n.Leaving && r.Running() {
				c.Nodes = append(c.Nodes, n.Name)
			}
		}
		if len(c.Nodes) > 0 {
			h.must(c)
		}
	}
}

func (h *history) resume(*rapid.T) {
	r, ok := h.pick("resumes", func(r *model.Reservation) bool { return r.State == api.StateParked })
	if !ok {
		return
	}
	in := h.minutes("in", 0, 60)
	c := ReservationResume{ID: r.ID, Modified: r.Modified, Spec: r.Spec, Provision: h.now.Add(in), Start: h.now.Add(in), Seats: h.seats(&r)}
	c.Spec.AtEnd = h.atEnd()
	c.Grace, c.End = c.Spec.Grace(), c.Start.Add(h.minutes("for", 1, 240))
	if in == 0 && rapid.Bool().Draw(h.rt, "bind") {
		b := binding(&r)
		if rapid.Bool().Draw(h.rt, "old credentials") {
			b.Volumes = nil
		}
		c.Bind = &b
	}
	h.do(c)
}

func (h *history) reseat(*rapid.T) {
	c := ReservationReseat{Why: "to make room"}
	for range rapid.IntRange(1, 2).Draw(h.rt, "moves") {
		if r, ok := h.pick("moved", func(r *model.Reservation) bool { return r.State == api.StateBooked }); ok {
			c.Moves = append(c.Moves, Move{r.ID, r.Modified, h.seats(&r)})
		}
	}
	h.do(c)
}

// hold holds one or two offers of one or two slots.
func (h *history) hold(*rapid.T) {
	h.serial++
	hold := model.Hold{ID: fmt.Sprint("h", h.serial), Project: "studio", Expires: h.now.Add(h.minutes("held", 1, 60))}
	for i := range rapid.IntRange(1, 2).Draw(h.rt, "offers") {
		o := model.HeldOffer{ID: fmt.Sprint(hold.ID, "-", i), Offer: api.Offer{Kind: api.OfferExact}}
		for range rapid.IntRange(1, 2).Draw(h.rt, "parts") {
			r := h.draft().Reservations[0]
			o.Spec = r.Spec
			o.Parts = append(o.Parts, model.Promise{Start: r.Start, End: r.End, Provision: r.Provision, Lead: r.Lead, Grace: r.Grace, Nodes: r.Nodes})
		}
		hold.Offers = append(hold.Offers, o)
	}
	c := HoldPlace{Hold: hold}
	if before := h.f.View().Holds(); len(before) > 0 && rapid.Bool().Draw(h.rt, "asked again") {
		c.Instead = rapid.SampledFrom(before).Draw(h.rt, "instead of").ID
	}
	h.do(c)
}

// take books an offer, or gives the hold back. An offer alone in its hold always fits.
func (h *history) take(*rapid.T) {
	holds := h.f.View().Holds()
	if len(holds) == 0 {
		return
	}
	hold := rapid.SampledFrom(holds).Draw(h.rt, "hold")
	if rapid.IntRange(0, 3).Draw(h.rt, "give back") == 0 {
		h.must(HoldRelease{ID: hold.ID})
		return
	}
	c := h.draft()
	c.Hold, c.Taken, c.Bind = hold.ID, true, nil
	like := c.Reservations[0]
	c.Reservations = nil
	o := rapid.SampledFrom(hold.Offers).Draw(h.rt, "offer")
	for i, p := range o.Parts {
		r := like
		r.ID, r.Name = fmt.Sprint(like.ID, "-", i), fmt.Sprint("taken-", hold.ID, "-", i)
		r.Start, r.End, r.Provision, r.Lead, r.Grace, r.Nodes, r.Spec = p.Start, p.End, p.Provision, p.Lead, p.Grace, p.Nodes, o.Spec
		c.Reservations = append(c.Reservations, r)
	}
	v := h.f.View()
	healthy := !slices.ContainsFunc(v.Hosts(), func(x model.Host) bool { return x.Status != model.HostAlive || x.Short != "" || len(x.Maintenance) > 0 })
	res := h.do(c)
	if late := v.Overruns(); (errors.Is(res.Err, ErrNoCapacity) || errors.Is(res.Err, ErrAddress)) && healthy && len(late) == 0 && hold.Expires.After(h.f.View().Clock()) && o.Parts[0].End.After(h.f.View().Clock()) {
		for _, p := range o.Parts {
			if !p.End.After(h.f.View().Clock()) {
				return
			}
		}
		h.rt.Fatalf("an offer that was held until %s is refused: %v", hold.Expires, res.Err)
	}
}

// move has nodes start on other hosts, or says why they stay.
func (h *history) move(*rapid.T) {
	r, ok := h.pick("moves", func(r *model.Reservation) bool { return r.Running() })
	if !ok {
		return
	}
	c := NodesMove{Reservation: r.ID, Modified: r.Modified, Why: "its host is lost"}
	for i := range r.Nodes {
		n := &r.Nodes[i]
		switch host, ok := h.f.View().Host(n.Host); {
		case h.f.View().DiskLost(n):
			c.Moves = append(c.Moves, NodeMove{Node: n.Name, Host: h.host(), User: "u", Secret: "0123456789abcdef", Storage: h.host(), Volume: fmt.Sprint("disk-", h.f.Index())})
		case rapid.IntRange(0, 9).Draw(h.rt, "anyway") > 0 && h.f.View().MoveRefused(&r, n, h.now) != "":
			if ok && host.Status != model.HostAlive {
				c.Stays = append(c.Stays, NodeStay{n.Name, "no room"})
			}
		default:
			c.Moves = append(c.Moves, NodeMove{Node: n.Name, Host: h.host(), User: fmt.Sprint("user-", h.f.Index()), Secret: "0123456789abcdef"})
		}
	}
	h.do(c)
}

// borrow has a frontend take the room of a worker.
func (h *history) borrow(*rapid.T) {
	r, ok := h.pick("borrows", func(r *model.Reservation) bool { return len(r.Nodes) > 1 && r.Nodes[0].State == model.NodeLost })
	if !ok {
		return
	}
	n := rapid.SampledFrom(r.Nodes[1:]).Draw(h.rt, "lender")
	move := NodeMove{Node: r.Nodes[0].Name, Host: n.Host, User: fmt.Sprint("user-", h.f.Index()), Secret: "0123456789abcdef"}
	h.do(RoomBorrow{Reservation: r.ID, Modified: r.Modified, Move: move, Lenders: []string{n.Name}})
}

// cancelResize takes back the next size of a frontend.
func (h *history) cancelResize(*rapid.T) {
	if r, ok := h.pick("awaits a size", func(r *model.Reservation) bool { return r.Nodes[0].AwaitsResize() }); ok {
		h.do(ResizeCancel{Reservation: r.ID, Modified: r.Modified})
	}
}

// returnRoom has a lender or its frontend move.
func (h *history) returnRoom(*rapid.T) {
	r, ok := h.pick("returns", (*model.Reservation).Borrows)
	if !ok {
		return
	}
	n := rapid.SampledFrom(append(model.Lenders(r.Nodes), &r.Nodes[0])).Draw(h.rt, "node")
	move := NodeMove{Node: n.Name, Host: h.host(), User: fmt.Sprint("user-", h.f.Index()), Secret: "0123456789abcdef"}
	h.do(RoomReturn{Reservation: r.ID, Modified: r.Modified, Moves: []NodeMove{move}})
}

// confirmFence lets a cluster go on without the hosts that are fenced.
func (h *history) confirmFence(*rapid.T) {
	if r, ok := h.pick("fenced", func(r *model.Reservation) bool { return len(h.f.View().FencedHosts(r, h.now)) > 0 }); ok {
		h.do(FenceConfirm{Reservation: r.ID, Modified: r.Modified, Hosts: h.f.View().FencedHosts(&r, h.now)})
	}
}

func (h *history) enlist(*rapid.T) {
	c := h.draft()
	r := &c.Reservations[0]
	c.Bind, r.State = nil, api.StateWaitlisted
	r.Wait = &model.Wait{Earliest: h.now, Latest: h.now.Add(h.minutes("latest", 1, 240)), Length: h.minutes("length", 1, 240)}
	h.do(c)
}

func (h *history) claim(*rapid.T) {
	list := h.f.View().Waitlist()
	if len(list) == 0 {
		return
	}
	i := rapid.IntRange(0, len(list)-1).Draw(h.rt, "claims")
	r := list[i]
	c := ReservationClaim{ID: r.ID, Modified: r.Modified, Start: h.now.Add(time.Minute), Provision: h.now, Lead: time.Minute, Seats: h.seats(&r)}
	c.End = c.Start.Add(r.Wait.Length)
	for _, o := range list[:i] {
		c.Passed = append(c.Passed, o.ID)
	}
	if rapid.Bool().Draw(h.rt, "bind") {
		r.Modified = h.f.Index()
		b := binding(&r)
		c.Bind = &b
	}
	h.do(c)
}

func (h *history) series(*rapid.T) {
	c := h.draft()
	first := c.Reservations[0]
	c.Bind = nil
	c.Series = &model.Series{ID: "s" + first.ID, Name: first.Name, Project: first.Project, Spec: first.Spec}
	c.Series.Spec.Slot.Repeat = rapid.SampledFrom([]string{"FREQ=DAILY", ""}).Draw(h.rt, "rule")
	c.Reservations = nil
	for i := range rapid.IntRange(1, 3).Draw(h.rt, "dates") {
		r := first
		r.ID, r.Name, r.Series = fmt.Sprint(first.ID, "-", i), fmt.Sprint(first.Name, "-", i), c.Series.ID
		by := time.Duration(i) * 5 * time.Hour
		r.Start, r.End, r.Provision = r.Start.Add(by), r.End.Add(by), r.Provision.Add(by)
		c.Reservations = append(c.Reservations, r)
	}
	h.do(c)
}

// volume makes, changes or deletes a data volume.
func (h *history) volume(*rapid.T) {
	name := rapid.SampledFrom([]string{"one", "two"}).Draw(h.rt, "volume")
	expires := time.Time{}
	if rapid.Bool().Draw(h.rt, "expires") {
		expires = h.now.Add(h.minutes("kept for", 1, 600))
	}
	size := gib * rapid.Int64Range(1, 40).Draw(h.rt, "size")
	d, ok := h.f.View().DataVolumeByName("studio", name)
	switch deleted := h.f.View().DeletedVolumes(""); {
	case len(deleted) > 0 && rapid.Bool().Draw(h.rt, "undelete"):
		h.do(VolumeUndelete{ID: deleted[0].ID, Name: name, Expires: expires})
	case !ok:
		h.serial++
		c := VolumeCreate{ID: fmt.Sprint("d", h.serial), Name: name, Project: "studio", Host: rapid.SampledFrom([]string{"a", "b"}).Draw(h.rt, "storage"),
			SizeBytes: size, Expires: expires}
		c.Person = rapid.SampledFrom([]string{"", annID}).Draw(h.rt, "person")
		if all := h.f.View().DataVolumes("studio"); len(all) > 0 && rapid.Bool().Draw(h.rt, "copy") {
			c.From, c.Host = all[0].ID, all[0].Host
		}
		h.do(c)
	case rapid.Bool().Draw(h.rt, "delete"):
		h.keepDeleted(h.minutes("deleted for", 0, 300))
		h.do(VolumeDelete{ID: d.ID})
	default:
		h.do(VolumeChange{ID: d.ID, Modified: d.Modified, SizeBytes: size, Expires: expires})
		d, _ = h.f.View().DataVolume(d.ID)
		h.do(HomeSet{HomeOwner: model.HomeOwner{Volume: d.ID, Person: d.Person, Shared: d.Private()}, Modified: d.Modified})
		h.changeOwners("", d.ID, ownerOf(&d))
		for _, r := range h.f.View().DataUsers(d) {
			h.changeOwners(r.Course(), "", h.f.View().OwnershipOf(&r).Owner)
		}
	}
}

// changeOwners hands a course or a volume over, or gives it a co-owner.
func (h *history) changeOwners(course, volume, owner string) {
	if h.f.View().Uses(Owners) {
		h.do(rapid.SampledFrom([]Command{
			HandOver{Course: course, Volume: volume, From: owner, To: annID},
			HandOver{Course: course, Volume: volume, From: owner, To: api.OwnerProject},
			CoOwnersChange{Course: course, Volume: volume, Add: []string{annID}},
			CoOwnersChange{Course: course, Volume: volume, Remove: []string{annID}},
		}).Draw(h.rt, "change of owners"))
	}
}

// roll adds or removes a version of a roll, perhaps with another content.
func (h *history) roll(*rapid.T) {
	version := rapid.SampledFrom([]string{"1", "2"}).Draw(h.rt, "version")
	if rapid.Bool().Draw(h.rt, "remove") {
		h.do(RollRemove{Name: "render", Version: version, By: "op"})
		return
	}
	h.do(render(version, rapid.SampledFrom([]string{"x", "y"}).Draw(h.rt, "content")))
}

func (h *history) policy(*rapid.T) {
	p := Policy{}.OrDefault()
	p.ParkBytes = rapid.SampledFrom([]int64{0, 0, 40 * gib}).Draw(h.rt, "park bytes")
	p.DataBytes = rapid.SampledFrom([]int64{0, 0, 40 * gib}).Draw(h.rt, "data bytes")
	p.HoldsMax = rapid.IntRange(1, 10).Draw(h.rt, "holds")
	h.must(PolicySet{Policy: p})
	h.do(PriceSet{Change: api.PriceList{From: h.now.Add(time.Duration(p.HoldsMax) * time.Minute), Currency: "EUR", Rates: map[string]string{"cores": "0.02"}}})
	h.must(NotifyDone{Index: h.f.Index()})
	h.must(ProjectDefaultSet{Limits: api.Limits{Quota: api.Quota{Clusters: new(rapid.IntRange(1, 9).Draw(h.rt, "default"))}}})
	h.do(ProjectRemove{Name: "studio"})
}

// imported imports or removes an image.
func (h *history) imported(*rapid.T) {
	if rapid.Bool().Draw(h.rt, "remove") {
		h.do(ImageRemove{Name: "rocky"})
		return
	}
	h.do(rocky(rapid.SampledFrom([]string{"i1", "i2"}).Draw(h.rt, "image"), ""))
}

// rebuild gives a frontend a new disk, or a lost volume its content.
func (h *history) rebuild(*rapid.T) {
	v, id := h.f.View(), fmt.Sprint("new-", h.f.Index())
	if r, ok := h.pick("rebuilds", v.FrontendDiskLost); ok && v.FrontendDiskLost(&r) {
		h.do(FrontendRebuild{Reservation: r.ID, Modified: r.Modified, Storage: h.host(), Volume: id, User: "u", Secret: "0123456789abcdef"})
	} else if lost := v.LostVolumes(); len(lost) > 0 {
		d := rapid.SampledFrom(lost).Draw(h.rt, "lost")
		h.do(VolumeRefill{Volume: d.ID, Host: h.host(), Transfer: id, Backup: rapid.SampledFrom([]string{"", "0123abcd"}).Draw(h.rt, "backup")})
	}
}
