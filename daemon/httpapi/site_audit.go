package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"vcn/api"
	"vcn/internal/caller"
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
}

type auditIn struct {
	From    string `query:"from" maxLength:"60" doc:"only entries at or after this time"`
	Until   string `query:"until" maxLength:"60" doc:"only entries before this time"`
	Project string `query:"project" maxLength:"100"`
	Who     string `query:"who" maxLength:"200" doc:"the id of a person or token, an address, or a part of a name"`
	Refused bool   `query:"refused" doc:"only refusals"`
	Lost    bool   `query:"lost" doc:"only the requested changes that the snapshot of a recent restore did not have"`
	Limit   int    `query:"limit" minimum:"1" maximum:"1000" doc:"default 100"`
	Before  string `query:"before" maxLength:"60" doc:"next of an earlier answer"`
}

func (s *Server) listAudit(ctx context.Context, in *auditIn) (*oneOf[api.AuditList], error) {
	who, index := callerOf(ctx), s.cfg.State.View().Index()
	from, err1 := optionalTime("from", in.From)
	until, err2 := optionalTime("until", in.Until)
	if err := cmp.Or(checkListed(who, in.Project), err1, err2); err != nil {
		return nil, err
	}
	if !until.IsZero() && !until.After(from) {
		return nil, oneWrong("until", in.Until, "a time after from")
	}
	if s.cfg.Audit == nil {
		return &oneOf[api.AuditList]{at(index), api.AuditList{Items: []api.AuditEntry{}}}, nil
	}
	list, err := s.cfg.Audit.Read(api.AuditQuery{From: from, Until: until, Project: in.Project, Who: in.Who, Refused: in.Refused, Lost: in.Lost, Limit: in.Limit, Before: in.Before}, who.Reaches)
	return &oneOf[api.AuditList]{at(index), list}, err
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
