package webui

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// projectsBody is the list of projects. Operators also create projects there, and set the default.
type projectsBody struct {
	List    *listTable[projectUse]
	Name    string // of a new project, as typed
	Default api.LimitsText
	Shown   url.Values // see keepUntouched
	Access  url.Values // the form of the default's rules
	Problem *api.Problem
}

// projectBody is the page of one project.
type projectBody struct {
	api.ProjectDetail
	Text    api.LimitsText // its limits
	Form    api.LimitsText // the same, or as typed
	Period  api.LimitsText // as typed
	Shown   url.Values     // see keepUntouched
	List    *listTable[api.ProjectMember]
	Member  memberForm
	Orphans orphanList
	Access  url.Values // the form of rules and grants
	Problem *api.Problem
	// LastManager is nil unless the project has one manager, whom the visitor may not remove.
	LastManager *lastManager
	// Unremovable is the refusal that the project's removal would get. It is set only for operators.
	Unremovable *api.Problem
}

func (s *Server) projectRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /projects", s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error { return s.showProjects(w, r, v, nil) }))
	mux.HandleFunc("POST /projects", s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		p, err := v.CreateProject(r.Context(), api.ProjectSpec{Name: typedIn(r, "name")})
		if err != nil {
			return s.showProjects(w, r, v, problemOf(err))
		}
		http.Redirect(w, r, "/projects/"+p.Name, http.StatusSeeOther)
		return nil
	}))
	mux.HandleFunc("POST /project-default", s.defaultForm(func(l api.Limits, r *http.Request) (api.Limits, error) { return limitsWithForm(l, "", r) }))
	mux.HandleFunc("POST /project-default/access", s.defaultForm(rulesWithForm))
	mux.HandleFunc("GET /projects/{name}", s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error { return s.showProject(w, r, v, nil) }))
	mux.HandleFunc("POST /projects/{name}/limits", s.projectForm(changeLimits))
	mux.HandleFunc("POST /projects/{name}/access", s.projectForm(changeAccess))
	mux.HandleFunc("POST /projects/{name}/weight", s.projectForm(changeWeight))
	mux.HandleFunc("POST /projects/{name}/suspend", s.projectForm(func(r *http.Request, v *visit, name string) error {
		_, err := v.SuspendProject(r.Context(), name, api.SuspendRequest{Reason: typedIn(r, "reason")})
		return err
	}))
	mux.HandleFunc("POST /projects/{name}/resume", s.projectForm(func(r *http.Request, v *visit, name string) error {
		_, err := v.ResumeProject(r.Context(), name)
		return err
	}))
	mux.HandleFunc("POST /projects/{name}/remove", s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		name := r.PathValue("name")
		if sure := typedIn(r, "sure"); sure != name {
			return s.showProject(w, r, v, api.Invalid("the project is not removed", []api.FieldError{{Field: "name", Value: sure, Want: name}}))
		}
		if err := v.RemoveProject(r.Context(), name); err != nil {
			return s.showProject(w, r, v, problemOf(err))
		}
		http.Redirect(w, r, "/projects", http.StatusSeeOther)
		return nil
	}))
}

// defaultForm handles a form that edits the default for new projects.
func (s *Server) defaultForm(edit func(api.Limits, *http.Request) (api.Limits, error)) http.HandlerFunc {
	return s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		err := client.Update(r.Context(), func(ctx context.Context) error {
			limits, err := v.ProjectDefault(ctx)
			if err == nil {
				limits, err = edit(limits, r)
			}
			if err == nil {
				_, err = v.SetProjectDefault(ctx, limits)
			}
			return err
		})
		if err != nil {
			return s.showProjects(w, r, v, problemOf(err))
		}
		http.Redirect(w, r, "/projects", http.StatusSeeOther)
		return nil
	})
}

func typedIn(r *http.Request, field string) string { return strings.TrimSpace(r.PostFormValue(field)) }

// statusOf returns the status of a page that may show a refusal.
func statusOf(refusal *api.Problem) int {
	if refusal != nil {
		return refusal.Status
	}
	return http.StatusOK
}

func (s *Server) showProjects(w http.ResponseWriter, r *http.Request, v *visit, refusal *api.Problem) error {
	body := projectsBody{List: projectTable(), Name: typedIn(r, "name"), Problem: refusal}
	projects, err := projectsByUse(r.Context(), v, projectDetailsMax)
	if err == nil {
		err = body.List.fill(r, projects)
	}
	if err != nil {
		return err
	}
	if v.Operator() {
		limits, err := v.ProjectDefault(r.Context())
		if err != nil {
			return err
		}
		body.Default, body.Shown = limits.Text(), limitFields(limits, "")
		body.Access = accessForm(defaultAccess(limits), r)
	}
	if r.PostForm.Has("cores") {
		body.Default = typedLimits(r)
	}
	s.render(w, statusOf(refusal), "projects", view{Title: "Projects", Section: "projects", Who: v, Zone: v.Zone, Body: body})
	return nil
}

func (s *Server) showProject(w http.ResponseWriter, r *http.Request, v *visit, refusal *api.Problem) error {
	p, err := v.Project(r.Context(), r.PathValue("name"))
	if err != nil {
		return err
	}
	body := projectBody{ProjectDetail: p, Text: p.Limits().Text(), Form: p.Limits().Text(), Member: typedMember(r), Problem: refusal}
	body.List = memberTable(p.Name, v.Manages(p.Name))
	if err := body.List.fill(r, p.Members); err != nil {
		return err
	}
	if body.Orphans, err = loadOrphans(r.Context(), v, p.Name, orphansShownMax, "/projects/"+url.PathEscape(p.Name)); err != nil {
		return err
	}
	body.LastManager = lastManagerOf(r.Context(), v, p)
	body.Shown = limitFields(p.Limits(), p.Description)
	body.Access = accessForm(p, r)
	if v.Operator() {
		body.Unremovable = refusalOf(r.Context(), func(ctx context.Context) error { return v.RemoveProject(ctx, p.Name) })
	}
	if typed := typedLimits(r); r.PostForm.Has("period") {
		body.Period = typed
	} else if r.PostForm.Has("cores") {
		body.Form, body.Description = typed, typedIn(r, "description")
	}
	s.render(w, statusOf(refusal), "project", view{Title: p.Name, Section: "projects", Who: v, Zone: v.Zone, Body: body})
	return nil
}

// projectForm makes a handler of a form on a project's page. What is refused is shown there.
func (s *Server) projectForm(do func(r *http.Request, v *visit, name string) error) http.HandlerFunc {
	return s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		name := r.PathValue("name")
		if err := do(r, v, name); err != nil {
			return s.showProject(w, r, v, problemOf(err))
		}
		http.Redirect(w, r, "/projects/"+url.PathEscape(name), http.StatusSeeOther)
		return nil
	})
}

// typedLimits reads a form of limits. A field that was emptied removes its limit.
func typedLimits(r *http.Request) api.LimitsText {
	limit := func(field string) string {
		if text := typedIn(r, field); text != "" || !r.PostForm.Has(field) {
			return text
		} else if r.PostForm.Has("period") {
			return api.Usual
		}
		return api.Unlimited
	}
	t := api.LimitsText{Cores: limit("cores"), Memory: limit("memory"), Storage: limit("storage"), Clusters: limit("clusters"), Devices: limit("devices"), Longest: limit("longest"),
		Ahead: limit("ahead"), Period: typedIn(r, "period"), From: typedIn(r, "from"), Until: typedIn(r, "until"), RemovePeriod: typedIn(r, "remove-period")}
	for text := range strings.SplitSeq(limit("budget"), ",") {
		if text = strings.TrimSpace(text); text != "" {
			t.Budgets = append(t.Budgets, text)
		}
	}
	return t
}

// limitFields returns what a form of limits is filled with.
func limitFields(l api.Limits, description string) url.Values {
	t := l.Text()
	return url.Values{"description": {description}, "cores": {t.Cores}, "memory": {t.Memory}, "storage": {t.Storage}, "clusters": {t.Clusters},
		"devices": {t.Devices}, "longest": {t.Longest}, "ahead": {t.Ahead}, "budget": {strings.Join(t.Budgets, ", ")}}
}

// limitPath returns the path in api.Limits of a field of the limits' form. The label of that path is also the form's.
func limitPath(name string, inPeriod bool) string {
	switch {
	case name == "budget":
		return "budgets"
	case name == "period":
		return "quota.periods.name"
	case inPeriod && wording.KnownField("quota.periods."+name) != "":
		return "quota.periods." + name
	case wording.KnownField("quota."+name) != "":
		return "quota." + name
	}
	return name
}

func limitsWithForm(l api.Limits, description string, r *http.Request) (api.Limits, error) {
	if err := r.ParseForm(); err != nil {
		return l, api.Invalid("the form cannot be read: "+err.Error(), nil)
	} else if err := keepUntouched(r.PostForm, limitFields(l, description)); err != nil {
		return l, err
	}
	typed := typedLimits(r)
	l, errs := l.With(typed)
	if typed.Period != "" && typed.Devices == api.Unlimited && l.Quota.Devices != "" { // it would lift no limit
		errs = append(errs, api.FieldError{Field: "devices", Value: typed.Devices, Want: "a number for each pool, or " + api.Usual + " for " + string(l.Quota.Devices)})
	}
	for i, e := range errs {
		errs[i].Field = limitPath(e.Field, typed.Period != "")
	}
	if len(errs) > 0 {
		return l, api.Invalid("the limits are not changed", errs)
	}
	return l, nil
}

func changeLimits(r *http.Request, v *visit, name string) error {
	return client.Update(r.Context(), func(ctx context.Context) error {
		p, err := v.Project(ctx, name)
		if err != nil {
			return err
		}
		limits, err := limitsWithForm(p.Limits(), p.Description, r)
		if err != nil {
			return err
		}
		if r.PostForm.Has("description") {
			p.Description = typedIn(r, "description")
		}
		_, err = v.ApplyProject(ctx, api.ProjectSpec{Name: name, Description: p.Description, Quota: &limits.Quota, Budgets: limits.Budgets})
		return err
	})
}

func changeWeight(r *http.Request, v *visit, name string) error {
	typed := typedIn(r, "weight")
	weight, err := strconv.Atoi(typed)
	if err != nil {
		return api.Invalid("invalid project", []api.FieldError{{Field: "weight", Value: typed, Want: fmt.Sprintf("a whole number from 1 to %d", api.WeightMax)}})
	}
	return client.Update(r.Context(), func(ctx context.Context) error {
		p, err := v.Project(ctx, name)
		if err == nil {
			_, err = v.ApplyProject(ctx, api.ProjectSpec{Name: name, Description: p.Description, Weight: &weight})
		}
		return err
	})
}
