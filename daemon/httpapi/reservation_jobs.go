package httpapi

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/daemon/rights"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

const (
	// pathClusterJobs is the route on which the leader asks the host of a frontend: GET ?reservation=ID: model.JobRecord.
	pathClusterJobs    = "/internal/cluster-jobs"
	clusterJobsTimeMax = 25 * time.Second
)

type clusterJobsIn struct {
	FindIn
	Account string `query:"account" maxLength:"100" doc:"only the jobs of this account"`
}

func (s *Server) registerClusterJobs() {
	add(s, operation("listClusterJobs", http.MethodGet, api.PathReservations+"/{id}"+pathJobs, "The last batch jobs of a cluster, also after its end",
		"Nobody logs in for this. A frontend that runs is asked now; else the answer is what it has last told. "+
			"It is for its owners, for managers, and for members with an account there. 409: the cluster has no Slurm of this release.",
		200, caller.ReadJobs, http.StatusNotFound, http.StatusConflict), s.listClusterJobs)
	add(s, operation("listEndedJobs", http.MethodGet, api.PathWorkspaces+"/{id}"+pathJobs, "The batch jobs of a workspace's last date",
		"Of the last date that has ended or is parked, and had jobs. An admin's list has the jobs of all accounts.",
		200, caller.UseAccount, http.StatusNotFound), s.listEndedJobs)
}

func (s *Server) listClusterJobs(ctx context.Context, in *clusterJobsIn) (*oneOf[api.JobList], error) {
	v, who := s.cfg.State.View(), callerOf(ctx)
	r, err := ownedReservations.find(v, who, in.FindIn)
	if err != nil {
		return nil, err
	}
	record, recorded := v.JobRecord(r.ID)
	if !recorded && !s.source.ShowsJobs(r) {
		return nil, showsNoJobs(&r)
	}
	isCurrent := false
	if s.checkFrontend(&r) == nil {
		if now, err := s.askForJobs(ctx, &r); err == nil {
			record, isCurrent = now, true
		} else {
			s.cfg.Log.Debug("cannot ask for jobs", "reservation", r.ID, "err", err)
		}
	}
	record = record.OfAccounts(func(account string) bool { return in.Account == "" || account == in.Account })
	return &oneOf[api.JobList]{at(v.Index()), present.Jobs(v, &r, record, isCurrent)}, nil
}

func (s *Server) listEndedJobs(ctx context.Context, in *WorkspaceIn) (*oneOf[api.JobList], error) {
	v, who := s.cfg.State.View(), callerOf(ctx)
	w, err := findWorkspace(v, who, in.ID)
	if err != nil {
		return nil, err
	}
	r, user, found := present.LastDateWithJobs(v, w.dates[0].Course(), w.user)
	if !found {
		return nil, newProblem(http.StatusNotFound, api.CodeNotFound, "no earlier date of this account has had jobs", "")
	}
	if !ownerIn(v, who).owns(r, user) {
		if err := rights.CheckCluster(v, who, caller.UseAccount, r); err != nil {
			return nil, err
		}
	}
	record, _ := v.JobRecord(r.ID)
	record = record.OfAccounts(func(account string) bool { return user.Admin || account == user.Name })
	return &oneOf[api.JobList]{at(v.Index()), present.Jobs(v, r, record, false)}, nil
}

// askForJobs has the host of a cluster's frontend ask that.
func (s *Server) askForJobs(ctx context.Context, r *model.Reservation) (record model.JobRecord, err error) {
	defer limit.Yield(ctx)()
	ctx, cancel := context.WithTimeout(ctx, clusterJobsTimeMax)
	defer cancel()
	host := r.Nodes[0].Host
	if host == s.cfg.HostID {
		return s.ownJobs(ctx, r.ID)
	}
	// JSON takes six bytes for some characters.
	err = s.askHost(ctx, host, pathClusterJobs+"?reservation="+url.QueryEscape(r.ID), "", 7*model.JobRecordBytesMax, &record)
	return record, err
}

func (s *Server) ownJobs(ctx context.Context, reservation string) (model.JobRecord, error) {
	if s.cfg.Jobs == nil {
		return model.JobRecord{}, carrierSilent()
	}
	return s.cfg.Jobs(ctx, reservation)
}

// serveClusterJobs answers the leader, which has checked the caller's rights.
func (s *Server) serveClusterJobs(w http.ResponseWriter, r *http.Request) {
	record, err := s.ownJobs(r.Context(), r.URL.Query().Get("reservation"))
	s.reply(w, r, record, err)
}
