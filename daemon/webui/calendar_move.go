package webui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// moveBody is the form with which a booking is moved, stretched or shortened. Its preview and its
// button take the same fields.
type moveBody struct {
	api.Reservation
	Heading, When    string
	NewStart, NewEnd string // as typed
	CanMove          bool   // it has not begun
	Which            whichDates
	Back             string // the page that shows the result
	Fits             string // the new time in words, if it is possible
	Notes            []api.Text
	Dates            []datePreview
	Cost             *api.Cost
	Problem          *api.Problem
	Command          string
}

// showMove shows the form, or only its preview. The address may have new times.
func (s *Server) showMove(w http.ResponseWriter, r *http.Request, v *visit) error {
	b, ch, err := moveOf(r, v, r.URL.Query())
	if err != nil {
		return err
	}
	if ch.Start != nil || ch.End != nil {
		if err := b.preview(r.Context(), v, ch); err != nil {
			b.Problem = withoutWaitlist(problemOf(err))
		}
	}
	if r.Header.Get("HX-Request") != "" {
		s.write(w, http.StatusOK, "calendar-move", "move-preview", view{Who: v, Zone: v.Zone, Now: v.Now, Body: b})
		return nil
	}
	s.renderMove(w, v, b)
	return nil
}

// move gives a booking the times of the form.
func (s *Server) move(w http.ResponseWriter, r *http.Request, v *visit) error {
	if err := r.ParseForm(); err != nil {
		return api.Invalid("the form cannot be read: "+err.Error(), nil)
	}
	b, ch, err := moveOf(r, v, r.PostForm)
	if err != nil {
		return err
	}
	if ch.Start == nil && ch.End == nil {
		http.Redirect(w, r, b.Back, http.StatusSeeOther)
	} else if err := changeDates(r.Context(), v, b.Reservation, r.PostForm, ch); err != nil {
		b.Problem = withoutWaitlist(problemOf(err))
		s.renderMove(w, v, b)
	} else {
		leadBack(w, r, "time", b.Back)
	}
	return nil
}

// withoutWaitlist returns a refusal without the advice to wait, because only a new booking can.
func withoutWaitlist(p *api.Problem) *api.Problem {
	return new(*p).Advise(slices.DeleteFunc(slices.Clone(p.Steps()), func(step api.Remedy) bool { return step.Kind == api.RemedyWaitlist })...)
}

func (s *Server) renderMove(w http.ResponseWriter, v *visit, b moveBody) {
	status := http.StatusOK
	if b.Problem != nil {
		status = cmp.Or(b.Problem.Status, http.StatusUnprocessableEntity)
	}
	s.render(w, status, "calendar-move", view{Title: b.Heading, Section: "calendar", Who: v, Zone: v.Zone, Body: b})
}

// moveOf reads the form, and returns the change that it asks for. A start without an end keeps the length.
func moveOf(r *http.Request, v *visit, typed url.Values) (b moveBody, ch api.Change, err error) {
	had, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
	if err != nil {
		return b, ch, err
	}
	if !had.May.Change {
		return b, ch, ownedCluster(had).refusal(v)
	}
	start, end := had.Start.In(v.Zone).Format(typedTime), had.End.In(v.Zone).Format(typedTime)
	b = moveBody{Reservation: had, Heading: cmp.Or(had.Spec.Title, had.Name), When: slotText(had.Start, had.End, v), CanMove: moves(had.State),
		NewStart: cmp.Or(localTime(typed.Get("start"), v.Zone), start), NewEnd: cmp.Or(localTime(typed.Get("end"), v.Zone), end),
		Back: localPath(cmp.Or(typed.Get("back"), "/clusters/"+had.ID))}
	if b.NewStart != start {
		ch.Start = absolute(b.NewStart, v.Zone)
		if t, err := api.ParseTimeIn(b.NewStart, v.Zone); err == nil && typed.Get("end") == "" {
			b.NewEnd = t.Add(had.End.Sub(had.Start)).In(v.Zone).Format(typedTime)
		}
	}
	if ch.Start == nil && b.NewEnd != end || ch.Start != nil && !b.keepsLength(v.Zone) {
		ch.End = absolute(b.NewEnd, v.Zone)
	}
	b.Which, err = askWhichDates(r.Context(), v, had, typed)
	return b, ch, err
}

// keepsLength reports whether the new start and end only move the slot. The dates that follow then keep their own lengths.
func (b moveBody) keepsLength(zone *time.Location) bool {
	start, err1 := api.ParseTimeIn(b.NewStart, zone)
	end, err2 := api.ParseTimeIn(b.NewEnd, zone)
	return err1 == nil && err2 == nil && end.Sub(start) == b.End.Sub(b.Start)
}

// askWhichDates returns the question about the dates that follow a cluster, with the answer of a form.
func askWhichDates(ctx context.Context, v *visit, c api.Reservation, typed url.Values) (whichDates, error) {
	if c.Series == "" {
		return whichDates{}, nil
	}
	course, err := v.Course(ctx, c.ID)
	which := whichDatesOf(course, c.ID, v)
	which.Following = which.All != "" && typed.Get(datesField) == datesFollowing
	return which, err
}

// preview says what a change would do.
func (b *moveBody) preview(ctx context.Context, v *visit, ch api.Change) error {
	plan, err := planDates(ctx, v, b.Reservation, b.Which.Following, ch)
	if err != nil {
		return err
	}
	words := []string{"vcnctl", "change", b.Name}
	if b.Which.Following {
		b.Dates = plan.Dates
		words = []string{"vcnctl", "series", "change", b.Series, "--from", b.Name}
	}
	b.Cost = plan.Cost
	b.Fits = slotText(plan.Start, plan.End, v) + " (" + wording.Span(plan.End.Sub(plan.Start)) + ")"
	for _, f := range plan.Fields {
		if f.Note != "" {
			b.Notes = append(b.Notes, api.TextOf(f.Note, f.NoteParts))
		}
	}
	flag := func(name string, value *string) {
		if value != nil {
			words = append(words, name, *value)
		}
	}
	flag("--start", ch.Start)
	flag("--end", ch.End)
	b.Command = command(words...)
	return nil
}

// moves is true of reservations whose start can still change.
func moves(s api.State) bool { return s == api.StateBooked || s == api.StateWaitlisted }

// localTime writes a time as browsers want it back in a form. What is no time stays as it is.
func localTime(text string, zone *time.Location) string {
	if t, err := api.ParseTimeIn(text, zone); err == nil {
		return t.In(zone).Format(typedTime)
	}
	return text
}

// absolute writes a local time with its offset. A change has no field for a zone. What is no time
// stays as it is, and the API says what is wrong with it.
func absolute(text string, zone *time.Location) *string {
	if t, err := api.ParseTimeIn(text, zone); err == nil {
		text = t.Format(time.RFC3339)
	}
	return &text
}
