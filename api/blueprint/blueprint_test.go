package blueprint

import (
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

func all(t *testing.T) []Blueprint {
	t.Helper()
	list, err := All()
	if err != nil || len(list) != 6 {
		t.Fatalf("%d blueprints, %v", len(list), err)
	}
	return list
}

// somebody is what whoever reserves adds.
var somebody = []api.User{{Name: "alice", Keys: []string{"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf alice@studio"}}}

func TestBlueprintsAreValidSpecifications(t *testing.T) {
	for _, b := range all(t) {
		if b.Spec.Name != b.Name || len(b.Spec.Users) > 0 || b.Description == "" || strings.Contains(b.Description, "name:") {
			t.Errorf("%s: name %q, users %v, description %q", b.Name, b.Spec.Name, b.Spec.Users, b.Description)
		}
		if len(b.Spec.Workers) != 1 {
			t.Errorf("%s: %d groups of workers, want one: flags such as --workers replace its values", b.Name, len(b.Spec.Workers))
		}
		b.Spec.Users = somebody
		if errs := b.Spec.Defaults().Validate(); len(errs) > 0 {
			t.Errorf("%s: %v", b.Name, errs)
		}
	}
}

// Whoever saves a blueprint follows its comments.
func TestBlueprintsAreValidWithEachOfTheirOptions(t *testing.T) {
	for _, b := range all(t) {
		before, options, _ := strings.Cut(b.Text, "remove its \"#\":\n")
		text := before + "\n"
		for line := range strings.Lines(options) {
			option, is := strings.CutPrefix(line, "#")
			if !is {
				t.Errorf("%s: want an option: %q", b.Name, line)
			}
			text += option
		}
		spec, err := api.ReadSpec(strings.NewReader(text))
		if err != nil {
			t.Errorf("%s: %v\n%s", b.Name, err, text)
			continue
		}
		spec.Users = somebody
		if errs := spec.Defaults().Validate(); len(errs) > 0 || len(spec.Volumes) == 0 {
			t.Errorf("%s: %v, volumes %v", b.Name, errs, spec.Volumes)
		}
	}
}

func TestBlueprintsResolveAgainstTheBuiltInRolls(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	wants := map[string][]string{
		"farm":     {"slurm", "accounting", "openmpi", "devel", "modules"},
		"notebook": {"jupyter"}, "gpu": {"slurm", "nvidia"}, "mpi": {"slurm", "openmpi"}, "autoscaling": {"slurm"},
		"class": {"slurm", "python", "devel"},
	}
	for _, b := range all(t) {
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
	for _, b := range all(t) {
		b.Spec.Project, b.Spec.Users = "studio", somebody
		r, err := modest(t).Control.Reserve(t.Context(), caller.Caller{Token: "op", Key: "k"}, b.Spec)
		if err != nil {
			t.Errorf("%s: %+v", b.Name, err)
		} else if want := 1 + b.Spec.Workers[0].Count; r.State != api.StateProvisioning || len(r.Nodes) != want {
			t.Errorf("%s is %s with %d nodes, want %d that are provisioned", b.Name, r.State, len(r.Nodes), want)
		}
	}
}
