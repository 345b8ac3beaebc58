package api

import (
	"strings"
	"time"
)

// Maintenance is a time in which a host is not to be used.
type Maintenance struct {
	ID     string    `json:"id"`
	Host   string    `json:"host" doc:"name"`
	Start  time.Time `json:"start"`
	End    time.Time `json:"end"`
	Reason string    `json:"reason"`
	By     string    `json:"by,omitempty" doc:"who planned it"`
	Reboot bool      `json:"reboot,omitempty" doc:"it belongs to the plan of reboots, which may move it"`
}

// MaintenanceRequest plans a maintenance of a host.
type MaintenanceRequest struct {
	Slot   Slot   `json:"slot" doc:"start, and end or for, as of a reservation"`
	Reason string `json:"reason" doc:"why, for everybody whom it concerns; at most 200 bytes"`
	Anyway bool   `json:"anyway,omitempty" doc:"plan it although reservations that are booked then have no room on other hosts"`
}

// Window returns the time that is asked for, at the moment now. Errors are FieldErrors.
func (r MaintenanceRequest) Window(now time.Time) (start, end time.Time, err error) {
	w, err := Spec{Slot: r.Slot}.ResolveWindow(now)
	if err != nil {
		return start, end, err
	}
	return w.Earliest, w.EndOf(w.Earliest), nil
}

// Validate checks the request. Whether its times are to come is for Window.
func (r MaintenanceRequest) Validate() []FieldError {
	var c checker
	c.reason("reason", r.Reason, false)
	_, errs := r.Slot.parse()
	c.errs = append(c.errs, errs...)
	if r.Slot.Latest != "" || r.Slot.Repeat != "" {
		c.bad("slot", r.Slot.Latest+r.Slot.Repeat, "one start, and an end or a length")
	}
	return c.errs
}

// MaintenancePlan is what a maintenance does to reservations.
type MaintenancePlan struct {
	Maintenance     Maintenance `json:"maintenance"`
	Moves           []string    `json:"moves" doc:"reservations that move to other hosts, as PROJECT/NAME"`
	Stays           []string    `json:"stays" doc:"booked reservations without room elsewhere, as PROJECT/NAME"`
	Runs            []string    `json:"runs" doc:"clusters that run on the host now and will then, as PROJECT/NAME; their owners are told"`
	Drain           *Drain      `json:"drain,omitempty" doc:"what a drain would do now to the nodes and disks that are on the host until then. It may be absent during an upgrade"`
	DisplacesReboot bool        `json:"displacesReboot,omitempty" doc:"the host's planned reboot has to wait. Its plan fails if that takes it past its deadline"`
}

// Refusal returns why a request with this plan is refused, or nil. A dry run answers with the plan in either case.
func (p MaintenancePlan) Refusal(req MaintenanceRequest) error {
	if len(p.Stays) == 0 || req.Anyway {
		return nil
	}
	refusal := &Problem{Status: 409, Title: "Conflict", Code: CodeNoFit, Reasons: p.Stays,
		Detail: "reservations that are booked then have no room on other hosts: " + strings.Join(p.Stays, ", ")}
	return refusal.Advise(Step("choose another time, or plan it anyway%s: they keep their place on %s, and say so", Hint("--anyway"), p.Maintenance.Host))
}
