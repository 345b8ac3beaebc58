package control

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// When a host goes, each date of a series that is booked on it lacks resources, mostly for a moment. People get one mail
// for a series, and none if the leader has found other hosts at once. Webhooks get every event.

const (
	lacksResources = "reservation." + model.CondMissing
	hasResources   = lacksResources + ".cleared"
	hasOtherHosts  = "reservation." + model.CondChanged
	// lackSettles is how long the leader has to find other hosts, before owners are told.
	lackSettles = 20 * time.Second
)

// awaitsReseating reports whether the first lack of resources among some events is too young for its mail.
func awaitsReseating(v *fsm.View, events []model.Event, now time.Time) bool {
	for _, e := range events {
		if r := wanted(v, e); e.Kind == lacksResources && r != nil && r.Spec.Notify.Mail != "" {
			return now.Sub(e.Time).Abs() < lackSettles
		}
	}
	return false
}

// spareMails takes the address out of the messages about resources that need no mail, and drops those without a receiver.
func spareMails(v *fsm.View, all []Telling) []Telling {
	lacked := map[string]int{} // by reservation: index of the message that says so
	for i, m := range all {
		if k, ok := lacked[m.Reservation]; ok && m.Kind == hasResources {
			all[k].Mail, all[i].Mail = "", ""
			delete(lacked, m.Reservation)
		} else if m.Kind == lacksResources {
			lacked[m.Reservation] = i
		}
	}
	type subject struct{ series, kind, mail string }
	mailed := map[subject]bool{}
	for i := range all {
		m := &all[i]
		if m.Mail == "" || !slices.Contains([]string{lacksResources, hasResources, hasOtherHosts}, m.Kind) {
			continue
		}
		if r, _ := v.Reservation(m.Reservation); r.Series != "" {
			about := subject{r.Series, m.Kind, m.Mail}
			if mailed[about] || !speakForSeries(v, m, &r) {
				m.Mail = ""
				continue
			}
			mailed[about] = true
		}
	}
	return slices.DeleteFunc(all, func(m Telling) bool { return m.Mail == "" && m.Webhook == "" })
}

// lackingDates returns the conditions of the other dates of a series that lack resources.
func lackingDates(v *fsm.View, date *model.Reservation) (out []api.Condition) {
	for r := range v.EachReservation() {
		if r.Series != date.Series || r.ID == date.ID || r.State != api.StateBooked {
			continue
		}
		if i := slices.IndexFunc(r.Conditions, func(c api.Condition) bool { return c.Type == model.CondMissing }); i >= 0 {
			out = append(out, r.Conditions[i])
		}
	}
	return out
}

// speakForSeries makes a message about a date that of its whole series. It returns false if the message is not about the
// first date that lacks resources, or not about the last that has them again.
func speakForSeries(v *fsm.View, m *Telling, date *model.Reservation) bool {
	if m.Kind == hasOtherHosts {
		m.Text += "\nOther dates of its series may have moved with it. Their times stay."
		return true
	}
	others := lackingDates(v, date)
	if m.Kind == hasResources {
		if len(others) == 0 {
			m.Text += "\nNo other date of its series lacks any."
		}
		return len(others) == 0
	}
	if slices.ContainsFunc(others, func(c api.Condition) bool { return c.Since.Before(m.Time) }) {
		return false
	}
	if len(others) > 0 {
		m.Text += fmt.Sprintf("\nIn all, %d dates of its series lack resources. You get no mail for the others.", len(others)+1)
	}
	return true
}
