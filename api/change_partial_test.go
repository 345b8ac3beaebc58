package api

import (
	"reflect"
	"testing"
)

func TestResolveLeavesAloneWhatAChangeDoesNotName(t *testing.T) {
	ida := User{Name: "ida", Keys: []string{"ssh-ed25519 AAAA"}, Admin: true, Person: Identity{Name: "Ida Berg"}}
	spec := Spec{Users: []User{ida}, AtEnd: &AtEnd{Action: EndPark, ParkFor: "7d", Grace: "5m"}, Notify: &Notify{Mail: "a@example.org"}}
	rekeyed := ida
	rekeyed.Keys = []string{"ssh-ed25519 BBBB"}
	for name, c := range map[string]struct {
		change, want Change
		wrong        string // field
	}{
		"a person who is there": {change: Change{AddUsers: []User{{Name: "ida", Link: true, Person: ida.Person}}}},
		"a newcomer":            {change: Change{AddUsers: []User{{Name: "ben", Link: true}}}, want: Change{Users: []User{{Name: "ben", Link: true}}}},
		"a namesake":            {change: Change{AddUsers: []User{{Name: "ida", Person: Identity{Name: "Ida Lind"}}}}, wrong: "addUsers[0].name"},
		"other keys":            {change: Change{EditUsers: []UserEdit{{Name: "ida", Keys: rekeyed.Keys}}}, want: Change{Users: []User{rekeyed}}},
		"nobody's keys":         {change: Change{EditUsers: []UserEdit{{Name: "ben"}}}, wrong: "editUsers[0].name"},
		"the grace": {change: Change{AtEnd: &AtEnd{Grace: "1h"}, Only: []string{"atEnd.grace"}},
			want: Change{AtEnd: &AtEnd{Action: EndPark, ParkFor: "7d", Grace: "1h"}}},
		"no parking": {change: Change{AtEnd: &AtEnd{Action: EndRelease}, Only: []string{"atEnd.action"}},
			want: Change{AtEnd: &AtEnd{Action: EndRelease, Grace: "5m"}}},
		"a webhook": {change: Change{Notify: &Notify{Webhook: "https://example.org"}, Only: []string{"notify.webhook"}},
			want: Change{Notify: &Notify{Webhook: "https://example.org", Mail: "a@example.org"}}},
	} {
		got, errs := c.change.Resolve(spec)
		if c.wrong != "" && (len(errs) != 1 || errs[0].Field != c.wrong) || c.wrong == "" && (len(errs) > 0 || !reflect.DeepEqual(got, c.want)) {
			t.Errorf("%s: got %+v and %v, want %+v and a fault in %q", name, got, errs, c.want, c.wrong)
		}
	}
}
