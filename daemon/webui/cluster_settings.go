package webui

import (
	"context"
	"net/http"
	"net/url"
	"reflect"
	"slices"

	"vcn/api"
	"vcn/api/client"
)

// settingsBody is the form for all changes that the page of a cluster has no form for.
type settingsBody struct {
	Cluster  api.Reservation
	Sections []settingsSection
	Was      url.Values
	Typed    url.Values
	Rolls    []string // that there are
	Which    whichDates
	Problem  *api.Problem
}

// Value returns what a field shows.
func (b settingsBody) Value(field string) string {
	if b.Typed.Has(field) {
		return b.Typed.Get(field)
	}
	return b.Was.Get(field)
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
	rolls, _ := v.ListRolls(r.Context()) // what was typed matters more
	for _, roll := range rolls {
		b.Rolls = append(b.Rolls, roll.Name)
	}
	b.Rolls = slices.Compact(b.Rolls)
	if b.Which, err = askWhichDates(r.Context(), v, b.Cluster, b.Typed); err != nil {
		return err
	}
	return s.showCourseForm(w, v, "cluster-settings", "Settings of "+b.Cluster.Name, b.Problem, b)
}

func (b *settingsBody) load(ctx context.Context, v *visit, ref string) (err error) {
	if b.Cluster, _, err = v.Reservation(ctx, ref, 0, 0); err != nil {
		return err
	}
	if !v.Controls(b.Cluster) {
		return v.forControllers(b.Cluster)
	}
	b.Sections, b.Was = settingsOf(b.Cluster), url.Values{}
	for _, section := range b.Sections {
		for _, field := range section.Fields {
			b.Was.Set(field.Name, field.now)
		}
	}
	return nil
}

// save changes the fields that differ. One that the form lacks stays.
func (b *settingsBody) save(ctx context.Context, v *visit) error {
	if err := keepUntouched(b.Typed, b.Was); err != nil {
		return err
	}
	var ch api.Change
	for _, section := range b.Sections {
		for _, field := range section.Fields {
			form := &formReader{reserveForm: reserveForm{b.Typed}}
			if b.Typed.Has(field.Name) && form.text(field.Name) != field.now {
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
