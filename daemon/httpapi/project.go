package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/spelling"
)

type projectRoutes group[projectControl]

type projectControl interface {
	ApplyProject(ctx context.Context, who caller.Caller, spec api.ProjectSpec, onlyNew bool) error
	SuspendProject(ctx context.Context, who caller.Caller, name, reason string) error
	RemoveProject(ctx context.Context, who caller.Caller, name string) error
	RecordsUse(project string) api.RecordsUse
	ProjectDefault() api.Limits
	SetProjectDefault(ctx context.Context, who caller.Caller, limits api.Limits) error
}

// ProjectIn names one project.
type ProjectIn struct {
	Name string `path:"name" maxLength:"100"`
}

type projectBodyIn struct {
	ProjectIn
	BodyIn
}

func (s projectRoutes) registerProjects() {
	one := api.PathProjects + "/{name}"
	addRequest(s, repeats(never, operation("createProject", http.MethodPost, api.PathProjects, "Create a project",
		"409: it exists already.", 201, caller.ManageProjects)), s.createProject)
	add(s, operation("getProject", http.MethodGet, one, "One project with its limits", "", 200, caller.Read, http.StatusNotFound), s.getProject)
	addRequest(s, repeats(always, operation("applyProject", http.MethodPut, one, "Create a project, or make it what the specification says",
		"The same request changes nothing the second time. What the project holds stays, also above new limits.", 200, caller.ManageProjects)), s.applyProject)
	add(s, repeats(never, operation("removeProject", http.MethodDelete, one, "Remove a project with its members and tokens",
		"Its deleted volumes are purged; getProject names them in deletedVolumes. "+
			"Its pending requests for approval end. Operators find its history under the project NAME~1, NAME~2 and so on. 409: it has a reservation, offers, a data volume or a roll.", 204, caller.ManageProjects, http.StatusNotFound, http.StatusConflict, http.StatusGatewayTimeout)),
		func(ctx context.Context, in *ProjectIn) (*nothing, error) {
			return nil, s.control.RemoveProject(ctx, callerOf(ctx), in.Name)
		})
	addRequest(s, repeats(always, operation("suspendProject", http.MethodPost, one+"/suspend", "Suspend a project",
		"Its people and tokens may only read and release. Its clusters go on.", 200, caller.ManageProjects, http.StatusNotFound)), s.suspendProject)
	add(s, repeats(always, operation("resumeProject", http.MethodPost, one+"/resume", "End the suspension of a project", "", 200, caller.ManageProjects, http.StatusNotFound)),
		func(ctx context.Context, in *ProjectIn) (*oneOf[api.ProjectDetail], error) {
			return s.projectAfter(ctx, in.Name, s.control.SuspendProject(ctx, callerOf(ctx), in.Name, ""))
		})
	add(s, operation("getProjectDefault", http.MethodGet, api.PathProjectDefault, "The limits that new projects get", "", 200, caller.ManageProjects), s.projectDefault)
	addRequest(s, repeats(always, operation("setProjectDefault", http.MethodPut, api.PathProjectDefault, "Replace the limits that new projects get",
		"Projects that exist keep their limits.", 200, caller.ManageProjects)), s.setProjectDefault)
	add(s, operation("listProjects", http.MethodGet, api.PathProjects, "Who has clusters, and what they have used",
		"The running times are those of the ledger, of all years. A project's token sees its own project.", 200, caller.Read), s.listProjects)
}

// findProject returns the row of a project, which has only a name if the operator has set nothing. A
// project that the caller does not see is missing.
func findProject(v *fsm.View, who caller.Caller, name string) (model.Project, error) {
	if who.Sees(name) && !who.Reaches(name) {
		return model.Project{}, needsRole(who, name)
	}
	if !who.Reaches(name) || !v.HasProject(name) {
		return model.Project{}, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("there is no project %.100s", name), "").Advise(wording.Listed("project list"))
	}
	p, _ := v.Project(name)
	p.Name = name
	return p, nil
}

func (s projectRoutes) getProject(ctx context.Context, in *ProjectIn) (*oneOf[api.ProjectDetail], error) {
	v := s.cfg.State.View()
	p, err := findProject(v, callerOf(ctx), in.Name)
	if err != nil {
		return nil, err
	}
	return &oneOf[api.ProjectDetail]{at(v.Index()), present.Project(v, callerOf(ctx), p, s.control.RecordsUse(p.Name))}, nil
}

// projectAfter answers a change of a project with its error, or with the project as it is now.
func (s projectRoutes) projectAfter(ctx context.Context, name string, err error) (*oneOf[api.ProjectDetail], error) {
	if err != nil {
		return nil, err
	}
	return s.getProject(ctx, &ProjectIn{name})
}

func (s projectRoutes) createProject(ctx context.Context, _ *BodyIn, spec api.ProjectSpec) (*oneOf[api.ProjectDetail], error) {
	return s.projectAfter(ctx, spec.Name, s.control.ApplyProject(ctx, callerOf(ctx), spec, true))
}

func (s projectRoutes) applyProject(ctx context.Context, in *projectBodyIn, spec api.ProjectSpec) (*oneOf[api.ProjectDetail], error) {
	if spec.Name = cmp.Or(spec.Name, in.Name); spec.Name != in.Name {
		return nil, api.Invalid("a project cannot be renamed", []api.FieldError{{Field: "name", Value: spec.Name, Want: "the name in the address"}})
	}
	return s.projectAfter(ctx, spec.Name, s.control.ApplyProject(ctx, callerOf(ctx), spec, false))
}

func (s projectRoutes) suspendProject(ctx context.Context, in *projectBodyIn, req api.SuspendRequest) (*oneOf[api.ProjectDetail], error) {
	if errs := req.Validate(); len(errs) > 0 {
		return nil, api.Invalid("", errs)
	}
	return s.projectAfter(ctx, in.Name, s.control.SuspendProject(ctx, callerOf(ctx), in.Name, req.Reason))
}

func (s projectRoutes) projectDefault(context.Context, *nothing) (*oneOf[api.Limits], error) {
	return answerOf(s, s.control.ProjectDefault(), nil)
}

func (s projectRoutes) setProjectDefault(ctx context.Context, _ *BodyIn, limits api.Limits) (*oneOf[api.Limits], error) {
	if err := s.control.SetProjectDefault(ctx, callerOf(ctx), limits); err != nil {
		return nil, err
	}
	return s.projectDefault(ctx, nil)
}

// knownProjects returns the projects that have a row or usage and that the caller reaches, and the caller's own.
func knownProjects(v *fsm.View, who caller.Caller) map[string]*api.Project {
	by := map[string]*api.Project{}
	if who.Reaches(who.Project) && v.HasProject(who.Project) {
		by[who.Project] = &api.Project{Name: who.Project}
	}
	delete(by, "") // the caller may have no project of its own
	for _, name := range v.LedgerProjects() {
		if who.Reaches(name) {
			by[name] = &api.Project{Name: name}
		}
	}
	for _, p := range v.Projects() {
		if who.Reaches(p.Name) {
			by[p.Name] = &api.Project{Name: p.Name, Description: p.Description, Suspended: p.Suspended}
		}
	}
	return by
}

// checkProjectExists refuses to make something for an unknown project, which would have none of the limits and rules
// of the others. Only an operator can name one. A site that has set up neither a project nor the default of new ones
// has no limits to get around, so there a request may begin a project.
func checkProjectExists(v *fsm.View, project string) error {
	if len(api.ProjectSpec{Name: project}.Validate()) > 0 || v.HasProject(project) {
		return nil // the request's own check refuses a name that is missing or invalid
	}
	var names []string
	for _, p := range v.Projects() {
		names = append(names, p.Name)
	}
	if m, _ := v.Meta(); len(names) == 0 && m.NewProjects == nil {
		return nil
	}
	want := "a project that exists"
	if near := spelling.Nearest(project, names); near != "" {
		want += fmt.Sprintf("; did you mean %q?", near)
	}
	p := api.Invalid("there is no project "+project, []api.FieldError{{Field: "project", Value: project, Want: want}})
	return p.Advise(wording.Run("correct the name, or create the project first", "project create "+project))
}

// checkListedProject is checkListed that also refuses an unknown project, whose empty list would look like a true answer.
// A removed project stays known while it has past clusters or usage.
func checkListedProject(v *fsm.View, who caller.Caller, project string) error {
	if err := checkListed(who, project); err != nil || project == "" || v.HasProject(project) {
		return err
	}
	if slices.Contains(v.LedgerProjects(), project) {
		return nil
	}
	for range ownedReservations.list(v, who, project) {
		return nil
	}
	if errs := (api.ProjectSpec{Name: fsm.ProjectName(project)}).Validate(); len(errs) > 0 {
		return oneWrong("project", project, errs[0].Want)
	}
	return checkProjectExists(v, project)
}

// checkMaker is checkOwner for a request that makes something for a project.
func (s *Server) checkMaker(who caller.Caller, project string) error {
	if err := checkOwner(who, project); err != nil {
		return err
	}
	return checkProjectExists(s.cfg.State.View(), cmp.Or(project, who.Project))
}

// noteSuspension tells a bearer that one of its projects is suspended, if it is.
func (b *bearer) noteSuspension(v *fsm.View, project string) {
	if p, _ := v.Project(project); p.Suspended != "" {
		if b.Suspended == nil {
			b.Suspended = map[string]string{}
		}
		b.Suspended[project] = p.Suspended
	}
}

func (s projectRoutes) listProjects(ctx context.Context, _ *nothing) (*listOf[api.Project], error) {
	v, who := s.cfg.State.View(), callerOf(ctx)
	by := knownProjects(v, who)
	for r := range ownedReservations.list(v, who, "") {
		p := by[r.Project]
		if p == nil {
			p = &api.Project{Name: r.Project}
			by[r.Project] = p
		}
		if r.Live() {
			p.Reservations++
		}
		if r.State == api.StateActive || r.State == api.StateReady {
			p.Running++
		}
	}
	var out []api.Project
	for _, p := range by {
		if p.Name != fsm.ProjectName(p.Name) { // it is removed
			continue
		}
		p.NodeSeconds, p.CPUSeconds = v.RanEver(p.Name, present.Now(v))
		out = append(out, *p)
	}
	slices.SortFunc(out, func(a, b api.Project) int {
		return cmp.Or(cmp.Compare(b.CPUSeconds, a.CPUSeconds), cmp.Compare(a.Name, b.Name))
	})
	return listAt(v.Index(), out), nil
}
