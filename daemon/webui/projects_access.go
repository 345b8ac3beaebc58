package webui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
	"vcn/api/client"
)

// accessFields returns the rules and grants of a project as the fields of a form.
func accessFields(p api.ProjectDetail) url.Values {
	return url.Values{"reach": {cmp.Or(strings.Join(p.Reach, " "), api.ReachAll)},
		"reachfrom": {cmp.Or(strings.Join(p.ReachFrom, " "), api.ReachAll)}, "shares": {strings.Join(p.Shares, " ")}}
}

// accessForm returns what that form is filled with. After a refusal it has what was typed.
func accessForm(p api.ProjectDetail, r *http.Request) url.Values {
	form := accessFields(p)
	if r.PostForm.Has("reach") {
		form = r.PostForm
		form.Set("refused", "yes")
	}
	form.Set(shownField, accessFields(p).Encode())
	return form
}

func changeAccess(r *http.Request, v *visit, name string) error {
	if err := r.ParseForm(); err != nil {
		return api.Invalid("the form cannot be read: "+err.Error(), nil)
	}
	words := func(field string) []string { return strings.Fields(strings.ReplaceAll(typedIn(r, field), ",", " ")) }
	return client.Update(r.Context(), func(ctx context.Context) error {
		p, err := v.Project(ctx, name)
		if err == nil {
			err = keepUntouched(r.PostForm, accessFields(p))
		}
		if err == nil {
			_, err = v.ApplyProject(ctx, api.ProjectSpec{Name: name, Description: p.Description, Reach: words("reach"), ReachFrom: words("reachfrom"), Shares: words("shares")})
		}
		return err
	})
}
