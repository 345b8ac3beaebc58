package people_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"vcn/api"
	"vcn/api/people"
)

func TestWithLinksNobodyNeedsAKeyOrACode(t *testing.T) {
	known := people.Known{Links: true,
		Users: []api.User{{Name: "anna-muster", Link: true, Person: api.Identity{Name: "Anna Muster", Mail: "anna@example.org"}}},
		Codes: []api.KeyCode{{Account: "ben-bauer"}}}
	text := "name;mail\nAnna Muster;anna@example.org\nBen Bauer;ben@example.org\nCleo Cord;cleo@example.org\n"
	list, err := known.Read(t.Context(), []byte(text), fstest.MapFS{}, people.AccountSizeMax)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []people.Place{people.Has, people.New, people.New} {
		if p := list.People[i]; p.Place != want || !p.User().Link || p.User().Person.Mail != p.Mail {
			t.Errorf("%s has place %d and the account %+v, want place %d and a link", p.Name, p.Place, p.User(), want)
		}
	}
	if _, err := known.Read(t.Context(), []byte("name;mail\nAnna Muster;other@example.org\n"), fstest.MapFS{}, people.AccountSizeMax); err == nil {
		t.Error("a namesake gets the account of Anna")
	}
}

func TestTableOfLinksOpensInASpreadsheetAndRunsNothing(t *testing.T) {
	var b strings.Builder
	err := people.WriteLinks(&b, "https://vcn.example.org", []api.Link{
		{Account: "juergen", Person: api.Identity{Name: "Müller; Jürgen", Mail: "j@example.org"}, State: api.LinkMade, Path: "/p/a"},
		{Account: "eve", Person: api.Identity{Name: "=1+1,@SUM(A1)", Mail: " +x"}, State: api.LinkUsed, Path: "/p/b"},
		{Account: "gone", State: api.LinkRevoked},
	}, people.Separator("de-DE,de;q=0.9"))
	want := "\uFEFFname;mail;account;link;state\r\n" +
		"\"Müller; Jürgen\";j@example.org;juergen;https://vcn.example.org/p/a;made\r\n" +
		"'=1+1,'@SUM(A1);' +x;eve;https://vcn.example.org/p/b;used\r\n"
	if err != nil || b.String() != want {
		t.Errorf("got %q, %v\nwant %q", b.String(), err, want)
	}
	for _, language := range []string{"", "C.UTF-8", "en_US.UTF-8", "ja", "*"} {
		if got := people.Separator(language); got != ',' {
			t.Errorf("%q has the separator %q", language, got)
		}
	}
}
