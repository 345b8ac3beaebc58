package control_test

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestSitePolicyPacksClustersOntoFewHosts(t *testing.T) {
	for placement, want := range map[string]int{api.PlacementSpread: 4, api.PlacementPack: 1} {
		lead(t, controltest.Options{Hosts: 4, CPUs: 8}, func(t *testing.T, r *controltest.Rig) {
			policy := r.Control.Policy()
			for _, policy.Placement = range []string{placement, ""} { // a client of 0.4 leaves it out
				if err := r.Control.SetPolicy(t.Context(), caller.Caller{Name: "op"}, policy); err != nil {
					t.Fatal(err)
				}
			}
			used := map[string]bool{}
			for _, name := range []string{"one", "two"} {
				for _, n := range reserve(t, r, specAt(name, 3, at(time.Hour, "1h"))).Nodes {
					used[n.Host] = true
				}
			}
			if len(used) != want {
				t.Errorf("%s uses the hosts %v, want %d", placement, used, want)
			}
		})
	}
}

func TestHostThatLacksKVMTakesNoNodesBesideHostsThatHaveIt(t *testing.T) {
	for name, c := range map[string]struct {
		others, noKVM string
		used          bool
	}{
		"all hosts emulate":     {"tcg", "no svm", true},
		"it is told to emulate": {"kvm", "", true},
		"virtualisation is off": {"kvm", "no svm", false},
	} {
		lead(t, controltest.Options{Hosts: 4, CPUs: 8}, func(t *testing.T, r *controltest.Rig) {
			registerAll(r, func(h *model.Host) { h.Accel = c.others })
			equip(r, 2, func(h *model.Host) { h.Accel, h.NoKVM = "tcg", c.noKVM })
			if hosts := workerHosts(*reserve(t, r, controltest.Spec("lab", 8))); strings.Contains(hosts, "2") != c.used {
				t.Errorf("%s: the workers are on the hosts %s", name, hosts)
			}
		})
	}
}
