package httpapi

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"slices"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// revised is the object of a request. It is zero if the caller cannot find it: the handler says so.
type revised struct {
	lock     string // changes under one lock are made one after the other
	revision string
	repeated bool // this request has changed it already, and its answer was lost
}

// revisions finds the objects that are read, edited and written back, by operation.
var revisions = map[string]func(*fsm.View, caller.Caller, huma.Context) revised{
	"getProject": revisedProject, "applyProject": revisedProject, "setMember": revisedProject,
	"getProjectDefault": revisedSite, "setProjectDefault": revisedSite, "getPolicy": revisedSite, "setPolicy": revisedSite,
	"getMe": revisedProfile, "setProfile": revisedProfile,
	"getReservation": revisedReservation, "changeReservation": revisedReservation,
	"getSeries": revisedSeries, "changeSeries": revisedSeries,
	"getVolume": revisedVolume, "changeVolume": revisedVolume,
	"getWorkspace": revisedWorkspace, "setWorkspaceKeys": revisedWorkspace,
}

// checkRevision tells readers the revision of an object, and refuses a change that was made for another
// one. Only the leader serves changes, so a lock in its memory keeps the check and the change together.
func (s *Server) checkRevision(ctx huma.Context, next func(huma.Context)) {
	find, who := revisions[ctx.Operation().OperationID], callerOf(ctx.Context())
	var found revised
	if dry, _ := strconv.ParseBool(ctx.Query("dryRun")); find != nil && !dry {
		found = find(s.cfg.State.View(), who, ctx)
	}
	switch {
	case found.lock == "":
	case ctx.Method() == http.MethodGet:
		ctx.SetHeader(api.HeaderRevision, found.revision) // if the answer is newer, that costs only another try
	default:
		done, err := s.changing.Claim(ctx.Context(), found.lock)
		if err != nil {
			s.refuse(ctx, noLeader("others are changing it; nothing was done"))
			return
		}
		defer done()
		if want := ctx.Header(api.HeaderIfRevision); want != "" {
			if now := find(s.cfg.State.View(), who, ctx); now.revision != want && !now.repeated && now.lock != "" {
				p := newProblem(http.StatusConflict, api.CodeConflict, "somebody else has changed it since it was read; nothing was done", "try again")
				p.Kind = api.CauseChanged
				s.refuse(ctx, p)
				return
			}
		}
	}
	next(ctx)
}

// describeRevision adds the headers of checkRevision to an operation.
func describeRevision(op *huma.Operation) {
	text := &huma.Schema{Type: huma.TypeString}
	switch {
	case revisions[op.OperationID] == nil:
	case op.Method == http.MethodGet:
		op.Responses["200"].Headers[api.HeaderRevision] = &huma.Header{Schema: text, Description: "for " + api.HeaderIfRevision + " of a change that builds on this answer"}
	default:
		op.Parameters = append(op.Parameters, &huma.Param{Name: api.HeaderIfRevision, In: "header", Schema: text,
			Description: "the " + api.HeaderRevision + " that was read. If the object has another one now, the answer is 409 with kind changed"})
	}
}

// revisionOf hashes settings. Indexes of rows would not do: they also change with the hosts' reports.
func revisionOf(lock string, settings ...any) revised {
	hash := sha256.New()
	_ = writeJSON(hash, settings) // the state stores them as JSON
	return revised{lock: lock, revision: hex.EncodeToString(hash.Sum(nil)[:16])}
}

func revisedProject(v *fsm.View, who caller.Caller, ctx huma.Context) revised {
	name := ctx.Param("name")
	if !who.Reaches(name) {
		return revised{}
	}
	p, _ := v.Project(name)
	return revisionOf("project "+name, v.HasProject(name), p, v.Members(name))
}

func revisedSite(v *fsm.View, _ caller.Caller, _ huma.Context) revised {
	m, _ := v.Meta()
	return revisionOf("site", m.Policy, m.NewProjects)
}

func revisedProfile(v *fsm.View, who caller.Caller, _ huma.Context) revised {
	p, _ := v.Person(who.Person)
	return revisionOf("person "+p.ID, p.Account, p.Keys)
}

func findIn(ctx huma.Context) FindIn {
	return FindIn{ID: ctx.Param("id"), Project: ctx.Query("project")}
}

func revisedReservation(v *fsm.View, who caller.Caller, ctx huma.Context) revised {
	r, err := ownedReservations.find(v, who, findIn(ctx))
	if err != nil || !who.MayDo(caller.Change, v.OwnershipOf(&r)) { // others could test guesses of secrets against the hash
		return revised{}
	}
	out, in := revisionOf("course "+r.Course(), r.ID, r.Spec), changeIn{Key: ctx.Header(api.HeaderIdempotencyKey)}
	if in.Key != "" {
		_, _, out.repeated = v.KeyOf(r.Project, in.keyOf(r))
	}
	return out
}

func revisedSeries(v *fsm.View, who caller.Caller, ctx huma.Context) revised {
	x, err := ownedSeries.find(v, who, findIn(ctx))
	if err != nil || !who.MayDo(caller.Change, fsm.SeriesOwnership(&x)) {
		return revised{}
	}
	dates, specs, accounts := v.OfSeries(x.ID), map[string]api.Spec{}, map[string][]api.User{}
	for i, r := range dates {
		if i == 0 || !fsm.SameAccounts(r.Spec.Users, dates[i-1].Spec.Users) { // a date without an entry has those of the one before
			accounts[r.ID] = r.Spec.Users
		}
		r.Spec.Users = nil
		specs[r.ID] = r.Spec
	}
	out := revisionOf("course "+x.ID, specs, accounts)
	out.repeated = slices.ContainsFunc(dates, func(r model.Reservation) bool {
		_, _, ok := v.KeyOf(x.Project, ctx.Header(api.HeaderIdempotencyKey)+"/"+r.ID) // as Control.askDates keys a date
		return ok
	})
	return out
}

func revisedVolume(v *fsm.View, who caller.Caller, ctx huma.Context) revised {
	d, err := findVolume(v, who, findIn(ctx))
	if err != nil {
		return revised{}
	}
	return revisionOf("volume "+d.ID, d.ID, d.SizeBytes, d.Expires, d.Snapshots.Spec(), d.Backups.Spec())
}

func revisedWorkspace(v *fsm.View, who caller.Caller, ctx huma.Context) revised {
	w, err := findWorkspace(v, who, ctx.Param("id"))
	if err != nil {
		return revised{}
	}
	return revisionOf("course "+w.dates[0].Course(), w.user.Keys)
}
