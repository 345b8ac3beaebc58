package httpapi

import (
	"net/http"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
)

// lacksSecondFactor reports whether b is a session from the provider whose acr this host does not accept. Such a
// session is older than the setting, or a leader with another setting has begun it.
func (s *Server) lacksSecondFactor(v *fsm.View, b bearer) bool {
	if len(s.cfg.Login.ACR) == 0 || b.Person == "" {
		return false
	}
	if p, _ := v.Person(b.Person); p.Issuer == api.IssuerInvited {
		return false
	}
	session, _ := v.Session(b.TokenID)
	return !slices.Contains(s.cfg.Login.ACR, session.ACR)
}

func secondFactorProblem() *api.Problem {
	return newProblem(http.StatusUnauthorized, api.CodeUnauthorized, "this login has ended, because this site needs one with a second factor", "").
		Advise(wording.Run("log in again", "login"))
}
