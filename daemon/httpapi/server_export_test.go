package httpapi

// ClientOf is for the test of proxies.
var ClientOf = clientOf

// SetAudit gives a server that is not in use an audit trail.
func (s *Server) SetAudit(a Audit) { s.cfg.Audit = a }

// SetRate gives a server that is not in use other rates.
func (s *Server) SetRate(r Rate) { s.limits = newLimits(r) }

// SetHelpdeskGroups does what login.provider.helpdeskGroups does.
func (s *Server) SetHelpdeskGroups(groups ...string) { s.cfg.Login.HelpdeskGroups = groups }

// SetProvider gives a server that is not in use an identity provider.
func (s *Server) SetProvider(p Provider) { s.cfg.Login.Provider = p }
