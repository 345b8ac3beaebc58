package webui

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"vcn/api"
)

// backupsShown is how many of the latest backups a page lists.
const backupsShown = 50

// OfCluster reports whether these are the homes of a cluster, and no data volume of the project.
func (b volumeBody) OfCluster() bool {
	_, is := api.HomesOf(b.Name)
	return is
}

type backupsBody struct {
	Backups []api.Backup
	Volume  string
	// None says why there is no list.
	None *api.Problem
}

func (s *Server) volumeCopyRoutes(one formPage[volumeBody]) {
	one.form("/volumes/{id}/snapshot", onVolume(snapshotVolume))
	one.form("/volumes/{id}/backup", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		return v.BackUpVolume(r.Context(), d.ID, "")
	}))
	one.form("/volumes/{id}/schedule", onVolume(scheduleVolume))
	one.form("/volumes/{id}/move", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		return v.MoveVolume(r.Context(), d.ID, "", api.VolumeMove{To: typedIn(r, "to")})
	}))
	one.form("/volumes/{id}/cancel", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		return v.CancelTransfer(r.Context(), d.ID, "")
	}))
	backups := formPage[backupsBody]{s, one.mux, "backups", "volumes", titled[backupsBody]("Backups"), loadBackups}
	backups.serve("/backups")
	backups.form("/backups", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		req := api.VolumeRequest{Name: typedIn(r, "name"), Project: typedIn(r, "project"), Backup: typedIn(r, "backup")}
		return volumeAddress(v.CreateVolume(r.Context(), req, typedIn(r, "key")))
	})
}

// onVolume returns the form that does something to the page's volume. It leads to the volume that do returns.
func onVolume(do func(*http.Request, *visit, api.Volume) (api.Volume, error)) func(http.ResponseWriter, *http.Request, *visit) (string, error) {
	return func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		d, err := v.Volume(r.Context(), r.PathValue("id"), "")
		if err != nil {
			return "", err
		}
		return volumeAddress(do(r, v, d))
	}
}

func snapshotVolume(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
	req := api.VolumeRequest{Name: api.SnapshotName(d.Name, time.Now().UTC()), Project: d.Project, From: d.Name, For: typedIn(r, "for")}
	return v.CreateVolume(r.Context(), req, typedIn(r, "key"))
}

func scheduleVolume(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
	typed := func(kind string, had *api.VolumeSchedule) *api.VolumeSchedule {
		s := api.VolumeSchedule{Every: typedIn(r, kind)}
		if s.Keep, _ = strconv.Atoi(typedIn(r, kind+"-keep")); s.Every != "" { // the API says what is wrong with 0
			return &s
		} else if had != nil {
			return &api.VolumeSchedule{Every: api.ScheduleNever}
		}
		return nil
	}
	change := api.VolumeChange{Snapshots: typed("snapshots", d.Snapshots), Backups: typed("backups", d.Backups)}
	if change == (api.VolumeChange{}) {
		return d, nil
	}
	return v.ChangeVolume(r.Context(), d.ID, "", change)
}

func loadBackups(r *http.Request, v *visit) (b backupsBody, err error) {
	b.Volume = r.URL.Query().Get("volume")
	b.Backups, err = v.Backups(r.Context(), r.URL.Query().Get("project"), b.Volume)
	if p, ok := errors.AsType[*api.Problem](err); ok && p.Code == api.CodeConflict {
		b.None, err = p, nil
	}
	slices.Reverse(b.Backups)
	b.Backups = b.Backups[:min(len(b.Backups), backupsShown)]
	return b, err
}
