package plan

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// checkNotebooks refuses software with which accounts can read each other's notebooks.
func (d *draft) checkNotebooks() error {
	if !model.ExposesKernels(d.rolls, d.spec.Packages) {
		return nil
	}
	users := d.rolls[slices.IndexFunc(d.rolls, named("users"))]
	want := "users 1.5 or later: give the rolls as " + strings.Join(model.WithLatestUsers(d.spec.Rolls), ",") +
		", and leave out each roll that requires " + users
	return invalid("with "+users+" and Jupyter, accounts can read each other's notebooks",
		[]api.FieldError{{Field: "rolls", Value: strings.Join(d.rolls, " "), Want: want}})
}

// NotebookFix returns the change that gives the latest rolls to a booking whose accounts could read each other's
// notebooks. It reports false for any other reservation, and for one that has disks already.
func NotebookFix(r *model.Reservation) (*Change, bool) {
	if !r.Live() || r.Placed() || !model.ExposesKernels(r.Rolls, r.Spec.Packages) {
		return nil, false
	}
	return &Change{ID: r.ID, Change: api.Change{Rolls: new(model.WithLatestUsers(r.Spec.Rolls))}, By: "vcn, to keep notebooks private"}, true
}
