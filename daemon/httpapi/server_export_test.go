package httpapi

// ClientOf is for the test of proxies.
var ClientOf = clientOf

// SetAudit gives a server that is not in use an audit trail.
func (s *Server) SetAudit(a Audit) { s.cfg.Audit = a }

// SetRate gives a server that is not in use other rates.
func (s *Server) SetRate(r Rate) { s.limits = newLimits(r) }
