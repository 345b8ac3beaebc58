package fsm

import (
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// Held returns what a project holds of each resource, now and at most from now on. over says when the
// project first holds more than its quota; it is empty if it never does.
func (v *View) Held(project string, now time.Time) (held []api.Held, over api.Text) {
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
		over = api.Textf("at %s it holds %s, and the quota is %s", time.Unix(0, x.At).In(a.Zone), x.amount(x.Want),
			api.Stored(a.capacityText(x)).With(x.amount(x.Capacity)))
	}
	return append(held, a.heldDevices(now)...), over
}

// amount is text with a typed size or number.
func (x excess) amount(n int64) api.Text {
	if info := quotaInfo(x.Resource); x.pool == "" && info.Bytes {
		return api.Textf("%s of %s", api.Quantity(n), info.Name)
	}
	return api.Stored(x.text(n)).With(api.Number(n))
}
