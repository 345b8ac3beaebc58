package httpapi

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/internal/caller"
)

// PathOperatorToken is the internal route of "vcnd token": POST api.TokenRequest answers api.Token.
const PathOperatorToken = "/internal/token"

// serveOperatorToken makes an operator's token for root on a voter. A voter keeps the CA's key, so it
// gains no right. Other hosts would. So the sender that a host names when it passes a request on does
// not count here: only the certificate of the connection does.
func (s tokenRoutes) serveOperatorToken(w http.ResponseWriter, r *http.Request) {
	peer := s.peer(r)
	if _, _, leads := s.cfg.Cluster.Leader(); !leads && !s.cfg.Cluster.IsLeader() {
		writeProblem(w, newProblem(http.StatusServiceUnavailable, api.CodeNoLeader, "this host reaches no leader",
			"check this host's network, and try on another host first. If no host leads, start vcnd on a majority of the voters; if they are lost for good: vcnd recover"))
		return
	}
	var in api.TokenRequest
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		if sender != peer {
			return nil, foreign(peer, sender)
		}
		show := s.presenter(s.cfg.State.View())
		var voters []string
		for _, m := range s.cfg.Cluster.Members() {
			if present.Votes(m.Raft) {
				voters = append(voters, m.HostID)
			}
		}
		if !slices.Contains(voters, peer) {
			for i := range voters {
				voters[i] = show.HostName(voters[i])
			}
			slices.Sort(voters)
			return nil, newProblem(http.StatusForbidden, api.CodeForbidden, "host "+show.HostName(peer)+" does not vote", "run this on one of "+strings.Join(voters, ", "))
		}
		root := caller.Origin{Who: "root on " + show.HostName(peer), From: addressOf(r.RemoteAddr), Request: "vcnd token"}
		return s.control.CreateToken(caller.WithTrace(ctx, &caller.Trace{Origin: root}), caller.Caller{Name: root.Who}, in)
	})
}
