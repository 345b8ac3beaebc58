package httpapi_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestNamesLeadToTheClusterThatRuns(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	running := w.reserve(controltest.Spec("lab", 1))
	later := controltest.Spec("later", 1)
	later.Slot = api.Slot{Start: "2030-01-01T00:00Z", For: "1h"}
	w.reserve(later)
	course := controltest.Spec("course", 1)
	course.Slot = api.Slot{Start: "2030-02-04T09:00", For: "1h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=2"}
	if a := w.op("POST", api.PathReservations, course); a.status != 201 {
		t.Fatalf("series: %d %s", a.status, a.body)
	}
	w.rig.Settle()
	running = decode[api.Reservation](t, w.op("GET", api.PathReservations+"/"+running.ID, nil), 200)
	for _, host := range []int{0, 2} { // a peer, and a host that has no state
		for name, want := range map[string]struct {
			address string
			known   bool
		}{"lab": {running.Frontend.Address, true}, "later": {"invalid IP", true}, "course": {"invalid IP", true}, "nothing": {"invalid IP", false}} {
			addr, known, err := w.hosts[controltest.HostID(host)].server.FrontendAddress(t.Context(), "studio", name)
			if err != nil || addr.String() != want.address || known != want.known {
				t.Errorf("host %d says that %s is %s, known %v (%v); want %+v", host, name, addr, known, err, want)
			}
		}
	}
}
