package webui

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// profileBody is the page of the person who is logged in.
type profileBody struct {
	Account, Keys string
	Saved         bool
	ForSSH        bool // the visitor has come to add a key
	Problem       *api.Problem
	Login         string // the command that logs vcnctl in here

	Leaving map[string][]api.Text // by project: what the visitor would leave behind
}

// Renaming says what a new account name does.
func (profileBody) Renaming() string { return wording.NewAccountName }

func (s *Server) profileRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /profile", s.personal(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		p := v.Me.Profile
		return s.showProfile(w, r, v, http.StatusOK, profileBody{Account: p.Account, Keys: strings.Join(p.Keys, "\n"), Saved: r.URL.Query().Has("saved"), ForSSH: r.URL.Query().Has("ssh")})
	}))
	mux.HandleFunc("POST /profile", s.personal(s.setProfile))
	mux.HandleFunc("POST /profile/leave", s.personal(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		_, err := v.LeaveProject(r.Context(), typedIn(r, "project"))
		if err == nil {
			http.Redirect(w, r, "/profile", http.StatusSeeOther)
		}
		return err
	}))
	mux.HandleFunc("POST /profile/project", s.withoutLogin(func(w http.ResponseWriter, r *http.Request) {
		setCookie(w, projectCookie, r.PostFormValue("project"), projectCookieLife)
		http.Redirect(w, r, "/clusters", http.StatusSeeOther)
	}))
}

// personal is page for a page that only people have, and no other tokens.
func (s *Server) personal(h func(http.ResponseWriter, *http.Request, *visit) error) http.HandlerFunc {
	return s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		if v.Me == nil {
			return &api.Problem{Status: http.StatusForbidden, Code: api.CodeForbidden, Detail: "This browser is logged in with a token, and this page is for people.",
				Next: "Log out, and log in with your account or by an invitation."}
		}
		return h(w, r, v)
	})
}

func (s *Server) showProfile(w http.ResponseWriter, r *http.Request, v *visit, status int, b profileBody) error {
	b.Leaving = map[string][]api.Text{}
	for _, m := range v.Me.Projects {
		courses, _, err := v.ListCourses(r.Context(), client.CourseQuery{Find: client.Find{Project: m.Project, Mine: true}})
		if err != nil {
			return err
		}
		volumes, err := v.Volumes(r.Context(), m.Project)
		if err != nil {
			return err
		}
		b.Leaving[m.Project] = wording.BelongingsOf(*v.Me, courses, volumes).BeforeLeaving()
	}
	token, _ := api.ParseToken(cookieValue(r, tokenCookie)) // the API has taken it
	b.Login = command("vcnctl", "login", origin(r), "--fingerprint", token.CAFingerprint)
	s.render(w, status, "profile", view{Title: "Profile", Section: "profile", Who: v, Zone: v.Zone, Body: b})
	return nil
}

func profileFields(p api.Profile) url.Values {
	return url.Values{"account": {p.Account}, "key": {strings.Join(p.Keys, "\n")}}
}

func (s *Server) setProfile(w http.ResponseWriter, r *http.Request, v *visit) error {
	f, _, err := readReserveForm(r)
	b := profileBody{Account: strings.TrimSpace(f.Get("account")), Keys: f.Get("key")}
	if api.IsPrivateKey(b.Keys) {
		b.Keys, err = strings.Join(v.Me.Profile.Keys, "\n"), api.Invalid("This is a private key. Give the public one, whose file ends in .pub.", nil)
	}
	if err == nil {
		err = client.Update(r.Context(), func(ctx context.Context) error {
			me, err := v.Client.Me(ctx)
			if err == nil {
				err = keepUntouched(f.Values, profileFields(me.Profile))
			}
			if b.Account, b.Keys = strings.TrimSpace(f.Get("account")), f.Get("key"); err == nil {
				_, err = v.SetProfile(ctx, api.Profile{Account: b.Account, Keys: keysIn(b.Keys)})
			}
			return err
		})
	}
	if err != nil {
		b.Problem = problemOf(err)
		return s.showProfile(w, r, v, b.Problem.Status, b)
	}
	http.Redirect(w, r, "/profile?saved", http.StatusSeeOther)
	return nil
}
