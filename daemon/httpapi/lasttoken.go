package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/caller"
)

// PathOperatorToken is the internal route of "vcnd token": POST api.TokenRequest answers api.Token.
const PathOperatorToken = "/internal/token"

// tokenWarnAhead is how long before the end of the last operator's token status warns.
const tokenWarnAhead = 6 * 7 * 24 * time.Hour

// serveOperatorToken makes an operator's token for root on a voter. A voter keeps the CA's key, so it
// gains no right. Other hosts would. So the sender that a host names when it passes a request on does
// not count here: only the certificate of the connection does.
func (s *Server) serveOperatorToken(w http.ResponseWriter, r *http.Request) {
	peer := s.peer(r)
	if _, _, leads := s.cfg.Cluster.Leader(); !leads && !s.cfg.Cluster.IsLeader() {
		writeProblem(w, newProblem(http.StatusServiceUnavailable, api.CodeNoLeader, "no host leads now",
			"start vcnd on a majority of the voters; if they are lost for good: vcnd recover"))
		return
	}
	var in api.TokenRequest
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		if sender != peer {
			return nil, foreign(peer, sender)
		}
		show := s.newShower(s.cfg.State.View())
		var voters []string
		for _, m := range s.cfg.Cluster.Members() {
			if votes(m.Raft) {
				voters = append(voters, m.HostID)
			}
		}
		if !slices.Contains(voters, peer) {
			for i := range voters {
				voters[i] = show.host(voters[i])
			}
			slices.Sort(voters)
			return nil, newProblem(http.StatusForbidden, api.CodeForbidden, "host "+show.host(peer)+" does not vote", "run this on one of "+strings.Join(voters, ", "))
		}
		root := caller.Origin{Who: "root on " + show.host(peer), From: addressOf(r.RemoteAddr), Request: "vcnd token"}
		return s.cfg.Control.CreateToken(caller.WithTrace(ctx, &caller.Trace{Origin: root}), caller.Caller{Name: root.Who}, in)
	})
}

// tokenWarnings warns while all operators' tokens end soon.
func tokenWarnings(v *fsm.View, now time.Time) []string {
	var last time.Time
	for _, t := range v.Tokens() {
		if t.Operates() && t.Expires.After(last) {
			last = t.Expires
		}
	}
	if _, made := v.Meta(); !made || last.Sub(now) > tokenWarnAhead {
		return nil
	}
	if !last.After(now) {
		return []string{"no operator's token is valid; root on a voter makes one: vcnd token"}
	}
	return []string{fmt.Sprintf("the last operator's token ends at %s; make another: vcnctl token create --kind operator", last.UTC().Format(time.RFC3339))}
}
