package control

import (
	"context"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/people"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// ShareVolume lets the members of its project mount and copy a home, or ends that. Reservations that name the home keep it.
func (c *Control) ShareVolume(ctx context.Context, who caller.Caller, id string, shared bool) error {
	return c.setHomeOwner(ctx, who, id, func(v *fsm.View, d *model.DataVolume) (model.HomeOwner, error) {
		owner := model.HomeOwner{Volume: d.ID, Person: d.Person, Shared: shared}
		if d.Person == "" {
			return owner, advise(api.CodeConflict, v.DataName(d)+" is nobody's home: it belongs to its project, whose members can all read it",
				wording.Run("a manager can make it somebody's home", "volume hand-over "+v.DataName(d)+" --to PERSON"))
		}
		return owner, rights.CheckDecision(v, who, d, "say who reads it")
	})
}

// HandOverVolume gives a volume to a member, or to its project. For other members it stays as readable as it was.
func (c *Control) HandOverVolume(ctx context.Context, who caller.Caller, id string, req api.HandOver) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	return c.setHomeOwner(ctx, who, id, func(v *fsm.View, d *model.DataVolume) (owner model.HomeOwner, err error) {
		owner.Volume = d.ID
		if !req.ToProject {
			owner.Shared = !d.Private()
			owner.Person, err = receiverIn(v, d.Project, req.To)
		}
		if err != nil || owner == d.HomeOwner() { // a repeated request comes from somebody who has no say any more
			return owner, err
		}
		return owner, rights.CheckHandOver(v, who, d)
	})
}

// setHomeOwner commits the owner that decide returns for a volume, unless the volume has it already.
func (c *Control) setHomeOwner(ctx context.Context, who caller.Caller, id string, decide func(*fsm.View, *model.DataVolume) (model.HomeOwner, error)) error {
	_, err := commit(c, request{}, nil, func() (none fsm.Result, err error) {
		v := c.cfg.State.View()
		d, ok := v.DataVolume(id)
		if !ok || !d.Present() {
			return none, noVolume(id)
		}
		owner, err := decide(v, &d)
		if err != nil || owner == d.HomeOwner() {
			return none, err
		}
		if d.Of != "" {
			return none, refuse(api.CodeConflict, "the homes of a cluster go with the cluster, and are no data volume", "keep them as a data volume first")
		}
		if original, ok := originalOf(v, &d); ok {
			return none, refuse(api.CodeConflict, d.Name+" is a snapshot, and has the person and the sharing of "+v.DataName(&original), "change those of "+v.DataName(&original))
		}
		return c.apply(ctx, fsm.HomeSet{HomeOwner: owner, Modified: d.Modified, By: who.Name})
	})
	return err
}

// originalOf returns the data volume that a snapshot follows, if that is not deleted.
func originalOf(v *fsm.View, d *model.DataVolume) (model.DataVolume, bool) {
	for _, o := range v.DataVolumes(d.Project) {
		if o.Named() && slices.Contains(append([]string{o.ID}, o.Former...), d.SnapshotOf()) {
			return o, true
		}
	}
	return model.DataVolume{}, false
}

// receiverIn returns the id of the one member or manager whom a text names.
func receiverIn(v *fsm.View, project, text string) (string, error) {
	var found []string
	for _, s := range v.Roster(project) {
		switch {
		case !s.Role.Includes(api.RoleMember):
		case text == s.Person.ID:
			return text, nil
		case people.IsCalled(&s.Person, text): // people choose names themselves, so no kind of name wins
			found = append(found, s.Person.ID)
		}
	}
	switch len(found) {
	case 0:
		want := api.Textf("a member or a manager of project %s%s", project, api.Hint("vcnctl member list shows them"))
		return "", api.Invalid("", []api.FieldError{api.WrongField("to", text, want)})
	case 1:
		return found[0], nil
	}
	return "", people.Ambiguous(text, len(found))
}

// checkNewHome refuses a home for a caller who is no person.
func checkNewHome(who caller.Caller) error {
	if who.Person != "" {
		return nil
	}
	return advise(api.CodeConflict, "a home belongs to a person, and this token is nobody's login",
		wording.Run("log in as a person", "login URL"), wording.Do("or make a volume of the project, which a manager can hand over"))
}

// checkMounts refuses a booking with a private home of somebody else.
func (c *Control) checkMounts(who caller.Caller, project string, mounts []api.VolumeMount) error {
	return rights.CheckMounts(c.cfg.State.View(), who, project, mounts)
}

// checkNewDate does so for one more date of a series, which has the volumes of the last one.
func (c *Control) checkNewDate(who caller.Caller, s model.Series) error {
	course := c.cfg.State.View().Course(s.ID)
	if len(course.Dates) == 0 { // the planner refuses it
		return nil
	}
	return c.checkMounts(who, s.Project, course.Last().Spec.Volumes)
}

// checkChange refuses a change that a home in the cluster forbids. The planner refuses an unknown cluster.
func (c *Control) checkChange(who caller.Caller, id string, ch api.Change) error {
	v := c.cfg.State.View()
	r, _ := v.Reservation(id)
	return rights.CheckChange(v, who, &r, ch)
}

// checkLeftover refuses to use a snapshot that a purged volume has left; see rights.CheckLeftover.
func (c *Control) checkLeftover(who caller.Caller, id, what string) error {
	v := c.cfg.State.View()
	d, _ := v.DataVolume(id)
	return rights.CheckLeftover(v, who, &d, what)
}

// checkDecision refuses to do something to the home of somebody else; see rights.CheckDecision.
func (c *Control) checkDecision(who caller.Caller, id, what string) error {
	v := c.cfg.State.View()
	d, _ := v.DataVolume(id)
	return rights.CheckDecision(v, who, &d, what)
}
