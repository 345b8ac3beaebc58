package httpapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"reflect"
	"slices"
	"strconv"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"vcn/api"
	"vcn/fsm"
)

const paramDryRun = "dryRun"

// Copier is a Control that makes a Control like itself for a dry run. That one works on a private copy of the state.
type Copier[C any] interface {
	Control
	OnCopy() (C, fsm.DryRun)
}

var (
	// triedOnCopy are the operations whose dry run is their own handler on a copy of the state. An operation belongs
	// here if it changes only the log, or acts through a part of the Config for which onCopy has a stand-in.
	// Operations that answer with a plan, or that ask another host, declare dryRun in their input instead. huma
	// refuses the parameter for all others.
	triedOnCopy = slices.Concat(makeSecrets, []string{
		"release", "parkReservation", "keepReservation", "movePatch", "cancelSeries", "releaseOffer", "powerNodes", "reinstallNodes",
		"handOverCourse", "changeCourseCoOwners", "changeVolumeCoOwners",
		"openCourse", "openWorkspace", "setCourseAccess", "setWorkspaceKeys", "revokeCode", "revokeLink",
		"askApproval", "withdrawApproval", "approve", "deny",
		"createVolume", "changeVolume", "deleteVolume", "undeleteVolume", "purgeDeletedVolume", "adoptVolume", "discardVolume",
		"moveVolume", "backUpVolume", "restoreVolume", "cancelTransfer", "shareVolume", "unshareVolume", "handOverVolume", "openVolume", "checkBackups",
		"createProject", "applyProject", "removeProject", "suspendProject", "resumeProject", "setProjectDefault",
		"setMember", "removeMember", "revokeInvitation", "admitPerson", "setProfile", "joinProject", "leaveProject", "logOut", "revokeToken",
		"cordonHost", "uncordonHost", "barPeer", "allowPeer", "drainHost", "endDrain", "endMaintenance", "cancelReboots", "endShutdown",
		"addToPools", "removeFromPools", "retireFromPools", "setPoolGateway", "setPolicy", "setPrices", "removePrices", "rotateCA", "retireCA",
		"addRoll", "removeRoll", "wantImages", "removeImage", "setKey", "setSnapshotKey", "checkHosts", "stopHostCheck",
	})
	// makeSecrets are the operations that answer with a new secret. That of a dry run would not work, so it is not sent.
	makeSecrets = []string{"createToken", "createFeed", "invite", "createCodes", "makeLinks", "editPeople"}
)

// serveDryRun is the middleware that answers the dry runs of triedOnCopy. The inputs of these operations do not have the
// parameter. So if a request with it ever reached their real handler, huma would refuse it.
func (s *Server) serveDryRun(ctx huma.Context, next func(huma.Context)) {
	r, w := humago.Unwrap(ctx)
	query, id := r.URL.Query(), ctx.Operation().OperationID
	if !query.Has(paramDryRun) || !slices.Contains(triedOnCopy, id) {
		next(ctx)
		return
	}
	value := query.Get(paramDryRun)
	query.Del(paramDryRun)
	address := *r.URL
	address.RawQuery = query.Encode()
	switch value {
	case "true", "": // checkQuery has refused "dryRun=", so this is "dryRun" alone
		trial := r.WithContext(ctx.Context())
		trial.URL = &address
		answer := &dryRunAnswer{ResponseWriter: w, index: s.cfg.State.View().Index(), hasSecret: slices.Contains(makeSecrets, id)}
		s.onCopy(id).ServeHTTP(answer, trial)
	case "false":
		r.URL = &address
		next(ctx)
	default:
		s.refuse(ctx, asProblem(oneWrong(paramDryRun, value, "true or false")))
	}
}

// onCopy returns a handler that serves one request of an operation on a copy of the state. The request must have
// passed the guard. The handler gets only those parts of the Config that read.
func (s *Server) onCopy(operation string) http.Handler {
	control, state := s.copyControl()
	from := s.cfg
	cfg := Config{
		State: state, Cluster: isolatedCluster{from.Cluster}, HostID: from.HostID, HostName: from.HostName, Version: from.Version,
		Catalogue: from.Catalogue, LacksConda: from.LacksConda, Zone: from.Zone, Login: from.Login, Log: from.Log,
		Snapshots: Snapshots{Wake: func() {}},
	}
	if from.Checker != nil {
		cfg.Checker = triedChecker{from.Checker}
	}
	trial := &Server{cfg: cfg, source: control, sessions: control.People(), only: operation, local: http.NewServeMux(), limits: s.limits, gates: s.gates, life: s.life}
	config := apiConfig()
	config.Components.Schemas = withoutBodySchemas{config.Components.Schemas}
	trial.api = humago.New(trial.local, config)
	trial.api.UseMiddleware(trial.checkRevision)
	trial.registerOperations(control)
	return trial.local
}

// withoutBodySchemas is the registry of a dry run. Only the OpenAPI document needs the schemas of bodies, and making
// them would take most of a dry run's time.
type withoutBodySchemas struct{ huma.Registry }

func (r withoutBodySchemas) Schema(t reflect.Type, allowRef bool, hint string) *huma.Schema {
	isOfAPI := t.Kind() == reflect.Struct && t.PkgPath() == reflect.TypeFor[api.Spec]().PkgPath()
	if isOfAPI || t == reflect.TypeFor[problem]() {
		return &huma.Schema{Type: huma.TypeObject}
	}
	return r.Registry.Schema(t, allowRef, hint)
}

// isOnCopy reports whether the server answers a dry run. No host acts on its state.
func (s *Server) isOnCopy() bool { return s.only != "" }

// triedChecker answers as its Checker would, but starts and stops no check.
type triedChecker struct{ Checker }

func (c triedChecker) Start(ctx context.Context, req api.HostCheckRequest) ([]api.HostCheck, error) {
	return c.Try(ctx, req)
}

func (c triedChecker) Stop(id string) bool { return c.IsRunning(id) }

// isolatedCluster knows the other hosts, and cannot connect to them.
type isolatedCluster struct{ Cluster }

func (isolatedCluster) DialContext(context.Context, string) (net.Conn, error) {
	return nil, errors.New("a dry run does not connect to other hosts")
}

func (c isolatedCluster) HTTPClient(host string) *http.Client {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return c.DialContext(ctx, host) }
	return &http.Client{Transport: &http.Transport{DialContext: dial}}
}

// dryRunAnswer removes from an answer what is valid only in the copy of the state: its index, and new secrets.
type dryRunAnswer struct {
	http.ResponseWriter
	index     uint64 // of the real state
	hasSecret bool   // the body of a success has a secret
	dropsBody bool
}

func (a *dryRunAnswer) WriteHeader(status int) {
	if a.Header().Get(api.HeaderIndex) != "" {
		a.Header().Set(api.HeaderIndex, strconv.FormatUint(a.index, 10))
	}
	a.Header().Del("Location")
	if a.hasSecret && status < http.StatusBadRequest {
		a.Header().Del("Content-Type")
		status, a.dropsBody = http.StatusNoContent, true
	}
	a.ResponseWriter.WriteHeader(status)
}

func (a *dryRunAnswer) Write(b []byte) (int, error) {
	if a.dropsBody {
		return len(b), nil
	}
	return a.ResponseWriter.Write(b)
}

// describeDryRun adds the parameter of serveDryRun to an operation.
func describeDryRun(op *huma.Operation) {
	if !slices.Contains(triedOnCopy, op.OperationID) {
		return
	}
	op.Parameters = append(op.Parameters, &huma.Param{Name: paramDryRun, In: "query", Schema: &huma.Schema{Type: huma.TypeBoolean},
		Description: "give the answer or the refusal that the request would get, and change nothing"})
	if slices.Contains(makeSecrets, op.OperationID) {
		op.Responses["204"] = &huma.Response{Description: "With dryRun=true: the request would be accepted"}
	}
}
