package httpapi_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestOverviewIsBoundedAndTellsNoForeignNames(t *testing.T) {
	w := newWorld(t, controltest.Options{Hosts: 60}, 1)
	hidden := w.reserve(later("secret-lab", "studio", 2, 2*time.Hour, "4h"))
	w.reserve(later("longer", "forge", 2, 24*time.Hour, "8h"))
	w.reserve(later("shorter", "forge", 2, 24*time.Hour, "1h"))
	forge, h := w.token(api.TokenProject, "forge").Secret, controltest.HostID(0)
	a := w.ask(h, forge, "GET", api.PathOverview+"?steps=7&slots=1", nil)
	o := decode[api.Overview](t, a, 200)
	hides(t, a, hidden)
	if len(o.Slots) != 1 || o.Slots[0].Name != "longer" || o.SlotsMore != 1 {
		t.Errorf("of two reservations the longer one is %+v, and %d others", o.Slots, o.SlotsMore)
	}
	if len(o.Rows) != 3 || len(o.Rows[1].Steps) != 7 || !o.Rows[1].Steps[1].From.Equal(o.From.Add(24*time.Hour)) {
		t.Fatalf("the overview is %+v", o)
	}
	compute := o.Rows[1]
	first, last := compute.Steps[0], compute.Steps[6]
	if compute.Name != "compute" || compute.Hosts != 60 || compute.CPUs != 960 || compute.StorageBytes != 0 || last.CPUs != 960 || last.CPUsMean != 960 || first.CPUs >= 960 || first.CPUsMean <= first.CPUs {
		t.Errorf("the class is %+v", compute)
	}
	hosts := decode[api.Overview](t, w.op("GET", api.PathOverview+"?by=host&skip=5", nil), 200)
	if len(hosts.Rows) != api.OverviewRowsMax || hosts.RowsMore != 5 || hosts.Rows[0].Hosts != 1 {
		t.Errorf("after 5 of 60 hosts there are %d, and %d more", len(hosts.Rows), hosts.RowsMore)
	}
	for _, q := range []string{"?steps=0", "?steps=401", "?by=rack", "?slots=1001", "?skip=-1", "?until=2001-01-01T00:00Z", "?from=now"} {
		if p := w.op("GET", api.PathOverview+q, nil).problem(t); p.Code != api.CodeInvalid || len(p.Errors) != 1 {
			t.Errorf("%s is answered with %+v", q, p)
		}
	}
	if p := w.ask(h, forge, "GET", api.PathOverview+"?project=studio", nil).problem(t); p.Code != api.CodeForbidden {
		t.Errorf("a foreign project's: %+v", p)
	}
}

func TestOverviewSaysWhatEachListedReservationHolds(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.reserve(later("secret-lab", "studio", 2, 2*time.Hour, "4h"))
	own := w.reserve(later("render", "forge", 20, 24*time.Hour, "8h"))
	o := decode[api.Overview](t, w.ask(controltest.HostID(0), w.token(api.TokenProject, "forge").Secret, "GET", api.PathOverview, nil), 200)
	var cores int
	var disks int64
	for _, n := range own.Nodes {
		cores, disks = cores+n.CPUs, disks+n.DiskBytes
	}
	compute, storage := o.Rows[1].Held, o.Rows[2].Held
	if len(compute) != 1 || len(storage) != 1 {
		t.Fatalf("of one listed reservation the rows have %+v and %+v", compute, storage)
	}
	if h := compute[0]; h.Reservation != own.ID || !h.From.Equal(own.Start) || !h.Until.Equal(own.End) || h.CPUs != cores || h.StorageBytes != 0 {
		t.Errorf("%d cores from %s to %s are held as %+v", cores, own.Start, own.End, h)
	}
	if h := storage[0]; h.StorageBytes < disks || h.CPUs != 0 {
		t.Errorf("disks of %d bytes are held as %+v", disks, h)
	}
}
