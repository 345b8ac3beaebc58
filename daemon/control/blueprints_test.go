package control_test

import (
	"slices"
	"testing"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

func blueprints(t *testing.T) []blueprint.Blueprint {
	t.Helper()
	list, err := blueprint.All()
	if err != nil || len(list) == 0 {
		t.Fatalf("%d blueprints, %v", len(list), err)
	}
	return list
}

func TestBlueprintsResolveAgainstTheBuiltInRolls(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	wants := map[string][]string{
		"farm":     {"slurm", "accounting", "openmpi", "devel", "modules"},
		"notebook": {"jupyter"}, "gpu": {"slurm", "nvidia"}, "mpi": {"slurm", "openmpi"}, "autoscaling": {"slurm"}, "standing-queue": {"slurm", "accounting"},
		"class": {"slurm", "python", "devel"},
	}
	for _, b := range blueprints(t) {
		appliances := []string{"frontend"}
		for _, g := range b.Spec.Defaults().Workers {
			appliances = append(appliances, g.Appliance)
		}
		for _, appliance := range appliances {
			recipe, err := catalog.Resolve(b.Spec.Rolls, appliance)
			if err != nil {
				t.Errorf("%s, %s: %v", b.Name, appliance, err)
				continue
			}
			for _, name := range wants[b.Name] {
				if !slices.ContainsFunc(recipe.Rolls, func(r *rolls.Roll) bool { return r.Name == name }) {
					t.Errorf("%s, %s: lacks %s", b.Name, appliance, name)
				}
			}
		}
	}
}

// modest is an installation of three hosts with 4 cores, a GPU, 8 GiB of memory and 50 GiB for disks each.
func modest(t *testing.T) *controltest.Rig {
	t.Helper()
	rig := controltest.New(t, controltest.Options{})
	for i := range 3 {
		host, ok := rig.FSM.View().Host(controltest.HostID(i))
		if !ok {
			t.Fatal("there is no host", i)
		}
		host.CPUs, host.MemoryBytes, host.StorageBytes = 4, 8<<30, 50<<30
		host.UEFI, host.Devices = true, []model.Device{{Pool: "gpu", Address: "0000:01:00.0"}}
		rig.Apply(fsm.HostRegister{Host: host})
	}
	return rig
}

func TestBlueprintsFitAModestInstallation(t *testing.T) {
	for _, b := range blueprints(t) {
		b.Spec.Project, b.Spec.Users = "studio", []api.User{{Name: "alice", Keys: []string{controltest.Key}}}
		r, err := modest(t).Control.Reserve(t.Context(), caller.Caller{Token: "op", Key: "k"}, b.Spec)
		if err != nil {
			t.Errorf("%s: %+v", b.Name, err)
		} else if want := 1 + b.Spec.Workers[0].Count; r.State != api.StateProvisioning || len(r.Nodes) != want {
			t.Errorf("%s is %s with %d nodes, want %d that are provisioned", b.Name, r.State, len(r.Nodes), want)
		}
	}
}

func TestASmallCourseFitsAModestInstallation(t *testing.T) {
	s := blueprint.Course{People: 13, Notebooks: true, KeepHomes: true}.Spec()
	s.Name, s.Project = "course", "studio"
	s.Slot = api.Slot{Start: api.StartAsap, For: "2h"}
	s.Users = []api.User{{Name: "alice", Keys: []string{controltest.Key}}}
	if _, err := modest(t).Control.Reserve(t.Context(), caller.Caller{Token: "op", Key: "k"}, s); err != nil {
		t.Error(err)
	}
}
