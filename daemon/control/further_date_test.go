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

func TestFurtherDateGivesNoMoreAccessThanTheFormerLastDate(t *testing.T) {
	tutor := func(keys ...string) api.Change { return api.Change{Users: []api.User{{Name: "tutor", Keys: keys}}} }
	oldKey, newKey := controltest.Key, secondKey
	cancel := func(t *testing.T, r *controltest.Rig, id string) {
		t.Helper()
		if _, err := r.Control.Release(t.Context(), caller.Caller{}, id); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		steps func(t *testing.T, r *controltest.Rig, first, second string)
		key   string
	}{
		"cancelled": {func(t *testing.T, r *controltest.Rig, _, second string) { cancel(t, r, second) }, newKey},
		"both cancelled": {func(t *testing.T, r *controltest.Rig, first, second string) {
			cancel(t, r, second)
			cancel(t, r, first)
		}, newKey},
		"overtaken by a moved date": {func(t *testing.T, r *controltest.Rig, first, second string) {
			last, _ := r.FSM.View().Reservation(second)
			mustChange(t, r, first, api.Change{Start: new(last.Start.AddDate(0, 0, 1).Format(time.RFC3339))})
		}, newKey},
		"a guest joins the remaining date": {func(t *testing.T, r *controltest.Rig, first, second string) {
			cancel(t, r, second)
			mustChange(t, r, first, api.Change{Users: []api.User{{Name: "guest", Admin: true, Keys: []string{oldKey}}}})
		}, newKey},
		"the key is replaced again": {func(t *testing.T, r *controltest.Rig, first, second string) {
			mustChange(t, r, first, tutor(newKey))
			cancel(t, r, second)
			mustChange(t, r, first, tutor(oldKey))
		}, oldKey},
		"a key is added to the remaining date": {func(t *testing.T, r *controltest.Rig, first, second string) {
			mustChange(t, r, first, tutor(newKey))
			cancel(t, r, second)
			mustChange(t, r, first, tutor(newKey, oldKey))
		}, newKey},
	} {
		t.Run(name, func(t *testing.T) {
			r, who := controltest.New(t, controltest.Options{}), caller.Caller{Token: "op", Grants: operators}
			spec := course(1, 2)
			spec.Users, spec.Expose = tutor(oldKey).Users, []string{"443", "8443"}
			series, err := bookCourse(t.Context(), r, spec)
			if err != nil {
				t.Fatal(err)
			}
			dates := r.FSM.View().OfSeries(series.ID)
			narrow := tutor(newKey)
			narrow.Reach, narrow.ReachFrom, narrow.Expose = &[]string{"none"}, &[]string{"198.51.100.0/24"}, &[]string{"443"}
			mustChange(t, r, dates[1].ID, narrow)
			c.steps(t, r, dates[0].ID, dates[1].ID)

			added, err := r.Control.AddDate(t.Context(), who, *series, api.DateRequest{Start: dates[1].Start.AddDate(0, 0, 7).Format(time.RFC3339)})
			if err != nil {
				t.Fatal(err)
			}
			got := added.Spec
			if len(got.Users) != 1 || !slices.Equal(got.Users[0].Keys, []string{c.key}) {
				t.Errorf("the accounts are %v, want only the tutor with %s", got.Users, c.key)
			}
			if network := fmt.Sprint(got.Reach, got.ReachFrom, len(got.Expose)); network != "[none] [198.51.100.0/24] 1" {
				t.Errorf("reach, reachFrom and the number of ports are %s", network)
			}
			if _, inherited := r.FSM.View().OccurrenceTemplate(series.ID); inherited.String() != "taken from "+added.Name {
				t.Errorf("the accounts of the next one are %s", inherited)
			}
		})
	}
}
