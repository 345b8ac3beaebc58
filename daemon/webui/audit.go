package webui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"vcn/api"
)

// Audits reports whether the visitor may read the audit trail.
func (v *visit) Audits() bool { return v.Manages(v.Token.Project) }

type auditBody struct {
	Entries []api.AuditEntry
	Form    url.Values
	Older   string // URL of the next page
	Export  string // URL of all entries that the filters choose, as CSV
	Command string
}

// auditQuery reads the filters of the page. The day "until" is the last one that counts.
func auditQuery(form url.Values, zone *time.Location) (api.AuditQuery, error) {
	day := func(field string, later int) (time.Time, error) {
		text := form.Get(field)
		if text == "" {
			return time.Time{}, nil
		}
		t, err := time.ParseInLocation(time.DateOnly, text, zone)
		if err != nil {
			return t, api.Invalid("", []api.FieldError{{Field: field, Value: text, Want: "a date, such as 2030-03-01"}})
		}
		return t.AddDate(0, 0, later), nil
	}
	from, err1 := day("from", 0)
	until, err2 := day("until", 1)
	return api.AuditQuery{From: from, Until: until, Project: form.Get("project"), Who: form.Get("who"), Refused: form.Get("refused") != "",
		Lost: form.Get("lost") != "", Before: form.Get("before")}, cmp.Or(err1, err2)
}

func (s *Server) audit(w http.ResponseWriter, r *http.Request, v *visit) error {
	form := r.URL.Query()
	q, err := auditQuery(form, v.Zone)
	if err != nil {
		return err
	}
	list, err := v.Audit(r.Context(), q)
	if err != nil {
		return err
	}
	b := auditBody{Entries: list.Items, Form: form, Command: auditCommand(q)}
	form.Del("before")
	b.Export = strings.TrimSuffix("/audit.csv?"+form.Encode(), "?")
	if list.Next != "" {
		form.Set("before", list.Next)
		b.Older = "/audit?" + form.Encode()
	}
	return s.show(w, v, "audit", "Audit trail", "audit", b)
}

// auditCommand returns the command that shows the same entries.
func auditCommand(q api.AuditQuery) string {
	day := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return t.Format(time.DateOnly)
	}
	words := slices.Concat([]string{"vcnctl", "audit", "--details"}, flagWith("from", day(q.From)), flagWith("until", day(q.Until)),
		flagWith("project", q.Project), flagWith("who", q.Who), flagWith("before", q.Before))
	if q.Refused {
		words = append(words, "--refused")
	}
	if q.Lost {
		words = append(words, "--lost")
	}
	return command(words...)
}

func downloadAudit(w http.ResponseWriter, r *http.Request, v *visit) error {
	q, err := auditQuery(r.URL.Query(), v.Zone)
	if err != nil {
		return err
	}
	text, err := v.ExportAudit(r.Context(), q)
	if err == nil {
		sendCSV(w, "audit.csv", text)
	}
	return err
}

// Result says what an entry has done. The values of changed fields are in its fold.
func (auditBody) Result(e api.AuditEntry) string {
	if e.Refusal != nil || len(e.Changes) == 0 {
		return e.Summary()
	}
	return e.Changes[0].Kind + " " + e.Changes[0].Effect
}
