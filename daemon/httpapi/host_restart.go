package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// pathRestart is where the leader asks a host to restart: POST RestartRequest.
const pathRestart = "/internal/restart"

type restartRoutes group[restartControl]

type restartControl interface {
	WhyVoterMustStay(host string) string
}

func (s restartRoutes) registerRestart() {
	addRequest(s, repeats(never, operation("restartHost", http.MethodPost, api.PathHosts+"/{id}/restart", "Restart the daemon of a host",
		"The host goes on as the program that is installed there, and no guest stops. The answer is the host before that; listHosts tells when it is back. 409: the host cannot restart itself. 503: it is away, or the healthy voters that are left would be no majority. Nothing was done.",
		202, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)), s.restartHost)
}

func (s restartRoutes) restartHost(ctx context.Context, in *hostIn, req api.RestartRequest) (*oneOf[api.Host], error) {
	v := s.cfg.State.View()
	h, err := findHost(v, in.ID)
	if err != nil {
		return nil, err
	}
	members := s.cfg.Cluster.Members()
	all := s.presenter(v).Hosts(members)
	shown := all[slices.IndexFunc(all, func(a api.Host) bool { return a.ID == h.ID })]
	began, err := time.Parse(time.RFC3339Nano, req.Started)
	switch {
	case req.Started == "":
	case err != nil:
		return nil, api.Invalid("one field is wrong", []api.FieldError{{Field: "started", Value: req.Started, Want: "a time as the list of hosts has it"}})
	case shown.Started != nil && shown.Started.After(began):
		return &oneOf[api.Host]{at(v.Index()), shown}, nil
	}
	if !req.Target {
		if err := s.checkRestart(h, members); err != nil {
			return nil, err
		}
	}
	s.cfg.Log.Info("restart asked for", "peer", h.Name, "target", req.Target, "by", callerOf(ctx).Name)
	if err := s.restartAt(ctx, h, req); err != nil {
		return nil, err
	}
	return &oneOf[api.Host]{at(v.Index()), shown}, nil
}

// checkRestart refuses to restart a host that is away, or that the Raft group needs.
func (s restartRoutes) checkRestart(h model.Host, members []Member) error {
	if !slices.ContainsFunc(members, func(m Member) bool { return m.HostID == h.ID && m.Status == model.HostAlive }) {
		return newProblem(http.StatusServiceUnavailable, api.CodeNoLeader, "host "+h.Name+" is away", "it runs the program that is installed there when it starts")
	}
	if why := s.control.WhyVoterMustStay(h.ID); why != "" {
		return newProblem(http.StatusServiceUnavailable, api.CodeNoLeader, "host "+h.Name+" cannot restart now: "+why, "").
			Advise(wording.Run("first bring back the voters that are away, and repair or restart those with a fault", "doctor"))
	}
	return nil
}

// restartAt restarts a host, which may be this one.
func (s *Server) restartAt(ctx context.Context, h model.Host, req api.RestartRequest) error {
	if h.ID == s.cfg.HostID {
		return s.restartSelf(ctx, req)
	}
	res, err := s.postHost(ctx, h.ID, pathRestart, req)
	if err != nil {
		return newProblem(http.StatusServiceUnavailable, api.CodeNoLeader, fmt.Sprintf("host %s cannot be asked to restart: %v", h.Name, err), "see on it: journalctl -u vcnd")
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusAccepted {
		return nil
	}
	return fmt.Errorf("ask host %s to restart: %w", h.Name, refusalIn(res))
}

func (s *Server) restartSelf(ctx context.Context, req api.RestartRequest) error {
	if s.cfg.Restart == nil {
		return errors.New("this host cannot restart itself")
	}
	return s.cfg.Restart(ctx, req.Target)
}

// serveRestart is asked by the leader.
func (s *Server) serveRestart(w http.ResponseWriter, r *http.Request) {
	var req api.RestartRequest
	err := readJSON(w, r, BodyBytesMax, &req)
	if err == nil {
		err = s.restartSelf(r.Context(), req)
	}
	if err != nil {
		writeProblem(w, err)
		return
	}
	w.WriteHeader(http.StatusAccepted)
}
