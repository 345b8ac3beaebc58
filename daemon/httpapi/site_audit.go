package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/internal/caller"
	"vcn/internal/plaintext"
)

// Audit is this host's part of the audit trail. It learns of commands from the state.
type Audit interface {
	// Note records a request that made no command, before its answer is sent.
	Note(ctx context.Context, e api.AuditEntry)
	// Refuse records a refused request, within bounds of its own.
	Refuse(e api.AuditEntry)
	Read(q api.AuditQuery, reaches func(project string) bool) (api.AuditList, error)
	// RefusalsOf returns at most limit refusals of a person since a time, the latest first.
	RefusalsOf(person string, since time.Time, limit int) ([]api.AuditEntry, error)
}

func (s *Server) registerAudit() {
	add(s, operation("listAudit", http.MethodGet, api.PathAudit, "Who did what, and who was refused",
		"The latest entry first. Operators see all entries, and managers those of their projects.", 200, caller.ReadAudit), s.listAudit)
	export := operation("exportAudit", http.MethodGet, api.PathAuditExport, "The same entries as a file",
		"Times are in UTC. The file begins with a byte-order mark. A text that a spreadsheet would take for a formula begins with an apostrophe.", 200, caller.ReadAudit)
	export.Responses["200"].Content = map[string]*huma.MediaType{"text/csv": {Schema: &huma.Schema{Type: huma.TypeString}}}
	add(s, export, s.exportAudit)
}

// AuditIn chooses entries of the audit trail.
type AuditIn struct {
	From    string `query:"from" maxLength:"60" doc:"only entries at or after this time"`
	Until   string `query:"until" maxLength:"60" doc:"only entries before this time"`
	Project string `query:"project" maxLength:"100"`
	Who     string `query:"who" maxLength:"200" doc:"the id of a person or token, an address, or a part of a name"`
	Refused bool   `query:"refused" doc:"only refusals"`
	Lost    bool   `query:"lost" doc:"only the requested changes that the snapshot of a recent restore did not have"`
	Before  string `query:"before" maxLength:"60" doc:"next of an earlier answer"`
}

type listAuditIn struct {
	AuditIn
	Limit int `query:"limit" minimum:"1" maximum:"1000" doc:"default 100"`
}

type exportAuditIn struct {
	AuditIn
	Limit int `query:"limit" minimum:"1" maximum:"100000" doc:"only so many of the latest. Without it, more than 100 000 entries are refused"`
}

func (s *Server) listAudit(ctx context.Context, in *listAuditIn) (*oneOf[api.AuditList], error) {
	index := s.cfg.State.View().Index()
	list, err := s.readAudit(callerOf(ctx), in.AuditIn, in.Limit)
	return &oneOf[api.AuditList]{at(index), list}, err
}

func (s *Server) exportAudit(ctx context.Context, in *exportAuditIn) (*streamedFile, error) {
	index, limit := s.cfg.State.View().Index(), cmp.Or(in.Limit, api.AuditExportMax+1)
	rows := [][]string{present.AuditTitles}
	for more := true; more && len(rows) <= limit && ctx.Err() == nil; {
		page, err := s.readAudit(callerOf(ctx), in.AuditIn, min(limit+1-len(rows), api.AuditLimitMax))
		if err != nil {
			return nil, err
		}
		for _, e := range page.Items {
			rows = append(rows, present.AuditRow(e))
		}
		in.Before, more = page.Next, page.Next != ""
	}
	if len(rows)-1 > api.AuditExportMax {
		return nil, newProblem(http.StatusUnprocessableEntity, api.CodeInvalid, fmt.Sprintf("the file would have more than %d entries", api.AuditExportMax), "ask for fewer days, or for one project")
	}
	return &streamedFile{at(index), "text/csv; charset=utf-8", func(c huma.Context) {
		_ = plaintext.CSV{}.Write(c.BodyWriter(), slices.Values(rows)) // the client has gone
	}}, ctx.Err()
}

// readAudit returns one page of the entries that a caller may see.
func (s *Server) readAudit(who caller.Caller, in AuditIn, limit int) (api.AuditList, error) {
	none := api.AuditList{Items: []api.AuditEntry{}}
	from, err1 := optionalTime("from", in.From)
	until, err2 := optionalTime("until", in.Until)
	if err := cmp.Or(checkListed(who, in.Project), err1, err2); err != nil {
		return none, err
	}
	if !until.IsZero() && !until.After(from) {
		return none, oneWrong("until", in.Until, "a time after from")
	}
	if s.cfg.Audit == nil {
		return none, nil
	}
	return s.cfg.Audit.Read(api.AuditQuery{From: from, Until: until, Project: in.Project, Who: in.Who, Refused: in.Refused, Lost: in.Lost, Limit: limit, Before: in.Before}, who.Reaches)
}

func optionalTime(field, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := api.ParseTime(text)
	if err != nil {
		return t, oneWrong(field, text, "a time such as 2026-12-01T09:00:00Z")
	}
	return t, nil
}
