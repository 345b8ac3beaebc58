package httpapi

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"vcn/api"
)

// staleTimeMax is how long a host accepts tokens after it has last heard of all revocations. It outlasts an
// election, also on overloaded hosts, and the restart of the voters' daemons.
const staleTimeMax = 3 * time.Minute

// recoveryReads are what an operator on the host itself may read after staleTimeMax, to find out why no host leads.
var recoveryReads = []string{"getStatus", "getFindings", "listHosts", "listSnapshots", "getOwnToken", "getMe"}

// staleReads are the operations that a Raft peer answers from its own state while it finds no leader, within
// staleTimeMax. All others need a verified leader. Add none that shows a secret, a console, a log, or who has
// which token, because the caller's token may have been revoked.
var staleReads = slices.Concat(recoveryReads, []string{
	// The site.
	"getLogin", "getCA", "getPolicy", "getPrices", "listPools", "listEvents", "search", "getWaste",
	"getDrain", "listGuests", "listHostChecks", "getReboots", "listShutdowns",
	// Projects.
	"listProjects", "getProject", "getProjectDefault", "listMembers", "listOrphans", "listApprovals", "getApproval", "getLedger", "exportLedger",
	// The calendar.
	"getCalendar", "getFeed", "getOverview", "listOffers", "getOffer", "listLeases",
	// Clusters.
	"listReservations", "getReservation", "listReservationEvents", "explainReservation", "listSeries", "getSeries",
	"listCourses", "getCourse", "listWorkspaces", "getWorkspace", "listEndedJobs", "listClusterJobs",
	"getUsage", "listAccountUsage", "getClusterUpdates", "listClusterPackages", "getClusterSBOM",
	// Disks.
	"listVolumes", "getVolume", "listDeletedVolumes", "getDeletedVolume", "listUnknownVolumes", "listStores",
	"listBackups", "getBackupCheck", "listMyFiles",
	// Software.
	"listCatalogue", "listImages", "listRolls", "getRoll", "searchPackages",
})

// RaftLog is this host's own log. After a restart the state lacks the log's entries until a leader confirms them.
type RaftLog interface {
	// Behind reports whether the state still lacks such entries.
	Behind() bool
	// Replay makes State.View include them for as long as Behind is true.
	Replay() error
}

func (s *Server) behindLog() bool { return s.cfg.RaftLog != nil && s.cfg.RaftLog.Behind() }

// isVerifiedLeader reports whether this host leads, and a majority of the voters confirms that now. A leader that
// was paused or cut off may have a successor, and lack its revocations.
func (s *Server) isVerifiedLeader(ctx context.Context) bool {
	if !s.cfg.Cluster.IsLeader() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.LeaderWait)
	defer cancel()
	return s.cfg.Cluster.VerifyLeader(ctx) == nil && s.cfg.Cluster.IsLeader() // it may have begun another term
}

// knowsRevocations reports whether this host's state has all revocations that are older than staleTimeMax.
// It is false after a restart, until a leader has confirmed the state.
func (s *Server) knowsRevocations() bool {
	age, confirmed := s.cfg.Cluster.StateAge()
	return confirmed && age < staleTimeMax && !s.behindLog()
}

type staleKey struct{}

// isStale reports whether a request is answered without a leader.
func isStale(ctx context.Context) bool { return ctx.Value(staleKey{}) != nil }

// serveStale answers a GET at a peer that has waited for a leader in vain.
func (s *Server) serveStale(w http.ResponseWriter, r *http.Request, body []byte) {
	if err := s.checkStaleRead(r); err != nil {
		writeProblem(w, err)
		return
	}
	w.Header().Set(api.HeaderStale, "true")
	if clock := s.cfg.State.View().Clock(); !clock.IsZero() {
		w.Header().Set(api.HeaderStateTime, clock.UTC().Format(time.RFC3339))
	}
	s.serveLocal(w, r.WithContext(context.WithValue(r.Context(), staleKey{}, true)), body)
}

// checkStaleRead refuses a request that this host may not answer without a leader.
func (s *Server) checkStaleRead(r *http.Request) error {
	var id string
	if _, pattern := s.local.Handler(r); s.routes[pattern] != nil {
		id = s.routes[pattern].OperationID
	}
	switch {
	case !slices.Contains(staleReads, id):
		return noLeader("host " + s.cfg.HostName + " finds no leader, and only a leader answers this request")
	case s.knowsRevocations():
		return nil
	case !slices.Contains(recoveryReads, id):
		return s.outOfDate()
	}
	_, err := s.localOperator(r)
	return err
}

// localOperator returns the bearer of a request that comes from this host, with a token that is an operator's by this
// host's whole log. Any other request gets 503 and not 401: its token may be newer than the log, so the client
// should keep it and ask another host.
func (s *Server) localOperator(r *http.Request) (bearer, error) {
	if !fromThisHost(r) {
		return bearer{}, s.outOfDate()
	}
	if s.behindLog() {
		if err := s.cfg.RaftLog.Replay(); err != nil {
			s.cfg.Log.Error("cannot replay the raft log", "err", err)
			return bearer{}, noLeader("no host leads, and host " + s.cfg.HostName + " cannot read its Raft log; journalctl -u vcnd there says why")
		}
	}
	b, refusal := s.authenticate(r.Header.Get("Authorization"))
	if refusal != nil || b.Kind != api.TokenOperator {
		return bearer{}, s.outOfDate()
	}
	return b, nil
}

// fromThisHost reports whether a program on this host has sent a request for itself. Requests that a reverse proxy
// passes on do not count. Nor do those of the web UI, which have no TLS connection and hide such a proxy.
func fromThisHost(r *http.Request) bool {
	if r.TLS == nil {
		return false
	}
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Real-Ip"} {
		if r.Header.Get(name) != "" {
			return false
		}
	}
	local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	remote, err := netip.ParseAddr(addressOf(r.RemoteAddr))
	if !ok || err != nil {
		return false
	}
	return remote.IsLoopback() || remote.String() == addressOf(local.String())
}

// outOfDate is the refusal of a host that has no leader, and may lack revocations.
func (s *Server) outOfDate() *api.Problem {
	cause := "has restarted and finds no leader"
	if age, confirmed := s.cfg.Cluster.StateAge(); confirmed {
		cause = "has not been in step with a leader for " + api.FormatDuration(age.Truncate(time.Second))
	}
	return newProblem(http.StatusServiceUnavailable, api.CodeNoLeader,
		fmt.Sprintf("host %s %s, so it does not know which tokens were revoked", s.cfg.HostName, cause), "").Advise(
		api.Step("ask another host, and check the network of %s. If no host leads, an operator has to start vcnd on a majority of the voters, or run vcnd recover if they are lost for good%s",
			s.cfg.HostName, api.Hint("on %s itself, vcnctl status and vcnctl doctor still work with an operator's token", s.cfg.HostName)))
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
