package fsm

import (
	"slices"
	"testing"

	"vcn/api"
)

func TestCeilingIsThatOfTheLatestCancelledOccurrence(t *testing.T) {
	w := formed(t)
	w.bookSeries()
	w.pass(w.get("r1").Provision.Sub(w.now))
	w.must(ReservationRelease{ID: "r3"})
	w.must(ReservationRelease{ID: "r2"})
	if _, inherited := w.f.View().OccurrenceTemplate("s"); inherited.From != w.get("r1").Name || inherited.LimitedBy != w.get("r3").Name {
		t.Errorf("the accounts are %s", inherited)
	}
}

func TestKeysOfACeilingFollowOnlyReplacements(t *testing.T) {
	for name, c := range map[string]struct{ was, now, want []string }{
		"unchanged":                  {[]string{"old"}, []string{"old"}, []string{"kept"}},
		"replaced":                   {[]string{"old"}, []string{"new"}, []string{"new"}},
		"added":                      {[]string{"kept"}, []string{"kept", "new"}, []string{"kept"}},
		"replaced beside an old one": {[]string{"old", "kept"}, []string{"old", "new"}, []string{"new"}},
		"removed":                    {[]string{"old", "kept"}, []string{"old"}, nil},
	} {
		got := afterKeyChange(api.User{Keys: []string{"kept"}}, api.User{Keys: c.was}, api.User{Keys: c.now})
		if !slices.Equal(got.Keys, c.want) {
			t.Errorf("%s: the keys are %q, want %q", name, got.Keys, c.want)
		}
	}
}
