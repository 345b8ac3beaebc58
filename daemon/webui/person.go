package webui

import (
	"net/http"
	"net/url"

	"vcn/api"
)

// personRoutes serves the page of a person, and the one that asks before a removal. That also shows the result, which
// has no address.
func (s *Server) personRoutes(mux *http.ServeMux) {
	const pattern = "/people/{who}"
	person := formPage[api.PersonDetail]{s, mux, "person", "people", api.PersonDetail.Shown, func(r *http.Request, v *visit) (api.PersonDetail, error) {
		return v.Person(r.Context(), r.PathValue("who"))
	}}
	person.serve(pattern)
	person.form(pattern+"/admit", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		p, err := v.AdmitPerson(r.Context(), r.PathValue("who"))
		return "/people/" + url.PathEscape(p.ID), err
	})
	mux.HandleFunc("GET "+pattern+"/remove", s.page(s.removePerson))
	mux.HandleFunc("POST "+pattern+"/remove", s.page(s.removePerson))
	mux.HandleFunc("GET /people", s.page(s.listPeople))
}

func (s *Server) removePerson(w http.ResponseWriter, r *http.Request, v *visit) error {
	removal, err := v.RemovePerson(r.Context(), r.PathValue("who"), r.Method != http.MethodPost)
	if err != nil {
		return err
	}
	return s.show(w, v, "person-remove", "Remove "+removal.Person.Shown(), "people", removal)
}

// listPeople is the way to those who are in no project, such as removed people.
func (s *Server) listPeople(w http.ResponseWriter, r *http.Request, v *visit) error {
	people, err := v.People(r.Context())
	if err != nil {
		return err
	}
	return s.show(w, v, "people", "People", "people", people)
}
