package control_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

// A further date gets the accounts of the course's end, in whatever order its dates were cancelled.
func TestFurtherDateLacksWhatTheCancelledLastDateLacked(t *testing.T) {
	account := func(name string, admin bool) api.User {
		return api.User{Name: name, Admin: admin, Keys: []string{controltest.Key}}
	}
	for _, cancelled := range [][]int{{}, {2}, {2, 1}, {1, 2}, {2, 1, 0}, {0, 2, 1}, {0, 1, 2}} {
		t.Run(fmt.Sprint(cancelled), func(t *testing.T) {
			r, who := controltest.New(t, controltest.Options{}), caller.Caller{Token: "op", Grants: operators}
			spec := course(1, 3)
			spec.Users = []api.User{account("teacher", true), account("anna", false), account("tutor", false)}
			series, err := bookCourse(t.Context(), r, spec)
			if err != nil {
				t.Fatal(err)
			}
			dates := r.FSM.View().OfSeries(series.ID)
			mustChange(t, r, dates[0].ID, api.Change{Users: []api.User{account("guest", true), account("tutor", true)}})
			mustChange(t, r, dates[2].ID, api.Change{RemoveUsers: []string{"anna"}})
			for _, i := range cancelled {
				if _, err := r.Control.Release(t.Context(), who, dates[i].ID); err != nil {
					t.Fatal(err)
				}
			}
			want := []string{"teacher true", "tutor false"}
			if len(cancelled) < len(dates) {
				if _, err := r.Control.ChangeSeries(t.Context(), who, series.ID, api.Change{Users: []api.User{account("zoe", false)}}, false); err != nil {
					t.Fatal(err)
				}
				want = append(want, "zoe false")
			}

			when := api.DateRequest{Start: dates[2].Start.AddDate(0, 0, 7).Format(time.RFC3339)}
			added, err := r.Control.AddDate(t.Context(), who, *series, when)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, u := range added.Users {
				if !u.Gone {
					got = append(got, fmt.Sprint(u.Name, " ", u.Admin))
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("the accounts and their sudo are %q, want %q", got, want)
			}
		})
	}
}
