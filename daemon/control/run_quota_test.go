package control_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

func TestRefusalNamesOnlyTheOldestVolumesOfPastRuns(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		who := caller.Caller{Project: "studio", Grants: memberOf("studio")}
		create := func(name string) error {
			_, err := r.Control.CreateVolume(t.Context(), who, api.VolumeRequest{Name: name, Size: api.GiB, For: "14d"})
			return err
		}
		m, _ := r.FSM.View().Meta()
		policy := m.Policy.OrDefault()
		policy.DataBytes = 7 << 30
		r.Apply(fsm.PolicySet{Policy: policy})
		for i := range 7 {
			spec, volume := controltest.Spec("lab", 1), fmt.Sprint("lab-run-", i)
			spec.Slot.Start = time.Now().Add(24 * time.Hour).Format(time.RFC3339)
			spec.Run, spec.Volumes = &api.Run{Command: []string{"make"}, Upload: volume}, []api.VolumeMount{{Name: volume, Mount: api.HomeMount}}
			if err := create(volume); err != nil {
				t.Fatal(err)
			}
			r.Apply(fsm.ReservationRelease{ID: reserve(t, r, spec).ID})
		}
		p, _ := errors.AsType[*api.Problem](create("more"))
		if p == nil || len(p.Reasons) != 6 || !strings.Contains(p.Reasons[0], "lab-run-0") || !strings.Contains(p.Reasons[5], "2 more volumes of past runs (2GiB)") {
			t.Errorf("the refusal is %+v", p)
		}
	})
}
