package control_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func setDefaultOS(t *testing.T, r *controltest.Rig, os string) {
	t.Helper()
	p := r.Control.Policy()
	p.OS = os
	if err := r.Control.SetPolicy(t.Context(), caller.Caller{Token: "op"}, p); err != nil {
		t.Fatal(err)
	}
}

// imageOS returns the system of a reservation's worker image.
func imageOS(r *controltest.Rig, res *model.Reservation) string {
	img, _ := r.FSM.View().Image(res.Recipes[api.DefaultWorkerAppliance])
	return api.Spec{OS: img.OS}.System()
}

func TestClustersGetTheSystemThatIsAskedForOrTheDefault(t *testing.T) {
	for _, tc := range []struct{ name, policy, asked, roll, want string }{
		{"an-old-site", "", "", "slurm", api.OSDebian12},
		{"asked-on-an-old-site", "", api.OSDebian13, "slurm", api.OSDebian13},
		{"the-default", api.OSDebian13, "", "slurm", api.OSDebian13},
		{"asked", api.OSDebian13, api.OSDebian12, "slurm", api.OSDebian12},
		{"a-roll-of-one-system", api.OSDebian13, "", "ganglia", api.OSDebian12},
		{"a-pinned-release", api.OSDebian13, "", "slurm@1.2", api.OSDebian12},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{})
			setDefaultOS(t, r, tc.policy)
			spec := withPackages(tc.name)
			spec.OS, spec.Rolls = tc.asked, []string{tc.roll}
			if res := reserve(t, r, spec); res.Spec.System() != tc.want || imageOS(r, res) != tc.want {
				t.Errorf("the cluster has %s and its image %s, want %s", res.Spec.System(), imageOS(r, res), tc.want)
			}
		})
	}
}

func TestRollOfAnotherSystemIsRefused(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := withPackages("lab")
	spec.OS, spec.Rolls = api.OSDebian13, []string{"slurm", "ganglia"}
	_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
	p := problem(t, err, api.CodeInvalid)
	if !strings.Contains(p.Detail, "ganglia") || len(p.Errors) != 1 || p.Errors[0].Field != "os" || p.Errors[0].Want != api.OSDebian12 {
		t.Errorf("refused with %+v", p)
	}
}

func TestReservationKeepsItsSystemWhenTheDefaultChanges(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	res := reserve(t, r, withPackages("lab"))
	setDefaultOS(t, r, api.OSDebian13)
	res = mustChange(t, r, res.ID, api.Change{Rolls: &[]string{"slurm", "devel"}})
	if got := imageOS(r, res); got != api.OSDebian12 {
		t.Errorf("other rolls gave it an image of %s", got)
	}
}
