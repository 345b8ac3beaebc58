package httpapi

import (
	"net/http"
	"time"

	"vcn/api"
	"vcn/fsm"
)

// authenticate returns the token in a header Authorization, by this host's state. While a restored state may hold
// revoked tokens, it accepts only those that were made after the restore.
func (s *Server) authenticate(header string) (bearer, *api.Problem) {
	v := s.cfg.State.View()
	b, p := authenticate(v, header, time.Now())
	if p != nil {
		return bearer{}, p
	}
	if p := s.checkRestored(v); p != nil && !s.madeAfterRestore(v, b) {
		return bearer{}, p
	}
	if s.lacksSecondFactor(v, b) {
		return bearer{}, secondFactorProblem()
	}
	b.Helpdesk = s.isHelpdesk(v, b.Person)
	return b, nil
}

// checkRestored returns a problem from the start with a restored state until its revocations have been repeated.
func (s *Server) checkRestored(v *fsm.View) *api.Problem {
	if !v.AccessUnchecked() && !s.awaitsEra(v) {
		return nil
	}
	return newProblem(http.StatusServiceUnavailable, api.CodeNoLeader,
		"the control state was restored, and the hosts have yet to say which tokens and logins were revoked",
		"try again in a minute; an operator gets in at once with a new token from \"vcnd token\" on the restored host")
}

// awaitsEra reports whether the state has yet to learn that this host follows a new Raft group.
func (s *Server) awaitsEra(v *fsm.View) bool { return s.cfg.Era != nil && s.cfg.Era() > v.Era() }

func (s *Server) madeAfterRestore(v *fsm.View, b bearer) bool {
	k, ok := v.TokenByID(b.TokenID)
	return ok && !s.awaitsEra(v) && k.Created.After(v.Gap().To)
}
