package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/daemon/httpapi/sshpool"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type entranceRoutes group[entranceControl]

type entranceControl interface {
	// AccountKey is the private ssh key with which an account logs in between the nodes; nil if there is none.
	AccountKey(r model.Reservation, account string) []byte
	NoteUse(r *model.Reservation)
}

// pathEntrance is the route on which the leader says who may use which account: see askLeader.
const pathEntrance = "/internal/entrance"

// entrance is the leader's word that somebody may work as an account of a running cluster. Server.frontends
// opens channels with its Login. It has a private key, and so it goes only to hosts.
type entrance struct {
	sshpool.Login
	Cluster string // the reservation's name
	Zone    string // of its slot
	// Students are the accounts whose work is collected, for a route that uses sudo.
	Students []string
	Removed  []string   // accounts whose homes are not collected
	Jobs     *jobsGrant // for the routes of jobs
}

// askEntrance asks the leader whether the bearer of a token may use an account.
func (s entranceRoutes) askEntrance(ctx context.Context, q accessRequest) (entrance, error) {
	return askLeader(ctx, s.Server, pathEntrance, q, s.entranceFor)
}

// watchGrant calls end with the leader's refusal, an *api.Problem, when the right to what askLeader has
// granted in a reservation is lost. It returns then, or when ctx ends.
func watchGrant[T any](ctx context.Context, s *Server, end context.CancelCauseFunc, path string, q accessRequest, reservation string, decide func(context.Context, accessRequest) (T, error)) {
	q.ref, q.again = FindIn{ID: reservation}, true
	if p := s.awaitRefusal(ctx, func() error { _, err := askLeader(ctx, s, path, q, decide); return err }); p != nil {
		end(p)
	}
}

// entranceFor is the leader's decision.
func (s entranceRoutes) entranceFor(ctx context.Context, q accessRequest) (_ entrance, err error) {
	defer func() { s.auditAccess(ctx, q, err) }()
	who, p := s.admitHeader(q.auth, caller.UseAccount)
	if p != nil {
		return entrance{}, p
	}
	r, user, err := s.accountOf(who, q.ref, q.account)
	if err != nil {
		return entrance{}, err
	}
	if err := s.checkFrontend(&r); err != nil {
		return entrance{}, err
	}
	s.control.NoteUse(&r)
	at := entrance{Cluster: r.Name, Zone: r.Zone, Login: sshpool.Login{Reservation: r.ID, Host: r.Nodes[0].Host, Account: user.Name,
		Key: s.control.AccountKey(r, user.Name), HostKey: s.source.HostKey(r, r.Nodes[0].Name)}}
	if len(at.Key) == 0 || at.HostKey == "" {
		return entrance{}, newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("%s has no key for the account %s", r.Name, user.Name), "log in with ssh and your own key")
	}
	if at.Permit, err = s.relayPermit(ctx, r.ID); err != nil {
		return entrance{}, err
	}
	if strings.HasSuffix(q.route, pathCollection) || strings.HasSuffix(q.route, pathMaterial) {
		if !user.Admin {
			return entrance{}, newProblem(http.StatusForbidden, api.CodeForbidden, "only an admin hands out material and collects work, and the account "+user.Name+" is none", "")
		}
		allAdmins := !slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return !u.Admin })
		for _, u := range r.Spec.Users {
			if !u.Admin || allAdmins {
				at.Students = append(at.Students, u.Name)
			}
		}
		for _, home := range r.Removed() {
			at.Removed = append(at.Removed, home.Account)
		}
	}
	if strings.Contains(q.route, pathJobs) {
		at.Jobs, err = s.jobsGrantFor(r, user)
	}
	return at, err
}

// checkFrontend refuses a cluster whose frontend does not run.
func (s *Server) checkFrontend(r *model.Reservation) error {
	switch {
	case r.State == api.StateEnding && present.Usable(r): // in its grace people save their work
	case r.IsFileAccess() && !r.Running():
		return newProblem(http.StatusConflict, api.CodeConflict, r.Name+" has ended: "+r.Message, "the files stay on their volume; open it again")
	case r.State == api.StateEnding && r.Outcome != api.StateParked, !r.Live():
		return newProblem(http.StatusConflict, api.CodeConflict, "the time of "+r.Name+" is over", "")
	case r.State == api.StateEnding, r.State == api.StateParked:
		return newProblem(http.StatusConflict, api.CodeConflict, r.Name+" is parked", "its owner can resume it")
	case !r.Running() || !r.Bound:
		return newProblem(http.StatusConflict, api.CodeConflict, r.Name+" has not started yet", "")
	case r.Halted():
		return newProblem(http.StatusConflict, api.CodeConflict, r.Name+" is off, because the site is shut down", "it goes on afterwards")
	case r.Nodes[0].Power.Off:
		return newProblem(http.StatusConflict, api.CodeConflict, "the frontend of "+r.Name+" is stopped", "its owner can start it")
	}
	if h, ok := s.cfg.State.View().Host(r.Nodes[0].Host); !ok || h.Status != model.HostAlive {
		return carrierSilent()
	}
	return nil
}

func carrierSilent() *api.Problem {
	return newProblem(http.StatusServiceUnavailable, api.CodeInternal, "the host that carries the frontend does not answer", "try again in a moment")
}

// problem says to people why Server.frontends has opened no channel. No status is one that makes clients
// ask other hosts: they all reach the same frontend.
func (at entrance) problem(err error) error {
	if p := at.poolProblem(err); p != nil {
		return p
	}
	return err
}

// poolProblem returns nil for an error that is not one of the pool's own.
func (at entrance) poolProblem(err error) *api.Problem {
	frontend := "the frontend of " + at.Cluster
	switch {
	case errors.Is(err, sshpool.ErrBusy):
		return newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("%s has too many terminals, transfers and connections open", at.Account),
			fmt.Sprintf("close some: an account can have %d terminals and transfers at once", sshpool.SessionsMax))
	case errors.Is(err, sshpool.ErrHostKey):
		return newProblem(http.StatusConflict, api.CodeConflict, frontend+" shows another ssh host key than vcn gave it",
			"if the cluster's owner has not replaced the key, another machine has the frontend's address: tell an operator")
	case errors.Is(err, sshpool.ErrLogin):
		return newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("%s does not let %s in", frontend, at.Account),
			"a new account needs a moment. If this lasts, the cluster's owner has to check /etc/ssh/authorized_keys.d/"+at.Account)
	case errors.Is(err, sshpool.ErrRefused):
		return newProblem(http.StatusConflict, api.CodeConflict, frontend+" refuses this", "the cluster's owner has to check the settings of its sshd")
	case errors.Is(err, sshpool.ErrNoAnswer):
		return newProblem(http.StatusConflict, api.CodeConflict, frontend+" does not answer", "it may be starting or overloaded; try again in a moment")
	}
	return nil
}

// metaHere marks the operations that the host which was asked serves itself. The guard lets them pass,
// because this host may have no state: addForAccount asks the leader instead.
const metaHere = "here"

// metaPolled marks the operations that pages repeat by themselves. The audit trail has only their refusals.
const metaPolled = "polled"

func servedHere(op *huma.Operation) bool { return op != nil && op.Metadata[metaHere] != nil }

// AccountIn names an account of a reservation.
type AccountIn struct {
	FindIn
	Account string `path:"account" maxLength:"100" doc:"name of the account"`
}

// accountOperation describes a route below an account.
func accountOperation(id, method, path, summary, text string, status int, more ...int) huma.Operation {
	return frontendOperation(id, method, api.AccountPath("{id}", "{account}")+path, summary, text, status, more...)
}

// frontendOperation describes a route on which the host that was asked connects to a frontend.
func frontendOperation(id, method, path, summary, text string, status int, more ...int) huma.Operation {
	op := operation(id, method, path, summary, text, status, caller.UseAccount,
		append(more, http.StatusNotFound, http.StatusConflict, http.StatusBadGateway)...)
	op.Responses[strconv.Itoa(status)].Headers = nil // no answer is of this host's state
	op.Metadata[metaHere] = true
	return repeats(never, op)
}

// addForAccount registers an accountOperation. serve runs only with an entrance, and the context of its
// request ends when the entrance is lost. It returns an error only if it has not answered.
func addForAccount[I any](s entranceRoutes, op huma.Operation, serve func(http.ResponseWriter, *http.Request, entrance, *I) error) {
	addForFrontend(s, op, func(w http.ResponseWriter, r *http.Request, end context.CancelCauseFunc, q accessRequest, in *I) error {
		q.detail = cmp.Or(r.PathValue("job"), r.PathValue("upload")) // for the audit trail
		at, err := s.enter(r.Context(), end, q)
		if err != nil {
			return err
		}
		return at.problem(serve(w, r, at, in))
	})
}

// enter asks the leader for an entrance. If the entrance is lost before ctx ends, it calls end with the refusal.
func (s entranceRoutes) enter(ctx context.Context, end context.CancelCauseFunc, q accessRequest) (entrance, error) {
	at, err := s.askEntrance(ctx, q)
	if err == nil {
		go watchGrant(ctx, s.Server, end, pathEntrance, q, at.Reservation, s.entranceFor)
	}
	return at, err
}

// addForFrontend registers a frontendOperation. No token has been checked: serve has to ask the leader.
func addForFrontend[I any](s entranceRoutes, op huma.Operation, serve func(http.ResponseWriter, *http.Request, context.CancelCauseFunc, accessRequest, *I) error) {
	add(s, op, func(_ context.Context, in *I) (*huma.StreamResponse, error) {
		return &huma.StreamResponse{Body: func(c huma.Context) {
			r, w := humago.Unwrap(c)
			if refusesOrigin(w, r) {
				return
			}
			ctx, end := s.untilStop(r)
			defer end(nil)
			q := accessRequest{auth: r.Header.Get("Authorization"), from: r.RemoteAddr, route: op.Method + " " + op.Path, account: r.PathValue("account"),
				ref: FindIn{ID: r.PathValue("id"), Project: cmp.Or(r.URL.Query().Get("project"), r.Header.Get(api.HeaderProject))}}
			onlyAsks := op.DefaultStatus == http.StatusSwitchingProtocols && !upgrades(r)
			q.again = onlyAsks || op.Metadata[metaPolled] != nil
			err := serve(w, r.WithContext(ctx), end, q, in)
			switch p := (*api.Problem)(nil); {
			case err == nil:
			case errors.As(context.Cause(ctx), &p):
				writeProblem(w, p)
			case ctx.Err() != nil:
				writeProblem(w, newProblem(http.StatusBadGateway, api.CodeInternal, "the request has ended, or this host's vcnd stops", "try again in a moment"))
			default:
				_ = s.failure(op.OperationID, err) // for the log
				writeProblem(w, err)
			}
		}}, nil
	})
}
