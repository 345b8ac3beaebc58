package httpapi_test

import (
	"slices"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestEachNodeIsAGuestOfItsHostWithItsOwnCounters(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, _ := lab(w)
	metered(w, r)
	found := 0
	for _, host := range []string{"h0", "h1", "h2"} {
		for _, g := range decode[api.List[api.Guest]](t, w.op("GET", api.PathHosts+"/"+host+"/guests", nil), 200).Items {
			found++
			i := slices.IndexFunc(r.Nodes, func(n api.Node) bool { return n.Name == g.Name })
			if n := r.Nodes[i]; n.Host != host || g.Cluster != "lab" || g.Project != "studio" || g.Reservation != r.ID || g.MemoryBytes != n.MemoryBytes ||
				g.Counters == nil || g.Counters.CPUSeconds != float64(i) {
				t.Errorf("%s has the guest %+v with %+v", host, g, g.Counters)
			}
		}
	}
	if found != len(r.Nodes) {
		t.Errorf("the hosts have %d guests, the cluster has %d nodes", found, len(r.Nodes))
	}
	decode[api.Problem](t, w.op("GET", api.PathHosts+"/h9/guests", nil), 404)
}

func TestLastEventsAreChosenByHostAndByFailure(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	r, _ := lab(w)
	w.rig.Apply(fsm.HostStatusSet{Host: controltest.HostID(1), Status: model.HostDead})
	last := func(query string) []api.Event {
		return decode[api.EventList](t, w.op("GET", api.PathEvents+"?last=1000&"+query, nil), 200).Items
	}
	if got := last("host=h2"); len(got) == 0 || slices.ContainsFunc(got, func(e api.Event) bool { return e.Host != "h2" }) {
		t.Errorf("the events of h2 are %+v", got)
	}
	got := last("failures=true")
	if len(got) == 0 || got[0].Kind != "host.dead" || slices.ContainsFunc(got, func(e api.Event) bool { return !api.IsFailure(e.Kind) }) {
		t.Errorf("the failures are %+v", got)
	}
	if got := last("kind=reservation.booked"); len(got) != 1 || got[0].Cluster != r.Name {
		t.Errorf("an event does not name its cluster: %+v", got)
	}
	for _, query := range []string{"?host=h2", "?failures=true"} {
		decode[api.Problem](t, w.op("GET", api.PathEvents+query, nil), 422)
	}
}
