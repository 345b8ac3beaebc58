package httpapi

import (
	"net/http"
	"strings"
	"time"

	"vcn/api"
	"vcn/internal/limit"
)

// The leader's answer to a forwarded request with a valid token has these headers.
const (
	headerCaller = "X-Vcn-Caller" // sender.owner
	headerShare  = "X-Vcn-Share"  // the group and the caller of sender.share, with a slash between them
)

// The groups of callers that belong to no project. Refusals name them.
const (
	groupOperators = "operators"
	groupSite      = "callers without a project"
	groupUnknown   = "callers without a known token"
)

// sender says whose limits a request counts against. It gives no right.
type sender struct {
	owner string // the person, or else the token, whose rate counts; empty without a valid token
	share limit.Share
}

// senderOf returns the sender of a request. Without a token that is known here, that is its address.
func (s *Server) senderOf(r *http.Request) sender {
	if known := s.senderWith(credentialOf(r)); known.owner != "" {
		return known
	}
	return sender{share: limit.Share{Group: groupUnknown, Caller: limit.Network(addressOf(r.RemoteAddr))}}
}

// senderWith returns the sender of a valid header Authorization, and else the zero value. A host that cannot check
// the token relies on the leader's last answer to it.
func (s *Server) senderWith(credential string) sender {
	b, p := authenticate(s.cfg.State.View(), credential, time.Now())
	switch {
	case p == nil:
		return b.sender()
	case s.cfg.Cluster.IsLeader():
		return sender{}
	}
	return s.limits.vouched.Get(string(api.HashToken(credential)))
}

// sender returns the limits of a valid token. All tokens of a project are one caller, and so are all sessions of a
// person. A project's people and personal links are callers of their own, within the project's group.
func (b bearer) sender() sender {
	share, project := limit.Share{Group: groupSite, Caller: string(b.Kind) + " tokens"}, b.Project
	owner := b.TokenID
	switch {
	case b.Person != "":
		owner, share.Caller = b.Person, b.Person
		if len(b.Roles) > 0 { // the person cannot choose it
			project = b.Roles[0].Project
		}
	case b.Kind == api.TokenLink, b.Kind == api.TokenKey:
		share.Caller = b.TokenID
	}
	switch {
	case b.Kind == api.TokenOperator && b.Role == "":
		share.Group, share.Reserved = groupOperators, true
	case project != "":
		share.Group = "project " + project
	}
	return sender{owner, share}
}

// writeTo tells a forwarding host who has sent a request.
func (from sender) writeTo(h http.Header) {
	if from.owner != "" {
		h.Set(headerCaller, from.owner)
		h.Set(headerShare, from.share.Group+"/"+from.share.Caller)
	}
}

// senderIn returns what writeTo has written. A leader of release 0.6 names only the owner.
func senderIn(h http.Header) sender {
	owner := h.Get(headerCaller)
	if owner == "" {
		return sender{}
	}
	group, caller, ok := strings.Cut(h.Get(headerShare), "/")
	if !ok {
		group, caller = groupSite, owner
	}
	return sender{owner, limit.Share{Group: group, Caller: caller, Reserved: group == groupOperators}}
}
