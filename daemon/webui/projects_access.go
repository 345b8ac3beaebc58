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
		"reachfrom": {cmp.Or(strings.Join(p.ReachFrom, " "), api.ReachAll)}, "shares": {strings.Join(p.Shares, " ")},
		"sitebackups": {cmp.Or(p.SiteBackups, api.SiteBackupsOn)}}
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
	return client.Update(r.Context(), func(ctx context.Context) error {
		p, err := v.Project(ctx, name)
		if err == nil {
			err = keepUntouched(r.PostForm, accessFields(p))
		}
		if err == nil {
			_, err = v.ApplyProject(ctx, api.ProjectSpec{Name: name, Description: p.Description,
				Reach: typedWords(r, "reach"), ReachFrom: typedWords(r, "reachfrom"), Shares: typedWords(r, "shares"), SiteBackups: typedIn(r, "sitebackups")})
		}
		return err
	})
}

func typedWords(r *http.Request, field string) []string {
	return strings.Fields(strings.ReplaceAll(typedIn(r, field), ",", " "))
}

// defaultAccess returns a project with the rules that new projects get.
func defaultAccess(l api.Limits) api.ProjectDetail {
	return api.ProjectDetail{Reach: l.Reach, ReachFrom: l.ReachFrom}
}

// rulesWithForm returns the default for new projects with the rules of the form.
func rulesWithForm(l api.Limits, r *http.Request) (api.Limits, error) {
	if err := r.ParseForm(); err != nil {
		return l, api.Invalid("the form cannot be read: "+err.Error(), nil)
	}
	err := keepUntouched(r.PostForm, accessFields(defaultAccess(l)))
	l.Reach, l.ReachFrom = typedWords(r, "reach"), typedWords(r, "reachfrom")
	return l, err
}
