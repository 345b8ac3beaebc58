package webui

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/people"
)

// reserveAnswer is what the page says of a form before it is sent.
type reserveAnswer struct {
	Flaws    []api.FieldError // by fields of the form
	NoKey    bool
	Plan     *api.Plan         // it fits
	Dates    *api.SeriesResult // of several reservations
	Each     bool              // they are of several people, and not of several dates
	Refused  *api.Problem      // it does not fit
	Offers   []offerChoice
	CanWait  bool // it may wait for room
	CanAsk   bool // it may ask for approval
	People   []people.Person
	Codes    int // how many of them get a one-time code
	Notes    []string
	Spec     string // the same as YAML
	Command  string // the same as a command
	ListNote bool   // the command reads the list of people from a file
}

// WithoutKey says how somebody of the list who has no key gets in.
func (*reserveAnswer) WithoutKey(p people.Person) string {
	if p.Place == people.Keyless {
		return "gets a code"
	}
	return placed{p}.What()
}

// offerChoice is an offer that the form can take.
type offerChoice struct {
	Kind    string
	Start   time.Time
	End     time.Time
	Workers int
	Shape   api.NodeShape
	Take    string // the fields that it changes
}

// standIn is a key that nobody has. Hosts say whether a cluster fits only of a whole specification,
// and people want to know before they have found their key.
const standIn = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA nobody"

// answerReserve answers the form while somebody types.
func (s *Server) answerReserve(w http.ResponseWriter, r *http.Request) {
	v, err := s.visitOf(r)
	var f reserveForm
	var answer *reserveAnswer
	if err == nil {
		f, _, err = readReserveForm(r)
	}
	if err == nil {
		answer = askReserve(r.Context(), v, f)
	} else {
		// A redirect would put the login into the form.
		p := problemOf(err)
		if errors.Is(err, errNotLoggedIn) || p.Status == http.StatusUnauthorized {
			p = &api.Problem{Detail: "You are logged out.", Next: "Log in again in another tab. What you have typed here stays."}
		}
		answer = &reserveAnswer{Refused: p}
		v = &visit{Zone: zoneOf(r), Now: s.cfg.Now()}
	}
	s.write(w, http.StatusOK, "reserve", "live", view{Who: v, Zone: v.Zone, Now: v.Now, Body: reserveBody{Form: f, Answer: answer}})
}

// askReserve asks the hosts whether a form fits, and when it would otherwise. Nothing is held.
func askReserve(ctx context.Context, v *visit, f reserveForm) *reserveAnswer {
	want := f.read(ctx, v)
	a := &reserveAnswer{Flaws: want.flaws(false), NoKey: want.NoKey, Each: len(want.Each) > 0,
		People: want.People.People, Notes: remarks(want.People), Codes: len(want.Codes), ListNote: len(want.People.People) > 0}
	a.Spec, a.Command = specText(want.Spec), reserveCommand(want, f.Any("partial"))
	if len(a.Flaws) > 0 {
		return a
	}
	spec := want.asked()
	var err error
	if spec.Several() {
		var dates api.SeriesResult
		dates, err = v.PlanSeries(ctx, spec, true)
		for i := range dates.Missing {
			dates.Missing[i].Reasons = v.localTimes(dates.Missing[i].Reasons)
		}
		a.Dates = &dates
	} else {
		var plan api.Plan
		plan, err = v.DryRun(ctx, spec)
		a.Plan = &plan
	}
	if err == nil {
		return a
	}
	a.Plan, a.Dates = nil, nil
	p := problemOf(err)
	if len(p.Errors) > 0 {
		a.Flaws = flawsOf(p.Errors)
		return a
	}
	refused := *p
	refused.Reasons = v.localTimes(p.Reasons)
	a.Refused = &refused
	if p.Code == api.CodeNoFit && !spec.Several() {
		a.Offers, a.CanWait = askOffers(ctx, v, spec, p), true
		a.CanAsk = p.Limit != "" && len(want.Codes) == 0
	}
	return a
}

// askOffers returns what would fit instead: later, with fewer workers, or for a shorter time.
func askOffers(ctx context.Context, v *visit, spec api.Spec, refused *api.Problem) []offerChoice {
	req := api.OfferRequest{Spec: spec, WorkersMin: 1, Hold: "0s"}
	if length, err := api.ParseDuration(spec.Slot.For); err == nil {
		req.LengthMin = api.FormatDuration(max(length/4, api.SlotLengthMin).Truncate(time.Minute))
	}
	list, err := v.Offers(ctx, req)
	offers := slices.Concat(list.Items, list.Nearest)
	if err != nil {
		offers = refused.Nearest
	}
	var out []offerChoice
	for _, o := range offers {
		if len(o.Parts) != 1 {
			continue
		}
		c := offerChoice{Kind: o.Kind, Start: o.Parts[0].Start, End: o.Parts[0].End, Workers: o.Workers, Shape: o.Shape}
		take := url.Values{}
		switch o.Kind {
		case api.OfferFewer:
			take.Set("workers", strconv.Itoa(o.Workers))
		case api.OfferShorter:
			take.Set("for", api.FormatDuration(c.End.Sub(c.Start)))
		default:
			take.Set("start", c.Start.UTC().Format(time.RFC3339))
		}
		c.Take = take.Encode()
		out = append(out, c)
	}
	return out
}

// asked returns the specification that hosts are asked about. Without a key it has a stand-in.
func (w wanted) asked() api.Spec {
	s := w.Spec
	if w.NoKey {
		s.Users = slices.Clone(s.Users)
		s.Users[0].Keys = []string{standIn}
	}
	return s
}

// flaws returns what is wrong with a form, by its fields. A key that is missing is wrong only in a
// form that is sent.
func (w wanted) flaws(sent bool) []api.FieldError {
	flaws := slices.Clone(w.Errs)
	if w.NoKey && sent {
		flaws = append(flaws, api.FieldError{Field: "key", Want: "the text of ~/.ssh/id_ed25519.pub on your computer: there are no passwords"})
	}
	for _, e := range flawsOf(w.asked().Defaults().Validate()) {
		if !slices.ContainsFunc(flaws, func(had api.FieldError) bool { return had.Field == e.Field }) {
			flaws = append(flaws, e)
		}
	}
	return flaws
}

// flawsOf names the fields of the form that wrong fields of a request came from.
func flawsOf(errs []api.FieldError) []api.FieldError {
	out := api.Short(errs)
	for i := range out {
		out[i].Field = fieldOfPath(out[i].Field)
	}
	return out
}

// localTimes writes the times in texts as the rest of the page does.
func (v *visit) localTimes(texts []string) []string {
	out := make([]string, len(texts))
	for i, text := range texts {
		out[i] = say(text, v.Zone, v.Now)
	}
	return out
}

// formInput is what the page needs to show one field.
type formInput struct {
	Name, Label, Type, Value, Hint, Flaw string
	List                                 string // of values to choose from
}

// Input returns a field of the form.
func (b reserveBody) Input(kind, name, hint string) formInput {
	in := formInput{Name: name, Label: b.Form.Label(name), Type: kind, Value: b.Form.Get(name), Hint: hint, Flaw: b.flaws[name]}
	if name == "project" || name == "for" {
		in.List = "l-" + name
	}
	if kind == "datetime-local" && b.visit != nil {
		if t, err := api.ParseTimeIn(in.Value, b.visit.Zone); err == nil {
			in.Value = strings.TrimSuffix(t.In(b.visit.Zone).Format("2006-01-02T15:04:05"), ":00")
		}
	}
	return in
}

// Flawed is true if one of the fields is wrong.
func (b reserveBody) Flawed(fields ...string) bool {
	return slices.ContainsFunc(fields, func(name string) bool { return b.flaws[name] != "" })
}

// Software returns the rolls that can be chosen, and those that were chosen in any case.
func (b reserveBody) Software() []api.Roll {
	list := slices.Clone(b.Rolls)
	for _, name := range b.Form.Values["rolls"] {
		if !slices.ContainsFunc(list, func(r api.Roll) bool { return r.Name == name }) {
			list = append(list, api.Roll{Name: name})
		}
	}
	slices.SortFunc(list, func(x, y api.Roll) int { return cmp.Compare(x.Name, y.Name) })
	return slices.CompactFunc(list, func(x, y api.Roll) bool { return x.Name == y.Name })
}

// repetition is one way to repeat a slot.
type repetition struct{ Rule, Text string }

// Repeats returns the ways to choose from, and the one that the form has in any case.
func (b reserveBody) Repeats() []repetition {
	list := []repetition{{"", "once"}, {"FREQ=DAILY", "every day"}, {"FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR", "Monday to Friday"},
		{"FREQ=WEEKLY", "every week"}, {"FREQ=WEEKLY;INTERVAL=2", "every second week"}, {"FREQ=MONTHLY", "every month"}}
	if rule := b.Form.text("repeat"); !slices.ContainsFunc(list, func(r repetition) bool { return r.Rule == rule }) {
		list = append(list, repetition{rule, rule})
	}
	return list
}
