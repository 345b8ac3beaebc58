package httpapi_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/hostops"
	"vcn/hostops/hosttest"
)

var rawDisk = string(hosttest.RawDisk(4096))

func TestAnImageIsImportedThroughAHostThatDoesNotLead(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	w.keepTrail()
	host, token := controltest.HostID(1), w.token(api.TokenProject, "studio").Secret
	put := func(path, file string) answer { return w.ask(host, token, "PUT", api.PathImported+path, file) }
	kept := func() []hostops.Image { return must[[]hostops.Image](t)(w.hosts[host].images.List(t.Context())) }
	for path, status := range map[string]int{"/Rocky": 422, "/rocky?all=true": 403, "/rocky?project=rival": 403} {
		if a := put(path, rawDisk); a.status != status {
			t.Errorf("%s: %d %s", path, a.status, a.body)
		}
	}
	if a := put("/rocky", "no disk"); a.status != 422 || !strings.Contains(a.problem(t).Detail, "BIOS") || len(kept()) > 0 {
		t.Errorf("a text: %d %s", a.status, a.body)
	}
	made := decode[api.Image](t, put("/rocky", rawDisk), 201)
	if i := made.Imported; i == nil || i.Project != "studio" || i.Disk != api.DiskMin || made.Message != "" || len(kept()) != 1 || kept()[0].Digest != made.Digest {
		t.Errorf("the image is %+v, and the host has %+v", made, kept())
	}
	if a := put("/rocky", rawDisk); a.status != 409 || len(kept()) != 1 {
		t.Errorf("the same name again: %d %s", a.status, a.body)
	}

	spec := controltest.Spec("lab", 1)
	spec.Project, spec.Rolls, spec.Image, spec.UserData = "studio", nil, "rocky", "#!/bin/sh\necho hunter2\n"
	lab := decode[api.Reservation](t, w.ask(host, token, "POST", api.PathReservations, spec), 201)
	if got := decode[api.Reservation](t, w.ask(host, token, "GET", api.PathReservations+"/"+lab.ID, nil), 200); got.Spec.UserData != spec.UserData {
		t.Errorf("a member sees the user data %q", got.Spec.UserData)
	}
	viewer := w.tokenAs(api.RoleViewer, "studio").Secret
	for _, a := range []answer{w.ask(host, viewer, "GET", api.PathReservations+"/"+lab.ID, nil), w.ask(host, viewer, "GET", api.PathReservations, nil), w.op("GET", api.PathAudit, nil)} {
		if a.status != 200 || strings.Contains(string(a.body), "hunter2") {
			t.Errorf("the user data shows: %d %s", a.status, a.body)
		}
	}
}
