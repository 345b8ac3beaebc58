package webui

import (
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

// moveBody is the page on which a reservation is moved, stretched or shortened.
type moveBody struct {
	api.Reservation
	NewStart, NewEnd string // as typed
	Follows          string // the end in the form, if it follows the start
	CanMove          bool   // it has not begun
	Plan             *api.ChangePlan
	Problem          *api.Problem
	Reasons          []string
	Until            *time.Time // the longest end that is possible
	Command          string
}

// showMove shows when a reservation is. Its address may have new times, which are previewed then.
func (s *Server) showMove(w http.ResponseWriter, r *http.Request, v *visit) error {
	return s.moveTo(w, r, v, r.URL.Query(), false)
}

// move changes a reservation, after its preview.
func (s *Server) move(w http.ResponseWriter, r *http.Request, v *visit) error {
	if err := r.ParseForm(); err != nil {
		return err
	}
	return s.moveTo(w, r, v, r.PostForm, true)
}

func (s *Server) moveTo(w http.ResponseWriter, r *http.Request, v *visit, typed url.Values, do bool) error {
	had, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
	if err != nil {
		return err
	}
	if !v.Acts(had.Project) {
		return forMembers()
	}
	b := moveBody{Reservation: had, CanMove: moves(had.State),
		NewStart: had.Start.In(v.Zone).Format(typedTime), NewEnd: had.End.In(v.Zone).Format(typedTime)}
	start, end := localTime(typed.Get("start"), v.Zone), localTime(typed.Get("end"), v.Zone)
	ch := api.Change{}
	if start != "" && start != b.NewStart {
		ch.Start = absolute(start, v.Zone)
		b.NewStart = start
	}
	// An end that nobody has typed follows the start.
	follows := end == "" || end == typed.Get("follows")
	if !follows && (end != b.NewEnd || ch.Start != nil) {
		ch.End = absolute(end, v.Zone)
		b.NewEnd = end
	}
	if ch.End == nil {
		b.Follows = b.NewEnd
	}
	if ch.Start == nil && ch.End == nil {
		return s.show(w, v, "calendar-move", had.Name, "calendar", b)
	}
	words := []string{"vcnctl", "change", had.Name}
	if ch.Start != nil {
		words = append(words, "--start", *ch.Start)
	}
	if ch.End != nil {
		words = append(words, "--end", *ch.End)
	}
	b.Command = command(words...)
	if do {
		if _, err = v.Change(r.Context(), had.ID, ch, ""); err == nil {
			http.Redirect(w, r, "/calendar/"+url.PathEscape(had.ID), http.StatusSeeOther)
			return nil
		}
	} else {
		var plan api.ChangePlan
		if plan, err = v.PlanChange(r.Context(), had.ID, ch); err == nil {
			b.Plan = &plan
			b.NewEnd = plan.End.In(v.Zone).Format(typedTime)
			if ch.End == nil {
				b.Follows = b.NewEnd
			}
		}
	}
	status := http.StatusOK
	if err != nil {
		b.Problem = problemOf(err)
		status = b.Problem.Status
		b.Reasons = v.localTimes(b.Problem.Reasons)
		if t, err := api.ParseTime(b.Problem.Until); err == nil {
			b.Until = &t
		}
	}
	s.render(w, status, "calendar-move", view{Title: had.Name, Section: "calendar", Who: v, Zone: v.Zone, Body: b})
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
