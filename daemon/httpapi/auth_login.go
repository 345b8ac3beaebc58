package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

type loginRoutes group[loginControl]

// loginControl logs people in and out. A session is returned as the text of its token.
type loginControl interface {
	LogIn(ctx context.Context, claims fsm.Claims, life time.Duration) (string, error)
	LogInInvited(ctx context.Context, code string, life time.Duration) (string, error)
	LogOut(ctx context.Context, person, session string) error
	SetProfile(ctx context.Context, who caller.Caller, p api.Profile) error
	PollDevice(req api.DeviceRequest, address string) (string, error)
	Device(ctx context.Context, code string) (api.Device, error)
	ConfirmDevice(ctx context.Context, who caller.Caller, code string) (api.Device, error)
	Invitation(code string) (api.Invitation, error)
	RemoveMember(ctx context.Context, who caller.Caller, project, name, issuer string) (api.ProjectMember, error)
	JoinProject(ctx context.Context, who caller.Caller, code string) error
}

// The lives of sessions, unless Login.SessionLife is set. Groups count as the provider said them at
// the login, so that one is short. An invited person needs a new link afterwards, so that one is long.
const (
	providerSessionLife = 24 * time.Hour
	invitedSessionLife  = 90 * 24 * time.Hour
)

// Login is how people log in at this site. Its zero value is a site of invitations.
type Login struct {
	Provider     Provider // nil: there is none
	ProviderName string
	Contact      string // whom a person without a role shall ask
	SessionLife  time.Duration
	ACR          []string // a session of the provider's people needs one of these; empty: any counts
	// HelpdeskGroups give the role helpdesk. The state records only a person's groups, so a change here counts at once.
	HelpdeskGroups []string
}

// Provider is the site's OpenID Connect provider. Its errors are *api.Problem.
type Provider interface {
	// Begin returns the address at which a browser logs in.
	Begin(ctx context.Context, r api.ProviderRequest) (string, error)
	// Finish returns who has logged in there. If it refuses a person whom the provider has named, it returns the issuer
	// and the subject with the error.
	Finish(ctx context.Context, r api.ProviderRequest) (fsm.Claims, error)
}

// registerLogin registers the operations that take no token. None of them writes anything, or keeps
// anything in memory, before the provider or a link has vouched for the caller.
func (s loginRoutes) registerLogin() {
	open := func(id, method, path, summary, text string, status int, more ...int) huma.Operation {
		op := operation(id, method, api.PathLogin+path, summary, text, status, caller.LogIn, more...)
		op.Security = []map[string][]string{{}}
		return op
	}
	add(s, open("getLogin", http.MethodGet, "", "How people log in at this site", "", 200),
		func(context.Context, *nothing) (*oneOf[api.LoginSite], error) {
			meta, _ := s.cfg.State.View().Meta()
			return answerOf(s, api.LoginSite{Name: meta.Name, Provider: s.cfg.Login.ProviderName, CA: string(meta.CACert)}, nil)
		})
	addJSON(s, repeats(always, open("beginLogin", http.MethodPost, "/provider", "Begin a login at the site's provider",
		"The pages call this. 424: the provider does not answer.", 200, http.StatusFailedDependency)), s.beginLogin)
	addJSON(s, repeats(never, open("finishLogin", http.MethodPost, "/provider/finish", "Finish a login at the site's provider",
		"The answer is a session: a token with the rights that the person has at each request. 403: the site demands a second factor, and the provider has confirmed none; or an operator has removed the person.",
		201, http.StatusFailedDependency)), s.finishLogin)
	addJSON(s, repeats(always, open("pollDevice", http.MethodPost, "/device", "Ask whether a person has confirmed the login of a program",
		"vcnctl login calls this every two seconds. The hosts do not remember the request.", 200)), s.pollDevice)
	addJSON(s, repeats(always, open("getInvitation", http.MethodPost, "/invitation", "What the link of an invitation is for", "This does not use the link up.", 200)),
		s.getInvitation)
	addJSON(s, repeats(never, open("acceptInvitation", http.MethodPost, "/invitation/accept", "Log in by the link of an invitation",
		"It works once. The answer is a session.", 201)),
		s.acceptInvitation)
}

func (s loginRoutes) getInvitation(ctx context.Context, link api.InvitationCode) (api.Invitation, error) {
	i, err := s.control.Invitation(link.Code)
	if err != nil {
		s.attributeLink(ctx, link.Code)
	}
	return i, err
}

func (s loginRoutes) acceptInvitation(ctx context.Context, link api.InvitationCode) (api.Token, error) {
	text, err := s.control.LogInInvited(ctx, link.Code, cmp.Or(s.cfg.Login.SessionLife, invitedSessionLife))
	if err != nil {
		s.attributeLink(ctx, link.Code)
	}
	return s.newSession(text, err)
}

func (s loginRoutes) checkProviderStep(req api.ProviderRequest) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	if s.cfg.Login.Provider == nil {
		return newProblem(http.StatusConflict, api.CodeConflict, "this site has no provider of logins", "ask the manager of your project for an invitation")
	}
	return nil
}

func (s loginRoutes) beginLogin(ctx context.Context, req api.ProviderRequest) (out api.ProviderAnswer, err error) {
	if err = s.checkProviderStep(req); err == nil {
		defer limit.Yield(ctx)()
		out.URL, err = s.cfg.Login.Provider.Begin(ctx, req)
	}
	return out, err
}

func (s loginRoutes) finishLogin(ctx context.Context, req api.ProviderRequest) (api.Token, error) {
	if err := s.checkProviderStep(req); err != nil {
		return api.Token{}, err
	}
	resume := limit.Yield(ctx)
	claims, err := s.cfg.Login.Provider.Finish(ctx, req)
	resume()
	var text string
	if err == nil {
		text, err = s.control.LogIn(ctx, claims, cmp.Or(s.cfg.Login.SessionLife, providerSessionLife))
	}
	if err != nil {
		s.attributeClaims(ctx, claims)
	}
	return s.newSession(text, err)
}

func (s loginRoutes) pollDevice(ctx context.Context, req api.DeviceRequest) (api.DeviceAnswer, error) {
	out := api.DeviceAnswer{Code: api.DeviceCode(req.Secret)}
	text, err := s.control.PollDevice(req, remoteOf(ctx))
	if text == "" {
		return out, err
	}
	token, err := s.newSession(text, err)
	out.Token = &token
	return out, err
}

// newSession shows a session with its text.
func (s loginRoutes) newSession(text string, err error) (api.Token, error) {
	if err != nil {
		return api.Token{}, err
	}
	parsed, err := api.ParseToken(text)
	token := showSession(s.cfg.State.View(), parsed.ID)
	token.Secret = text
	return token, err
}
