package control_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestAProjectHasABoundedNumberOfBuildsOpen(t *testing.T) {
	r := controltest.New(t, controltest.Options{CPUs: 64})
	reserve := func(project string, software int) error {
		spec := controltest.Spec(fmt.Sprint("c", len(r.FSM.View().Reservations(fsm.ReservationFilter{}))), 1)
		spec.Project, spec.Packages = project, []string{fmt.Sprint("package", software)}
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
		return err
	}
	const fit = model.BuildsMax / 2 // each has a frontend's image and a worker's
	for i := range fit {
		if err := reserve("loud", i); err != nil {
			t.Fatal(err)
		}
	}
	p, ok := errors.AsType[*api.Problem](reserve("loud", fit))
	if !ok || p.Status != 409 || !strings.Contains(p.Detail, "project loud would wait for more than 24 images") {
		t.Fatalf("one more build is answered with %v", p)
	}
	if err := errors.Join(reserve("loud", 0), reserve("quiet", fit+1)); err != nil {
		t.Errorf("images that are wanted already, or those of another project: %v", err)
	}
	builds := map[string]int{}
	for _, h := range r.FSM.View().Hosts() {
		for _, w := range r.FSM.View().AssignmentFor(h.ID).Images {
			if w.Build {
				builds[w.Project]++
			}
		}
	}
	if len(builds) != 2 || builds["loud"] != model.BuildsMax || builds["quiet"] != 2 {
		t.Errorf("the hosts are to build %v", builds)
	}
	r.Settle()
	if err := reserve("loud", fit); err != nil {
		t.Errorf("after the builds: %v", err)
	}
}
