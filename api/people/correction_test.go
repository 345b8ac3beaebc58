package people

import (
	"embed"
	"strings"
	"testing"

	"vcn/api"
)

func TestAListCorrectsOnlyThePersonWhomItSurelyMeans(t *testing.T) {
	ida := api.User{Name: "ida-berg", Link: true, Person: api.Identity{Name: "Ida Berg", Mail: "ida.brg@uni.example", Number: "077"}}
	for row, want := range map[string]string{
		"Ida Berg;ida.berg@uni.example;77;":       "ida-berg: mail: ida.berg@uni.example instead of ida.brg@uni.example",
		"Ida Berg-Lind;;77;":                      "ida-berg: name: Ida Berg-Lind instead of Ida Berg",
		"Ida Berg;IDA.BRG@uni.example;77;":        "ida-berg: ",
		"Ida Berg;ida.berg@uni.example;;ida-berg": "ida-berg: login: ida-berg instead of none; mail: ida.berg@uni.example instead of ida.brg@uni.example",
		"Ida Berg;ida.brg@uni.example;78;":        "ida-berg: number: 78 instead of 077",
		"Ida Berg;another.ida@uni.example;78;":    "another-ida: ",
		"Ida Berg;another.ida@uni.example;;":      "another-ida: ",
	} {
		known := Known{Users: []api.User{ida}, Links: true, Apart: true}
		l, err := known.Read(t.Context(), []byte("Name;Mail;Student number;Login\n"+row+"\n"), embed.FS{}, AccountSizeMax)
		if err != nil {
			t.Fatalf("%s: %v", row, err)
		}
		if got := l.People[0].Account + ": " + strings.Join(l.People[0].Differences(), "; "); got != want {
			t.Errorf("%s: got %q, want %q", row, got, want)
		}
	}
}

func TestAListNotesTheNumberOfAnotherAccount(t *testing.T) {
	known := Known{Users: []api.User{{Name: "ida-berg", Link: true, Person: api.Identity{Name: "Ida Berg", Number: "77"}}}, Links: true, Apart: true}
	l, err := known.Read(t.Context(), []byte("Name;Student number\nTom Lind;77\n"), embed.FS{}, AccountSizeMax)
	if notes := strings.Join(l.Notes, "\n"); err != nil || !strings.Contains(notes, "has 77, as the account ida-berg has") {
		t.Errorf("%v; the notes are %q", err, notes)
	}
}

func TestEachKindOfLineBreakInANameIsRefused(t *testing.T) {
	for _, between := range []string{"\n", "\v", "\u2028", "\u2029"} {
		list := "Name;Mail\n\"Uwe Eins" + between + "Vera Zwei\";uwe@uni.example\n"
		if l, err := (Known{Links: true}).Read(t.Context(), []byte(list), embed.FS{}, AccountSizeMax); err == nil {
			t.Errorf("%q: %+v", between, l.People)
		}
	}
}
