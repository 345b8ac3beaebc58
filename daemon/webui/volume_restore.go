package webui

import (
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
}

func loadRestore(r *http.Request, v *visit) (b restoreBody, err error) {
	if b.volumeBody, err = loadVolume(r, v); err != nil {
		return b, err
	} else if !v.Acts(b.Project) {
		return b, v.forMembers(b.Project)
	}
	all, err := v.Volumes(r.Context(), b.Project)
	if err != nil {
		return b, err
	}
	slices.SortFunc(all, func(a, b api.Volume) int { return b.Created.Compare(a.Created) })
	for _, s := range all {
		if copies.IsSnapshot(s, b.Volume) && !s.Lost {
			b.Sources = append(b.Sources, choice{s.Name, wording.Clock(s.Created, v.Zone, v.Now) + ": snapshot " + s.Name})
		}
	}
	backups, err := copies.List(r.Context(), v.Client, b.Project, b.Name)
	if err != nil {
		b.Unlisted = problemOf(err)
	}
	for _, s := range slices.Backward(backups) {
		if !v.Reads(s.Project, s.Person, s.Shared) {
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
	return b, err
}

func restoreVolume(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	req := api.VolumeRestore{From: typedIn(r, "source"), Storage: typedIn(r, "storage"), Empty: typedIn(r, "empty") != ""}
	if id, is := strings.CutPrefix(req.From, backupSource); is {
		req.From, req.Backup = "", id
	}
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
