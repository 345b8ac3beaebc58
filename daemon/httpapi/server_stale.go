package httpapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"vcn/api"
)

// RaftLog is this host's own log. After a restart the state lacks the log's entries until a leader confirms them.
type RaftLog interface {
	// Behind reports whether the state still lacks such entries.
	Behind() bool
	// Replay makes State.View include them for as long as Behind is true.
	Replay() error
}

// recoveryOperations are the reads that a host serves to operators while its state is behind its log.
// None of them shows a secret: the host may have been off when the caller's token was revoked.
var recoveryOperations = []string{"getStatus", "getFindings", "listHosts", "listSnapshots", "getOwnToken", "getMe"}

func (s *Server) behindLog() bool { return s.cfg.RaftLog != nil && s.cfg.RaftLog.Behind() }

// serveStale answers a GET at a peer that has waited for a leader in vain.
func (s *Server) serveStale(w http.ResponseWriter, r *http.Request, body []byte) {
	if s.behindLog() {
		if err := s.checkRecoveryRequest(r); err != nil {
			writeProblem(w, err)
			return
		}
	}
	w.Header().Set(api.HeaderStale, "true")
	if clock := s.cfg.State.View().Clock(); !clock.IsZero() {
		w.Header().Set(api.HeaderStateTime, clock.UTC().Format(time.RFC3339))
	}
	s.serveLocal(w, r, body)
}

// checkRecoveryRequest refuses all but an operator's request for one of recoveryOperations.
func (s *Server) checkRecoveryRequest(r *http.Request) error {
	_, pattern := s.local.Handler(r)
	if op := s.routes[pattern]; op == nil || !slices.Contains(recoveryOperations, op.OperationID) {
		return s.behindProblem()
	}
	_, err := s.operatorByLog(r.Header.Get("Authorization"))
	return err
}

// operatorByLog returns the bearer of a token that is an operator's by this host's whole log. Any other token
// gets 503 and not 401: it may be newer than the log, so the client should keep it and ask another host.
func (s *Server) operatorByLog(header string) (bearer, error) {
	if err := s.cfg.RaftLog.Replay(); err != nil {
		s.cfg.Log.Error("cannot replay the raft log", "err", err)
		return bearer{}, noLeader("no host leads, and host " + s.cfg.HostName + " cannot read its Raft log; journalctl -u vcnd there says why")
	}
	b, refusal := s.authenticate(header)
	if refusal != nil || b.Kind != api.TokenOperator {
		return bearer{}, s.behindProblem()
	}
	return b, nil
}

func (s *Server) behindProblem() *api.Problem {
	return newProblem(http.StatusServiceUnavailable, api.CodeNoLeader,
		"host "+s.cfg.HostName+" has restarted and finds no leader, so its state is out of date. "+
			"It shows only the status, the doctor's findings and the lists of hosts and snapshots, and only to a valid operator's token",
		"an operator has to start vcnd on a majority of the voters, or run vcnd recover if they are lost for good")
}

// behindWithoutLeader reports whether this peer is behind its log and finds no leader in time. It waits only
// while the peer is behind, so that an ordinary restart causes no error.
func (s *Server) behindWithoutLeader(ctx context.Context) bool {
	if !s.cfg.Cluster.IsPeer() || !s.behindLog() {
		return false
	}
	_, found := s.awaitLeader(ctx, time.Now().Add(s.cfg.LeaderWait))
	return !found
}

// hasUsableState reports whether this host may answer from its own state. A former peer still has a state,
// but that gets no more changes.
func (s *Server) hasUsableState() bool {
	_, made := s.cfg.State.View().Meta()
	return made && s.cfg.Cluster.IsPeer() && !s.behindLog()
}
