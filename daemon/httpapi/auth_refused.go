package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// A login that is refused has no valid token, and yet it often proves whose it is: by a link or a session that once
// worked, or by the word of the provider. This file names that person for the audit trail. It gives no right.

// attribute names the person of a request that has no valid token. project is empty if the request is of none.
func attribute(ctx context.Context, p model.Person, project string) {
	if trace := caller.TraceOf(ctx); trace != nil && trace.Token == "" {
		trace.Who, trace.Person, trace.Project = fmt.Sprintf("%.200s", p.Shown()), p.ID, project
	}
}

// attributeLink attributes a request that was refused with the code of an invitation.
func (s *Server) attributeLink(ctx context.Context, code string) {
	if p, project, ok := s.cfg.State.View().HolderOfLink(api.HashToken(code)); ok {
		attribute(ctx, p, project)
	}
}

// attributeClaims attributes a login that was refused after the provider had said whose it is.
func (s *Server) attributeClaims(ctx context.Context, c fsm.Claims) {
	if c.Subject == "" {
		return
	}
	id := fsm.PersonID(c.Issuer, c.Subject)
	known, _ := s.cfg.State.View().Person(id)
	attribute(ctx, model.Person{ID: id, Subject: c.Subject, Name: cmp.Or(known.Name, c.Name), Mail: cmp.Or(known.Mail, c.Mail)}, "")
}

// attributeSession attributes a request whose header Authorization has a session that has expired.
func attributeSession(ctx context.Context, v *fsm.View, header string) {
	_, text, _ := strings.Cut(header, " ")
	token, _ := api.ParseToken(text)
	if session, ok := v.Session(token.ID); ok && sameHash(session.Hash, text) {
		p, _ := v.Person(session.Person)
		attribute(ctx, p, "")
	}
}
