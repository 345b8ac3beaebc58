package webui

import (
	"cmp"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

// Audits reports whether the visitor may read the audit trail.
func (v *visit) Audits() bool { return v.Manages(v.Token.Project) }

type auditBody struct {
	Entries []api.AuditEntry
	Form    url.Values
	Older   string // address of the next page
	Command string
}

func (s *Server) audit(w http.ResponseWriter, r *http.Request, v *visit) error {
	form := r.URL.Query()
	day := func(field string) (t time.Time, err error) {
		if text := form.Get(field); text != "" {
			if t, err = time.ParseInLocation(time.DateOnly, text, v.Zone); err != nil {
				return t, api.Invalid("", []api.FieldError{{Field: field, Value: text, Want: "a date, such as 2030-03-01"}})
			}
		}
		return t, nil
	}
	from, err1 := day("from")
	until, err2 := day("until")
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	q := api.AuditQuery{From: from, Until: until, Project: form.Get("project"), Who: form.Get("who"), Refused: form.Get("refused") != "", Before: form.Get("before")}
	q.Lost = form.Get("lost") != ""
	list, err := v.Audit(r.Context(), q)
	if err != nil {
		return err
	}
	words := []string{"vcnctl", "audit", "--details"}
	for _, name := range []string{"from", "until", "project", "who", "before"} {
		if form.Get(name) != "" {
			words = append(words, "--"+name, form.Get(name))
		}
	}
	if q.Refused {
		words = append(words, "--refused")
	}
	if q.Lost {
		words = append(words, "--lost")
	}
	b := auditBody{Entries: list.Items, Form: form, Command: command(words...)}
	if list.Next != "" {
		form.Set("before", list.Next)
		b.Older = "/audit?" + form.Encode()
	}
	return s.show(w, v, "audit", "Audit trail", "audit", b)
}

// Result says what an entry has done. The values of changed fields are in its fold.
func (auditBody) Result(e api.AuditEntry) string {
	if e.Refusal != nil || len(e.Changes) == 0 {
		return e.Summary()
	}
	return e.Changes[0].Kind + " " + e.Changes[0].Effect
}
