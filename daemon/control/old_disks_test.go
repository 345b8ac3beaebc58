package control_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	resources "vcn/internal/calendar"
)

// diskSite has one running cluster, lab, on a site that keeps deleted volumes for three days.
type diskSite struct {
	*attic
	id string
}

func withLab(t *testing.T, edit func(*attic, *api.Spec), test func(*testing.T, diskSite)) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.KeepDeleted("3d")
		spec := controltest.Spec("lab", 2)
		spec.Slot.For = "20d"
		edit(s, &spec)
		id := granted(s.Control.Reserve(t.Context(), s.ana, spec))(t).ID
		s.pass(5 * time.Minute)
		test(t, diskSite{s, id})
	})
}

func withLogin(_ *attic, spec *api.Spec) {
	spec.Workers = append(spec.Workers, api.WorkerGroup{Name: "login", Count: 1, Appliance: api.LoginAppliance})
}

func scratchOver(nodes int) func(*attic, *api.Spec) {
	return func(_ *attic, spec *api.Spec) { spec.Scratch = &api.Scratch{Size: 20 * api.GiB, Over: nodes} }
}

func (s diskSite) node(name string) (n model.Node) {
	nodes := get(s.t, s.Rig, s.id).Nodes
	if i := slices.IndexFunc(nodes, func(n model.Node) bool { return n.Name == name }); i >= 0 {
		n = nodes[i]
	}
	return n
}

func (s diskSite) reinstall(req api.ReinstallRequest) error {
	_, err := s.Control.Reinstall(s.t.Context(), s.ana, s.id, req)
	s.pass(time.Minute)
	return err
}

func (s diskSite) change(ch api.Change, lossOf string) error {
	_, err := s.Control.Change(s.t.Context(), s.ana, s.id, ch, lossOf)
	for range 4 {
		s.pass(time.Minute)
	}
	return err
}

func (s diskSite) wantDeleted(want ...string) {
	s.t.Helper()
	var names []string
	for _, d := range s.FSM.View().DeletedVolumes("studio") {
		names = append(names, d.Name)
	}
	if slices.Sort(names); !slices.Equal(names, want) {
		s.t.Errorf("the deleted volumes are %v, want %v", names, want)
	}
}

// fillStoreOf books all that is left of the store of a node's disk.
func fillStoreOf(r *controltest.Rig, n *model.Node) {
	v := r.FSM.View()
	store, _ := v.Host(n.Location().Server())
	r.Apply(fsm.VolumeCreate{ID: "dv-filler", Name: "filler", Project: "studio", Host: store.ID, SizeBytes: store.StorageBytes - v.Used(store.ID)[resources.Storage]})
}

func wantProblem(t *testing.T, err error, code api.Code, words ...string) {
	t.Helper()
	p, ok := errors.AsType[*api.Problem](err)
	if !ok || p.Code != code {
		t.Fatalf("got %v, want the code %s", err, code)
	}
	text := strings.Join(slices.Concat([]string{p.Detail, p.Next}, p.Reasons), "\n")
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("the refusal lacks %q:\n%s", word, text)
		}
	}
}

func nodes(names ...string) api.ReinstallRequest { return api.ReinstallRequest{Nodes: names} }

func consented(req api.ReinstallRequest) api.ReinstallRequest {
	req.AllowDataLoss = "lab"
	return req
}

var otherPackages = api.Change{Packages: &[]string{"gfortran"}}

func TestRenewalsKeepTheDisksThatPeopleCountOn_Slow(t *testing.T) {
	withLab(t, func(s *attic, spec *api.Spec) {
		withLogin(s, spec)
		spec.Workers = append(spec.Workers, api.WorkerGroup{Name: "db", Count: 1, Disks: api.DisksKept})
	}, func(t *testing.T, s diskSite) {
		first := s.node(api.FrontendName).Volume
		s.must(s.change(otherPackages, ""))
		s.wantDeleted("lab.db-0", "lab.login-0")
		s.must(s.reinstall(nodes(api.FrontendName)))
		s.must(s.reinstall(consented(nodes(api.FrontendName)))) // the store can keep it, so it does
		s.wantDeleted("lab.db-0", "lab.frontend", "lab.frontend.2", "lab.login-0")

		s.must(s.Control.UndeleteVolume(t.Context(), s.ana, first, api.VolumeUndelete{}))
		s.must(s.change(api.Change{AddVolumes: []api.VolumeMount{{Name: "lab-frontend", Mount: "/old"}}}, ""))
		if d := s.volume("lab-frontend"); d.ID != first || d.Reservation != s.id {
			t.Errorf("the volume is %+v", d)
		}
		wantProblem(t, s.Control.ChangeVolume(t.Context(), s.ana, first, api.VolumeChange{Size: new(500 * api.GiB)}), api.CodeConflict, "volume clone")
		s.pass(73 * time.Hour)
		s.wantDeleted()
	})
}

func TestRenewalOnAFullStoreNeedsConsent(t *testing.T) {
	withLab(t, withLogin, func(t *testing.T, s diskSite) {
		had := s.node("login-0")
		fillStoreOf(s.Rig, &had)
		wantProblem(t, s.change(otherPackages, ""), api.CodeDataLoss, "lacks the capacity", "--purge", "--allow-data-loss lab")
		wantProblem(t, s.reinstall(nodes("login-0")), api.CodeDataLoss, "lacks the capacity", "--purge", "--allow-data-loss lab")
		wantProblem(t, s.reinstall(api.ReinstallRequest{Nodes: []string{"login-0"}, AllowDataLoss: "other"}), api.CodeInvalid)
		s.must(s.reinstall(consented(nodes("login-0"))))
		if now := s.node("login-0"); now.Volume == had.Volume || now.DiscardsDisk {
			t.Errorf("the node is %+v", now)
		}
		s.wantDeleted()
	})
}

// breakFrontend lets time pass in which the frontend never gets beyond booting.
func (s diskSite) breakFrontend() {
	for range 8 {
		time.Sleep(10 * time.Second)
		synctest.Wait()
		s.ReportNodes(func(o *model.Object) {
			if strings.HasSuffix(o.ID, api.FrontendName) && o.State == model.ObjReady {
				o.State = model.ObjBooting
			}
		})
	}
}

func TestFrontendThatIsNotReadyGetsANewDiskOnlyWithConsent(t *testing.T) {
	stop := func(s diskSite) {
		s.breakFrontend()
		granted(s.Control.Power(s.t.Context(), s.ana, s.id, api.PowerRequest{Action: api.PowerStop, Nodes: []string{api.FrontendName}}))(s.t)
	}
	for name, breakIt := range map[string]func(diskSite){
		"booting":  diskSite.breakFrontend,
		"stopping": stop,
		"stopped":  func(s diskSite) { stop(s); s.pass(time.Minute) },
		"resumed": func(s diskSite) {
			granted(s.Control.Park(s.t.Context(), s.ana, s.id, api.ParkRequest{For: "1d"}))(s.t)
			s.pass(5 * time.Minute)
			granted(s.Control.Resume(s.t.Context(), s.ana, s.id, api.Slot{Start: "asap", For: "8h"}))(s.t)
			s.breakFrontend()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLab(t, func(*attic, *api.Spec) {}, func(t *testing.T, s diskSite) {
				homes := func() string {
					d, _ := s.FSM.View().HomeDisk(new(get(t, s.Rig, s.id)))
					return d.ID
				}
				ask := func(req api.ReinstallRequest) error {
					_, err := s.Control.Reinstall(t.Context(), s.ana, s.id, req)
					return err
				}
				breakIt(s)
				oldDisk, oldHomes, worker := s.node(api.FrontendName).Volume, homes(), s.node("compute-0").Volume
				wantProblem(t, ask(nodes(api.FrontendName)), api.CodeDataLoss, "queue", "accounting", "kept paths", "--allow-data-loss lab")
				wantProblem(t, ask(api.ReinstallRequest{Nodes: []string{api.FrontendName}, AllowDataLoss: "other"}), api.CodeInvalid)
				wantProblem(t, ask(consented(nodes(api.FrontendName, "compute-0"))), api.CodeConflict, "alone")

				s.must(ask(consented(nodes(api.FrontendName))))
				if n := s.node(api.FrontendName); n.Volume != oldDisk && name != "stopped" {
					t.Errorf("the frontend has lost its disk before it was off: %+v", n)
				}
				s.pass(2 * time.Minute)
				if n := s.node(api.FrontendName); n.Volume == oldDisk || n.State != model.NodeReady || n.Renews() {
					t.Errorf("the frontend is %+v", n)
				}
				if oldHomes == "" || homes() != oldHomes || s.node("compute-0").Volume != worker {
					t.Errorf("the homes were %q and are %q, and the worker is %+v", oldHomes, homes(), s.node("compute-0"))
				}
				s.wantDeleted("lab.frontend")
			})
		})
	}
}

func TestPatchingWaitsUntilTheOldDiskCanBeKept_Slow(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.KeepDeleted("3d")
		had := s.node("lab/frontend")
		fillStoreOf(s.Rig, had)
		s.publish("2", patchKernel)
		s.pass(15 * patchDay)
		warnings := s.cluster("lab").Patching.Warnings
		if s.node("lab/frontend").Volume != had.Volume || len(warnings) != 1 || warnings[0].Cause != api.PatchOldDisk {
			t.Fatalf("the frontend is %+v, with the warnings %+v", s.node("lab/frontend"), warnings)
		}
		s.Apply(fsm.VolumeDelete{ID: "dv-filler", Purge: true})
		s.await("the new disk", 14*patchDay, func() bool { return s.node("lab/frontend").Volume != had.Volume })
		if d, _ := s.FSM.View().DataVolume(had.Volume); !d.Recoverable() {
			t.Errorf("the old disk is %+v", d)
		}
	})
}

func TestOldDiskIsAsClosedAndPrivateAsItsCluster(t *testing.T) {
	withLab(t, func(s *attic, spec *api.Spec) {
		spec.Reach, spec.Volumes = []string{"none"}, []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}}
	}, func(t *testing.T, s diskSite) {
		old := s.node(api.FrontendName).Volume
		s.must(s.reinstall(nodes(api.FrontendName)))
		wantProblem(t, s.Control.UndeleteVolume(t.Context(), s.ben, old, api.VolumeUndelete{}), api.CodeForbidden, "belongs to Dr ana")
		s.must(s.Control.UndeleteVolume(t.Context(), s.ana, old, api.VolumeUndelete{}))
		spec := controltest.Spec("peek", 1)
		spec.Volumes = []api.VolumeMount{{Name: "lab-frontend", Mount: "/old"}}
		_, err := s.Control.Reserve(t.Context(), s.ben, spec)
		wantProblem(t, err, api.CodeForbidden)
		if use := s.volume("lab-frontend").LastUse; use.Allows(nil) {
			t.Errorf("the disk of a closed cluster records %+v", use)
		}
	})
}

func TestRolloutSkipsTheOnlyNodeOfScratch(t *testing.T) {
	withLab(t, scratchOver(1), func(t *testing.T, s diskSite) {
		scratch, worker := s.node("scratch-0").Volume, s.node("compute-1").Volume
		s.must(s.change(otherPackages, ""))
		s.must(s.reinstall(nodes(api.FrontendName)))
		rollout := s.FSM.View().Rollout(new(get(t, s.Rig, s.id)))
		if s.node("scratch-0").Volume != scratch || s.node("compute-1").Volume == worker {
			t.Fatalf("the nodes are %+v", get(t, s.Rig, s.id).Nodes)
		}
		if rollout.State != api.RolloutWaiting || !strings.Contains(rollout.Message, "vcnctl node reinstall lab scratch-0 --allow-data-loss lab") {
			t.Errorf("the rollout is %+v", rollout)
		}
		wantProblem(t, s.reinstall(nodes("scratch-0")), api.CodeDataLoss, "no other node could take them")
		s.must(s.reinstall(consented(nodes("scratch-0"))))
		if r := get(t, s.Rig, s.id); r.Rollout != nil {
			t.Errorf("the rollout is %+v", s.FSM.View().Rollout(&r))
		}
	})
}

func TestRequestsThatDestroyFilesNeedConsent(t *testing.T) {
	both := []string{"scratch-0", "scratch-1"}
	reinstalls := func(req api.ReinstallRequest) func(diskSite, string) error {
		return func(s diskSite, lossOf string) error { req.AllowDataLoss = lossOf; return s.reinstall(req) }
	}
	changes := func(ch api.Change) func(diskSite, string) error {
		return func(s diskSite, lossOf string) error { return s.change(ch, lossOf) }
	}
	onWorkers := func(_ *attic, spec *api.Spec) { spec.Rolls = []string{"slurm", "scratch"} }
	for name, c := range map[string]struct {
		cluster func(*attic, *api.Spec)
		stopped string
		request func(s diskSite, lossOf string) error
		refusal string // empty if it needs no consent
	}{
		"reinstall all at once":      {scratchOver(2), "", reinstalls(nodes(both...)), "--at-once 1"},
		"reinstall all in one turn":  {scratchOver(2), "", reinstalls(api.ReinstallRequest{Nodes: both, AtOnce: 2}), "--at-once 1"},
		"reinstall in turns":         {scratchOver(2), "", reinstalls(api.ReinstallRequest{Nodes: both, AtOnce: 1}), ""},
		"reinstall one of two":       {scratchOver(2), "", reinstalls(nodes("scratch-1")), ""},
		"reinstall with a deadline":  {scratchOver(2), "", reinstalls(api.ReinstallRequest{Nodes: both[1:], Deadline: "1m"}), "deadline"},
		"reinstall a stopped one":    {scratchOver(2), "scratch-1", reinstalls(nodes("scratch-1")), "is stopped"},
		"reinstall beside a stopped": {scratchOver(2), "scratch-0", reinstalls(nodes("scratch-1")), "no other node"},
		"reinstall plain workers":    {scratchOver(1), "", reinstalls(nodes("compute-0", "compute-1")), ""},
		"remove one of two":          {scratchOver(2), "", changes(api.Change{Remove: both[1:]}), ""},
		"remove beside a stopped":    {scratchOver(2), "scratch-0", changes(api.Change{Remove: both[1:]}), "no other node"},
		"remove with a deadline":     {onWorkers, "", changes(api.Change{Remove: []string{"compute-1"}, Deadline: new("1m")}), "deadline"},
		"remove a stopped one":       {onWorkers, "compute-1", changes(api.Change{Remove: []string{"compute-1"}}), "is stopped"},
		"remove the roll":            {onWorkers, "", changes(api.Change{Rolls: &[]string{"slurm"}}), "all files of /scratch"},
		"remove a login node":        {withLogin, "", changes(api.Change{Remove: []string{"login-0"}}), "disk of login-0"},
		"remove a plain worker":      {withLogin, "", changes(api.Change{Remove: []string{"compute-1"}}), ""},
		"remove a kept disk": {func(_ *attic, spec *api.Spec) { spec.Workers[0].Disks = api.DisksKept }, "",
			changes(api.Change{Workers: map[string]int{"compute": 1}}), "disk of compute-1"},
	} {
		t.Run(name, func(t *testing.T) {
			withLab(t, c.cluster, func(t *testing.T, s diskSite) {
				if c.stopped != "" {
					granted(s.Control.Power(t.Context(), s.ana, s.id, api.PowerRequest{Action: api.PowerStop, Nodes: []string{c.stopped}}))(t)
					s.pass(time.Minute)
				}
				disks, lossOf := model.NodeDisks(nodesOf(get(t, s.Rig, s.id))), ""
				if c.refusal != "" {
					wantProblem(t, c.request(s, ""), api.CodeDataLoss, c.refusal, "--allow-data-loss lab")
					lossOf = "lab"
				}
				s.must(c.request(s, lossOf))
				if slices.Equal(disks, model.NodeDisks(nodesOf(get(t, s.Rig, s.id)))) {
					t.Error("all nodes still have their disks")
				}
			})
		})
	}
}

func TestConsentToOneLossLeavesTheOtherNodesToTheRollout(t *testing.T) {
	withLab(t, withLogin, func(t *testing.T, s diskSite) {
		ch, frontend := api.Change{Remove: []string{"login-0"}, Packages: otherPackages.Packages}, s.node(api.FrontendName)
		wantProblem(t, s.change(ch, ""), api.CodeDataLoss, "disk of login-0")
		now := granted(s.Control.Change(t.Context(), s.ana, s.id, ch, "lab"))(t)
		if now.State != api.StateActive || now.Rollout == nil || now.Nodes[0].Volume != frontend.Volume {
			t.Errorf("the cluster is %s, with the rollout %+v and the frontend %+v", now.State, now.Rollout, now.Nodes[0])
		}
	})
}

func TestRolloutOnAFullStoreDiscardsTheDisksThatWereConfirmed(t *testing.T) {
	withLab(t, withLogin, func(t *testing.T, s diskSite) {
		login, frontend := s.node("login-0"), s.node(api.FrontendName)
		fillStoreOf(s.Rig, &login)
		plan := granted(s.Control.PlanChange(t.Context(), s.ana, s.id, otherPackages, ""))(t)
		if last := plan.Fields[len(plan.Fields)-1]; !plan.LosesData || last.To != "login-0" {
			t.Errorf("the plan is %+v", plan.Fields)
		}
		s.must(s.change(otherPackages, "lab"))
		wantOutdated(t, s.Rig, s.id, api.FrontendName)
		if s.node(api.FrontendName).Volume != frontend.Volume {
			t.Error("the frontend has lost its disk")
		}
		s.wantDeleted()
	})
}

func nodesOf(r model.Reservation) (all []*model.Node) {
	for i := range r.Nodes {
		all = append(all, &r.Nodes[i])
	}
	return all
}

func TestNodeStaysWhileScratchDoesNotFitElsewhere(t *testing.T) {
	withLab(t, scratchOver(2), func(t *testing.T, s diskSite) {
		remove := func(lossOf string) {
			granted(s.Control.Change(t.Context(), s.ana, s.id, api.Change{Remove: []string{"scratch-1"}}, lossOf))(t)
			for range 8 {
				for host := range 3 {
					s.ReportObjects(controltest.HostID(host), func(o *model.Object) {
						if o.Kind == model.KindDrain {
							o.Message = "a part of /scratch is lost with it"
						}
					})
				}
			}
		}
		remove("")
		if n := s.node("scratch-1"); n.Power.Off || !strings.Contains(n.Message, "--allow-data-loss lab") {
			t.Fatalf("the node is %+v", n)
		}
		remove("lab")
		if n := s.node("scratch-1"); n.Name != "" {
			t.Errorf("the node is still there: %+v", n)
		}
	})
}
