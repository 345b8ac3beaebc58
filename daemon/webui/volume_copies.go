package webui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
)

// backupsShown is how many of the latest backups a page lists.
const backupsShown = 50

// OfCluster reports whether these are the homes of a cluster, and no data volume of the project.
func (b volumeBody) OfCluster() bool {
	_, is := api.HomesOf(b.Name)
	return is
}

// InPlace reports whether a backup's volume can be restored in place. The homes of a cluster must be lost.
func (backupsBody) InPlace(b copies.Listed) bool {
	return b.Of != nil && (b.Of.Lost || !volumeBody{Volume: *b.Of}.OfCluster())
}

// Retained reports whether a backup without an expiry is still within its retention.
func (backupsBody) Retained(b copies.Listed, now time.Time) bool {
	return b.KeptUntil != nil && b.KeptUntil.After(now)
}

type backupsBody struct {
	Backups []copies.Listed
	Volume  string
	// None says why there is no list.
	None *api.Problem
	// Check is set for operators of a site with a repository.
	Check *api.BackupCheck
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
	restore := formPage[restoreBody]{s, one.mux, "volume-restore", "volumes", func(b restoreBody) string { return "Restore " + b.Name }, loadRestore}
	restore.serve("/volumes/{id}/restore")
	restore.form("/volumes/{id}/restore", restoreVolume)
	backups := formPage[backupsBody]{s, one.mux, "backups", "volumes", titled[backupsBody]("Backups"), loadBackups}
	backups.serve("/backups")
	backups.form("/backups/check", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.CheckBackups(r.Context(), api.BackupCheckRequest{All: typedIn(r, "all") != ""})
		return "/backups", err
	})
	backups.form("/backups", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		req := api.VolumeRequest{Name: typedIn(r, "name"), Project: typedIn(r, "project"), Backup: typedIn(r, "backup")}
		return volumeAddress(v.CreateVolume(r.Context(), req, typedIn(r, "key")))
	})
}

// onVolume returns the form that does something to the page's volume. It leads to the volume that do returns.
func onVolume(do func(*http.Request, *visit, api.Volume) (api.Volume, error)) func(http.ResponseWriter, *http.Request, *visit) (string, error) {
	return func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		if err := r.ParseForm(); err != nil { // the copies of r share the form
			return "", api.Invalid("the form cannot be read: "+err.Error(), nil)
		}
		var d api.Volume
		err := client.Update(r.Context(), func(ctx context.Context) (err error) {
			if d, err = v.Volume(ctx, r.PathValue("id"), ""); err == nil {
				d, err = do(r.WithContext(ctx), v, d)
			}
			return err
		})
		return volumeAddress(d, err)
	}
}

func snapshotVolume(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
	req := api.VolumeRequest{Name: api.SnapshotName(d.Name, time.Now()), Project: d.Project, From: d.Name, For: typedIn(r, "for")}
	return v.CreateVolume(r.Context(), req, typedIn(r, "key"))
}

// ScheduleFields returns what the form of the schedules is filled with.
func (b volumeBody) ScheduleFields() url.Values {
	fields := url.Values{}
	for kind, keep := range map[copies.Kind]int{copies.Snapshots: 7, copies.Backups: 30} {
		s := cmp.Or(kind.Schedule(b.Volume), &api.Schedule{Keep: keep})
		fields.Set(string(kind), s.Every)
		fields.Set(string(kind)+"-keep", strconv.Itoa(s.Keep))
	}
	return fields
}

func scheduleVolume(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
	if err := keepUntouched(r.PostForm, volumeBody{Volume: d}.ScheduleFields()); err != nil {
		return d, err
	}
	snapshots, err := typedSchedule(r, v, d, copies.Snapshots)
	if err != nil {
		return d, err
	}
	backups, err := typedSchedule(r, v, d, copies.Backups)
	if err != nil || snapshots == nil && backups == nil {
		return d, err
	}
	return v.ChangeVolume(r.Context(), d.ID, "", api.VolumeChange{Snapshots: snapshots, Backups: backups})
}

// typedSchedule returns the schedule that the form asks for, or nil if it stays. A change that deletes copies at once needs a tick.
func typedSchedule(r *http.Request, v *visit, d api.Volume, kind copies.Kind) (*api.VolumeSchedule, error) {
	field, had := string(kind), kind.Schedule(d)
	typed, keep := &api.Schedule{Every: api.NormalLength(typedIn(r, field))}, typedIn(r, field+"-keep")
	if typed.Every == "" && (had == nil || r.PostForm.Has(field)) {
		typed.Every = api.ScheduleNever
	}
	if typed.Keep, _ = strconv.Atoi(keep); keep != "" && typed.Keep < 1 {
		return nil, api.Invalid(fmt.Sprintf("From 1 to %d %s can stay.", api.ScheduleKeepMax, kind), nil)
	}
	next := typed.Over(had)
	if typedIn(r, field+"-fewer") == "" {
		if surplus, err := kind.Surplus(r.Context(), v.Client, d, typed); err != nil {
			return nil, err
		} else if surplus > 0 {
			return nil, &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict,
				Detail: fmt.Sprintf("With this change, vcn deletes %d of the %s of %s now. Other surplus %[2]s go when their retention ends.", surplus, kind, d.Name),
				Next:   "Nothing was changed. To go on, tick the box under that number."}
		}
	}
	switch {
	case next == nil && (had != nil || typedIn(r, field) == api.ScheduleNever):
		return &api.VolumeSchedule{Every: api.ScheduleNever}, nil
	case next == nil || had != nil && *next == *had:
		return nil, nil
	}
	return &api.VolumeSchedule{Every: next.Every, Keep: next.Keep}, nil
}

func loadBackups(r *http.Request, v *visit) (b backupsBody, err error) {
	b.Volume = r.URL.Query().Get("volume")
	b.Backups, err = copies.List(r.Context(), v.Client, r.URL.Query().Get("project"), b.Volume)
	if p, ok := errors.AsType[*api.Problem](err); ok && p.Code == api.CodeConflict {
		b.None, err = p, nil
	}
	if err == nil && b.None == nil && v.Operator() {
		b.Check = new(api.BackupCheck)
		*b.Check, err = v.BackupCheck(r.Context())
	}
	slices.Reverse(b.Backups)
	b.Backups = b.Backups[:min(len(b.Backups), backupsShown)]
	return b, err
}
