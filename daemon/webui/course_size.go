package webui

import (
	"context"
	"slices"

	"vcn/api"
	"vcn/api/blueprint"
)

// outgrown says that a course has more people than its frontend or its homes can serve.
type outgrown struct {
	blueprint.Course
	Has, Should api.NodeShape // Should is zero if the frontend is large enough
	From        string        // the first date whose frontend can still change, if there is one
	Homes       *api.Volume   // if they are too small
}

// outgrownBy checks the sizes of a date that gets some more people. It returns nil if they suffice.
func outgrownBy(date api.Reservation, homes *api.Volume, more int) *outgrown {
	o := &outgrown{Has: date.Spec.Frontend, Course: blueprint.Course{People: max(date.Accounts, len(date.Spec.Users)) + more,
		Notebooks: slices.ContainsFunc(date.Spec.Rolls, func(roll string) bool { return rollName(roll) == blueprint.NotebookRoll })}}
	if o.Has.Memory < o.MemoryNeeded() {
		o.Should = api.NodeShape{CPUs: max(o.Frontend().CPUs, o.Has.CPUs), Memory: o.Frontend().Memory}
	}
	if homes != nil && homes.Size < o.HomeSize()/2 { // a late enrolment is no reason to warn
		o.Homes = homes
	}
	if moves(date.State) || date.State == api.StateParked {
		o.From = date.ID
	}
	if o.Should.Memory == 0 && o.Homes == nil {
		return nil
	}
	return o
}

// NextChangeable returns the id of the first date that has not begun, or else that of the current one.
func (c courseCard) NextChangeable() string {
	if i := slices.IndexFunc(c.Dates, func(d api.CourseDate) bool { return moves(d.State) }); i >= 0 {
		return c.Dates[i].ID
	}
	return c.Current.ID
}

// checkSize is outgrownBy for the next date of a course. A page does without it if the hosts do not answer.
func (c courseCard) checkSize(ctx context.Context, v *visit, more int) *outgrown {
	if c.Left == 0 || c.Each || !c.Current.May.Change {
		return nil
	}
	date, _, err := v.Reservation(ctx, c.NextChangeable(), 0, 0)
	if err != nil {
		return nil
	}
	homes, err := homesVolume(ctx, v, date)
	if err != nil {
		return nil
	}
	return outgrownBy(date, homes, more)
}
