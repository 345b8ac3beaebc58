package world

import (
	"context"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// rogueActor is the name of the actor that makes the rogue's requests. The log notes it in each of his entries.
	rogueActor   = "the rogue"
	rudisAccount = "rudi"
)

// actAsRogue has the rogue use his rights, and then try what he has no right to.
func (h *villagers) actAsRogue(ctx context.Context) {
	h.request(ctx, "the rogue uses his rights", h.useRights)
	h.request(ctx, "the rogue tries everything", func(ctx context.Context, c *control.Control) error {
		for i := len(h.all) - 1; i >= 0; i-- {
			isShortLived := h.all[i].kind == kindOffer
			if isShortLived || h.w.rng.IntN(3) == 0 {
				h.tryAll(ctx, c, h.all[i], func(attempt, error) {})
			}
		}
		return nil
	})
}

// useRights makes one of the requests that the rogue's own possessions, sharing or co-ownership allow.
func (h *villagers) useRights(ctx context.Context, c *control.Control) error {
	var choices []func() error
	add := func(do func() error) { choices = append(choices, do) }
	if len(h.present(kindCourse, rudi)) == 0 {
		add(func() error { return h.book(ctx, c, rudi, h.smallSpec(16*time.Hour)) })
	}
	if len(h.present(kindVolume, rudi)) == 0 {
		add(func() error { return h.create(ctx, c, rudi, false) })
	}
	for _, o := range slices.Concat(h.present(kindVolume, everybody), h.present(kindCourse, everybody)) {
		if o.kind == kindVolume && o.mounters().has(rudi) {
			add(func() error { return h.bookWith(ctx, c, o) })
			add(func() error { return h.copyAndBook(ctx, c, o) })
		}
		if o.controllers().has(rudi) {
			add(func() error { return h.useControl(ctx, c, o) })
		} else if r, _ := h.w.log.view.Reservation(o.id()); r.HasAccount(rudisAccount) {
			add(func() error {
				return errOf(c.Change(ctx, h.as(rudi), r.ID, api.Change{RemoveUsers: []string{rudisAccount}}, ""))
			})
		}
	}
	if len(choices) == 0 {
		return nil
	}
	return pick(h.w, choices)()
}

func errOf[T any](_ T, err error) error { return err }

// bookWith books a cluster with a volume for later, so that the volume's owner can change her mind before it begins.
func (h *villagers) bookWith(ctx context.Context, c *control.Control, o *possession) error {
	spec := h.smallSpec(max(h.someLead(), 3*time.Hour))
	spec.Volumes = []api.VolumeMount{{Name: o.name, Mount: "/data"}}
	return h.book(ctx, c, rudi, spec)
}

// copyAndBook copies a volume, unless the rogue has a copy of his own. Then it books a cluster with that.
func (h *villagers) copyAndBook(ctx context.Context, c *control.Control, o *possession) error {
	if i := slices.IndexFunc(h.all, func(other *possession) bool { return other.original == o }); i >= 0 {
		return h.bookWith(ctx, c, h.all[i])
	}
	return h.copyAs(ctx, c, o, rudi)
}

// useControl has the rogue change a possession that he owns or co-owns, take it, or get rid of it.
func (h *villagers) useControl(ctx context.Context, c *control.Control, o *possession) error {
	switch n := h.w.rng.IntN(5); {
	case n == 0:
		return h.give(ctx, c, o, rudi, pick(h.w, []villagerSet{anna, tokens, rudi}))
	case n == 1 && !o.owners().has(rudi):
		return h.setCoOwner(ctx, c, o, rudi, rudi, false)
	case o.kind == kindVolume:
		return h.toggleSharingAs(ctx, c, o, rudi)
	case h.w.people.told[o.id()] == nil: // a series
		return errOf(c.ChangeSeries(ctx, h.as(rudi), o.id(), api.Change{Extend: new("20m")}, false))
	}
	r, err := c.Change(ctx, h.as(rudi), o.id(), api.Change{Extend: new("20m")}, "")
	if err == nil {
		h.w.people.hears("extend "+o.name, r, nil)
	}
	return err
}

// target is one row that the rogue tries something on, with all that his requests need.
type target struct {
	h   *villagers
	ctx context.Context
	c   *control.Control
	who caller.Caller
	of  *possession

	id, name string
	series   model.Series
	// ownCluster and ownVolume are ids of the rogue's own things. They are empty if he has none.
	ownCluster, ownVolume string
}

// tryAll makes each attempt that the rogue has certainly no right to, on each row of a possession. The world fails if one is
// granted. heard gets each answer.
func (h *villagers) tryAll(ctx context.Context, c *control.Control, o *possession, heard func(attempt, error)) {
	v := h.w.log.view
	t := target{h: h, ctx: ctx, c: c, who: h.as(rudi), of: o, ownCluster: h.roguesOwn(kindCourse), ownVolume: h.roguesOwn(kindVolume)}
	try := func(id, name string, attempts []attempt) {
		t.id, t.name = id, name
		for _, a := range attempts {
			if a.right(o).has(rudi) || h.w.failure != "" {
				continue
			}
			err := a.do(&t)
			if err == nil {
				h.w.fail("the rogue is granted %s on %s, which is %v", a, name, o.wishes)
			}
			heard(a, err)
		}
	}
	if s, ok := v.Series(o.id()); ok {
		t.series = s
		try(s.ID, s.Name, seriesAttempts)
	}
	if dates := v.Dates(o.id()); len(dates) > 0 {
		try(o.id(), o.name, courseAttempts)
		try(dates[0].ID, dates[0].Name, clusterAttempts)
	}
	for _, d := range villageVolumes(v) {
		if h.ofVolume(v, &d) == o {
			try(d.ID, v.DataName(&d), volumeAttempts)
		}
	}
	if isPending(v, o, v.Clock()) && o.kind == kindOffer {
		try(o.id(), o.name, offerAttempts)
	} else if isPending(v, o, v.Clock()) {
		try(o.id(), o.name, approvalAttempts)
	}
}

// roguesOwn returns the id of a volume or a plain cluster that is certainly the rogue's, or "".
func (h *villagers) roguesOwn(kind possessionKind) string {
	for _, o := range h.present(kind, rudi) {
		if _, isSeries := h.w.log.view.Series(o.id()); o.owners() == rudi && !isSeries {
			return o.id()
		}
	}
	return ""
}
