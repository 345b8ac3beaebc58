package webui

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// reserveAnswer is what the page says of a form before it is sent.
type reserveAnswer struct {
	Want     wanted
	Flaws    []flaw
	OldHomes *oldHomes    // a data volume has the name that the homes would get
	Plan     *api.Plan    // it fits
	Dates    *datesAnswer // of several reservations
	Cost     *api.Cost    // of what fits
	Refused  *api.Problem // it does not fit
	Login    string       // the address that mends an ended login
	Offers   []offerChoice
	Smaller  []smallerChoice
	CanWait  bool         // it may wait for room
	CanAsk   bool         // it may ask for approval
	Namesake *namesake    // a series has the name already
	Memory   api.Quantity // what the frontend should have, if it has too little for its people
	Notes    []string
	Spec     string   // the same as YAML
	Commands []string // that do the same
	sizes    *api.GrownSizes
}

// refuses reports whether the answer says why the form cannot be booked.
func (a *reserveAnswer) refuses() bool {
	return len(a.Flaws) > 0 || a.Refused != nil || a.OldHomes.Open() || a.Dates != nil && a.Dates.Missing > 0
}

// namesake is a series that has the name which the form asks for.
type namesake struct {
	ID   string
	Free string // another name
}

// namesakeOf returns the series of a name, or nil if it cannot be found.
func namesakeOf(ctx context.Context, v *visit, spec api.Spec) *namesake {
	all, _, _ := v.ListCourses(ctx, client.CourseQuery{Find: client.Find{Project: spec.Project}}) // the refusal stands without it
	named := func(name string) int { return slices.IndexFunc(all, func(c api.Course) bool { return c.Name == name }) }
	i := named(spec.Name)
	if i < 0 {
		return nil
	}
	found := &namesake{ID: all[i].ID, Free: spec.Name}
	for n := 2; named(found.Free) >= 0; n++ {
		suffix := "-" + strconv.Itoa(n)
		found.Free = strings.TrimRight(spec.Name[:min(len(spec.Name), api.SeriesNameMax-len(suffix))], "-") + suffix
	}
	return found
}

// flaw is what is wrong with one field of the form.
type flaw struct{ Field, Label, Text string }

// datesAnswer says which of several reservations fit.
type datesAnswer struct {
	All          []api.SeriesDate // by their start; those that do not fit have reasons
	Fit, Missing int
	Why          []string // each reason once
	Skipped      []string // a sentence for each occurrence that does not exist
}

func datesOf(reader wording.Reader, r api.SeriesResult) *datesAnswer {
	d := &datesAnswer{All: slices.Concat(r.Booked, r.Missing), Fit: len(r.Booked), Missing: len(r.Missing)}
	slices.SortStableFunc(d.All, func(a, b api.SeriesDate) int { return a.Start.Compare(b.Start) })
	for _, local := range r.Skipped {
		d.Skipped = append(d.Skipped, wording.SkippedOccurrence(local))
	}
	var causes []api.Cause
	for _, date := range wording.LimitsOnce(r.Missing) {
		causes = append(causes, date.Causes...)
	}
	d.Why = wordsOf(reader, &api.Problem{Causes: causes}).Lines
	return d
}

// offerChoice is an offer that the form can take.
type offerChoice struct {
	Kind    string
	Start   time.Time
	End     time.Time
	Workers int
	Shape   api.NodeShape
	Cost    string
	Take    string // the fields that it changes
}

// waitDays is how long the form lets a reservation wait for room.
const waitDays = 7

// answerReserve answers the form while somebody types.
func (s *Server) answerReserve(w http.ResponseWriter, r *http.Request) {
	write := func(f reserveForm, answer *reserveAnswer) {
		s.write(w, http.StatusOK, "reserve", "live", view{Zone: zoneOf(r), Now: s.cfg.Now(), Body: reserveBody{Form: f, Answer: answer}})
	}
	v, err := s.visitOf(r)
	if err == nil {
		err = s.admit(r, v.share(), func(r *http.Request) error {
			f, _, err := readReserveForm(r)
			if err == nil {
				write(f, askReserve(r.Context(), v, f))
			}
			return err
		})
	}
	switch {
	case lacksLogin(err): // a redirect would put the login into the form
		write(reserveForm{}, &reserveAnswer{Login: reserveForm{firstFields(r)}.loginAddress()})
	case err != nil:
		write(reserveForm{}, &reserveAnswer{Refused: problemOf(err)})
	}
}

// askReserve asks the hosts whether a form fits, and when it would otherwise. Nothing is held or made.
func askReserve(ctx context.Context, v *visit, f reserveForm) *reserveAnswer {
	want := f.read(ctx, v)
	a := &reserveAnswer{Want: want, Flaws: want.flaws(webReader(v.Zone, v.Now), f), Notes: remarks(want.People), Spec: specText(want.Spec), Commands: reserveCommands(f, want)}
	if want.Defaults().Frontend.Memory < want.Course.MemoryNeeded() {
		a.Memory = want.Course.Frontend().Memory
	}
	if len(a.Flaws) > 0 {
		return a
	}
	spec := want.asked()
	var err error
	a.OldHomes, err = oldHomesOf(ctx, v, f, want)
	switch {
	case err != nil:
	case spec.Several():
		var dates api.SeriesResult
		dates, err = v.PlanSeries(ctx, spec, true)
		a.Dates, a.Cost, a.sizes = datesOf(webReader(v.Zone, v.Now), dates), dates.Cost, dates.Sizes
		a.CanAsk = slices.ContainsFunc(dates.Missing, wording.BeyondLimit)
	default:
		var plan api.Plan
		plan, err = v.DryRun(ctx, spec)
		a.Plan, a.Cost, a.sizes = &plan, plan.Cost, plan.Sizes
	}
	if a.Cost != nil && want.NewVolume != nil {
		a.Cost.KeepsHomes = true // the hosts were asked without the volume
	}
	if err == nil {
		return a
	}
	a.Plan, a.Dates = nil, nil
	p := problemOf(err)
	if len(p.Errors) > 0 {
		a.Flaws = f.flawsOf(webReader(v.Zone, v.Now), f.byFields(p.Errors))
		return a
	}
	a.Refused = p
	if p.Kind == api.CauseSeriesNameTaken {
		a.OldHomes, a.Namesake = nil, namesakeOf(ctx, v, spec)
	}
	if p.Code == api.CodeNoFit && !spec.Several() {
		a.Offers, a.CanAsk = askOffers(ctx, v, spec, p), p.Limit != ""
		a.CanWait = !p.WaitsInVain && !fitsSoon(a.Offers, spec.Slot, v)
		if f.Short() != nil {
			a.Smaller = smallerChoices(ctx, v, f, a.Offers)
		}
	}
	return a
}

// fitsSoon reports whether an offer starts within the time to wait. To wait would then book that offer at once.
func fitsSoon(offers []offerChoice, slot api.Slot, v *visit) bool {
	from, err := api.ParseTimeIn(slot.Start, v.Zone)
	if err != nil {
		from = v.Now
	}
	return slices.ContainsFunc(offers, func(o offerChoice) bool { return o.Kind == api.OfferLater && !o.Start.After(from.Add(waitDays*daily)) })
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
		c := offerChoice{Kind: o.Kind, Start: o.Parts[0].Start, End: o.Parts[0].End, Workers: o.Workers, Shape: o.Shape, Cost: briefCost(o.Cost)}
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

// flaws returns what is wrong with a form, by its fields.
func (w wanted) flaws(reader wording.Reader, f reserveForm) []flaw {
	errs := slices.Clone(w.Errs)
	more := w.Defaults().Validate()
	if w.NewVolume != nil && w.Name != "" {
		for _, e := range w.NewVolume.Validate() {
			if e.Field == "size" {
				more = append(more, e.At("home"))
			}
		}
	}
	for _, e := range f.byFields(more) {
		if !slices.ContainsFunc(w.Errs, func(had api.FieldError) bool { return had.Field == e.Field }) {
			errs = append(errs, e)
		}
	}
	return f.flawsOf(reader, errs)
}

// byFields names the fields of the form that wrong fields of a request came from.
func (f reserveForm) byFields(errs []api.FieldError) []api.FieldError {
	out := api.Short(errs)
	for i := range out {
		if out[i].Field = fieldOfPath(out[i].Field); f.Course() {
			out[i].Field = f.courseField(out[i].Field)
		}
	}
	return out
}

// flawsOf words what is wrong with fields of the form, each field's faults together.
func (f reserveForm) flawsOf(reader wording.Reader, errs []api.FieldError) (out []flaw) {
	var fields []string
	byField := map[string][]api.FieldError{}
	for _, e := range errs {
		if byField[e.Field] == nil {
			fields = append(fields, e.Field)
		}
		byField[e.Field] = append(byField[e.Field], e.At(""))
	}
	for _, field := range fields {
		for _, line := range wordsOf(reader, &api.Problem{Errors: byField[field]}).Lines {
			out = append(out, flaw{field, f.Label(field), line})
		}
	}
	return out
}

// Input returns a field of the form.
func (b reserveBody) Input(kind, name, hint string) formInput {
	in := formInput{Name: name, Label: b.Form.Label(name), Type: kind, Value: b.Form.Get(name), Hint: hint, Flaw: b.flaw(name)}
	if slices.Contains([]string{"project", "for", "devices", "volumes"}, name) {
		in.List = "l-" + name
	}
	if kind == "rates" {
		return b.Form.withRateParts(in)
	}
	if kind == "datetime-local" && b.visit != nil {
		if t, err := api.ParseTimeIn(in.Value, b.visit.Zone); err == nil {
			in.Value = strings.TrimSuffix(t.In(b.visit.Zone).Format("2006-01-02T15:04:05"), ":00")
		}
	}
	return in
}

// flaw returns the first thing that is wrong with a field.
func (b reserveBody) flaw(field string) string {
	if b.Answer != nil {
		if i := slices.IndexFunc(b.Answer.Flaws, func(f flaw) bool { return f.Field == field }); i >= 0 {
			return b.Answer.Flaws[i].Text
		}
	}
	return ""
}

// Flawed is true if one of the fields is wrong.
func (b reserveBody) Flawed(fields ...string) bool {
	return slices.ContainsFunc(fields, func(name string) bool { return b.flaw(name) != "" })
}

// Sentence returns a note on the list as a sentence.
func (*reserveAnswer) Sentence(note string) string { return wording.Sentence(note) }

// Nodes returns the specification with its defaults, and with the sizes that the hosts have planned.
func (a *reserveAnswer) Nodes() api.Spec { return a.Want.WithSizes(a.sizes) }

// WaitDays returns how long the reservation would wait.
func (*reserveAnswer) WaitDays() int { return waitDays }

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
