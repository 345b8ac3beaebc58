package people_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"vcn/api"
	"vcn/api/people"
)

// apart reads rows of name, mail and number, and returns the accounts by their rows.
func apart(t *testing.T, known people.Known, rows []string) (map[string]string, people.List) {
	t.Helper()
	known.Apart = true
	list, err := known.Read(t.Context(), []byte("Name;Mail;Student ID\n"+strings.Join(rows, "\n")), fstest.MapFS{}, people.AccountSizeMax)
	if err != nil {
		t.Fatal(err)
	}
	accounts := map[string]string{}
	for _, p := range list.People {
		accounts[p.Account] = rows[p.Line-2]
	}
	return accounts, list
}

func TestNamesakesGetAccountsOfTheirOwnInAnyOrder(t *testing.T) {
	want := map[string]string{
		"ww101": "Wei Wang;ww101@uni.example;", "wei-wang": "Wei Wang;wei.wang@uni.example;", "mara-lind": "Mara Lind;mlind@uni.example;4300",
		"jan-novak-4101": "Jan Novak;;20304101", "jan-novak-4207": "Jan Novak;;20304207", "jan-novak-20314207": "Jan Novak;;20314207",
		"bo-chen-1": "Bo Chen;bo@a.example;1", "bo-chen-2": "Bo Chen;bo@b.example;2", "ira-roy": "Ira Roy;;", "ira-roy-2": "Ira Roy;;",
	}
	rows := slices.Sorted(maps.Values(want))
	for range 2 {
		got, list := apart(t, people.Known{}, rows)
		if !maps.Equal(got, want) || !strings.Contains(strings.Join(list.Notes, "\n"), "Wei Wang (ww101@uni.example) gets ww101") {
			t.Errorf("the accounts are %v, with the notes %q", got, list.Notes)
		}
		var had people.Known
		for _, p := range list.People {
			had.Users = append(had.Users, api.User{Name: p.Account, Person: p.Identity()})
		}
		slices.Reverse(rows)
		if again, list := apart(t, had, rows); !maps.Equal(again, want) || slices.ContainsFunc(list.People, func(p people.Person) bool { return p.Place != people.Has }) {
			t.Errorf("the same people come again as %+v", list.People)
		}
	}
}

func TestALateNamesakeGetsNobodysHome(t *testing.T) {
	known := people.Known{Homes: []api.Home{{Account: "wei-wang", Person: api.Identity{Name: "Wei Wang", Mail: "ww101@uni.example"}}}}
	const first, late = "Wei Wang;ww101@uni.example;", "Wei Wang;wei.wang@uni.example;"
	both, _ := apart(t, known, []string{late, first})
	alone, _ := apart(t, known, []string{late})
	if both["wei-wang"] != first || len(both) != 2 {
		t.Errorf("beside the first one the accounts are %v", both)
	}
	if delete(both, "wei-wang"); !maps.Equal(both, alone) {
		t.Errorf("the late one gets %v, and %v after the first one has left", both, alone)
	}
}
