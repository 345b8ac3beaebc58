package webui

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/copies"
	"vcn/api/wording"
)

// backupSource begins the value of a choice that is a backup. Any other value is the name of a snapshot.
const backupSource = "backup:"

// restoreBody asks before a restore in place.
type restoreBody struct {
	volumeBody
	Sources  []choice
	Classes  []api.Store
	Unlisted *api.Problem // why no backups are among the sources

	Refusal      *api.Problem // what a restore from the first source would get
	EmptyRefusal *api.Problem // what a start without files would get
}

// Blocked reports whether no choice of the form avoids the Refusal.
func (b restoreBody) Blocked() bool {
	if b.Refusal == nil {
		return false
	}
	inUse := b.Reservation != "" && !b.Lost
	return inUse || len(b.Sources) == 1 && len(b.Classes) == 0
}

// precheck has the leader try the forms of the page. It tries only the first source, because the trial of a backup
// reads the repository.
func (b *restoreBody) precheck(ctx context.Context, v *visit) {
	try := func(req api.VolumeRestore) *api.Problem {
		return refusalOf(ctx, func(ctx context.Context) error {
			_, err := v.RestoreVolume(ctx, b.ID, "", req)
			return err
		})
	}
	if len(b.Sources) > 0 {
		b.Refusal = try(restoreFrom(b.Sources[0].Value))
	}
	if b.Lost {
		b.EmptyRefusal = try(api.VolumeRestore{Empty: true})
	}
}

// restoreFrom returns the request for the value of one of the Sources.
func restoreFrom(source string) api.VolumeRestore {
	if id, is := strings.CutPrefix(source, backupSource); is {
		return api.VolumeRestore{Backup: id}
	}
	return api.VolumeRestore{From: source}
}

func loadRestore(r *http.Request, v *visit) (b restoreBody, err error) {
	if b.volumeBody, err = loadVolume(r, v); err != nil {
		return b, err
	} else if !b.May.Change {
		return b, ownedVolume(b.Volume).refusal(v)
	}
	all, err := v.Volumes(r.Context(), b.Project)
	if err != nil {
		return b, err
	}
	slices.SortFunc(all, func(a, b api.Volume) int { return b.Created.Compare(a.Created) })
	for _, s := range mountable(all) {
		if copies.IsSnapshot(s, b.Volume) && !s.Lost {
			b.Sources = append(b.Sources, choice{s.Name, wording.Clock(s.Created, v.Zone, v.Now) + ": snapshot " + s.Name})
		}
	}
	backups, err := copies.List(r.Context(), v.Client, b.Project, b.Name)
	if err != nil {
		b.Unlisted = problemOf(err)
	}
	for _, s := range slices.Backward(backups) {
		if !s.May.Mount {
			continue
		}
		text := fmt.Sprintf("%s: backup %.8s", wording.Clock(s.Time, v.Zone, v.Now), s.ID)
		if !copies.IsBackup(s.Backup, b.Volume) {
			text += " of an earlier volume of this name"
		}
		b.Sources = append(b.Sources, choice{backupSource + s.ID, text})
	}
	stores, err := v.Stores(r.Context())
	b.Classes = volumesBody{Stores: stores}.Classes()
	if r.Method == http.MethodGet { // after a form was sent, the page shows the real refusal
		b.precheck(r.Context(), v)
	}
	return b, err
}

func restoreVolume(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	req := restoreFrom(typedIn(r, "source"))
	req.Storage, req.Empty = typedIn(r, "storage"), typedIn(r, "empty") != ""
	return volumeAddress(v.RestoreVolume(r.Context(), r.PathValue("id"), "", req))
}

// volumeOrSuccessor returns the volume of a page. The page stays with a volume to which a restore has given a new id.
func volumeOrSuccessor(r *http.Request, v *visit) (api.Volume, error) {
	id := r.PathValue("id")
	d, err := v.Volume(r.Context(), id, r.URL.Query().Get("project"))
	if err != nil && problemOf(err).Code == api.CodeNotFound || d.State == api.VolumeDeleting {
		all, _ := v.Volumes(r.Context(), "") // the first answer says enough if this fails
		if i := slices.IndexFunc(all, func(d api.Volume) bool { return slices.Contains(d.FormerIDs, id) }); i >= 0 {
			return v.Volume(r.Context(), all[i].ID, "")
		}
	}
	return d, err
}
