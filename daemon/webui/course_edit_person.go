package webui

import (
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
)

// editPersonBody is the form that corrects one person.
type editPersonBody struct {
	courseAt
	Person     invitee
	Was, Typed url.Values
	Back       string
	Problem    *api.Problem
}

// editInvitee corrects the name, the address, the login or the number of a person, and gives or takes sudo.
func (s *Server) editInvitee(w http.ResponseWriter, r *http.Request, v *visit, c courseAt, p invitee) error {
	was := url.Values{"name": {p.Person.Name}, "mail": {p.Person.Mail}, "login": {p.Person.Login}, "number": {p.Person.Number}}
	if p.Admin {
		was.Set("admin", "yes")
	}
	b := editPersonBody{courseAt: c, Person: p, Was: was, Typed: was, Back: c.table(r)}
	if r.Method == http.MethodPost {
		if err := r.ParseForm(); err != nil {
			return api.Invalid("the form cannot be read: "+err.Error(), nil)
		}
		b.Typed = r.PostForm
		done, err := b.save(r, v)
		if err == nil {
			leadBack(w, r, done, b.Back)
			return nil
		}
		b.Problem = problemOf(err)
		for i, f := range b.Problem.Errors {
			b.Problem.Errors[i].Field = strings.TrimPrefix(f.Field, "people[0].")
		}
	}
	return s.showCourseForm(w, v, "course-person", "Edit "+p.Label(), b.Problem, b)
}

// save sends the fields that were touched, and returns what the next page says.
func (b editPersonBody) save(r *http.Request, v *visit) (done string, err error) {
	shown, _ := url.ParseQuery(b.Typed.Get("shown"))
	if !b.Typed.Has("shown") {
		shown = b.Was
	}
	changed := func(field string) *string {
		if text := strings.TrimSpace(b.Typed.Get(field)); b.Typed.Has(field) && text != shown.Get(field) {
			return &text
		}
		return nil
	}
	e := api.PersonEdit{Account: b.Person.Account, Name: changed("name"), Mail: changed("mail"), Login: changed("login"), Number: changed("number")}
	if _, err = v.EditPeople(r.Context(), b.ID, e); err != nil {
		return "", err
	}
	if admin := b.Typed.Has("admin"); admin != shown.Has("admin") {
		_, err = b.changePeople(r, v, api.Change{EditUsers: []api.UserEdit{{Name: e.Account, Admin: &admin}}})
	}
	if was := b.Person.Person; b.Person.Path != "" && was.LosesAddress(e.Over(was)) {
		return "readdressed", err
	}
	return "edited", err
}
