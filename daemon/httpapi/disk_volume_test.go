package httpapi_test

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestDataVolumeFromItsCreationToItsEnd(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	req := api.VolumeRequest{Name: "course", Project: "studio", Size: 10 * api.GiB, For: "180d"}
	made := decode[api.Volume](t, w.op("POST", api.PathVolumes, req, api.HeaderIdempotencyKey, "one"), 201)
	if made.State != api.VolumeCreating || made.Host == "" || made.Expires == nil || made.Size != 10*api.GiB {
		t.Fatalf("it is %+v", made)
	}
	w.unchanged(func() {
		if again := decode[api.Volume](t, w.op("POST", api.PathVolumes, req, api.HeaderIdempotencyKey, "one"), 201); again.ID != made.ID {
			t.Errorf("repeated, it is %s, want %s", again.ID, made.ID)
		}
	})
	spec := later("lab", "studio", 1, time.Hour, "2h")
	spec.Volumes = []api.VolumeMount{{Name: "course", Mount: "/home"}}
	w.reserve(spec)
	got := decode[api.Volume](t, w.op("GET", api.PathVolumes+"/course", nil), 200)
	if len(got.Uses) != 1 || got.Uses[0].Name != "lab" {
		t.Errorf("it is used by %+v", got.Uses)
	}
	p := decode[api.Problem](t, w.op("DELETE", api.PathVolumes+"/course", nil), 409)
	if len(p.Reasons) != 1 || !strings.HasPrefix(p.Reasons[0], "lab is booked") {
		t.Errorf("to delete it is refused with %q, %q", p.Detail, p.Reasons)
	}
	never := api.ExpiresNever
	if now := decode[api.Volume](t, w.op("PATCH", api.PathVolumes+"/"+made.ID, api.VolumeChange{Expires: &never}), 200); now.Expires != nil {
		t.Errorf("it expires at %s", now.Expires)
	}
	decode[api.Reservation](t, w.op("DELETE", api.PathReservations+"/lab", nil), 202)
	if gone := decode[api.Volume](t, w.op("DELETE", api.PathVolumes+"/course", nil), 202); gone.State != api.VolumeDeleting {
		t.Errorf("it is %s", gone.State)
	}
	if again := decode[api.Volume](t, w.op("DELETE", api.PathVolumes+"/course", nil), 202); again.ID != made.ID {
		t.Errorf("repeated, it is %+v", again)
	}
	decode[api.Problem](t, w.op("GET", api.PathVolumes+"/none", nil), 404)
}
