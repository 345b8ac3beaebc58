package httpapi

import (
	"cmp"
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

type erasureRoutes group[erasureControl]

type erasureControl interface {
	PlanErasure(ctx context.Context, who caller.Caller, ref, project string) (api.Erasure, error)
	EraseVolume(ctx context.Context, who caller.Caller, id, project string) (api.Erasure, error)
}

const operationErase = "eraseVolume"

func (s erasureRoutes) registerErasure() {
	add(s, repeats(always, operation(operationErase, http.MethodPost, api.PathVolumes+"/{id}/erase", "Remove a data volume with its snapshots and backups for good",
		"It is for the volume's owners and for managers; a token needs the role manager. It also takes a volume that is deleted or gone. Only a dry run takes a name, and tells the id. The answer comes within 90 s, and says what is left. "+
			"Repeat the request for the rest; 404 says that nothing is left. 409: a reservation names the volume, or several volumes had the name.",
		200, caller.EraseVolume, http.StatusNotFound, http.StatusConflict)), s.erase)
}

type eraseVolumeIn struct {
	FindIn
	DryRun bool `query:"dryRun" doc:"say what would be removed, and change nothing"`
}

func (s erasureRoutes) erase(ctx context.Context, in *eraseVolumeIn) (*oneOf[api.Erasure], error) {
	who, erase := callerOf(ctx), s.control.EraseVolume
	if who.Person == "" && !who.MaySomewhere(caller.ActAsOwner) { // before the repository is read for it
		who.Action = caller.ActAsOwner
		return nil, needsRole(who, who.Project)
	}
	if err := checkListed(who, in.Project); err != nil {
		return nil, err
	}
	if in.DryRun {
		erase = s.control.PlanErasure
	}
	e, err := erase(ctx, who, in.ID, cmp.Or(in.Project, who.Project))
	if err != nil {
		return nil, err
	}
	if !e.DryRun {
		s.auditErasure(ctx, e)
	}
	return &oneOf[api.Erasure]{at(s.cfg.State.View().Index()), e}, nil
}

// auditErasure writes the entry with the whole result. The commands' own entries know nothing of backups.
func (s erasureRoutes) auditErasure(ctx context.Context, e api.Erasure) {
	trace := caller.TraceOf(ctx)
	if s.cfg.Audit == nil || trace == nil {
		return
	}
	result := api.AuditChange{Kind: "incomplete erasure", Name: e.Name, ID: e.ID, Project: e.Project, Effect: "created"}
	if e.Complete {
		result.Kind = "complete erasure"
	}
	for _, p := range e.Left() {
		result.Fields = append(result.Fields, api.AuditField{Name: "left", After: p.Text() + ": " + p.Left})
	}
	for _, p := range e.Gone() {
		result.Fields = append(result.Fields, api.AuditField{Name: "gone", After: p.Text()})
	}
	entry := entryOf(trace.Origin, operationErase)
	entry.Project, entry.Object, entry.Changes = e.Project, e.Name, []api.AuditChange{result}
	s.cfg.Audit.Note(ctx, entry)
	trace.Committed.Store(true) // the request needs no other entry
}
