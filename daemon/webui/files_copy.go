package webui

import (
	"context"
	"net/http"
	"path"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
)

// copyTarget is the folder that gets the copies of read-only files.
type copyTarget struct {
	base string // the path of its workspace's page
	date string // the id of the reservation that has it
	// account and dir are those on that reservation's frontend.
	account, dir string

	Volume  string // the name of its volume; empty if the folder is the home
	Cluster string // the name of its reservation, if that is not the one that the page shows
}

// copyTargetOf returns where the visitor's copies go. That is the home, unless the home is the temporary one of an
// access to files. Then it is the volume that the snapshot was made of, on whichever frontend has that now.
func copyTargetOf(ctx context.Context, v *workspaceVisit) (copyTarget, error) {
	date, err := v.running()
	if err != nil {
		return copyTarget{}, err
	}
	if !v.HasTemporaryHome() {
		return copyTarget{base: v.Base, date: date.Reservation, account: v.Account, dir: "."}, nil
	}
	original, err := originalOf(ctx, v)
	if err != nil {
		return copyTarget{}, err
	}
	live, _, err := v.API.FindReservations(ctx, client.Find{Project: v.Project, Search: original.Reservation})
	if err != nil {
		return copyTarget{}, err
	}
	i := slices.IndexFunc(live, func(c api.Reservation) bool { return c.Name == original.Reservation && usable(c) })
	if i < 0 {
		return copyTarget{}, cannotCopyBack("No running cluster has the volume " + original.Name + ".")
	}
	return copyTargetIn(v, live[i], original.Name)
}

// HasTemporaryHome reports whether the home is that of an access to files, which is deleted when the access closes.
func (v *workspaceVisit) HasTemporaryHome() bool { return v.Files != nil && !v.Homes }

// originalOf returns the volume whose snapshot an access to files has.
func originalOf(ctx context.Context, v *workspaceVisit) (api.Volume, error) {
	all, err := v.API.Volumes(ctx, v.Project)
	if err != nil {
		return api.Volume{}, err
	}
	i := slices.IndexFunc(all, func(d api.Volume) bool { return d.ID == v.Files.Volume })
	if i < 0 || all[i].SnapshotOf == nil {
		return api.Volume{}, cannotCopyBack("Your home on this machine is temporary.")
	}
	snapshot := all[i]
	if i := slices.IndexFunc(all, func(d api.Volume) bool { return copies.IsSnapshot(snapshot, d) }); i >= 0 {
		return all[i], nil
	}
	original, err := v.API.Volume(ctx, snapshot.SnapshotOf.ID, v.Project) // the list lacks the homes of clusters
	if err != nil && problemOf(err).Status != http.StatusNotFound {
		return api.Volume{}, err
	}
	if err != nil || original.Deleted != nil {
		return api.Volume{}, cannotCopyBack("The volume " + snapshot.SnapshotOf.Name + " is deleted.")
	}
	return original, nil
}

// copyTargetIn returns the visitor's folder on a volume, in the reservation that has the volume.
func copyTargetIn(v *workspaceVisit, holder api.Reservation, volume string) (copyTarget, error) {
	user := slices.IndexFunc(holder.Spec.Users, func(u api.User) bool { return u.Member == v.Files.Asker })
	if user < 0 {
		return copyTarget{}, cannotCopyBack("The cluster " + holder.Name + " has the volume " + volume + ", and you have no account there.")
	}
	data := slices.IndexFunc(holder.Data, func(d api.ClusterData) bool { return d.Name == volume && !d.ReadOnly })
	if data < 0 {
		return copyTarget{}, cannotCopyBack("The cluster " + holder.Name + " has the volume " + volume + " read-only.")
	}
	target := copyTarget{date: holder.ID, account: holder.Spec.Users[user].Name, dir: "."}
	target.base = pathWorkspace + api.WorkspaceID(holder.Course(), target.account)
	if holder.ID != v.Date.Reservation {
		target.Cluster = holder.Name
	}
	if mount := holder.Data[data].Mount; mount != api.HomeMount {
		// On a volume of homes, the visitor's files are in a folder below the mount.
		ownFolder := strings.TrimPrefix(v.Files.Directory, mountOf(v.Date, v.Files.Directory))
		target.Volume, target.dir = volume, path.Join(mount, ownFolder)
	}
	return target, nil
}

func cannotCopyBack(why string) error {
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "Files cannot be copied back from here now. " + why,
		Next: "Download what you need."}
}

// copyFile copies a file or a folder to the copyTarget, and leads there. It replaces nothing.
func (s *Server) copyFile(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	target, err := copyTargetOf(r.Context(), v)
	if err == nil {
		err = withTypedName(r, v, target.dir, func(date, to string) error {
			if target.date == date {
				return v.API.CopyFile(r.Context(), date, v.Account, pathOf(r), to)
			}
			return v.API.SendFile(r.Context(), date, v.Account, pathOf(r), target.date, target.account, to)
		})
	}
	if err != nil {
		return s.showFiles(w, r, v, path.Dir(pathOf(r)), err)
	}
	done := "copy"
	if target.Volume != "" {
		done = "copy-to-volume"
	}
	there := &workspaceVisit{Base: target.base, Date: &api.WorkspaceDate{Reservation: target.date}}
	return s.backToFiles(w, r, there, target.dir, nil, "done", done)
}
