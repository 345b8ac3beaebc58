package webui

import (
	"net/http"
	"net/url"
	"path"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// formPage is a page that shows a B, and has forms that change it.
type formPage[B any] struct {
	s             *Server
	mux           *http.ServeMux
	name, section string // of its template, and of its entry in the menu
	title         func(B) string
	load          func(*http.Request, *visit) (B, error)
}

// titled returns the title of a page that has the same one whatever it shows.
func titled[B any](title string) func(B) string { return func(B) string { return title } }

// formBody is what the template of a formPage gets.
type formBody[B any] struct {
	Of      B
	Problem *api.Problem
	Refused string // the last part of the address of the form that was refused
	Secret  string // what the form before has made; see showOnce
	typed   url.Values
}

// Typed returns what a field of the refused form had.
func (b formBody[B]) Typed(field string) string { return b.typed.Get(field) }

// RefusedForm returns all fields of the refused form. It is nil if none was refused.
func (b formBody[B]) RefusedForm() url.Values {
	if b.Problem == nil {
		return nil
	}
	return b.typed
}

// Key returns an idempotency key, with which a form that is sent twice acts once.
func (formBody[B]) Key() string { return client.NewKey() }

// picked is a choice, and whether it is the chosen one.
type picked struct {
	choice
	Chosen bool
}

// Pick returns the options of a field, of values that are each followed by their text.
func (b formBody[B]) Pick(field string, valuesAndTexts ...string) (out []picked) {
	for i := 0; i+1 < len(valuesAndTexts); i += 2 {
		value := valuesAndTexts[i]
		out = append(out, picked{choice{value, valuesAndTexts[i+1]}, b.typed.Has(field) && b.typed.Get(field) == value})
	}
	return out
}

// serve serves the page at a pattern.
func (p formPage[B]) serve(pattern string) {
	p.mux.HandleFunc("GET "+pattern, p.s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		return p.show(w, r, v, formBody[B]{Secret: takeOnce(w, r), typed: r.URL.Query()})
	}))
}

// follow is serve for a page whose part "live" follows events.
func (p formPage[B]) follow(pattern string) {
	p.serve(pattern)
	p.mux.HandleFunc("GET /live"+pattern, p.s.live(p.name, p.liveData, followEvents))
}

func (p formPage[B]) liveData(r *http.Request, v *visit) (any, error) {
	of, err := p.load(r, v)
	return formBody[B]{Of: of}, err
}

// form serves a form of the page. do returns the address that the browser goes to. A refusal is
// shown on the page, with what was typed.
func (p formPage[B]) form(pattern string, do func(http.ResponseWriter, *http.Request, *visit) (next string, err error)) {
	p.mux.HandleFunc("POST "+pattern, p.s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		next, err := do(w, r, v)
		if err != nil {
			return p.show(w, r, v, formBody[B]{Problem: problemOf(err), Refused: path.Base(pattern), typed: r.PostForm})
		}
		http.Redirect(w, r, next, http.StatusSeeOther)
		return nil
	}))
}

func (p formPage[B]) show(w http.ResponseWriter, r *http.Request, v *visit, b formBody[B]) (err error) {
	if b.Of, err = p.load(r, v); err != nil {
		return err
	}
	p.s.render(w, statusOf(b.Problem), p.name, view{Title: p.title(b.Of), Section: p.section, Who: v, Zone: v.Zone, Body: b})
	return nil
}

// onceCookie carries a new secret over the redirect that follows its form, also to another host.
const onceCookie = "__Host-vcn-once"

// showOnce lets the page at an address show a secret once. It returns that address.
func showOnce(w http.ResponseWriter, address, secret string) string {
	setCookie(w, onceCookie, url.Values{address: {secret}}.Encode(), time.Minute)
	return address
}

// takeOnce returns the secret that showOnce has left for this page, if any, and makes the browser forget it.
func takeOnce(w http.ResponseWriter, r *http.Request) string {
	left, _ := url.ParseQuery(cookieValue(r, onceCookie))
	secret := left.Get(r.URL.EscapedPath())
	if secret != "" {
		setCookie(w, onceCookie, "", -time.Second)
	}
	return secret
}

// projectChoices returns the projects that forms propose to those who see the whole site. Others work in one project.
func projectChoices(r *http.Request, v *visit) ([]api.Project, error) {
	if !v.SeesSite() {
		return nil, nil
	}
	return v.ListProjects(r.Context())
}

// notTyped refuses a form in which a name was to be typed, as a confirmation.
func notTyped(name string) error {
	return &api.Problem{Status: http.StatusUnprocessableEntity, Code: api.CodeInvalid, Detail: "Nothing was deleted.", Next: "To confirm, type the name " + name + "."}
}
