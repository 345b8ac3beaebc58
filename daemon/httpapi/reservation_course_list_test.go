package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

func TestCoursesAreFilteredSortedAndPaged(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	viewer, err := w.rig.Control.CreateToken(t.Context(), caller.Caller{}, api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleViewer})
	if err != nil {
		t.Fatal(err)
	}
	ana, ben := w.rig.Member("studio", "ana", api.RoleMember), w.rig.Member("studio", "ben", api.RoleMember)
	w.rig.Apply(fsm.PriceSet{Change: api.PriceList{Currency: "EUR", Rates: map[string]string{"cores": "0.5"}}})
	book := func(name, project, owner string, workers, day, hours int) string {
		spec := controltest.Spec(name, workers)
		spec.Project, spec.Slot = project, api.Slot{Start: time.Now().AddDate(0, 0, day).UTC().Format(time.RFC3339), For: fmt.Sprint(hours, "h")}
		r, err := w.rig.Control.Reserve(t.Context(), caller.Caller{Person: owner}, spec)
		if err != nil {
			t.Fatal(err)
		}
		return r.ID
	}
	book("long", "studio", ben, 1, 1, 20)
	book("wide", "studio", ana, 5, 2, 2)
	book("other", "physics", ana, 2, 3, 1)
	w.rig.Apply(fsm.ReservationRelease{ID: book("dropped", "studio", ben, 1, 4, 1)})
	w.rig.Settle()
	list := func(token, query string) api.List[api.Course] {
		return decode[api.List[api.Course]](t, w.ask(controltest.HostID(0), token, "GET", api.PathCourses+"?"+query, nil), 200)
	}
	want := func(token, query, names string) {
		t.Helper()
		var got []string
		for _, c := range list(token, query).Items {
			got = append(got, c.Name)
		}
		if strings.Join(got, " ") != names {
			t.Errorf("%s lists %v, want %s", query, got, names)
		}
	}
	for query, names := range map[string]string{
		"": "long wide other", "sort=name": "long other wide", "sort=-start": "other wide long", "sort=project": "other long wide",
		"sort=owner": "wide other long", "sort=-cores": "wide other long", "sort=cost": "other wide long", "sort=-state&all=true": "dropped long wide other",
		"over=true": "dropped", "mine=true": "", "state=cancelled,failed&all=true": "dropped", "search=DR+BEN": "long", "search=ana@example": "wide other",
		"offset=1&limit=1": "wide", "offset=9": "",
	} {
		want(w.rig.Operator, query, names)
	}
	want(viewer.Secret, "sort=cost", "wide long")
	want(viewer.Secret, "search=ana@example", "")
	if page := list(w.rig.Operator, "offset=1&limit=1"); page.Total != 3 {
		t.Errorf("a page says that there are %d", page.Total)
	} else if c := page.Items[0]; c.OwnerName != "Dr ana" || c.Cores != 6 || c.CoreHours != 12 || c.Money.String() != "6.00 EUR" {
		t.Errorf("%s of %s has %d cores, and costs %v core hours or %s", c.Name, c.OwnerName, c.Cores, c.CoreHours, c.Money)
	}
	for _, query := range []string{"sort=size", "state=booked,soon", "offset=-1"} {
		decode[api.Problem](t, w.ask(controltest.HostID(0), w.rig.Operator, "GET", api.PathCourses+"?"+query, nil), 422)
	}
}
