package world

import (
	"context"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// village is a project whose members and token own things. One member, the rogue, tries everything on those of the others.
	village = "village"
	// formatOwners is the first log format with co-owners, hand-overs, and private volumes other than homes.
	formatOwners = 10
	// cleosHours is cleo's budget of core hours a day. It has room for whatever the rogue hands to her.
	cleosHours = 40
)

// villagers book clusters, make volumes, share and unshare them, name co-owners and hand over.
type villagers struct {
	w    *World
	used bool
	busy bool // one request at a time, so that each has one meaning
	all  []*possession
	byID map[string]*possession
	bans []ban
	// lastInVillage has the wishes for each volume when the village last had it.
	lastInVillage map[string][]wish
	// charged is the ledger as it was last read; nil after a restore.
	charged map[charge]fsm.Sum
}

// foundVillage writes the project and its members.
func (h *villagers) foundVillage(at time.Time) {
	h.used, h.byID, h.lastInVillage = true, map[string]*possession{}, map[string][]wish{}
	var members []model.Member
	for _, who := range (anna | cleo | rudi).members() {
		name := villagerNames[who]
		h.w.mustApply(fsm.SessionBegin{Session: model.Session{ID: api.SessionPrefix + name, Hash: make([]byte, 32), Expires: at.Add(time.Hour)},
			Claims: &fsm.Claims{Issuer: worldIssuer, Subject: name}}, at)
		m := model.Member{Project: village, Person: villagerIDs[who], Role: api.RoleMember}
		if who == cleo {
			m.Budgets = []api.Budget{{Hours: cleosHours, Per: api.PerDay}}
		}
		members = append(members, m)
	}
	h.w.mustApply(fsm.ProjectSet{Project: model.Project{Name: village}, Members: members, SetMembers: true}, at)
	h.w.mustApply(fsm.ProfileSet{Person: villagerIDs[rudi], Account: rudisAccount, Keys: []string{aliceKey}}, at)
}

func (h *villagers) as(who villagerSet) caller.Caller {
	role := caller.Member
	if h.w.tamper.unguarded {
		role = caller.Manager
	}
	name := villagerNames[who]
	return caller.Caller{Token: "of-" + name, Person: villagerIDs[who], Name: name, Project: village,
		Action: caller.Read, Grants: []caller.Grant{{Role: role, Project: village}}}
}

// begin has the villagers come now and then.
func (h *villagers) begin() {
	w := h.w
	if !h.used {
		return
	}
	for at := w.some(time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(time.Hour))) {
		w.sched.after(at, "a villager", h.sendVillager)
	}
}

// villageRequest is one request, or a few that belong together.
type villageRequest func(context.Context, *control.Control) error

// sendVillager has owners make a few requests. The rogue comes after them.
func (h *villagers) sendVillager() {
	w := h.w
	if !h.used {
		return
	}
	w.sched.spawn(w.people.life.ctx, w.people.life, 0, "the villagers", func(ctx context.Context) {
		for range 3 {
			h.request(ctx, "a villager's request", h.useOrAcquire)
		}
		w.sched.spawn(w.people.life.ctx, w.people.life, 0, rogueActor, h.actAsRogue)
	})
}

// request makes a request at the leader, unless there is none or another villager waits for an answer.
func (h *villagers) request(ctx context.Context, what string, do villageRequest) {
	w := h.w
	if h.busy || w.healed || w.leader == nil {
		return
	}
	h.busy = true
	w.must("a time in the village", h.checkLedger())
	w.people.hears(what, nil, do(ctx, w.leader.proc.control))
	w.must(what, h.checkLedger())
	h.busy = false
}

// useOrAcquire has an owner other than the rogue make something new, or change something.
func (h *villagers) useOrAcquire(ctx context.Context, c *control.Control) error {
	w, who := h.w, pick(h.w, (everybody&^rudi).members())
	volumes, courses := h.present(kindVolume, everybody&^rudi), h.present(kindCourse, everybody&^rudi)
	switch n := w.rng.IntN(16); {
	case len(volumes) == 0 || n == 0 && len(volumes) < 2:
		return h.create(ctx, c, who, who != tokens && w.rng.IntN(2) == 0)
	case len(courses) == 0 || n == 1:
		return h.bookSomething(ctx, c, who)
	case n == 2:
		return h.askForOffer(ctx, c, who)
	case n == 3:
		return h.askForApproval(ctx, c)
	case n < 7:
		requests := []possessionRequest{h.toggleCoOwner, h.toggleCoOwner, h.toggleCoOwner, h.handOver, h.handOver, h.park}
		return pick(w, requests)(ctx, c, pick(w, courses))
	case n < 11:
		return h.toggleSharing(ctx, c, pick(w, volumes))
	}
	requests := []possessionRequest{h.toggleCoOwner, h.toggleCoOwner, h.toggleCoOwner, h.handOver, h.handOver, h.snapshot, h.backUp, h.end}
	return pick(w, requests)(ctx, c, pick(w, volumes))
}

// possessionRequest is a request about something that exists.
type possessionRequest func(context.Context, *control.Control, *possession) error

// present returns the volumes or courses that are not over, and that one of some members may own. It leaves out the
// copies that sharing has allowed.
func (h *villagers) present(kind possessionKind, owners villagerSet) (all []*possession) {
	v := h.w.log.view
	for _, o := range h.all {
		if o.kind != kind || o.original != nil || !o.owners().has(owners) {
			continue
		}
		if d, _ := v.DataVolume(o.id()); d.Project == village && d.Named() || len(v.Dates(o.id())) > 0 {
			all = append(all, o)
		}
	}
	return all
}

// someWish returns one of the ownerships that a possession may have.
func (h *villagers) someWish(o *possession) wish { return pick(h.w, o.wishes) }

func (h *villagers) create(ctx context.Context, c *control.Control, who villagerSet, home bool) error {
	shared := !home && h.w.log.view.Format() < formatOwners
	d, err := c.CreateVolume(ctx, h.as(who), api.VolumeRequest{Name: h.w.people.newName(), Size: api.GiB, Home: home})
	if err == nil {
		h.record(kindVolume, d.Name, d.ID, wish{owner: who, shared: shared}).isHome = home
	}
	return err
}

// smallSpec specifies a short cluster that begins after a while, or now.
func (h *villagers) smallSpec(after time.Duration) api.Spec {
	spec := api.Spec{Name: "c" + h.w.people.newName(), Project: village, Slot: api.Slot{Start: api.StartAsap, For: "90m"},
		Workers: []api.WorkerGroup{{Count: 1}}, Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}}
	if after > 0 {
		spec.Slot.Start = time.Now().Add(after).UTC().Format(time.RFC3339)
	}
	return spec
}

// someLead returns after how long a booking begins. Most begin when the world is over, because guests cost real time.
func (h *villagers) someLead() time.Duration {
	return pick(h.w, []time.Duration{0, 2 * time.Hour, 12 * time.Hour, 15 * time.Hour, 18 * time.Hour, 21 * time.Hour})
}

// bookSomething books a cluster, a run or a series. Some have a volume, and some an account for the rogue.
func (h *villagers) bookSomething(ctx context.Context, c *control.Control, who villagerSet) error {
	w, spec := h.w, h.smallSpec(h.someLead())
	if w.rng.IntN(2) == 0 {
		spec.Users = append(spec.Users, api.User{Name: rudisAccount})
	}
	if w.rng.IntN(4) == 0 {
		return h.bookSeries(ctx, c, who)
	}
	w.runs.addCommand(&spec)
	usable := slices.DeleteFunc(h.present(kindVolume, everybody), func(o *possession) bool { return !o.mounters().has(who) })
	if spec.Run == nil && len(usable) > 0 && w.rng.IntN(3) == 0 {
		spec.Volumes = []api.VolumeMount{{Name: pick(w, usable).name, Mount: "/data"}}
	}
	return h.book(ctx, c, who, spec)
}

func (h *villagers) book(ctx context.Context, c *control.Control, who villagerSet, spec api.Spec) error {
	r, err := c.Reserve(ctx, h.as(who), spec)
	if err == nil && r != nil {
		h.w.people.hears(villagerNames[who]+" reserves "+spec.Name, r, nil)
		h.record(kindCourse, r.Name, r.ID, wish{owner: who})
	}
	return err
}

// twiceADay makes a series of a specification.
func twiceADay(spec api.Spec) api.Spec {
	spec.Slot.Zone, spec.Slot.Repeat = "UTC", "FREQ=HOURLY;INTERVAL=12;COUNT=2"
	return spec
}

func (h *villagers) bookSeries(ctx context.Context, c *control.Control, who villagerSet) error {
	_, s, err := c.ReserveSeries(ctx, h.as(who), twiceADay(h.smallSpec(10*time.Hour)), false, false)
	if err == nil && s != nil {
		h.record(kindCourse, s.Name, s.ID, wish{owner: who})
	}
	return err
}

func (h *villagers) askForOffer(ctx context.Context, c *control.Control, who villagerSet) error {
	spec := h.smallSpec(oneDay)
	list, err := c.Offers(ctx, h.as(who), api.OfferRequest{Spec: spec})
	if err == nil && len(list.Items) > 0 {
		h.record(kindOffer, spec.Name, list.Items[0].ID, wish{owner: who})
	}
	return err
}

// askForApproval has cleo ask for more than her budget has.
func (h *villagers) askForApproval(ctx context.Context, c *control.Control) error {
	spec := h.smallSpec(2 * oneDay)
	spec.Slot.For = "2d"
	a, err := c.AskApproval(ctx, h.as(cleo), api.ApprovalRequest{Spec: spec, Reason: "a deadline"})
	if err == nil {
		h.record(kindApproval, spec.Name, a.ID, wish{owner: cleo})
	}
	return err
}

func (h *villagers) toggleSharing(ctx context.Context, c *control.Control, o *possession) error {
	return h.toggleSharingAs(ctx, c, o, h.someWish(o).owner)
}

func (h *villagers) toggleSharingAs(ctx context.Context, c *control.Control, o *possession, who villagerSet) error {
	now, evicts := h.someWish(o), h.w.log.view.Format() >= formatOwners
	settled, err := h.ask(o, func(x wish) wish { return wish{x.owner, x.coOwners, !now.shared} }, func() error {
		return c.ShareVolume(ctx, h.as(who), o.id(), !now.shared)
	})
	if settled && now.shared && evicts {
		h.ban(o, everybody)
	}
	return err
}

// toggleCoOwner has the owner add or remove a co-owner, who is mostly the rogue.
func (h *villagers) toggleCoOwner(ctx context.Context, c *control.Control, o *possession) error {
	now, who := h.someWish(o), pick(h.w, []villagerSet{rudi, rudi, rudi, rudi, anna, cleo})
	if who == now.owner {
		return nil
	}
	return h.setCoOwner(ctx, c, o, now.owner, who, !now.coOwners.has(who))
}

func (h *villagers) setCoOwner(ctx context.Context, c *control.Control, o *possession, by, who villagerSet, add bool) error {
	req, change := api.CoOwnerChange{Remove: []string{villagerIDs[who]}}, func(x wish) wish { return wish{x.owner, x.coOwners &^ who, x.shared} }
	if add {
		req, change = api.CoOwnerChange{Add: req.Remove}, func(x wish) wish { return wish{x.owner, x.coOwners | who, x.shared} }
	}
	settled, err := h.ask(o, change, func() error {
		if o.kind == kindCourse {
			return c.ChangeCourseCoOwners(ctx, h.as(by), o.id(), req)
		}
		return c.ChangeVolumeCoOwners(ctx, h.as(by), o.id(), req)
	})
	if settled && !add {
		h.ban(o, who)
	}
	return err
}

// handOver gives a possession to somebody else. If cleo's budget is concerned, the receiver becomes a co-owner and takes it.
func (h *villagers) handOver(ctx context.Context, c *control.Control, o *possession) error {
	from := h.someWish(o).owner
	to := pick(h.w, (everybody &^ from).members())
	if !(from | to).has(cleo) {
		return h.give(ctx, c, o, from, to)
	}
	if to == tokens {
		to = anna
	}
	if err := h.setCoOwner(ctx, c, o, from, to, true); err != nil {
		return err
	}
	return h.give(ctx, c, o, to, to)
}

// give hands a possession over. That ends its co-owners, and leaves its sharing as it is.
func (h *villagers) give(ctx context.Context, c *control.Control, o *possession, by, to villagerSet) error {
	o.isHome = o.isHome && to != tokens
	_, err := h.ask(o, func(x wish) wish {
		if x.owner == to {
			return x
		}
		return wish{owner: to, shared: x.shared}
	}, func() error {
		if o.kind == kindCourse {
			return c.HandOverCourse(ctx, h.as(by), o.id(), handOverTo(to))
		}
		return c.HandOverVolume(ctx, h.as(by), o.id(), handOverTo(to))
	})
	return err
}

func handOverTo(who villagerSet) api.HandOver {
	return api.HandOver{To: villagerIDs[who], ToProject: who == tokens}
}

func (h *villagers) snapshot(ctx context.Context, c *control.Control, o *possession) error {
	return h.copyAs(ctx, c, o, h.someWish(o).owner)
}

// copyAs makes a copy. That of an owner or a co-owner is a snapshot that follows its volume. Any other is its maker's own volume.
func (h *villagers) copyAs(ctx context.Context, c *control.Control, o *possession, who villagerSet) error {
	follows := o.isSurelyControlledBy(who)
	isOwn := !o.controllers().has(who) && h.w.log.view.Format() >= formatOwners
	if follows && len(o.ids) > 1 || !follows && !isOwn {
		return nil
	}
	d, err := c.CreateVolume(ctx, h.as(who), api.VolumeRequest{Name: h.w.people.newName(), From: o.name})
	switch {
	case err != nil:
	case follows:
		o.ids, h.byID[d.ID], h.lastInVillage[d.ID] = append(o.ids, d.ID), o, o.wishes
	default:
		h.record(kindVolume, d.Name, d.ID, wish{owner: who}).original = o
	}
	return err
}

func (h *villagers) backUp(ctx context.Context, c *control.Control, o *possession) error {
	return c.BackUpVolume(ctx, h.as(h.someWish(o).owner), o.id())
}

func (h *villagers) park(ctx context.Context, c *control.Control, o *possession) error {
	told := h.w.people.told[o.id()]
	if told == nil {
		return nil
	}
	told.given = true
	h.w.forgetGuests(o.id())
	r, err := c.Park(ctx, h.as(h.someWish(o).owner), o.id(), api.ParkRequest{For: "1d"})
	if !refused(err) {
		h.w.custody.shortenHomes(o.id(), oneDay)
	}
	if err == nil {
		h.w.people.hears("park "+o.name, r, nil)
	}
	return err
}

// end has the owner delete a volume.
func (h *villagers) end(ctx context.Context, c *control.Control, o *possession) error {
	return h.w.people.deleteVolume(ctx, c, h.as(h.someWish(o).owner), o.id())
}
