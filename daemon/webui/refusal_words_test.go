package webui

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

func TestEachFieldOfASpecificationHasWords(t *testing.T) {
	for _, path := range specPaths(reflect.TypeFor[api.Spec](), "") {
		if wording.KnownField(path) == "" {
			t.Errorf("%s has no label, in api/option or in fieldWords", path)
		}
	}
}

func TestRefusalsSpeakTheUsersWordsOnce(t *testing.T) {
	noVolume := &api.FieldError{Field: "volumes[0].name", Value: "course", Want: "a data volume of project class, which has none yet"}
	short := api.Cause{Kind: api.CauseShortage, Class: "compute", Text: "any words", Shortage: &api.Shortage{Wanted: 12, Missing: 10, Each: "1 core, 512 MiB"}}
	later := []api.Offer{{Kind: api.OfferLater, Parts: []api.OfferPart{{Start: time.Date(2030, 1, 8, 17, 6, 0, 0, time.UTC)}}}}
	for name, c := range map[string]struct {
		in   api.Problem
		want string
	}{
		"dates": {api.Problem{Detail: "2 of 2 dates do not fit", Causes: []api.Cause{{Date: "lab-20300108", Field: noVolume}, {Date: "lab-20300115", Field: noVolume}},
			Remedies: []api.Remedy{{Text: "any words", Action: "book those that fit, or ask for less"}}},
			"2 of 2 dates do not fit. Data volume: “course” does not work. Please give a data volume of project class, which has none yet. Book those that fit, or ask for less."},
		"room": {api.Problem{Kind: api.CauseShortage, Detail: "any words", Causes: []api.Cause{short}, Nearest: later,
			Remedies: []api.Remedy{api.Step("ask for another time%s, or wait for it%s", api.Hint("vcnctl when"), api.Hint("reserve --wait-for"))}},
			"There is not enough room at that time. Only 2 of 12 workers are free until 18:06. Ask for another time, or wait for it."},
		"keys": {*api.Invalid("", []api.FieldError{{Field: "keys[0]", Want: "a key"}, {Field: "keys[1]", Want: "a key"}}),
			"Please correct this: Public key: Please give a key."},
		"sizes": {*api.Invalid("", []api.FieldError{api.WrongField("quota.storage", "9GiB", api.Textf("at most 5632MiB%s", api.Hint("vcnctl policy show")))}),
			"Please correct this: Storage at one time: “9GiB” does not work. Please give at most 5632MiB."},
		"names": {api.Problem{Detail: "no", Causes: []api.Cause{{Kind: api.CauseNameTaken, Name: "lab-20300108"}, {Kind: api.CauseNameTaken, Name: "lab-20300115"}}},
			"No. The project has a cluster named lab already."},
		"a host of the previous release": {api.Problem{Detail: "the hosts cannot carry this", Reasons: []string{"compute: 1 of 2 workers has no host"}, Next: "it may be starting; try again"},
			"The hosts cannot carry this. Compute: 1 of 2 workers has no host. It may be starting; try again."},
		"a page":  {api.Problem{Detail: "there is no reservation x", Remedies: []api.Remedy{wording.Listed("list --all")}}, "There is no reservation x. See Clusters"},
		"no page": {api.Problem{Detail: "it is too old", Remedies: []api.Remedy{wording.RunWith("the operator does it", "upgrade")}}, "It is too old. The operator does it. vcnctl upgradeCopy"},
	} {
		if got := problemText(t, &c.in); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestRefusedPolicyHasTheLabelsOfItsForm(t *testing.T) {
	p := api.Invalid("", []api.FieldError{{Field: "waitMax"}, {Field: "snapshots.keep"}, {Field: "snapshots.every"}, {Field: "unknown"}})
	var got []string
	for _, e := range problemOf(policyFields(&api.Policy{}).withLabels(p)).Errors {
		got = append(got, wording.FieldLabel(e.Field))
	}
	if want := []string{"Clusters on the waitlist", "Snapshots that stay", "A snapshot of data every", "Unknown"}; !slices.Equal(got, want) {
		t.Errorf("got the labels %q, want %q", got, want)
	}
}

// problemText returns what a visitor in Berlin reads of a refusal on 8 January 2030.
func problemText(t *testing.T, p *api.Problem) string {
	t.Helper()
	problem, err := pageTemplates["problem"]()
	v := view{Zone: time.FixedZone("CET", 3600), Now: time.Date(2030, 1, 8, 9, 0, 0, 0, time.UTC)}
	var page strings.Builder
	if err == nil {
		err = problem.ExecuteTemplate(&page, "problem", v.Refusal(p))
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(tags.ReplaceAllString(page.String(), "")), " ")
}

var tags = regexp.MustCompile(`<[^>]*>`)

func TestEveryPageCanBeRead(t *testing.T) {
	for name, read := range pageTemplates {
		if _, err := read(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
