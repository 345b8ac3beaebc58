package control_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// tokenSite is a leader with the project studio, whose mails go into a mailbox.
type tokenSite struct {
	*controltest.Rig
	t    *testing.T
	box  *mailbox
	read int
}

func withTokens(t *testing.T, f func(*tokenSite)) {
	box := newMailbox()
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Notifier: box})
		r.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
		f(&tokenSite{Rig: r, t: t, box: box})
	})
}

func (s *tokenSite) create(who caller.Caller, req api.TokenRequest) api.Token {
	s.t.Helper()
	made, err := s.Control.CreateToken(s.t.Context(), who, req)
	if err != nil {
		s.t.Fatal(err)
	}
	return made
}

func (s *tokenSite) createForStudio(note, life string) api.Token {
	s.t.Helper()
	return s.create(caller.Caller{Grants: operators}, api.TokenRequest{Kind: api.TokenProject, Project: "studio", Note: note, For: life})
}

// mailsAfter lets days pass, has a new leader look once, and returns the new mails about tokens. It fails unless these go to some addresses.
func (s *tokenSite) mailsAfter(days int, to ...string) (mails []control.Telling) {
	s.t.Helper()
	time.Sleep(time.Duration(days)*24*time.Hour + time.Hour)
	for _, task := range s.Control.Begin(s.t.Context()) {
		if task.Name == "tokens" || task.Name == "tell" {
			task.Round(s.t.Context())
		}
	}
	var got []string
	for _, m := range s.box.got[s.read:] {
		if m.Kind == fsm.EventTokenExpiring {
			mails, got = append(mails, m), append(got, m.Mail)
		}
	}
	if s.read = len(s.box.got); !slices.Equal(got, to) {
		s.t.Fatalf("the mails go to %q, want %q: %+v", got, to, mails)
	}
	return mails
}

func TestTokenIsAnnouncedOnceToItsMakerOrItsManagersOrTheOperators(t *testing.T) {
	withTokens(t, func(s *tokenSite) {
		s.createForStudio("nobody's", "12d")
		s.mailsAfter(9)
		s.mailsAfter(1, "operators@example.org")

		ana := s.Member("studio", "ana", api.RoleManager)
		s.Member("studio", "ben", api.RoleManager)
		s.Member("studio", "carl", api.RoleMember)
		own := s.create(caller.Caller{Person: ana, Project: "studio"}, api.TokenRequest{Kind: api.TokenProject, Note: "farm", For: "12d"})
		s.createForStudio("dashboard", "18d")
		s.create(caller.Caller{Grants: operators}, api.TokenRequest{Kind: api.TokenOperator, Note: "UPS", For: "24d"})
		mail := s.mailsAfter(10, "ana@example.org")[0].Text
		if !strings.Contains(mail, "(farm)") || !strings.Contains(mail, "vcnctl token create --replaces "+own.ID) {
			s.t.Errorf("the mail is:\n%s", mail)
		}
		s.mailsAfter(5, "ana@example.org", "ben@example.org")
		s.mailsAfter(5, "operators@example.org")
		s.mailsAfter(5)
	})
}

func TestNoMailIsSentOfTokensThatAreShortLivedRevokedOrReplaced(t *testing.T) {
	withTokens(t, func(s *tokenSite) {
		op := caller.Caller{Grants: operators}
		s.createForStudio("short", "7d")
		if err := s.Control.RevokeToken(s.t.Context(), op, s.createForStudio("revoked", "8d").ID); err != nil {
			s.t.Fatal(err)
		}
		s.create(op, s.createForStudio("replaced", "8d").Successor(api.TokenRequest{For: "1y"}))
		s.mailsAfter(9)

		s.create(op, s.createForStudio("replaced in vain", "8d").Successor(api.TokenRequest{For: "1h"}))
		s.mailsAfter(7, "operators@example.org")
	})
}

func TestTokenReplacesNoneOfAnotherProject(t *testing.T) {
	withTokens(t, func(s *tokenSite) {
		req := s.createForStudio("farm", "30d").Successor(api.TokenRequest{Project: "physics"})
		_, err := s.Control.CreateToken(s.t.Context(), caller.Caller{Grants: operators}, req)
		if p := problem(s.t, err, api.CodeInvalid); p.Errors[0].Field != "replaces" {
			s.t.Errorf("the refusal is %+v", p)
		}
	})
}
