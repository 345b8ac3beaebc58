package webui

import (
	"context"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/client"
)

// settingsBody is the form for all changes that the page of a cluster has no form for.
type settingsBody struct {
	Cluster  api.Reservation
	Sections []settingsSection
	Was      url.Values
	Typed    url.Values
	Rolls    []api.Roll // that there are
	Which    whichDates
	Problem  *api.Problem
}

// Input returns a field with what was typed into it, or else with its present value.
func (b settingsBody) Input(field setting) formInput {
	return reserveForm{b.Typed}.show(field.formInput)
}

// Software returns the rolls to choose from.
func (b settingsBody) Software() software {
	form := reserveForm{b.Was}
	if b.Typed.Has("rolls") {
		form = reserveForm{b.Typed}
	}
	return softwareOf(b.Rolls, form.words("rolls"))
}

// clusterSettings shows the form, and takes it.
func (s *Server) clusterSettings(w http.ResponseWriter, r *http.Request, v *visit) error {
	if err := r.ParseForm(); err != nil {
		return api.Invalid("the form cannot be read: "+err.Error(), nil)
	}
	b, sent := settingsBody{Typed: url.Values{datesField: r.Form[datesField]}}, r.Method == http.MethodPost
	if sent {
		b.Typed = r.PostForm
	}
	err := client.Update(r.Context(), func(ctx context.Context) error {
		if err := b.load(ctx, v, r.PathValue("id")); err != nil || !sent {
			return err
		}
		return b.save(ctx, v)
	})
	switch page := "/clusters/" + b.Cluster.ID; {
	case b.Sections == nil:
		return err
	case s.showPreview(w, r, v, err, page):
		return nil
	case err != nil:
		b.Problem = problemOf(err)
	case sent:
		leadBack(w, r, "changed", page)
		return nil
	}
	b.Rolls, _ = v.ListRolls(r.Context()) // what was typed matters more
	if b.Which, err = askWhichDates(r.Context(), v, b.Cluster, b.Typed); err != nil {
		return err
	}
	return s.showCourseForm(w, v, "cluster-settings", "Settings of "+b.Cluster.Name, b.Problem, b)
}

func (b *settingsBody) load(ctx context.Context, v *visit, ref string) (err error) {
	if b.Cluster, _, err = v.Reservation(ctx, ref, 0, 0); err != nil {
		return err
	}
	if !b.Cluster.May.Change {
		return ownedCluster(b.Cluster).refusal(v)
	}
	b.Sections, b.Was = settingsOf(b.Cluster), url.Values{}
	for _, section := range b.Sections {
		for _, field := range section.Fields {
			b.Was.Set(field.Name, field.Value)
		}
	}
	return nil
}

// joinControls makes one text of each field that has several controls, so that it can be compared with its old value.
func (b *settingsBody) joinControls() {
	form := reserveForm{b.Typed}
	for _, section := range b.Sections {
		for _, field := range section.Fields {
			switch {
			case field.Type == "rates":
				form.joinRates(field.Name)
			case field.Type == "packages" && b.Typed.Has(field.Name):
				form.Set(field.Name, strings.ToLower(strings.Join(form.words(field.Name), " ")))
			case field.Type == "rolls" && b.Typed.Has(field.Name):
				form.Set(field.Name, rollsText(form.words(field.Name)))
			}
		}
	}
}

// rollsText writes rolls in an order that does not depend on that of their check boxes.
func rollsText(rolls []string) string { return strings.Join(slices.Sorted(slices.Values(rolls)), " ") }

// save changes the fields that differ. One that the form lacks stays.
func (b *settingsBody) save(ctx context.Context, v *visit) error {
	b.joinControls()
	if err := keepUntouched(b.Typed, b.Was); err != nil {
		return err
	}
	var ch api.Change
	for _, section := range b.Sections {
		for _, field := range section.Fields {
			form := &formReader{reserveForm: reserveForm{b.Typed}}
			if b.Typed.Has(field.Name) && form.text(field.Name) != field.Value {
				field.set(form, field.Name, &ch)
			}
			if len(form.errs) > 0 {
				form.errs[0].Field = section.Title + ", " + field.Label
				return api.Invalid("", form.errs)
			}
		}
	}
	if reflect.ValueOf(ch).IsZero() {
		return api.Invalid("These are the settings that it has already.", nil)
	}
	return changeDates(ctx, v, b.Cluster, b.Typed, ch)
}
