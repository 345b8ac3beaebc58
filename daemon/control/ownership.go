package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/people"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// property is a course or a data volume, as hand-overs and changes of co-owners see it.
type property struct {
	course, volume string // one of them is its id
	name           string
	caller.Ownership
	clusters []*model.Reservation // of a course: the dates that are left
}

// findProperty looks a property up. It runs again whenever the state has changed under a request.
type findProperty func(v *fsm.View) (property, error)

func courseProperty(id string) findProperty {
	return func(v *fsm.View) (property, error) {
		dates := v.Course(id).Current
		if len(dates) == 0 {
			return property{}, noSeries(id)
		}
		if dates[0].IsFileAccess() {
			return property{}, refuse(api.CodeConflict, dates[0].Name+" is access to files, which belongs to one person and ends by itself", "")
		}
		return property{course: id, name: v.CourseName(id), Ownership: v.OwnershipOf(dates[0]), clusters: dates}, nil
	}
}

func volumeProperty(id string) findProperty {
	return func(v *fsm.View) (property, error) {
		d, err := independentVolume(v, id)
		return property{volume: id, name: d.Name, Ownership: v.VolumeOwnership(&d)}, err
	}
}

// independentVolume returns a data volume, unless its ownership follows that of a cluster, or of the volume whose schedule made it.
func independentVolume(v *fsm.View, id string) (model.DataVolume, error) {
	d, ok := v.DataVolume(id)
	if !ok || !d.Present() {
		return d, noVolume(id)
	}
	if d.Of != "" {
		return d, refuse(api.CodeConflict, "the homes of a cluster belong to whom the cluster belongs", "keep them as a data volume first")
	}
	if original, ok := originalOf(v, &d); ok && d.Origin != "" {
		return d, refuse(api.CodeConflict, d.Name+" is a scheduled snapshot, and has the owners and the sharing of "+original.Name, "change those of "+original.Name+", or clone the snapshot")
	}
	return d, nil
}

// originalOf returns the data volume that a snapshot was made of, if that is not deleted.
func originalOf(v *fsm.View, d *model.DataVolume) (model.DataVolume, bool) {
	id := d.SnapshotOf()
	for o := range v.EachDataVolume(d.Project) {
		if o.Named() && (o.ID == id || slices.Contains(o.Former, id)) {
			return *o, true
		}
	}
	return model.DataVolume{}, false
}

// ShareVolume lets all members of its project mount and copy a data volume, or makes it private.
func (c *Control) ShareVolume(ctx context.Context, who caller.Caller, id string, shared bool) error {
	if err := c.checkVolume(who, caller.ChangeVolume, id); err != nil {
		return err
	}
	_, err := commit(c, request{}, nil, func() (none fsm.Result, err error) {
		v := c.cfg.State.View()
		d, err := independentVolume(v, id)
		if err != nil {
			return none, err
		}
		if d.Private() != shared && len(v.OpenIn(&d)) == 0 { // else a repeated unshare takes the volume out of bookings
			return none, nil
		}
		if d.Person == "" && d.Shared == model.SharingUnstated { // log format 9 would take the command, and leave it shared
			return none, c.formatProblem(fmt.Errorf("only a personal home can be private in log format %d: %w", v.Format(), fsm.ErrFormat))
		}
		return c.apply(ctx, fsm.HomeSet{HomeOwner: model.HomeOwner{Volume: d.ID, Person: d.Person, Shared: shared}, Modified: d.Modified, By: who.Name})
	})
	return err
}

// HandOverCourse gives a cluster or a series to a member, or to its project.
func (c *Control) HandOverCourse(ctx context.Context, who caller.Caller, id string, req api.HandOver) error {
	return c.handOver(ctx, who, courseProperty(id), req)
}

// HandOverVolume gives a data volume and its copies to a member, or to its project.
func (c *Control) HandOverVolume(ctx context.Context, who caller.Caller, id string, req api.HandOver) error {
	return c.handOver(ctx, who, volumeProperty(id), req)
}

func (c *Control) handOver(ctx context.Context, who caller.Caller, find findProperty, req api.HandOver) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	_, err := commit(c, request{}, nil, func() (none fsm.Result, err error) {
		v := c.cfg.State.View()
		p, err := find(v)
		if err != nil {
			return none, err
		}
		to := api.OwnerProject
		if !req.ToProject {
			to, err = memberNamed(v, p.Project, "to", req.To)
		}
		if err != nil || to == p.Owner { // a repeated request comes from somebody who has no say any more
			return none, err
		}
		if err := rights.CheckHandOver(v, who, p.name, p.Ownership, to); err != nil {
			return none, err
		}
		for _, r := range p.clusters {
			if err := rights.CheckReceiver(v, who, r, to); err != nil && r.Live() {
				return none, err
			}
		}
		endsHome := !rights.MayBecomeHome(v, who, p.Project, to)
		return c.apply(ctx, fsm.HandOver{Course: p.course, Volume: p.volume, From: p.Owner, To: to, EndsHome: endsHome, By: who.Name})
	})
	return err
}

// ChangeCourseCoOwners adds and removes co-owners of a cluster or a series.
func (c *Control) ChangeCourseCoOwners(ctx context.Context, who caller.Caller, id string, req api.CoOwnerChange) error {
	return c.changeCoOwners(ctx, who, courseProperty(id), req)
}

// ChangeVolumeCoOwners adds and removes co-owners of a data volume and its copies.
func (c *Control) ChangeVolumeCoOwners(ctx context.Context, who caller.Caller, id string, req api.CoOwnerChange) error {
	return c.changeCoOwners(ctx, who, volumeProperty(id), req)
}

func (c *Control) changeCoOwners(ctx context.Context, who caller.Caller, find findProperty, req api.CoOwnerChange) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	_, err := commit(c, request{}, nil, func() (none fsm.Result, err error) {
		v := c.cfg.State.View()
		p, err := find(v)
		if err != nil {
			return none, err
		}
		add, addErr := membersNamed(v, p.Project, "add", req.Add)
		remove, removeErr := membersNamed(v, p.Project, "remove", req.Remove)
		if err := cmp.Or(addErr, removeErr, rights.CheckCoOwners(v, who, p.name, p.Ownership, add, remove), checkCoOwners(v, p, add, remove)); err != nil {
			return none, err
		}
		isCoOwner := func(id string) bool { return slices.Contains(p.CoOwners, id) }
		add = slices.DeleteFunc(add, isCoOwner)
		remove = slices.DeleteFunc(remove, func(id string) bool { return !isCoOwner(id) })
		if len(add)+len(remove) == 0 {
			return none, nil
		}
		return c.apply(ctx, fsm.CoOwnersChange{Course: p.course, Volume: p.volume, Add: add, Remove: remove, By: who.Name})
	})
	return err
}

// checkCoOwners refuses a change of co-owners that names the owner, contradicts itself or exceeds the limit.
func checkCoOwners(v *fsm.View, p property, add, remove []string) error {
	if slices.Contains(add, p.Owner) || slices.Contains(remove, p.Owner) {
		return advise(api.CodeConflict, rights.OwnerName(v, p.Ownership)+" is the owner of "+p.name+", and no co-owner", wording.Do("to change the owner, hand it over"))
	}
	after := map[string]bool{}
	for _, id := range slices.Concat(p.CoOwners, add) {
		after[id] = true
	}
	for _, id := range remove {
		if slices.Contains(add, id) {
			return api.Invalid("", []api.FieldError{{Field: "remove", Value: rights.PersonName(v, id), Want: "somebody whom the same request does not add"}})
		}
		delete(after, id)
	}
	if len(after) > api.CoOwnersMax {
		return api.Invalid("", []api.FieldError{{Field: "add", Value: fmt.Sprintf("%d co-owners in all", len(after)), Want: fmt.Sprintf("at most %d", api.CoOwnersMax)}})
	}
	return nil
}

// membersNamed is memberNamed for a list. It returns each id once.
func membersNamed(v *fsm.View, project, field string, texts []string) (ids []string, err error) {
	for _, text := range texts {
		id, err := memberNamed(v, project, field, text)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// memberNamed returns the id of the one member or manager whom a text in a field names.
func memberNamed(v *fsm.View, project, field, text string) (string, error) {
	if p, isMember := v.AccountHolder(project, text); isMember && text != "" && p.ID == text {
		return text, nil
	}
	var found []string
	for _, s := range v.Roster(project) {
		if s.Role.Includes(api.RoleMember) && text != "" && people.IsCalled(&s.Person, text) { // people choose names themselves, so no kind of name wins
			found = append(found, s.Person.ID)
		}
	}
	switch len(found) {
	case 0:
		want := api.Textf("a member or a manager of project %s%s", project, api.Hint("vcnctl member list shows them"))
		return "", api.Invalid("", []api.FieldError{api.WrongField(field, text, want)})
	case 1:
		return found[0], nil
	}
	return "", people.Ambiguous(text, len(found))
}
