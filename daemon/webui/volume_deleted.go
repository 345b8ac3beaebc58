package webui

import (
	"net/http"
	"time"

	"vcn/api"
	"vcn/api/copies"
	"vcn/api/wording"
)

func deletedVolumeRoutes(all formPage[volumesBody]) {
	all.form("/deleted-volumes/{id}/undelete", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return volumeAddress(v.UndeleteVolume(r.Context(), r.PathValue("id"), api.VolumeUndelete{Name: typedIn(r, "as")}))
	})
	all.form("/deleted-volumes/{id}/purge", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.PurgeDeletedVolume(r.Context(), r.PathValue("id"))
		return "/volumes", err
	})
	all.form("/unknown-volumes/{host}/{id}/adopt", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		req := api.VolumeAdopt{Name: typedIn(r, "as"), Project: typedIn(r, "into")}
		return volumeAddress(v.AdoptVolume(r.Context(), r.PathValue("host"), r.PathValue("id"), req))
	})
	all.form("/unknown-volumes/{host}/{id}/discard", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return "/volumes", v.DiscardVolume(r.Context(), r.PathValue("host"), r.PathValue("id"))
	})
}

// OwnName returns the name that a form proposes for a deleted or an unknown volume.
func (volumesBody) OwnName(former string) string { return api.OwnName(former) }

// Fate says what becomes of the volume's files when it is deleted or restored in place.
func (b volumeBody) Fate() string {
	switch {
	case b.Lost:
		return "Its files are lost already."
	case b.KeepDeleted == 0 || !copies.Recoverable(b.Volume):
		return "The files that are on it now are lost for good."
	}
	return takeBackText("The files that are on it now", b.KeepDeleted)
}

// FateOfCopies says what becomes of its snapshots and backups when it is deleted.
func (b volumeBody) FateOfCopies() string { return copies.AfterDeletion(b.Volume) }

// FateAfterPurge says who can use its copies once it is deleted for good.
func (volumeBody) FateAfterPurge() string { return copies.AfterPurge }

func takeBackText(what string, keep time.Duration) string {
	return what + " can be taken back on the page Volumes for " + wording.Span(keep) + "."
}

// lastWord ends the question before a release. The homes stay for the time keep.
func lastWord(keep time.Duration) string {
	if keep == 0 {
		return "This cannot be taken back."
	}
	return takeBackText("Only the homes", keep)
}
