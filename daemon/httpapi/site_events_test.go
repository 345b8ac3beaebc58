package httpapi_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestLatestEventsAreThoseThatMatchAndThatOneMaySee(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	host := controltest.HostID(0)
	w.reserve(controltest.Spec("first", 1))
	other := controltest.Spec("other", 1)
	other.Project = "physics"
	w.reserve(other)
	kinds := func(token, query string) (kinds []string) {
		for _, e := range decode[api.EventList](t, w.ask(host, token, "GET", api.PathEvents+query, nil), 200).Items {
			kinds = append(kinds, e.Kind)
		}
		return kinds
	}
	all := kinds(w.rig.Operator, "")
	if got := kinds(w.rig.Operator, "?last=3"); len(got) != 3 || got[2] != all[len(all)-1] || got[0] != all[len(all)-3] {
		t.Errorf("the last three are %v, of %v", got, all)
	}
	if got := kinds(w.rig.Operator, "?last=100&kind=reservation.booked"); len(got) != 2 {
		t.Errorf("two were booked, shown are %v", got)
	}
	if got := kinds(w.token(api.TokenProject, "studio").Secret, "?last=100&kind=reservation.booked"); len(got) != 1 {
		t.Errorf("a project sees %v, want its own booking", got)
	}
	if got := decode[api.EventList](t, w.op("GET", api.PathReservations+"/other/events?last=1&kind=reservation.booked", nil), 200).Items; len(got) != 1 {
		t.Errorf("of one reservation: %v", got)
	}
	for _, query := range []string{"?kind=host", "?last=5&after=3", "?last=1001"} {
		if a := w.op("GET", api.PathEvents+query, nil); a.status != 422 {
			t.Errorf("%s is answered with %d", query, a.status)
		}
	}
}

func TestEventsTellWhichClusterHadAnAddress(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.reserve(controltest.Spec("first", 1))
	w.reserve(controltest.Spec("second", 1))
	address := decode[api.Reservation](t, w.op("GET", api.PathReservations+"/first", nil), 200).Nodes[0].PublicIP
	search := func(token, address string) []api.Event {
		return decode[api.EventList](t, w.ask(controltest.HostID(0), token, "GET", api.PathEvents+"?last=10&address="+address, nil), 200).Items
	}
	if got := search(w.rig.Operator, address); len(got) != 1 || !strings.HasPrefix(got[0].Message, "Cluster first of project studio") {
		t.Errorf("the events of %s are %+v", address, got)
	}
	if got := search(w.rig.Operator, address[:len(address)-1]); len(got) > 0 {
		t.Errorf("the beginning of the address finds %+v", got)
	}
	if got := search(w.token(api.TokenProject, "physics").Secret, address); len(got) > 0 {
		t.Errorf("another project finds %+v", got)
	}
}

func TestEventsRefuseAnAddressThatIsNotIPv4(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	for _, text := range []string{"frontend", "192.0.2", "192.0.2.0/24", "192.0.2.017", "2001:db8::1", "::ffff:192.0.2.17"} {
		p := decode[api.Problem](t, w.op("GET", api.PathEvents+"?last=10&address="+text, nil), 422)
		if len(p.Errors) != 1 || p.Errors[0].Field != "address" || p.Errors[0].Value != text || !strings.Contains(p.Errors[0].Want, "IPv4") {
			t.Errorf("%s is refused with %+v", text, p)
		}
	}
}
