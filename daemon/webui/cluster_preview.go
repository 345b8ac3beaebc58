package webui

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strings"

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
	Dates int        // of a series that change; 0 for one cluster
	Form  url.Values // to send again
	Back  string
}

func (*changePreview) Error() string { return "the change is not confirmed" }

// Label names a field of the specification for people.
func (*changePreview) Label(field string) string { return wording.Capital(wording.FieldLabel(field)) }

// planDates says what changeDates would do.
func planDates(ctx context.Context, v *visit, c api.Reservation, following bool, ch api.Change) (*changePreview, error) {
	plan, err := v.PlanChange(ctx, c.ID, ch, "")
	if !following {
		return &changePreview{ChangePlan: plan}, err
	}
	if ch, err = changeOfDates(c, ch, v.Zone); err != nil { // the dates that follow may have been in the way of the first plan
		return nil, err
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
	plan.Name, plan.Start, plan.End, plan.Cost = c.Name, all.Booked[0].Start, all.Booked[0].End, all.Cost
	return &changePreview{ChangePlan: plan, Dates: len(all.Booked)}, nil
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
