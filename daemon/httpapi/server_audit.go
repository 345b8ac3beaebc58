package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/caller"
)

// followedEvery is how often a console that somebody follows gets an entry.
const followedEvery = 10 * time.Minute

var (
	// watchedReads are the actions that get an entry although they change nothing.
	watchedReads = []caller.Action{caller.ReadConsole, caller.OpenConsole, caller.ManageLinks, caller.SaveSnapshot}
	// questions are the operations that are no GET, and only ask unless they make a command.
	questions = []string{"checkRoll", "makeOffers"}
)

func operationsByPattern(doc *huma.OpenAPI) map[string]*huma.Operation {
	out := map[string]*huma.Operation{}
	for path, item := range doc.Paths {
		for _, op := range []*huma.Operation{item.Get, item.Post, item.Put, item.Patch, item.Delete, item.Options} {
			if op != nil {
				out[op.Method+" "+path] = op
			}
		}
	}
	return out
}

// identify returns whose a header Authorization is, also if that caller may do nothing. It reports false
// unless the token is valid.
func (s *Server) identify(header string) (caller.Caller, bool) {
	v := s.cfg.State.View()
	b, p := authenticate(v, header, time.Now())
	if p != nil {
		return caller.Caller{}, false
	}
	b.Helpdesk = s.isHelpdesk(v, b.Person)
	if who, p := admit(b, caller.Read); p == nil {
		return who, true
	}
	return caller.Caller{Project: b.Project, Token: b.TokenID, Person: b.Person, Name: b.name()}, true
}

func originOf(who caller.Caller, remote, method, path string) caller.Origin {
	return caller.Origin{Who: fmt.Sprintf("%.200s", who.Name), Person: who.Person, Token: who.Token, From: addressOf(remote),
		Request: method + " " + fmt.Sprintf("%.200s", api.Hide(path))}
}

func entryOf(o caller.Origin, operation string) api.AuditEntry {
	return api.AuditEntry{Who: o.Who, Person: o.Person, Token: o.Token, From: o.From, Request: o.Request, What: operation}
}

// serveAudited answers a request of any operation so that the audit trail has it. Its commands carry its
// origin. It gets an entry of its own if it is refused, or if it acts or reads secrets without a command.
func (s *Server) serveAudited(w http.ResponseWriter, r *http.Request, body []byte) {
	who, known := s.identify(credentialOf(r))
	if chosen, p := choose(who, r.Header.Get(api.HeaderProject)); p == nil {
		who = chosen
	}
	trace := &caller.Trace{Origin: originOf(who, r.RemoteAddr, r.Method, r.URL.Path)}
	r = r.WithContext(caller.WithTrace(r.Context(), trace))
	_, pattern := s.local.Handler(r)
	op := s.routes[pattern]
	v := s.cfg.State.View()
	if !known {
		body = nil // the trail does not parse the body of a request without a valid token
		attributeSession(r.Context(), v, credentialOf(r))
	} else if who.Person != "" {
		s.sessions.NoteSessionUse(who.Token)
	}
	warn(w, strings.Trim(lapseWarning(v, who).String()+"; "+expiryWarning(v, who, time.Now()), "; "))
	if op == nil || servedHere(op) || s.cfg.Audit == nil {
		s.local.ServeHTTP(w, r)
		return
	}
	query := r.URL.Query()
	counts := r.Method != http.MethodGet && r.Method != http.MethodHead && query.Get("dryRun") != "true" || slices.Contains(watchedReads, actionOf(op))
	entry := func() api.AuditEntry {
		e := entryOf(trace.Origin, op.OperationID)
		e.Project, e.Object = s.aimOf(who, op.Path, FindIn{ID: cmp.Or(r.PathValue("id"), r.PathValue("name")), Project: query.Get("project")}, body)
		e.Project = cmp.Or(trace.Project, e.Project)
		return e
	}
	answer := &watchedAnswer{ResponseWriter: w, succeeds: func() {
		if !counts || !known || trace.Committed.Load() || slices.Contains(questions, op.OperationID) {
			return
		}
		if actionOf(op) == caller.ReadConsole {
			due := s.limits.consoles.Take(who.Owner()+" "+trace.From+" "+trace.Request, time.Now())
			if !due && query.Get("after") != "" {
				return
			}
		}
		if op.OperationID == "listLinks" && !s.limits.consoles.Take(who.Owner()+" "+trace.From+" "+trace.Request, time.Now()) {
			return
		}
		s.cfg.Audit.Note(r.Context(), entry())
	}}
	s.local.ServeHTTP(answer, r)
	if refused(answer.status) && (counts || answer.status == http.StatusUnauthorized || answer.status == http.StatusForbidden) {
		p := api.Problem{Status: answer.status, Detail: http.StatusText(answer.status)}
		_ = json.Unmarshal(answer.problem, &p) // a problem that was cut off leaves the status's text
		s.auditRefusal(entry(), &p)
	}
}

// warn adds a warning to an answer, unless it is empty.
func warn(w http.ResponseWriter, warning string) {
	if warning != "" {
		w.Header().Set(api.HeaderWarning, warning)
	}
}

// refused reports whether a status is a refusal. 426 says that a terminal would be opened.
func refused(status int) bool { return status/100 == 4 && status != http.StatusUpgradeRequired }

// auditRefusal records a refusal. It names wrong fields without their values.
func (s *Server) auditRefusal(e api.AuditEntry, p *api.Problem) {
	why := append([]string{p.Detail}, p.Reasons...)
	for _, f := range p.Errors {
		why = append(why, f.Field+": want "+f.Want)
	}
	e.Refusal = &api.AuditRefusal{Status: p.Status, Detail: strings.Join(why, "; ")}
	s.cfg.Audit.Refuse(e)
}

// auditAccess records that the leader has granted or refused a request that another host serves.
func (s *Server) auditAccess(ctx context.Context, q accessRequest, err error) {
	if s.cfg.Audit == nil || q.again && err == nil {
		return
	}
	who, _ := s.identify(q.auth)
	method, route, _ := strings.Cut(q.route, " ")
	path := strings.NewReplacer("{id}", q.ref.ID, "{name}", q.ref.ID, "{node}", q.node, "{account}", q.account, "{job}", q.detail, "{upload}", q.detail).Replace(route)
	e := entryOf(originOf(who, q.from, method, path), "useAccount") // a newer host may name a route that this one lacks
	if op := s.routes[q.route]; op != nil {
		e.What = op.OperationID
	}
	e.Project, e.Object = s.aimOf(who, api.PathReservations, q.ref, nil)
	if err == nil {
		s.cfg.Audit.Note(ctx, e)
	} else if p := asProblem(err); refused(p.Status) {
		s.auditRefusal(e, p)
	}
}

// aimOf returns the project and the object that a request of a route is for. It names only a project that the
// caller sees, or else the caller's own: nobody can write into the trail of another project.
func (s *Server) aimOf(who caller.Caller, route string, ref FindIn, body []byte) (project, object string) {
	var named struct {
		Project, Name string
		Spec          struct{ Project string }
	}
	_ = json.Unmarshal(body, &named) // a body that is no JSON names nothing
	project, object = cmp.Or(ref.Project, named.Project, named.Spec.Project), cmp.Or(ref.ID, named.Name)
	switch v := s.cfg.State.View(); {
	case who.Token == "" || ref.ID == "":
	case strings.HasPrefix(route, api.PathReservations):
		if r, err := ownedReservations.unguarded().find(v, who, ref); err == nil {
			project, object = r.Project, r.Name
		}
	case strings.HasPrefix(route, api.PathCourses):
		if c, err := courseNamed(v, who, ref); err == nil {
			project, object = c.project, v.CourseName(c.id)
		}
	case strings.HasPrefix(route, api.PathVolumes):
		if d, err := ownedVolumes.find(v, who, ref); err == nil {
			project, object = d.Project, d.Name
		}
	case strings.HasPrefix(route, api.PathProjects), strings.HasPrefix(route, api.PathMe+"/projects"):
		project = ref.ID
	}
	if !who.Sees(project) || api.Hide(project) != project || strings.ContainsRune(project, 0) {
		project = who.Project
	}
	return fmt.Sprintf("%.100s", project), fmt.Sprintf("%.100s", api.Hide(object))
}

// watchedAnswer calls succeeds before the first byte of a success is sent, and keeps the status and the body of a refusal.
type watchedAnswer struct {
	http.ResponseWriter
	succeeds func()
	status   int
	problem  []byte
}

const problemBytesMax = 64 << 10

func (a *watchedAnswer) WriteHeader(status int) {
	if a.status == 0 {
		if a.status = status; status < http.StatusBadRequest {
			a.succeeds()
		}
	}
	a.ResponseWriter.WriteHeader(status)
}

func (a *watchedAnswer) Write(b []byte) (int, error) {
	if a.status == 0 {
		a.WriteHeader(http.StatusOK)
	}
	if refused(a.status) && len(a.problem)+len(b) <= problemBytesMax {
		a.problem = append(a.problem, b...)
	}
	return a.ResponseWriter.Write(b)
}

// Unwrap lets http.ResponseController reach the connection.
func (a *watchedAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }
