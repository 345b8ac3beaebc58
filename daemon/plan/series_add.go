package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// ExtraDate asks for one more occurrence of a series: one like the last, or a cancelled one again.
type ExtraDate struct {
	Series model.Series
	When   api.DateRequest
	Asked  model.Requested
}

func (a *ExtraDate) propose(r *round) (*Proposal, error) {
	v := r.state.View()
	if err := a.admit(v); err != nil {
		return nil, err
	}
	like, slot, err := a.template(v, r.now)
	if err != nil {
		return nil, err
	}
	spec := like.Spec
	spec.Slot = slot
	w, err := spec.ResolveWindow(r.now)
	if err != nil {
		return nil, SlotRefusal(err)
	}
	spec.Name, spec.Rolls = nameInCourse(v, like, w.Earliest.In(w.Zone).Format("20060102")), like.Rolls
	asked := like.Spec.Rolls
	if model.ExposesKernels(like.Rolls, like.Spec.Packages) {
		asked = model.WithLatestUsers(asked)
		spec.Rolls = asked
	}
	d, err := r.draftLike(like, spec, like.Spec.Users)
	if err != nil {
		return nil, err
	}
	d.spec.Rolls = asked
	p, err := r.book([]*draft{d}, &a.Series, a.Asked)
	return p, withoutApproval(err)
}

// admit refuses a series that can get no further occurrence.
func (a *ExtraDate) admit(v *fsm.View) error {
	c := v.Course(a.Series.ID)
	switch m, _ := v.Meta(); {
	case a.Series.Spec.Slot.Repeat == "" || len(c.Dates) == 0:
		return &Refusal{Code: api.CodeConflict, Detail: a.Series.Name + " is no series of dates", Remedies: advice{wording.Do("reserve it again")}}
	case len(c.Current) >= m.Policy.OrDefault().SeriesMax:
		return fmt.Errorf("%s has %d dates to come: %w", a.Series.Name, len(c.Current), fsm.ErrQuota)
	case c.Homes == nil && c.Last().Spec.HomeVolume() != "":
		return &Refusal{Code: api.CodeConflict, Detail: "the homes of " + a.Series.Name + " are deleted", Remedies: advice{wording.Do("book a new course")}}
	case slices.ContainsFunc(c.Dates, (*model.Reservation).Live):
		return nil
	}
	return seriesNameFree(v, a.Series.Project, a.Series.Name) // a new series may have got the name meanwhile
}

// template returns the reservation that the new occurrence copies, and its slot.
func (a *ExtraDate) template(v *fsm.View, now time.Time) (like *model.Reservation, slot api.Slot, err error) {
	like, inherited := v.OccurrenceTemplate(a.Series.ID)
	slot = api.Slot{Start: a.When.Start, For: cmp.Or(a.When.For, api.FormatDuration(like.End.Sub(like.Start).Round(grain))), Zone: a.Series.Spec.Slot.Zone}
	if a.When.Restore != "" {
		cancelled, err := a.cancelled(v, now)
		if err != nil {
			return nil, slot, err
		}
		zone := Zone(slot.Zone)
		like, slot.For = v.RestoreTemplate(cancelled), ""
		slot.Start, slot.End = cancelled.Start.In(zone).Format(time.RFC3339), cancelled.End.In(zone).Format(time.RFC3339)
		if cancelled.Start.Before(now) {
			slot.Start = api.StartAsap
		}
	}
	if len(like.Spec.Users) == 0 && !like.Spec.AllMembers {
		return nil, slot, &Refusal{Code: api.CodeConflict, Detail: "the new date would have no accounts; they are " + inherited.String(), Remedies: advice{wording.Do("book a new course")}}
	}
	return like, slot, nil
}

// cancelled returns the occurrence that is to be restored.
func (a *ExtraDate) cancelled(v *fsm.View, now time.Time) (*model.Reservation, error) {
	ref := a.When.Restore
	if a.When.Start+a.When.For != "" {
		return nil, invalid("", []api.FieldError{api.UnusableField("restore", ref, api.Words("a restored date has its former start and length"))})
	}
	named := slices.DeleteFunc(v.Course(a.Series.ID).Dates, func(r *model.Reservation) bool {
		return !slices.Contains([]string{r.ID, r.Name, r.Start.In(Zone(a.Series.Spec.Slot.Zone)).Format(time.DateOnly)}, ref)
	})
	i := slices.IndexFunc(named, func(r *model.Reservation) bool { return r.State == api.StateCancelled && !v.IsRebooked(r) })
	addInstead := advice{wording.Run("add a date instead", "series add "+a.Series.Name+" --start TIME")}
	switch {
	case len(named) == 0:
		return nil, &Refusal{Code: api.CodeNotFound, Detail: fmt.Sprintf("%s has no cancelled date %.100s", a.Series.Name, ref), Remedies: addInstead}
	case i < 0:
		return nil, &Refusal{Code: api.CodeConflict, Detail: named[0].Name + " is not cancelled, or is booked again already",
			Remedies: advice{wording.See("series show "+a.Series.Name, "lists its dates")}}
	case !named[i].End.After(now):
		return nil, &Refusal{Code: api.CodeConflict, Detail: "the time of " + named[i].Name + " is over", Remedies: addInstead}
	}
	return named[i], nil
}
