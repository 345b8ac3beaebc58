package httpapi_test

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
)

// What people should know of a host that serves stands below the ok, in its line of
// the list of hosts and in the status.
func TestWarningsAreShown(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	id := controltest.HostID(0)
	s, err := httpapi.New(w.rig.Control, httpapi.Config{HostID: id, State: w.rig.FSM, Cluster: warner{w.hosts[id]},
		Registry: prometheus.NewRegistry(), Warnings: func() []string { return []string{"one", "two"} }})
	if err != nil {
		t.Fatal(err)
	}
	w.hosts[id].server = s
	ask := func(path string) string {
		t.Helper()
		a := w.op("GET", path, nil)
		if a.status != 200 {
			t.Fatalf("%s: %d %s", path, a.status, a.body)
		}
		return string(a.body)
	}
	if got := ask(api.PathHealth); got != "ok\nwarning: one\nwarning: two\n" {
		t.Errorf("health is %q", got)
	}
	if got := ask(api.PathHosts); !strings.Contains(got, `"warnings":["its firewall"]`) {
		t.Errorf("hosts are %s", got)
	}
	if got := ask(api.PathStatus); !strings.Contains(got, `"warnings":["h0: its firewall"]`) {
		t.Errorf("status is %s", got)
	}
}

func TestStatusWarnsBeforeIdentifiersAndRoomRunOut(t *testing.T) {
	w := newWorld(t, controltest.Options{Hosts: 1, Pools: fsm.Pools{VLANFirst: 100, VLANLast: 199, Subnets: "10.64.0.0/12", SubnetBits: 24,
		PublicFirst: "192.0.2.10", PublicLast: "192.0.2.10", PublicBits: 24, PublicGateway: "192.0.2.1", MACPrefix: "02:76:63"}}, 1)
	status := func() []string {
		t.Helper()
		return decode[api.Status](t, w.op("GET", api.PathStatus, nil), 200).Warnings
	}
	if got := status(); len(got) != 0 {
		t.Errorf("nothing is used, and it warns: %q", got)
	}
	spec := controltest.Spec("lab", 1)
	spec.Frontend.Disk = 950 * api.GiB // and as much for the homes
	w.reserve(spec)
	w.rig.Settle()
	got := status()
	if len(got) != 2 || !strings.Contains(got[0], "of 2TiB for volumes are free") || !strings.Contains(got[1], "0 of 1 public addresses are free") {
		t.Errorf("it warns: %q", got)
	}
}

// warner is a host that hears from the first one that something is wrong.
type warner struct{ *host }

func (w warner) Members() []httpapi.Member {
	return []httpapi.Member{{HostID: controltest.HostID(0), Status: "alive", Raft: "leader", Warnings: []string{"its firewall"}}}
}

func TestStatusWarnsOfHostsThatVanishedTogether(t *testing.T) {
	w := newWorld(t, controltest.Options{Hosts: 4}, 1)
	for _, i := range []int{1, 2} {
		w.rig.Apply(fsm.HostStatusSet{Host: controltest.HostID(i), Status: model.HostDead})
	}
	got := decode[api.Status](t, w.op("GET", api.PathStatus, nil), 200).Warnings
	if len(got) != 1 || !strings.Contains(got[0], "2 hosts vanished together") || !strings.Contains(got[0], "vcnctl host cordon") {
		t.Errorf("warnings are %q", got)
	}
}
