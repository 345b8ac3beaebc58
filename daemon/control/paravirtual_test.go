package control_test

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// mixed runs a test on four hosts of four cores. The second and the third are under Xen; the others are the gateways.
func mixed(t *testing.T, f func(*testing.T, *controltest.Rig)) {
	lead(t, controltest.Options{Hosts: 4, CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		for n, accel := range []string{"kvm", "xen", "xen", "kvm"} {
			equip(r, n, func(h *model.Host) { h.Accel, h.Platform = accel, map[string]string{"kvm": "epyc"}[accel] })
		}
		f(t, r)
	})
}

func TestOnlyNodesThatCanBeParavirtualComeToSuchHosts(t *testing.T) {
	for name, edit := range map[string]setter{
		"a limit of the disk": func(s *api.Spec) { s.Workers[0].Limits.IOPS = 100 },
		"local disks":         func(s *api.Spec) { s.Workers[0].Disks = api.DisksLocal },
		"netboot":             func(s *api.Spec) { s.Workers[0].Boot = "network" },
		"an older roll":       func(s *api.Spec) { s.Rolls = []string{"base@1.2"} },
	} {
		t.Run(name, func(t *testing.T) {
			mixed(t, func(t *testing.T, r *controltest.Rig) {
				for _, n := range []int{0, 3} {
					equip(r, n, func(h *model.Host) { h.Classes = append(h.Classes[:2:2], api.ClassStorage) })
				}
				spec := specAt("lab", 8, at(time.Hour, "1h"))
				edit(&spec)
				refusedFor(t, tryReserve(t, r, spec), "no host that is not paravirtual")
				spec.Workers[0].Count = 7
				if got := workerHosts(*reserve(t, r, spec)); strings.ContainsAny(got, "12") {
					t.Errorf("the workers are on the hosts %s", got)
				}
			})
		})
	}
}

func TestAClusterOnParavirtualHostsGrowsAndTakesNoLimitOfDisks(t *testing.T) {
	mixed(t, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 9)).ID
		leaderLooks()
		r.Settle()
		mustChange(t, r, id, api.Change{Workers: map[string]int{"compute": 15}, Extend: new("1h")})
		r.Settle()
		_, err := change(t, r, id, api.Change{Shapes: map[string]api.NodeShape{"compute": {Limits: api.NodeLimits{IOPS: 100}}}})
		if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "is a paravirtual machine") {
			t.Errorf("%v", p)
		}
	})
}

func TestParavirtualHostsKeepNoOtherNodeFromMigrating(t *testing.T) {
	mixed(t, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 9)).ID
		leaderLooks()
		r.Settle()
		v := r.FSM.View()
		for _, n := range get(t, r, id).Nodes {
			if h, _ := v.Host(n.Host); v.MovesLive(&n) == h.Paravirtual() {
				t.Errorf("%s under %s migrates: %v", n.Name, h.Accel, v.MovesLive(&n))
			}
		}
	})
}
