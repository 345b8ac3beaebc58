package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// devicesOfSpan returns the devices that a booking's owner holds of its host beside it.
func devicesOfSpan(v *fsm.View, h *model.Host, b *calendar.Booking) api.Devices {
	if len(h.Devices) == 0 || b.Only(calendar.ByNode).IsZero() {
		return ""
	}
	counts := map[string]int{}
	for pool := range h.Pools().All() {
		for _, o := range v.BookingsOn(calendar.Kind(pool).StockOf(h.ID), b.From, b.From.Add(1)) {
			if o.Owner == b.Owner {
				counts[pool] += int(o.Amounts[calendar.Units])
			}
		}
	}
	return api.DevicesOf(counts)
}

// poolRows returns a row of the overview for each pool of devices.
func (o overview) poolRows(v *fsm.View, hosts []model.Host) (rows []api.OverviewRow) {
	pools, _ := siteHardware(v)
	for _, pool := range pools {
		row, stocks := api.OverviewRow{Name: api.DeviceResource(pool), Steps: make([]api.OverviewStep, o.steps)}, map[string]bool{}
		for i := range hosts {
			h := &hosts[i]
			if n, has := h.Pools().Of(pool); has && slices.Contains(h.Classes, api.ClassCompute) && o.inv.Usable(h.ID) {
				row.Hosts, row.Devices, stocks[calendar.Kind(pool).StockOf(h.ID)] = row.Hosts+1, row.Devices+n, true
			}
		}
		row.Held = o.held(stocks, calendar.Units.Info().Use)
		for i, room := range o.roomOver(row.Name, stocks, calendar.Amounts{calendar.Units: int64(row.Devices)}) {
			row.Steps[i] = api.OverviewStep{From: o.stepAt(i), Devices: int(room.Least[calendar.Units]), DevicesMean: room.Mean[calendar.Units]}
		}
		rows = append(rows, row)
	}
	return rows
}

func (o overview) stepAt(i int) time.Time {
	return o.from.Add(o.until.Sub(o.from) / time.Duration(o.steps) * time.Duration(i)).UTC()
}
