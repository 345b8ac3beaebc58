package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/coder/websocket"
	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/daemon/httpapi/sshpool"
	"vcn/internal/caller"
)

// pathSSHGrant is the route on which the leader says who may connect to a frontend's sshd: see askLeader.
const pathSSHGrant = "/internal/ssh"

// Bounds of the ssh connections through one host. Ansible keeps one for each worker. A project has a bound
// too, because it can make more tokens.
const sshPerCallerMax, sshPerProjectMax = 512, terminalsMax / 4

// sshGrant is the leader's word that a caller may connect to a frontend's sshd, which checks the login itself.
type sshGrant struct {
	Reservation, Host, Project, Caller string
	Permit                             string // see relayPermit
}

func (s entranceRoutes) registerSSH() {
	op := frontendOperation("relaySsh", http.MethodGet, api.PathReservations+"/{id}/ssh", "A connection to the frontend's ssh port",
		"A websocket (RFC 6455) whose binary messages are the bytes of one TCP connection. The caller logs in with an ssh key of their own. "+
			"It is for those who may use any account of the cluster, and ends when they lose that right. The last frame says why it has ended. "+
			"A request that asks for no websocket is answered with what keeps its token from this frontend, or with 426 if nothing does.",
		http.StatusSwitchingProtocols, http.StatusUpgradeRequired)
	op.Responses["101"] = &huma.Response{Description: "The connection is open"}
	addForFrontend(s, op, func(w http.ResponseWriter, r *http.Request, end context.CancelCauseFunc, q accessRequest, _ *FindIn) error {
		to, err := askLeader(r.Context(), s.Server, pathSSHGrant, q, s.sshGrantFor)
		if err != nil {
			return err
		}
		if !upgrades(r) {
			return newProblem(http.StatusUpgradeRequired, api.CodeInvalid, "this connection is a websocket", "ask for one, over HTTP/1.1, or use vcnctl relay")
		}
		go watchGrant(r.Context(), s.Server, end, pathSSHGrant, q, to.Reservation, s.sshGrantFor)
		return s.serveSSH(w, r, to)
	})
}

// sshGrantFor is the leader's decision.
func (s entranceRoutes) sshGrantFor(ctx context.Context, q accessRequest) (_ sshGrant, err error) {
	defer func() { s.auditAccess(ctx, q, err) }()
	who, p := s.admitHeader(q.auth, caller.UseAccount)
	if p != nil {
		return sshGrant{}, p
	}
	v := s.cfg.State.View()
	r, _ := v.Reservation(q.ref.ID)
	owner := ownerIn(v, who)
	if r.Live() && !who.Reaches(r.Project) && slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return owner.owns(&r, u) }) {
		err = checkNotSuspended(v, r.Project)
	} else {
		r, err = ownedReservations.find(v, who, q.ref)
	}
	if err == nil {
		err = s.checkFrontend(&r)
	}
	if err != nil {
		return sshGrant{}, err
	}
	s.control.NoteUse(&r)
	permit, err := s.relayPermit(ctx, r.ID)
	return sshGrant{Reservation: r.ID, Host: r.Nodes[0].Host, Project: r.Project, Caller: who.Owner(), Permit: permit}, err
}

// serveSSH carries a connection until one side closes it, or the request's context ends. It sends no pings:
// ssh has its own, and outlasts a longer silence than a terminal does.
func (s *Server) serveSSH(w http.ResponseWriter, r *http.Request, to sshGrant) error {
	ctx := r.Context()
	defer s.relayed.add(to, -1)
	if !s.relayed.add(to, 1) {
		return newProblem(http.StatusConflict, api.CodeConflict, "too many ssh connections are open through this host",
			fmt.Sprintf("close some, or share one with ssh's ControlMaster: you can have %d, and a project %d", sshPerCallerMax, sshPerProjectMax))
	}
	frontend, err := s.dialFrontend(ctx, sshpool.Login{Reservation: to.Reservation, Host: to.Host, Permit: to.Permit})
	if err != nil {
		return err
	}
	defer frontend.Close()
	ws, err := websocket.Accept(w, r, nil)
	if err != nil {
		s.cfg.Log.Debug("cannot relay ssh", "err", err)
		return nil // Accept has answered
	}
	// The end of ctx must not break the websocket before its farewell.
	person := websocket.NetConn(context.WithoutCancel(ctx), ws, websocket.MessageBinary)
	defer person.Close()
	carry(ctx, person, frontend)
	frontend.Close() // the farewell may take seconds
	if ctx.Err() != nil {
		last := farewell(websocket.StatusServiceRestart, "this host's vcnd stops")
		if p := (*api.Problem)(nil); errors.As(context.Cause(ctx), &p) {
			last = farewell(websocket.StatusPolicyViolation, p.Detail)
		}
		_ = ws.Close(last.Code, last.Reason) // whoever is gone needs none
	}
	return nil
}

// sshCounts counts the open connections of each caller and project.
type sshCounts struct {
	mu   sync.Mutex
	open map[sshGrant]int
}

// add counts n more connections, and reports whether they are within the bounds.
func (c *sshCounts) add(g sshGrant, n int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open = map[sshGrant]int{}
	}
	who, project := sshGrant{Caller: g.Caller}, sshGrant{Project: g.Project}
	for _, key := range []sshGrant{who, project} {
		if c.open[key] += n; c.open[key] == 0 {
			delete(c.open, key)
		}
	}
	return c.open[who] <= sshPerCallerMax && c.open[project] <= sshPerProjectMax
}
