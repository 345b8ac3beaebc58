package wording

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// rendered is a message on the command line, in the web UI and in a mail.
type rendered [3]string

var refusalTime = time.Date(2030, 1, 8, 17, 6, 0, 0, time.UTC)

func (want rendered) check(t *testing.T, name string, render func(Reader) string) {
	t.Helper()
	for _, medium := range []Medium{CommandLine, WebUI, Mail} {
		if got := render(Reader{Medium: medium, Zone: time.FixedZone("CET", 3600), Now: refusalTime}); got != want[medium] {
			t.Errorf("%s, medium %d:\n got %s\nwant %s", name, medium, got, want[medium])
		}
	}
}

// declaredKinds returns the values of the constants of a type in api/cause.go.
func declaredKinds(t *testing.T, typeName string) (kinds []string) {
	t.Helper()
	source, err := os.ReadFile("../cause.go")
	for _, m := range regexp.MustCompile(typeName+` += "(\w+)"`).FindAllSubmatch(source, -1) {
		kinds = append(kinds, string(m[1]))
	}
	if len(kinds) == 0 {
		t.Fatalf("found no constant of type %s (%v)", typeName, err)
	}
	return kinds
}

func TestEachKindOfCauseIsRenderedForEachReader(t *testing.T) {
	unusable := api.UnusableField("home", "8GiB", api.Textf("it is a data volume%s", api.Hint("vcnctl volume resize")))
	cases := map[api.CauseKind]struct {
		text  api.Text
		facts api.Cause
		want  rendered
	}{
		api.CauseField: {unusable.Line(), api.Cause{Field: &unusable}, rendered{
			`home: "8GiB": cannot be used, because it is a data volume (vcnctl volume resize)`,
			FieldLabel("home") + ": “8GiB” does not work. Leave it out, because it is a data volume.",
			FieldLabel("home") + ": “8GiB” does not work. Leave it out, because it is a data volume (vcnctl volume resize)."}},
		api.CauseShortage: {api.Words("10 of 12 workers have no host"),
			api.Cause{Class: "compute", Shortage: &api.Shortage{Wanted: 12, Missing: 10, Each: "1 core"}}, rendered{
				"compute: 10 of 12 workers have no host", "Only 2 of 12 workers are free at that time.", "Only 2 of 12 workers are free at that time."}},
		api.CauseTooLarge: {api.Textf("no host has %s%s", api.Quantity(2<<40), api.Hint("--home")), api.Cause{Class: "storage"}, rendered{
			"storage: no host has 2TiB (--home)", "No host has " + Size(2<<40) + ".", "No host has " + Size(2<<40) + " (--home)."}},
		api.CauseHeld: {api.Textf("h1: short of 2 cores from %s: lab holds it", refusalTime),
			api.Cause{Shortage: &api.Shortage{At: refusalTime, Holders: "lab holds it"}}, rendered{
				"h1: short of 2 cores from 2030-01-08T18:06:00+01:00: lab holds it", "There is no room from 18:06: lab holds it.",
				"There is no room from Tue 8 Jan 2030 18:06 CET: lab holds it."}},
		api.CauseLimit: {api.Textf("the quota is %s cores", api.Number(1200)), api.Cause{Date: "lab-20300108"}, rendered{
			"lab-20300108: the quota is 1200 cores", "The quota is 1,200 cores.", "The quota is 1,200 cores."}},
		api.CauseChanged: {api.Textf("somebody has changed %s", api.Field("slot.end")), api.Cause{}, rendered{
			"somebody has changed --end", "Somebody has changed “" + FieldLabel("slot.end") + "”.", "Somebody has changed “" + FieldLabel("slot.end") + "”."}},
		api.CauseClosed: {api.Textf("the course is closed until %s", refusalTime), api.Cause{}, rendered{
			"the course is closed until 2030-01-08T18:06:00+01:00", "The course is closed until 18:06.", "The course is closed until Tue 8 Jan 2030 18:06 CET."}},
		api.CauseBusy:            {api.Words("a copy is running"), api.Cause{}, rendered{"a copy is running", "A copy is running.", "A copy is running."}},
		api.CauseInterrupted:     {api.Words("it broke off"), api.Cause{}, rendered{"it broke off", "It broke off.", "It broke off."}},
		api.CauseKeySpent:        {api.Words("it is deleted"), api.Cause{}, rendered{"it is deleted", "It is deleted.", "It is deleted."}},
		api.CauseSeriesNameTaken: {api.Words("a series has the name"), api.Cause{}, rendered{"a series has the name", "A series has the name.", "A series has the name."}},
		api.CauseNameTaken: {api.Words("lab-20300108 exists"), api.Cause{Name: "lab-20300108"}, rendered{
			"lab-20300108 exists", "The project has a cluster named lab already.", "The project has a cluster named lab already."}},
		api.CauseWaitlistFull: {api.Textf("the waitlist is full%s", api.Hint("vcnctl policy show")), api.Cause{}, rendered{
			"the waitlist is full (vcnctl policy show)", "The waitlist is full.", "The waitlist is full (vcnctl policy show)."}},
	}
	for _, kind := range declaredKinds(t, "CauseKind") {
		c, ok := cases[api.CauseKind(kind)]
		if !ok {
			t.Errorf("the cause %s has no case", kind)
			continue
		}
		cause := api.NewCause(api.CauseKind(kind), c.text)
		cause.Field, cause.Shortage, cause.Class, cause.Date, cause.Name = c.facts.Field, c.facts.Shortage, c.facts.Class, c.facts.Date, c.facts.Name
		c.want.check(t, kind, func(r Reader) string { return strings.Join(r.Faults(&api.Problem{Causes: []api.Cause{cause}}), "\n") })
	}
}

func TestEachKindOfRemedyIsRenderedForEachReader(t *testing.T) {
	approval := Run("ask for approval", "reserve --ask-approval REASON")
	approval.Kind = api.RemedyApproval
	cases := map[api.RemedyKind]struct {
		step api.Remedy
		want rendered
	}{
		api.RemedyAskOther: {Flag(api.RemedyAskOther, "ask for a start after 2030-01-08T17:06Z", "(vcnctl when)"), rendered{
			"ask for a start after 2030-01-08T18:06+01:00 (vcnctl when)", "Ask for a start after 18:06.", "Ask for a start after Tue 8 Jan 2030 18:06 CET (vcnctl when)"}},
		api.RemedyWaitlist: {Flag(api.RemedyWaitlist, "join the waitlist", "(reserve --wait-for)"), rendered{
			"join the waitlist (reserve --wait-for)", "Join the waitlist.", "Join the waitlist (reserve --wait-for)"}},
		api.RemedyPartial: {Flag(api.RemedyPartial, "book those that fit", "with --partial"), rendered{
			"book those that fit with --partial", "Book those that fit.", "Book those that fit with --partial"}},
		api.RemedyApproval: {approval, rendered{
			"ask for approval: vcnctl reserve --ask-approval REASON", "Ask for approval.", "Ask for approval: vcnctl reserve --ask-approval REASON"}},
		api.RemedyConfirm: {Flag(api.RemedyConfirm, "confirm it", "with --allow-data-loss lab"), rendered{
			"confirm it with --allow-data-loss lab", "Confirm it.", "Confirm it with --allow-data-loss lab"}},
	}
	for _, kind := range declaredKinds(t, "RemedyKind") {
		c, ok := cases[api.RemedyKind(kind)]
		if !ok {
			t.Errorf("the remedy %s has no case", kind)
			continue
		}
		c.want.check(t, kind, func(r Reader) string { return r.Remedy(c.step) })
	}
}

func TestAdviceHasALineForEachRemedyAndDoesNotSplitText(t *testing.T) {
	p := (&api.Problem{Code: api.CodeNoFit}).Advise(Do("ask for less; waiting will not help"), api.Step("or wait%s", api.Hint("--wait-for")))
	if got, want := (Reader{}).Advice(p), "Ask for less; waiting will not help\nOr wait (--wait-for)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	added := *p
	added.Next += "\nSee what is free"
	if got, want := (Reader{}).Advice(&added), "Ask for less; waiting will not help\nOr wait (--wait-for)\nSee what is free"; got != want {
		t.Errorf("with an added line: got %q, want %q", got, want)
	}
	p.Remedies = nil // as in the previous release
	if got, want := (Reader{}).Advice(p), "Ask for less; waiting will not help; or wait (--wait-for)"; got != want {
		t.Errorf("without remedies: got %q, want %q", got, want)
	}
}

func TestReplacedStringWinsOverItsParts(t *testing.T) {
	wrong := api.WrongField("", "", api.Textf("a store%s", api.Hint("vcnctl storage list")))
	p := api.Invalid("no", []api.FieldError{wrong}).Describe(api.Textf("it is full%s", api.Hint("vcnctl status")))
	p.Detail, p.Errors[0].Want = "it is gone", "a host"
	web := Reader{Medium: WebUI}
	if got, want := append(web.Faults(p), web.Headline(p)), []string{"Please give a host.", "It is gone."}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestKeyOfAnUploadedFileIsQuoted(t *testing.T) {
	if got, want := FieldLabel("roll.yaml: files[0].source"), "“files[0].source” in roll.yaml"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
