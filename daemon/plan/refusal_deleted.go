package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/calendar"
	"vcn/placement"
)

// deletedCauses says how much of the given stores is booked for deleted volumes at a time. Without it, a store that lists no
// volumes would seem to be full for no reason.
func deletedCauses(v *fsm.View, at time.Time, hosts []string) []api.Cause {
	var booked int64
	for _, d := range v.DeletedVolumes("") {
		if d.BooksCapacity() && d.BookedUntil().After(at) && slices.Contains(hosts, d.Location().Server()) {
			booked += d.SizeBytes
		}
	}
	if booked == 0 {
		return nil
	}
	return []api.Cause{api.NewCause("", api.Textf("%s are booked for deleted volumes, until these expire or their owners delete them for good",
		api.Quantity(booked)))}
}

// deletedCausesOf is deletedCauses for a cluster that finds too little storage.
func deletedCausesOf(v *fsm.View, no *placement.NoFit) []api.Cause {
	if no == nil {
		return nil
	}
	i := slices.IndexFunc(no.Shortages, func(s placement.Shortage) bool { return s.Resource == calendar.Storage.Info() })
	if i < 0 {
		return nil
	}
	var hosts []string
	for _, h := range stores(v) {
		hosts = append(hosts, h.ID)
	}
	return deletedCauses(v, no.Shortages[i].At, hosts)
}
