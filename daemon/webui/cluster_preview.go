package webui

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

const (
	// A form with previewField changes nothing. It gets a page that says what would happen and what that costs, whose
	// button sends the same form without the field.
	previewField = "preview"
	// dataLossField has the name of the cluster, typed on that page.
	dataLossField = "allowDataLoss"
)

// changePreview is that page. It is an error, because it ends the form's work as a refusal does.
type changePreview struct {
	api.ChangePlan
	Dates []datePreview // of a series; nil for one cluster
	Form  url.Values    // to send again
	Back  string
}

func (*changePreview) Error() string { return "the change is not confirmed" }

// Label names a field of the specification for people.
func (*changePreview) Label(field string) string { return wording.Capital(wording.FieldLabel(field)) }

// datePreview is what a change does to one date of a series.
type datePreview struct {
	Day      string
	Hours    string // after the change
	WasHours string // empty if they stay
	Fields   []api.FieldChange
	More     int // fields that are left out
	Notes    []string
}

// Stays reports whether nothing of the date changes.
func (d datePreview) Stays() bool { return d.WasHours == "" && len(d.Fields) == 0 }

// Changing counts the dates that change.
func (p *changePreview) Changing() int {
	return len(slices.DeleteFunc(slices.Clone(p.Dates), datePreview.Stays))
}

// changeDates makes a change of one cluster, and of the dates that follow it if the form says so. The hosts decide what it
// means for these. For a form with previewField it returns a *changePreview instead.
func changeDates(ctx context.Context, v *visit, c api.Reservation, form url.Values, ch api.Change) (err error) {
	switch following := c.Series != "" && form.Get(datesField) == datesFollowing; {
	case form.Has(previewField):
		var preview *changePreview
		if preview, err = planDates(ctx, v, c, following, ch); err == nil {
			return preview
		}
	case following:
		_, err = v.ChangeSeries(ctx, c.Series, c.ID, ch, false)
	default:
		_, err = v.Change(ctx, c.ID, ch, form.Get(dataLossField))
	}
	return err
}

// planDates says what changeDates would do.
func planDates(ctx context.Context, v *visit, c api.Reservation, following bool, ch api.Change) (*changePreview, error) {
	if !following {
		plan, err := v.PlanChange(ctx, c.ID, ch, "")
		return &changePreview{ChangePlan: plan}, err
	}
	all, err := v.ChangeSeries(ctx, c.Series, c.ID, ch, true)
	if err != nil {
		return nil, err
	}
	if len(all.Missing) > 0 || len(all.Booked) == 0 {
		var days []string
		var causes []api.Cause
		for _, d := range all.Missing {
			days, causes = append(days, courseDay(d.Start, v.Zone, v.Now)), append(causes, d.Causes...)
		}
		return nil, &api.Problem{Status: http.StatusConflict, Detail: "This does not fit on " + strings.Join(days, ", ") + ".", Causes: causes}
	}
	p := &changePreview{ChangePlan: api.ChangePlan{Name: c.Name, Start: all.Booked[0].Start, End: all.Booked[0].End, Cost: all.Cost}}
	for _, d := range all.Booked {
		p.Dates = append(p.Dates, datePreviewOf(d, v))
	}
	return p, nil
}

func datePreviewOf(d api.SeriesDate, v *visit) datePreview {
	now := api.CourseDate{Start: d.Start, End: d.End}
	out, was := datePreview{Day: courseDay(d.Start, v.Zone, v.Now), Hours: courseHours(now, v.Zone), More: d.MoreChanges, Notes: d.Reasons}, now
	for _, f := range d.Changes {
		switch t, _ := time.Parse(time.RFC3339, f.From); f.Field {
		case "start":
			was.Start = t
		case "end":
			was.End = t
		default:
			out.Fields = append(out.Fields, f)
		}
	}
	if was != now {
		out.WasHours = courseHours(was, v.Zone)
	}
	return out
}

// showPreview shows the preview that a form has ended with, and reports whether it has.
func (s *Server) showPreview(w http.ResponseWriter, r *http.Request, v *visit, ended error, back string) bool {
	p, ok := errors.AsType[*changePreview](ended)
	if ok {
		p.Form, p.Back = maps.Clone(r.PostForm), back
		p.Form.Del(previewField)
		s.render(w, http.StatusOK, "cluster-preview", view{Title: "Change " + p.Name + "?", Section: "clusters", Who: v, Zone: v.Zone, Body: p})
	}
	return ok
}
