package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"vcn/api"
	"vcn/daemon/httpapi/agentclient"
	"vcn/fsm"
	"vcn/fsm/model"
)

// freshMax is how long a peer may not have heard from its leader and still
// hand out assignments. An agent of a cut-off peer keeps the last one it got.
const freshMax = 5 * time.Second

// errStale: this host is outside the Raft group, or cut off from its leader.
var errStale = errors.New("this host's state is not fresh")

// Fresh tells whether this host's own state is good enough for agents.
func (s *Server) Fresh() bool {
	ago, ok := s.cfg.Cluster.LastContact()
	return ok && ago <= freshMax
}

// Assignment waits until the version of the host's assignment is above after,
// or wait has passed, and returns the assignment as it is then.
//
// With after 0 the asker knows nothing yet, and would take an old state for the
// truth and remove what it does not name. A peer that has just started has an
// old state and does not know it: heartbeats do not say how far the log is. So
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

func (s *Server) serveAssignment(w http.ResponseWriter, r *http.Request) {
	host := s.peer(r)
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
		s.cfg.Log.Debug("send assignment", "host", host, "err", err)
	}
}

// askHost asks another host for path, with a header Authorization unless auth is empty, and reads its
// answer into out. The error is an *api.Problem if the host answered with one.
func (s *Server) askHost(ctx context.Context, host, path, auth string, bytesMax int64, out any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+host+path, nil)
	if err != nil {
		return fmt.Errorf("make request: %w", err)
	}
	if auth != "" {
		req.Header.Set("Authorization", auth)
	}
	res, err := s.cfg.Cluster.HTTPClient(host).Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return refusalIn(res)
	}
	if err := json.NewDecoder(io.LimitReader(res.Body, bytesMax)).Decode(out); err != nil {
		return fmt.Errorf("read answer: %w", err)
	}
	return nil
}

// postHost sends JSON to another host. The caller closes the answer's body.
func (s *Server) postHost(ctx context.Context, host, path string, in any) (*http.Response, error) {
	body, _ := json.Marshal(in) // it is plain data
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+host+path, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("make request: %w", err)
	}
	return s.cfg.Cluster.HTTPClient(host).Do(req)
}

// refusalIn returns the problem in another host's answer, or else an error with its status.
func refusalIn(res *http.Response) error {
	p := &api.Problem{}
	if json.NewDecoder(io.LimitReader(res.Body, BodyBytesMax)).Decode(p) != nil || p.Detail == "" {
		return errors.New("it answers " + res.Status)
	}
	return p
}

// readJSON reads another host's request. It ignores unknown fields, because that host may be newer.
func readJSON(w http.ResponseWriter, r *http.Request, bytesMax int64, into any) error {
	body, err := readBody(w, r, bytesMax)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

// reply answers another host with err, or else with out in JSON.
func (s *Server) reply(w http.ResponseWriter, r *http.Request, out any, err error) {
	if err != nil {
		writeProblem(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(out); err != nil {
		s.cfg.Log.Debug("send answer", "path", r.URL.Path, "host", s.peer(r), "err", err)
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
	writeProblem(w, newProblem(http.StatusNotFound, api.CodeNotFound, "no added roll has this digest", ""))
}

func (s *Server) serveReport(w http.ResponseWriter, r *http.Request) {
	var in model.HostReport
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		if in.Host != sender {
			return nil, foreign(sender, in.Host)
		}
		return nil, s.cfg.Control.Report(ctx, in)
	})
}

func (s *Server) serveRegister(w http.ResponseWriter, r *http.Request) {
	var in fsm.HostRegister
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		if in.Host.ID != sender {
			return nil, foreign(sender, in.Host.ID)
		}
		return nil, s.cfg.Control.RegisterHost(ctx, in.Host)
	})
}

func (s *Server) serveRenew(w http.ResponseWriter, r *http.Request) {
	var in agentclient.Renewal
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		cert, err := s.cfg.Control.RenewHost(ctx, sender, in.CSR, in.Old)
		return agentclient.Renewed{Cert: cert}, err
	})
}

func (s *Server) serveLease(w http.ResponseWriter, r *http.Request) {
	var in agentclient.LeaseRequest
	s.serveAgent(w, r, &in, func(ctx context.Context, sender string) (any, error) {
		lasts, version, err := s.cfg.Control.Lease(ctx, sender, in.Away)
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
	body, err := readBody(w, r, reportBytesMax)
	if err != nil {
		writeProblem(w, err)
		return
	}
	if err := json.Unmarshal(body, in); err != nil {
		writeProblem(w, api.Invalid("the body cannot be read: "+err.Error(), nil))
		return
	}
	// A host that passes on a request vouches for its sender: every member is
	// known by its certificate, and is trusted as far as that.
	sender := peer
	forwarded := r.Header.Get(api.HeaderForwarded)
	if forwarded != "" {
		if forwarded != peer {
			writeProblem(w, foreign(peer, forwarded))
			return
		}
		sender = r.Header.Get(headerSender)
	}
	if s.cfg.Cluster.IsLeader() {
		out, err := do(r.Context(), sender)
		if err != nil && asProblem(err).Code == api.CodeInternal {
			s.cfg.Log.Error("agent's request failed", "path", r.URL.Path, "host", sender, "err", err)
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
