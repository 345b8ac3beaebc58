package httpapi_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestOwnersSearchPackages(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	owner, h := w.token(api.TokenProject, "studio").Secret, controltest.HostID(0)
	found := decode[api.List[api.Package]](t, w.ask(h, owner, "GET", api.PathPackages+"?search=%20fortran%20%20compiler", nil), 200).Items
	if len(found) != 1 || found[0].Name != "fortran compiler" || found[0].Description != "50" {
		t.Errorf("found %+v", found)
	}
	for query, want := range map[string]int{"": 422, "?search=x": 422, "?search=no+lists": 503, "?serch=gfortran": 422} {
		if p := w.ask(h, owner, "GET", api.PathPackages+query, nil).problem(t); p.Status != want || p.Next == "" && want == 503 {
			t.Errorf("%q: %+v, want status %d", query, p, want)
		}
	}
}

func TestReservationsSayThatPackagesWereNotChecked(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1) // nothing here looks for packages
	spec := controltest.Spec("lab", 1)
	spec.Packages = []string{"gfortran"}
	if r := decode[api.Reservation](t, w.op("POST", api.PathReservations, spec), 201); r.Unchecked == "" {
		t.Errorf("the answer does not say so: %+v", r)
	}
	if r := decode[api.Reservation](t, w.op("POST", api.PathReservations, controltest.Spec("plain", 1)), 201); r.Unchecked != "" {
		t.Errorf("without packages: %q", r.Unchecked)
	}
}
