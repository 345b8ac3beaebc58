package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

const (
	// pathSlices is the route on which the leader asks the host of a frontend: POST sliceRequest: []api.AccountUsage.
	pathSlices    = "/internal/slices"
	slicesTimeMax = 20 * time.Second
)

// Slices reaches the accounts on this host's frontends. Errors are *api.Problem.
type Slices interface {
	AccountUsage(ctx context.Context, reservation string) ([]api.AccountUsage, error)
	EndPrograms(ctx context.Context, reservation, account string) error
}

type sliceRequest struct {
	Reservation string
	End         string // the account whose programs end; empty asks for the usage
}

func (s *Server) registerAccountUsage() {
	add(s, operation("listAccountUsage", http.MethodGet, api.PathReservations+"/{id}/usage/accounts", "What each account uses on the frontend",
		"The frontend is asked now. Accounts near a limit come first, then those that have lost a program, then those with most memory.",
		200, caller.ReadPeople, http.StatusNotFound, http.StatusConflict), s.accountUsage)
	add(s, repeats(never, operation("endPrograms", http.MethodDelete, api.AccountPath("{id}", "{account}")+"/programs", "End all programs of an account on the frontend",
		"Its terminals and notebooks end, and the person is told. Files and batch jobs stay, and the account can log in again at once.",
		204, caller.Power, http.StatusNotFound, http.StatusConflict)), s.endPrograms)
}

func (s *Server) accountUsage(ctx context.Context, in *FindIn) (*listOf[api.AccountUsage], error) {
	v := s.cfg.State.View()
	r, err := ownedReservations.find(v, callerOf(ctx), *in)
	if err != nil {
		return nil, err
	}
	all, err := s.askSlices(ctx, &r, "")
	slices.SortStableFunc(all, func(a, b api.AccountUsage) int {
		return cmp.Or(len(b.Near)-len(a.Near), b.ExceededAt.Compare(a.ExceededAt), cmp.Compare(b.MemoryBytes, a.MemoryBytes))
	})
	return listAt(v.Index(), all), err
}

type endProgramsIn struct {
	AccountIn
	DryRun bool `query:"dryRun" doc:"give the refusal that the request would get, and end nothing"`
}

func (s *Server) endPrograms(ctx context.Context, in *endProgramsIn) (*struct{}, error) {
	r, user, err := s.accountOf(callerOf(ctx), in.FindIn, in.Account)
	if err != nil {
		return nil, err
	}
	if in.DryRun {
		return nil, s.checkFrontend(&r)
	}
	_, err = s.askSlices(ctx, &r, user.Name)
	return nil, err
}

// askSlices sends a sliceRequest to the host of a cluster's frontend.
func (s *Server) askSlices(ctx context.Context, r *model.Reservation, end string) (all []api.AccountUsage, err error) {
	defer limit.Yield(ctx)()
	if err := s.checkFrontend(r); err != nil {
		return nil, err
	}
	q, host := sliceRequest{r.ID, end}, r.Nodes[0].Host
	if host == s.cfg.HostID {
		return s.ownSlices(ctx, q)
	}
	ctx, cancel := context.WithTimeout(ctx, slicesTimeMax+meterHostMax)
	defer cancel()
	res, err := s.postHost(ctx, host, pathSlices, q)
	if err == nil {
		defer res.Body.Close()
		if res.StatusCode == http.StatusOK {
			err = json.NewDecoder(io.LimitReader(res.Body, meterAnswerMax)).Decode(&all)
		} else {
			err = refusalIn(res)
		}
	}
	if p := (*api.Problem)(nil); err != nil && !errors.As(err, &p) {
		s.cfg.Log.Debug("cannot ask for slices", "peer", host, "err", err)
		return nil, carrierSilent()
	}
	return all, err
}

func (s *Server) ownSlices(ctx context.Context, q sliceRequest) ([]api.AccountUsage, error) {
	ctx, cancel := context.WithTimeout(ctx, slicesTimeMax)
	defer cancel()
	switch {
	case s.cfg.Slices == nil:
		return nil, carrierSilent()
	case q.End != "":
		return nil, s.cfg.Slices().EndPrograms(ctx, q.Reservation, q.End)
	}
	return s.cfg.Slices().AccountUsage(ctx, q.Reservation)
}

// serveSlices answers the leader, which has checked the caller's rights.
func (s *Server) serveSlices(w http.ResponseWriter, r *http.Request) {
	var q sliceRequest
	if readJSON(w, r, decisionBytesMax, &q) != nil {
		writeProblem(w, oneWrong("body", "", "a reservation, in JSON"))
		return
	}
	all, err := s.ownSlices(r.Context(), q)
	s.reply(w, r, all, err)
}
