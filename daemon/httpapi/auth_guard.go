package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/internal/caller"
)

// extensionAction is the field of an operation in the OpenAPI document that names its action.
const extensionAction = "x-action"

// actionOf returns the action of an operation. Nobody may do that of an operation which names none.
func actionOf(op *huma.Operation) caller.Action {
	action, _ := op.Extensions[extensionAction].(caller.Action)
	return action
}

// tokenRoles gives each kind of token the highest role that it can have, in the order in which refusals name the kinds.
var tokenRoles = []struct {
	kind api.TokenKind
	role caller.Role
}{
	{api.TokenOperator, caller.Operator},
	{api.TokenProject, caller.Manager},
	{api.TokenJoin, caller.NewHost},
	{api.TokenFeed, caller.FeedReader},
	{api.TokenKey, caller.Invited},
	{api.TokenLink, caller.LinkHolder},
}

// kindsFor names the kinds of tokens that may do an action, such as "operator or project".
func kindsFor(action caller.Action) string {
	switch action {
	case caller.LogIn:
		return "none"
	case caller.BePerson:
		return "a person's session"
	}
	var kinds []string
	for _, t := range tokenRoles {
		if t.role.Has(action) || action == caller.UseAccount && t.role.Has(caller.UseOwnAccount) {
			kinds = append(kinds, string(t.kind))
		}
	}
	return strings.Join(kinds, " or ")
}

// admit returns the caller of a request for an action, or refuses a token that may do the action in no
// project. Which projects the caller reaches is decided where objects are looked up (auth_find.go).
func admit(b bearer, action caller.Action) (caller.Caller, *api.Problem) {
	who := caller.Caller{Action: action, Project: b.Project, Token: b.TokenID, Person: b.Person, Name: b.name(), Grants: tokenGrants(b), Suspended: b.Suspended,
		Link: b.Kind == api.TokenLink}
	switch {
	case who.MaySomewhere(action), action == caller.UseAccount && who.MaySomewhere(caller.UseOwnAccount):
		return who, nil
	case b.Person != "" && !who.MaySomewhere(caller.Read):
		return caller.Caller{}, newProblem(http.StatusForbidden, api.CodeForbidden, "you are in no project yet", "").Advise(wording.See("whoami", "says whom to ask"))
	case b.onlyHelps() && action != caller.BePerson:
		return caller.Caller{}, notForHelpdesk(action)
	case len(b.Roles) > 1:
		return caller.Caller{}, needsRole(who, "")
	case b.Person != "":
		return caller.Caller{}, needsRole(who, b.Project)
	case action == caller.BePerson:
		return caller.Caller{}, wrongKind(b, "").Advise(wording.Run("log in as a person", "login URL"))
	case b.Role == api.RoleMetrics:
		return caller.Caller{}, newProblem(http.StatusForbidden, api.CodeForbidden, "this token may only read "+api.PathMetric, "use a token with another role")
	case who.MaySomewhere(caller.Read) && roleFor(action) != "":
		return caller.Caller{}, needsRole(who, b.Project)
	}
	return caller.Caller{}, wrongKind(b, "use a token of kind "+kindsFor(action))
}

func wrongKind(b bearer, next string) *api.Problem {
	article := "a"
	if b.Kind == api.TokenOperator {
		article = "an"
	}
	return newProblem(http.StatusForbidden, api.CodeForbidden, fmt.Sprintf("%s %s token may not do this", article, b.Kind), next)
}

// admitHeader admits the token in a header Authorization, by this host's state.
func (s *Server) admitHeader(header string, action caller.Action) (caller.Caller, *api.Problem) {
	b, p := s.authenticate(header)
	if p != nil {
		return caller.Caller{}, p
	}
	return admit(b, action)
}

// admitToFeed admits a feed's key in the query, which works nowhere else, or a token in the header. A
// token must not be in an address: addresses are kept in histories and logs.
func (s *Server) admitToFeed(header, key string) (caller.Caller, *api.Problem) {
	makeOne := wording.Flag("", "make a feed's address", "with vcnctl calendar feed")
	if key != "" {
		header = "Bearer " + key
	}
	b, p := s.authenticate(header)
	switch {
	case p != nil && key != "":
		p.Advise(makeOne)
		return caller.Caller{}, p
	case p != nil:
		return caller.Caller{}, p
	case key != "" && b.Kind != api.TokenFeed:
		return caller.Caller{}, newProblem(http.StatusForbidden, api.CodeForbidden,
			fmt.Sprintf("this is a token of kind %s, not a feed's key; tokens do not belong into addresses", b.Kind), "").Advise(makeOne)
	}
	who, p := admit(b, caller.ReadFeed)
	if p != nil || key == "" && b.Kind == api.TokenFeed {
		return caller.Caller{}, wrongKind(b, "use a token of kind operator or project, or a feed's address")
	}
	return who, nil
}

// admission is the guard's decision about a request. No handler runs after a refusal.
type admission struct {
	op      *huma.Operation
	who     caller.Caller
	refusal *api.Problem
}

type admissionKey struct{}

func admissionOf(ctx context.Context) admission {
	a, _ := ctx.Value(admissionKey{}).(admission)
	return a
}

// callerOf returns the caller that the guard has admitted. Outside an operation, it may do nothing.
func callerOf(ctx context.Context) caller.Caller {
	who := admissionOf(ctx).who
	who.Stale = isStale(ctx)
	return who
}

// guard is the middleware of every operation. The refusal of a feed is answered only after its query
// was checked: a missing key is often a mistyped parameter.
func (s *Server) guard(ctx huma.Context, next func(huma.Context)) {
	a := admission{op: ctx.Operation()}
	header, action := ctx.Header("Authorization"), actionOf(ctx.Operation())
	if action == caller.LogIn && ctx.Method() != http.MethodGet {
		if p := s.checkRestored(s.cfg.State.View()); p != nil { // an invitation may be revoked, too
			s.refuse(ctx, p)
			return
		}
	}
	if action == caller.ReadFeed {
		a.who, a.refusal = s.admitToFeed(header, ctx.Query("feed"))
	} else if action != caller.LogIn && !servedHere(ctx.Operation()) {
		if a.who, a.refusal = s.admitHeader(header, action); a.refusal == nil {
			a.who, a.refusal = choose(a.who, ctx.Header(api.HeaderProject))
		}
		if a.refusal != nil {
			s.refuse(ctx, a.refusal)
			return
		}
	}
	next(huma.WithValue(ctx, admissionKey{}, a))
}

// choose makes a project the one that counts where a request names none. A person who has left that
// project can still find out which ones are theirs.
func choose(who caller.Caller, project string) (caller.Caller, *api.Problem) {
	switch {
	case project == "" || project == who.Project || who.Action == caller.BePerson || who.Action == caller.UseAccount && !who.Sees(project):
		return who, nil
	case project != fsm.ProjectName(project) && who.Action == caller.Read && who.Sees(project): // an operator reads a removed one
	case len(api.ProjectSpec{Name: project}.Validate()) > 0:
		return who, api.Invalid("", []api.FieldError{{Field: api.HeaderProject, Value: project, Want: "the name of a project"}})
	case !who.Sees(project):
		return who, notOf(who, project)
	}
	who.Project = project
	return who, nil
}

// refuse answers with a problem from a middleware.
func (s *Server) refuse(ctx huma.Context, p *api.Problem) {
	p = asProblem(p)
	for k, vs := range problemHeaders(p) {
		for _, v := range vs {
			ctx.SetHeader(k, v)
		}
	}
	ctx.SetHeader("Content-Type", problemType)
	ctx.SetStatus(p.Status)
	s.api.Marshal(ctx.BodyWriter(), "application/json", p)
}
