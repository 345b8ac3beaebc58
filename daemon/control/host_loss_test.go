package control_test

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// harm counts clusters and workers some time after the loss of a host.
type harm struct {
	stopped, shortOfWorkers, whole int // clusters
	workers, waiting               int
	// needless counts the waiting workers whose cluster runs, and whose host answers.
	needless int
}

// pausedWithout reports nodes as their hosts do when a store does not answer.
func pausedWithout(r *controltest.Rig, store string) func(*model.Object) {
	return func(o *model.Object) {
		res, _ := r.FSM.View().Reservation(o.Reservation)
		if n := nodeOf(res, o.Node); o.Kind == model.KindNode && n.Location().On(store) {
			o.State, o.Blocked, o.BlockedBy = model.ObjPaused, true, n.Volume
		}
	}
}

// passWithout lets time pass in which all hosts but one do their work.
func passWithout(r *controltest.Rig, lost string, d time.Duration) {
	for range d / time.Minute {
		time.Sleep(time.Minute)
		synctest.Wait()
		for _, h := range r.FSM.View().Hosts() {
			if h.ID != lost {
				r.ReportObjects(h.ID, pausedWithout(r, lost))
			}
		}
	}
	synctest.Wait()
}

// sixClusters books clusters of 2 to 8 workers in a layout.
func sixClusters(t *testing.T, r *controltest.Rig, layout int64, homeVolumes bool) (ids []string) {
	for _, h := range r.FSM.View().Hosts() {
		h.Classes = []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}
		r.Apply(fsm.HostRegister{Host: h})
	}
	rng := rand.New(rand.NewSource(layout))
	for i := 0; homeVolumes && i < 6; i++ {
		req := api.VolumeRequest{Name: fmt.Sprint("v", i), Project: "studio", Size: api.Quantity(50+rng.Intn(300)) * api.GiB}
		if _, err := r.Control.CreateVolume(t.Context(), op, req); err != nil {
			t.Fatal(err)
		}
	}
	passWithout(r, "", time.Minute)
	for _, i := range rng.Perm(6) {
		spec := controltest.Spec(fmt.Sprint("c", i), 2+rng.Intn(7))
		spec.Workers[0].CPUs, spec.Workers[0].Disk = 2, 20*api.GiB
		spec.Frontend.Disk = api.Quantity(20+rng.Intn(60)) * api.GiB
		if homeVolumes {
			spec.Volumes = []api.VolumeMount{{Name: fmt.Sprint("v", i), Mount: api.HomeMount}}
		}
		ids = append(ids, reserve(t, r, spec).ID)
	}
	passWithout(r, "", 6*time.Minute)
	return ids
}

// count adds the clusters by what they still have on a lost host.
func (h *harm) count(t *testing.T, r *controltest.Rig, ids []string, lost string) {
	waits := func(n model.Node) bool { return n.Host == lost || n.Location().On(lost) || n.State != model.NodeReady }
	for _, id := range ids {
		res, before := get(t, r, id), h.waiting
		for _, n := range res.Nodes[1:] {
			if h.workers++; waits(n) {
				h.waiting++
			}
		}
		homes, _ := r.FSM.View().DataVolumeByName("studio", res.Spec.HomeVolume())
		switch {
		case waits(res.Nodes[0]) || homes.Location().On(lost):
			h.stopped++
		case h.waiting > before:
			h.shortOfWorkers++
			for _, n := range res.Nodes[1:] {
				if waits(n) && n.Host != lost {
					h.needless++
				}
			}
		default:
			h.whole++
		}
	}
}

// The figures of docs/howto/plan-site.md.
func TestLossOfOneHostOfThreeStopsOnlyTheClustersWhoseHomesItHas_Slow(t *testing.T) {
	for name, homeVolumes := range map[string]bool{"own homes": false, "homes on a data volume": true} {
		t.Run(name, func(t *testing.T) {
			var after harm
			for layout := range int64(4) {
				for host := range 3 {
					lead(t, controltest.Options{CPUs: 64}, func(t *testing.T, r *controltest.Rig) {
						ids, lost := sixClusters(t, r, layout, homeVolumes), controltest.HostID(host)
						r.Gossip.Set(lost, model.HostDead)
						passWithout(r, lost, 30*time.Minute)
						after.count(t, r, ids, lost)
					})
				}
			}
			t.Logf("after 30 minutes: %+v", after)
			if after.needless > 0 {
				t.Errorf("%d workers on living hosts still wait for their disks", after.needless)
			}
			if after.shortOfWorkers > 31 {
				t.Errorf("%d of 72 clusters are short of workers, want at most 31", after.shortOfWorkers)
			}
			if after.stopped != 24 {
				t.Errorf("%d of 72 clusters lack their frontend or homes, want a third", after.stopped)
			}
		})
	}
}

func TestOnlyDisposableDisksAreReplacedUnasked(t *testing.T) {
	for name, c := range map[string]struct {
		appliance string
		planned   bool
		replaced  bool
	}{
		"a plain worker":         {replaced: true},
		"a login node":           {appliance: api.LoginAppliance},
		"during its maintenance": {planned: true},
	} {
		t.Run(name, func(t *testing.T) {
			lead(t, controltest.Options{CPUs: 64}, func(t *testing.T, r *controltest.Rig) {
				spec := controltest.Spec("lab", 1)
				spec.Workers = append(spec.Workers, api.WorkerGroup{Name: "other", Count: 7, Appliance: c.appliance})
				id := reserve(t, r, spec).ID
				passWithout(r, "", 6*time.Minute)
				nodes := get(t, r, id).Nodes
				was := nodes[slices.IndexFunc(nodes, func(n model.Node) bool {
					return n.Group == "other" && !n.Location().On(n.Host) && n.Location() != nodes[0].Location() && !n.Location().On(nodes[0].Host)
				})]
				store := was.Location().Server()
				if c.planned {
					slot := api.Slot{Start: time.Now().UTC().Add(time.Minute).Format(time.RFC3339), For: "2h"}
					if _, err := r.Control.Maintain(t.Context(), op, store, api.MaintenanceRequest{Slot: slot, Reason: "fans", Anyway: true}, false); err != nil {
						t.Fatal(err)
					}
					time.Sleep(2 * time.Minute) // no host reports, so no disk leaves
				}
				r.Gossip.Set(store, model.HostDead)
				passWithout(r, store, 30*time.Minute)
				if now := nodeOf(get(t, r, id), was.Name); (now.Volume != was.Volume) != c.replaced {
					t.Errorf("it had disk %s, and is %+v", was.Volume, now)
				}
			})
		})
	}
}

func TestFrontendOfASilentStoreIsReinstalledOnlyIfItsHomesAreElsewhere(t *testing.T) {
	for name, homesElsewhere := range map[string]bool{"own homes": false, "homes in another store": true} {
		t.Run(name, func(t *testing.T) {
			lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
				must := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				spec := controltest.Spec("lab", 1)
				if homesElsewhere {
					spec.AtEnd = &api.AtEnd{KeepHomes: "kept"}
				}
				id := reserve(t, r, spec).ID
				passWithout(r, "", 6*time.Minute)
				was := get(t, r, id).Nodes[0]
				store, other := was.Location().Server(), "h1"
				if store == controltest.HostID(1) {
					other = "h2"
				}
				if kept, ok := r.FSM.View().DataVolumeByName("studio", "kept"); ok {
					must(r.Control.MoveVolume(t.Context(), op, kept.ID, api.VolumeMove{To: other}))
					passWithout(r, "", 10*time.Minute)
				}
				reinstall := func() error {
					_, err := r.Control.Reinstall(t.Context(), op, id, api.ReinstallRequest{Nodes: []string{api.FrontendName}})
					return err
				}
				r.Gossip.Set(store, model.HostDead)
				passWithout(r, store, 5*time.Minute)
				problem(t, reinstall(), api.CodeConflict)
				passWithout(r, store, 30*time.Minute)
				if !homesElsewhere {
					if p := problem(t, reinstall(), api.CodeConflict); !strings.Contains(p.Detail, "the homes are in the same store") {
						t.Errorf("it is refused with %q", p.Detail)
					}
					return
				}
				if p := problem(t, reinstall(), api.CodeConflict); !strings.Contains(p.Detail, "vcnctl node stop lab frontend --now") {
					t.Errorf("it is refused with %q", p.Detail)
				}
				_, err := r.Control.Power(t.Context(), op, id, api.PowerRequest{Action: api.PowerStop, Nodes: []string{api.FrontendName}, Now: true})
				must(err)
				must(reinstall())
				passWithout(r, store, 5*time.Minute)
				homes, _ := r.FSM.View().DataVolumeByName("studio", "kept")
				if now := get(t, r, id).Nodes[0]; now.State != model.NodeReady || now.Location() != homes.Location() || homes.Node != now.Generation {
					t.Errorf("the frontend is %+v, and its homes are %+v", now, homes)
				}
				must(fsm.CheckInvariants(r.FSM.View()))
			})
		})
	}
}
