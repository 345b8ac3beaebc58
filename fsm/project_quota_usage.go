package fsm

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// Held returns what a project holds of each resource, now and at most from now on. over says when the
// project first holds more than its quota; it is empty if it never does.
func (v *View) Held(project string, now time.Time) (held []api.Held, over string) {
	p, ok := v.project(project)
	if !ok {
		p = &model.Project{}
	}
	all := v.sumShares(project)
	a := allowanceOf(p, all.Line, all.Devices)
	for r := range calendar.Resources {
		if r.Info().Use != calendar.ByTraffic {
			held = append(held, heldOf(a.room, r, quotaInfo(r).Name, now))
		}
	}
	if x, exceeds := a.Alone().exceeds(all, now); exceeds {
		over = fmt.Sprintf("at %s it holds %s, and the quota is %s", a.clock(time.Unix(0, x.At)), x.text(x.Want), a.capacityText(x))
	}
	return append(held, a.heldDevices(now)...), over
}
