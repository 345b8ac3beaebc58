package webui

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

const (
	// The browser gives this cookie back over TLS to this host only, and to no script.
	tokenCookie = "__Host-vcn"
	zoneCookie  = "__Host-vcn-zone" // set by app.js
	// projectCookie is the project that a person in several has chosen. It gives no right.
	projectCookie     = "__Host-vcn-project"
	projectCookieLife = 365 * 24 * time.Hour

	// apiRetryMax bounds how long a page waits for hosts that elect a leader.
	apiRetryMax = 8 * time.Second

	linkLife = time.Minute
	linksMax = 1000
)

// visit is one request of somebody who is logged in. It can do what his token may do.
type visit struct {
	*client.Client
	Token api.Token // of a person, it has the project that they work in, and their role there
	Me    *api.Me   // nil unless the token is a person's session
	Zone  *time.Location
	Now   time.Time
	// Pending counts the requests for approval that wait at the site. It may be nil.
	Pending func() int
	stale   *staleness
}

// Operator tells whether the visitor runs the hosts.
func (v *visit) Operator() bool { return v.Token.Kind == api.TokenOperator && v.Token.Role == "" }

// Chooses reports whether the visitor is in several projects, and works in one at a time.
func (v *visit) Chooses() bool { return v.Me != nil && !v.Me.Operator && len(v.Me.Projects) > 1 }

// Waits reports whether the visitor is a person without any role.
func (v *visit) Waits() bool { return v.Me != nil && v.Me.Advice != "" }

// LoginIsLast reports whether the visitor needs a new invitation after logging out.
func (v *visit) LoginIsLast() bool {
	return v.Me != nil && v.Me.Issuer == api.IssuerInvited && v.Token.Note == "" && !v.Waits()
}

// errNotLoggedIn is what visitOf returns for a browser that has shown no token.
var errNotLoggedIn = errors.New("not logged in")

// visitOf finds out who visits. An error of a token that is no longer good is a *api.Problem.
func (s *Server) visitOf(r *http.Request) (*visit, error) {
	token := cookieValue(r, tokenCookie)
	if token == "" {
		return nil, errNotLoggedIn
	}
	return s.visitWith(r, token)
}

func cookieValue(r *http.Request, name string) string {
	if c, err := r.Cookie(name); err == nil {
		return c.Value
	}
	return ""
}

// setCookie sets a cookie that no script reads. With a life of 0 it ends with the browser, and with less at once.
func setCookie(w http.ResponseWriter, name, value string, life time.Duration) {
	http.SetCookie(w, &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: int(life.Seconds()), Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
}

// asker returns the API for the bearer of a token.
func (s *Server) asker(r *http.Request, token string) (*client.Client, error) {
	return s.askerIn(r, token, "", nil)
}

// askerIn is asker with the project of requests that name none. onStale may be nil.
func (s *Server) askerIn(r *http.Request, token, project string, onStale func(client.Stale)) (*client.Client, error) {
	return client.New(client.Config{
		Hosts: []string{"https://vcnd:1"}, Token: token, Project: project, RetryFor: apiRetryMax, OnStale: onStale,
		Transport: inProcess{handler: s.cfg.API, from: r.RemoteAddr},
	})
}

func (s *Server) visitWith(r *http.Request, token string) (*visit, error) {
	stale := new(staleness)
	asker, err := s.askerIn(r, token, "", stale.record)
	if err != nil {
		return nil, err
	}
	v := &visit{Client: asker, Zone: zoneOf(r), Now: s.cfg.Now(), stale: stale}
	if text, _ := api.ParseToken(token); !text.IsSession() { // the API says what is wrong with a text
		v.Token, err = asker.OwnToken(r.Context())
		return v, err
	}
	me, err := asker.Me(r.Context())
	if err != nil {
		return v, err
	}
	if v.Me, v.Token = &me, me.Session; !v.Chooses() {
		return v, nil
	}
	chosen := me.Projects[0]
	for _, project := range []string{me.Session.Project, cookieValue(r, projectCookie)} {
		if role := v.role(project); role != "" {
			chosen = api.Membership{Project: project, Role: role}
		}
	}
	v.Token.Project, v.Token.Role = chosen.Project, chosen.Role
	v.Client, err = s.askerIn(r, token, chosen.Project, stale.record)
	return v, err
}

// zoneOf is the browser's time zone. It is UTC until a script has told.
func zoneOf(r *http.Request) *time.Location {
	if c, err := r.Cookie(zoneCookie); err == nil {
		if name, err := url.QueryUnescape(c.Value); err == nil {
			if zone, err := api.LoadZone(name); err == nil {
				return zone
			}
		}
	}
	return time.UTC
}

// loginForm is what the page of the login shows.
type loginForm struct {
	Next  string
	Code  string // of a link: the page asks for a click and no token
	Wrong *api.Problem
	// Provider is what people call the site's provider of logins, if it has one.
	Provider  string
	LoggedOut bool
	// Afresh has the provider authenticate the person anew. Its own session would only repeat a refused login.
	Afresh bool
}

func (s *Server) showLogin(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	s.showLoginForm(w, r, http.StatusOK, loginForm{Next: localPath(q.Get("next")), Code: q.Get("code")})
}

func (s *Server) showLoginForm(w http.ResponseWriter, r *http.Request, status int, f loginForm) {
	anybody, err := s.asker(r, "")
	if err == nil && f.Code == "" {
		var site api.LoginSite
		site, err = anybody.LoginSite(r.Context())
		f.Provider, f.LoggedOut = site.Provider, cookieValue(r, loggedOutCookie) != ""
	}
	if err != nil && f.Wrong == nil {
		f.Wrong = problemOf(err)
	}
	s.render(w, status, "login", view{Title: "Log in", Zone: zoneOf(r), Body: f})
}

// login takes a token, or the code of a link. Links are taken by POST only: programs that
// look at links ahead of people would use them up.
func (s *Server) login(w http.ResponseWriter, r *http.Request) {
	token, next := strings.Join(strings.Fields(r.PostFormValue("token")), ""), localPath(r.PostFormValue("next"))
	if code := r.PostFormValue("code"); code != "" {
		var ok bool
		if token, ok = s.links.take(code); !ok {
			s.refuseLogin(w, r, next, &api.Problem{Detail: "This link was used already, or it is older than a minute.", Remedies: []api.Remedy{wording.RunWith("Make another", "login --web")}})
			return
		}
	}
	if token == "" {
		s.refuseLogin(w, r, next, &api.Problem{Detail: "There is no token.", Next: "Paste the text that begins with vcn."})
		return
	}
	if _, err := s.visitWith(r, token); err != nil {
		s.refuseLogin(w, r, next, problemOf(err))
		return
	}
	setCookie(w, tokenCookie, token, 0)
	http.Redirect(w, r, next, http.StatusSeeOther)
}

func (s *Server) refuseLogin(w http.ResponseWriter, r *http.Request, next string, p *api.Problem) {
	s.showLoginForm(w, r, http.StatusUnauthorized, loginForm{Next: next, Wrong: p})
}

func (s *Server) askLogout(w http.ResponseWriter, _ *http.Request, v *visit) error {
	q := courseQuestion{Title: "You are still logged in. Log out?", Button: "Log out", Back: firstPage, Follows: []string{"Always log out at a computer that others use."}}
	if v.LoginIsLast() {
		q.Follows = append(q.Follows, "You came by an invitation, which works only once. To log in again you need a new link from a manager of your project, or from an operator.")
	}
	return s.showCourseForm(w, v, "course-sure", q.Title, nil, q)
}

// logout ends a session that was made for this browser. It only forgets any other token, such as
// the session that vcnctl login --web has lent.
func (s *Server) logout(w http.ResponseWriter, r *http.Request) {
	for _, name := range []string{tokenCookie, projectCookie, onceCookie} {
		setCookie(w, name, "", -time.Second)
	}
	setCookie(w, loggedOutCookie, "yes", loggedOutLife)
	if text, _ := api.ParseToken(cookieValue(r, tokenCookie)); text.IsSession() {
		v, err := s.visitOf(r)
		if err == nil && v.Token.Note == "" {
			err = v.LogOut(r.Context(), false)
		}
		if err != nil && problemOf(err).Status != http.StatusUnauthorized {
			s.showError(w, r, nil, &api.Problem{Status: problemOf(err).Status, Detail: "This browser has forgotten the login, but the hosts could not end it.",
				Remedies: []api.Remedy{wording.Do("It ends by itself"), wording.Run("A command ends it sooner", "logout --all")}})
			return
		}
	}
	http.Redirect(w, r, "/login", http.StatusSeeOther)
}

// localPath returns path if it is one of this host, or the first page.
func localPath(path string) string {
	u, err := url.Parse(path)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(u.Path, "/") || strings.HasPrefix(path, "//") || strings.Contains(path, `\`) {
		return firstPage
	}
	return u.RequestURI()
}

// createLink answers the command line: its token becomes a link that works once.
func (s *Server) createLink(w http.ResponseWriter, r *http.Request) {
	_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	v, err := s.visitWith(r, token)
	if err != nil {
		writeProblem(w, problemOf(err))
		return
	}
	code, ok := s.links.add(token, v.Token.Person)
	if !ok {
		writeProblem(w, &api.Problem{Status: http.StatusServiceUnavailable, Code: api.CodeInternal, Detail: "too many login links wait to be used", Next: "try again in a minute"})
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusCreated)
	json.NewEncoder(w).Encode(api.LoginLink{Path: "/login?code=" + code, Expires: v.Now.Add(linkLife).UTC()})
}

// links are the login links that wait to be used, on this host.
type links struct {
	now   func() time.Time
	mu    sync.Mutex
	byKey map[string]link
}

type link struct {
	token, person string
	expires       time.Time
}

// add makes a link. It replaces that of the same person: anybody with an account could otherwise use up all.
func (l *links) add(token, person string) (code string, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byKey == nil {
		l.byKey = map[string]link{}
	}
	for k, old := range l.byKey {
		if !l.now().Before(old.expires) || person != "" && old.person == person {
			delete(l.byKey, k)
		}
	}
	if len(l.byKey) >= linksMax {
		return "", false
	}
	code = rand.Text()
	l.byKey[code] = link{token, person, l.now().Add(linkLife)}
	return code, true
}

func (l *links) take(code string) (token string, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	found, ok := l.byKey[code]
	delete(l.byKey, code)
	return found.token, ok && l.now().Before(found.expires)
}
