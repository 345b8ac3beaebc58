package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"vcn/api"
	"vcn/daemon/httpapi/agentclient"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/hostroute"
	"vcn/internal/pause"
)

type agentRoutes group[agentControl]

// agentControl takes what the agent of a host tells.
type agentControl interface {
	AdmitHost(host string) error
	RenewHost(ctx context.Context, host string, csr, old []byte) (cert []byte, err error)
	RegisterHost(ctx context.Context, h model.Host) error
	Lease(ctx context.Context, host string, req model.LeaseRequest) (lasts time.Duration, version uint64, err error)
	Report(ctx context.Context, r model.HostReport) error
	TakeHoldings(ctx context.Context, h model.Holdings) error
	RecordJobs(ctx context.Context, host string, record model.JobRecord) error
	RecordJobUse(ctx context.Context, host string, use model.JobUse) error
}

// freshMax is how long a peer may not have heard from its leader and still
// hand out assignments. An agent of a cut-off peer keeps the last one it got.
const freshMax = 5 * time.Second

// errStale: this host is outside the Raft group, cut off from its leader, or behind its own log.
var errStale = errors.New("this host's state is not fresh")

// Fresh tells whether this host's own state is good enough for agents.
func (s *Server) Fresh() bool {
	ago, ok := s.cfg.Cluster.LastContact()
	return ok && ago <= freshMax && !s.behindLog()
}

// Assignment waits until the version of the host's assignment is above after,
// or wait has passed, and returns the assignment as it is then.
//
// With after 0 the asker knows nothing yet, and would take an old state for the
// truth and remove what it does not name. A peer that has just started may have an
// old state and not know it: heartbeats do not say how far the log is. So
// only the leader answers that, at once, after a barrier. Later ones may come
// from any peer, since versions only rise and the agent takes no lower one.
func (s *Server) Assignment(ctx context.Context, host string, after uint64, wait time.Duration) (model.Assignment, error) {
	v, err := s.awaitAssignment(ctx, host, after, wait)
	if err != nil {
		return model.Assignment{}, err
	}
	return v.AssignmentFor(host), nil
}

// awaitAssignment returns the state that Assignment answers from.
func (s *Server) awaitAssignment(ctx context.Context, host string, after uint64, wait time.Duration) (*fsm.View, error) {
	ctx, cancel := context.WithTimeout(ctx, min(max(wait, time.Second), waitSecondsMax*time.Second))
	defer cancel()
	if s.cfg.State.View().NeedsJointRestart() { // its rows are not migrated yet, and the asker may be too old for the answer
		return nil, fmt.Errorf("%w: the site waits for its hosts to restart for an upgrade", errStale)
	}
	if after == 0 {
		if err := s.cfg.Cluster.Barrier(ctx); err != nil {
			return nil, fmt.Errorf("%w: %w", errStale, err)
		}
		return s.cfg.State.View(), nil
	}
	if !s.Fresh() {
		return nil, errStale
	}
	v := s.cfg.State.WatchHost(ctx, host, after)
	// A host that is cut off while it waits must not call its old state new.
	if !s.Fresh() {
		return nil, errStale
	}
	return v, nil
}

func (s agentRoutes) serveAssignment(w http.ResponseWriter, r *http.Request) {
	host := s.peer(r)
	if err := s.control.AdmitHost(host); err != nil {
		writeProblem(w, err)
		return
	}
	q := r.URL.Query()
	after, err := strconv.ParseUint(q.Get("index"), 10, 64)
	if err != nil && q.Get("index") != "" {
		writeProblem(w, api.Invalid("one field is wrong", []api.FieldError{{Field: "index", Value: q.Get("index"), Want: "a whole number"}}))
		return
	}
	wait, err := WaitIn{q.Get("wait")}.duration()
	if err != nil {
		writeProblem(w, err)
		return
	}
	before := s.cfg.State.View()
	if sent := s.sent.take(host); sent != nil && before.AssignmentVersion(host) != after {
		before = sent
	}
	v, err := s.awaitAssignment(r.Context(), host, after, wait)
	if err != nil {
		w.Header().Set(headerNotLeader, "true")
		writeProblem(w, noLeader(err.Error()+"; ask another Raft peer"))
		return
	}
	if !q.Has("delta") || after == 0 || before.AssignmentVersion(host) != after {
		before = nil // this host does not know what the other has
	}
	body, err := s.encodeAssignment(r.Context(), host, v, before)
	if err != nil {
		writeProblem(w, err)
		return
	}
	s.sent.put(host, v)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set(api.HeaderIndex, strconv.FormatUint(v.Index(), 10))
	if _, err := w.Write(body); err != nil {
		s.cfg.Log.Debug("cannot send assignment", "peer", host, "err", err)
	}
}

// serveRoll sends the files of an added roll to a host that needs them.
func (s *Server) serveRoll(w http.ResponseWriter, r *http.Request) {
	for _, a := range s.cfg.State.View().AddedRolls() {
		if a.Digest != r.PathValue("digest") {
			continue
		}
		s.reply(w, r, a.Archive, nil)
		return
	}
	if s.behindLog() {
		w.Header().Set(headerNotLeader, "true")
		writeProblem(w, s.outOfDate())
		return
	}
	writeProblem(w, newProblem(http.StatusNotFound, api.CodeNotFound, "no added roll has this digest", ""))
}

func (s agentRoutes) serveReport(w http.ResponseWriter, r *http.Request) {
	var in model.HostReport
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		if in.Host != sender {
			return nil, foreign(sender, in.Host)
		}
		if !pause.For(ctx, s.reports.delay(sender, time.Now())) {
			return nil, noLeader("the request ended before its report was committed")
		}
		return nil, s.control.Report(ctx, in)
	})
}

func (s agentRoutes) serveHoldings(w http.ResponseWriter, r *http.Request) {
	var in model.Holdings
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		if in.Host != sender {
			return nil, foreign(sender, in.Host)
		}
		in.Assignment, _ = in.Assignment.Unfold() // without its list, a record says that its accounts are unknown
		return nil, s.control.TakeHoldings(ctx, in)
	})
}

func (s agentRoutes) serveJobs(w http.ResponseWriter, r *http.Request) {
	var in model.JobRecord
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		return nil, s.control.RecordJobs(ctx, sender, in)
	})
}

func (s agentRoutes) serveJobUse(w http.ResponseWriter, r *http.Request) {
	var in model.JobUse
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		return nil, s.control.RecordJobUse(ctx, sender, in)
	})
}

func (s agentRoutes) serveRegister(w http.ResponseWriter, r *http.Request) {
	var in fsm.HostRegister
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		if in.Host.ID != sender {
			return nil, foreign(sender, in.Host.ID)
		}
		if err := s.control.AdmitHost(sender); err != nil {
			return nil, err
		}
		return nil, s.control.RegisterHost(ctx, in.Host)
	})
}

func (s agentRoutes) serveRenew(w http.ResponseWriter, r *http.Request) {
	var in agentclient.Renewal
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		cert, err := s.control.RenewHost(ctx, sender, in.CSR, in.Old)
		return agentclient.Renewed{Cert: cert}, err
	})
}

func (s agentRoutes) serveLease(w http.ResponseWriter, r *http.Request) {
	var in model.LeaseRequest
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		lasts, version, err := s.control.Lease(ctx, sender, in)
		return agentclient.Lease{Milliseconds: lasts.Milliseconds(), Version: version}, err
	})
}

// serveVouch answers for the disks of this host, whoever leads.
func (s *Server) serveVouch(w http.ResponseWriter, r *http.Request) {
	peer := s.peer(r)
	var in agentclient.VouchRequest
	err := readJSON(w, r, reportBytesMax, &in)
	if err != nil {
		writeProblem(w, api.Invalid("the body cannot be read: "+err.Error(), nil))
		return
	}
	var out agentclient.Vouched
	if s.cfg.Vouch != nil {
		lasts, kept := s.cfg.Vouch(peer, in.Disks)
		out = agentclient.Vouched{Milliseconds: lasts.Milliseconds(), Disks: kept}
	}
	s.reply(w, r, out, nil)
}

func foreign(sender, named string) *api.Problem {
	return newProblem(http.StatusForbidden, api.CodeForbidden,
		fmt.Sprintf("host %s may not speak for host %.64s", sender, named), "")
}

// serveAgent takes what an agent tells: here if this host leads, else at the
// leader, one hop on. What do returns is the answer; nil is none.
func (s *Server) serveAgent(w http.ResponseWriter, r *http.Request, in any, do func(ctx context.Context, sender string) (any, error)) {
	peer := s.peer(r)
	limit := int64(reportBytesMax)
	if r.URL.Path == agentclient.PathHoldings {
		limit = holdingsBytesMax
	}
	body, err := readBody(w, r, limit)
	if err != nil {
		writeProblem(w, err)
		return
	}
	if err := json.Unmarshal(body, in); err != nil {
		writeProblem(w, api.Invalid("the body cannot be read: "+err.Error(), nil))
		return
	}
	// Only a Raft peer may vouch for the sender of a request that it passes on.
	sender := peer
	forwarded := r.Header.Get(api.HeaderForwarded)
	if forwarded != "" {
		if forwarded != peer {
			writeProblem(w, foreign(peer, forwarded))
			return
		}
		sender = r.Header.Get(headerSender)
	}
	if sender != peer && !hostroute.SenderOf(r.Context()).Peer {
		// It may just have left the Raft group. With this status the agent asks another host.
		p := foreign(peer, sender)
		p.Status, p.Title = http.StatusMisdirectedRequest, ""
		writeProblem(w, p)
		return
	}
	if s.cfg.Cluster.IsLeader() {
		out, err := do(r.Context(), sender)
		if err != nil && asProblem(err).Code == api.CodeInternal {
			s.cfg.Log.Error("agent's request failed", "path", r.URL.Path, "peer", sender, "err", err)
		}
		if err == nil && out == nil {
			w.WriteHeader(http.StatusNoContent)
			return
		}
		s.reply(w, r, out, err)
		return
	}
	if forwarded != "" {
		w.Header().Set(headerNotLeader, "true")
		writeProblem(w, noLeader("this host does not lead, and a request is forwarded only once"))
		return
	}
	s.passOn(w, r, body, sender)
}

// headerSender names the host whose report or registration another passes on.
const headerSender = "X-Vcn-Sender"

// reportBytesMax bounds a report: model.ObjectsMax objects are some 16 MiB.
const reportBytesMax = 16 << 20

// holdingsBytesMax has room for the largest assignment, a report, and all added rolls.
const holdingsBytesMax = 128 << 20

// passOn hands an agent's request to the leader. The agent itself repeats it
// when that fails, so nothing is held here.
func (s *Server) passOn(w http.ResponseWriter, r *http.Request, body []byte, sender string) {
	leader, _, ok := s.cfg.Cluster.Leader()
	if !ok || leader == s.cfg.HostID {
		writeProblem(w, noLeader("no host leads now"))
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), forwardAnswerMax)
	defer cancel()
	r = r.Clone(ctx)
	r.Header.Set(headerSender, sender)
	if _, err := s.forward(ctx, w, r, body, leader); err != nil {
		writeProblem(w, noLeader("the leader could not be asked: "+err.Error()))
	}
}
