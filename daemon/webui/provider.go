package webui

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

const (
	// loginCookie is all that is kept of a login while the browser is at the provider: the secret that
	// state, nonce and verifier come from, and the page to go on to.
	loginCookie = "__Host-vcn-login"
	loginLife   = 30 * time.Minute
	// loggedOutCookie lasts from a logout to the next login. The provider's own session outlives ours, and
	// would let the next person at this computer in as the previous one.
	loggedOutCookie = "__Host-vcn-logged-out"
	loggedOutLife   = 365 * 24 * time.Hour
)

func (s *Server) providerRoutes(mux *http.ServeMux) {
	// A link leads here, and no form: the content policy lets no form end at another site.
	mux.HandleFunc("GET /login/provider", s.beginLogin)
	mux.HandleFunc("GET "+api.PageCallback, s.finishLogin)
}

func origin(r *http.Request) string { return "https://" + r.Host }

func (s *Server) beginLogin(w http.ResponseWriter, r *http.Request) {
	req, next := api.ProviderRequest{Origin: origin(r), Secret: rand.Text()}, localPath(r.URL.Query().Get("next"))
	var to api.ProviderAnswer
	anybody, err := s.asker(r, "")
	if err == nil {
		to, err = anybody.BeginLogin(r.Context(), req)
	}
	if err != nil {
		s.refuseLogin(w, r, next, problemOf(err))
		return
	}
	setCookie(w, loginCookie, url.Values{"secret": {req.Secret}, "next": {next}}.Encode(), loginLife)
	if cookieValue(r, loggedOutCookie) != "" || r.URL.Query().Has("afresh") {
		to.URL += "&prompt=login"
	}
	http.Redirect(w, r, to.URL, http.StatusSeeOther)
}

func (s *Server) finishLogin(w http.ResponseWriter, r *http.Request) {
	kept, _ := url.ParseQuery(cookieValue(r, loginCookie)) // what cannot be read has no secret
	next := localPath(kept.Get("next"))
	session, err := s.sessionOf(r, kept.Get("secret"))
	if err != nil {
		p := problemOf(err)
		s.showLoginForm(w, r, http.StatusUnauthorized, loginForm{Next: next, Wrong: p, Afresh: p.Code == api.CodeForbidden})
		return
	}
	setCookie(w, loginCookie, "", -time.Second)
	setCookie(w, loggedOutCookie, "", -time.Second)
	setCookie(w, tokenCookie, session.Secret, 0)
	http.Redirect(w, r, next, http.StatusSeeOther)
}

// sessionOf turns the provider's redirect into a session.
func (s *Server) sessionOf(r *http.Request, secret string) (api.Token, error) {
	q := r.URL.Query()
	switch {
	case secret == "":
		return api.Token{}, &api.Problem{Detail: "This login was not begun in this browser, or it took longer than half an hour.", Next: "Log in again."}
	case q.Get("error") == "unmet_authentication_requirements":
		return api.Token{}, &api.Problem{Detail: "This site needs a login with a second factor, and the identity provider cannot give you one.",
			Next: "Set one up at the identity provider, and log in again. If you have one, tell the operator."}
	case q.Has("error"):
		return api.Token{}, &api.Problem{Detail: fmt.Sprintf("The provider has not logged you in: %.200s", cmp.Or(q.Get("error_description"), q.Get("error")))}
	}
	anybody, err := s.asker(r, "")
	if err != nil {
		return api.Token{}, err
	}
	return anybody.FinishLogin(r.Context(), api.ProviderRequest{Origin: origin(r), Secret: secret, Code: q.Get("code"), State: q.Get("state")})
}
