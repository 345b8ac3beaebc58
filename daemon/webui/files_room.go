package webui

import (
	"context"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
)

// versionsShownMax bounds the snapshots that a page names.
const versionsShownMax = 10

// filesRoom is what the page of a folder says of the disk below it.
type filesRoom struct {
	Space      *api.FileSpace // nil if the frontend does not tell
	Unfinished []unfinishedRow
	Mount      string // of the folder's disk; empty for the frontend's own
	Larger     string // the address of the form that gives more room, for a visitor who may use it
	Versions   *earlierVersions
}

// unfinishedRow is an upload that has stopped, or goes on elsewhere.
type unfinishedRow struct {
	api.FileUpload
	Part string // the path of a part that no upload has, in place of the other fields but OffsetBytes
}

// earlierVersions has the snapshots of the folder's disk.
type earlierVersions struct {
	Volume    *api.Volume // nil if the disk can have none, or the visitor cannot see them
	Snapshots []api.Volume
	More      int
}

// Shown returns the upload's path without characters that could hide or reorder text.
func (u unfinishedRow) Shown() string { return fileRow{FileEntry: api.FileEntry{Name: u.Path}}.Shown() }

// Arrived words how much of the upload is there.
func (u unfinishedRow) Arrived() string {
	if u.Part != "" {
		return wording.Size(api.Quantity(u.OffsetBytes))
	}
	return shareOf(u.OffsetBytes, u.SizeBytes)
}

// Used words how much of the room is taken.
func (r filesRoom) Used() string { return shareOf(r.Space.UsedBytes, r.Space.SizeBytes()) }

// shareOf words a part of a size, such as 1.9 of 2 GiB.
func shareOf(partBytes, wholeBytes int64) string {
	part, whole := wording.Size(api.Quantity(partBytes)), wording.Size(api.Quantity(wholeBytes))
	_, unit, _ := strings.Cut(whole, " ")
	return strings.TrimSuffix(part, " "+unit) + " of " + whole
}

// askSpace begins to ask for the room in a folder, and returns the function that waits for the answer.
func askSpace(ctx context.Context, v *workspaceVisit, dir string) func() *api.FileSpace {
	answer := make(chan *api.FileSpace, 1)
	go func() {
		if space, err := v.API.FileSpace(ctx, v.Date.Reservation, v.Account, dir); err == nil {
			answer <- &space
		}
		close(answer)
	}()
	return func() *api.FileSpace { return <-answer }
}

// mountOf returns where the disk of a folder is mounted. resolved is the folder's path without links.
func mountOf(date *api.WorkspaceDate, resolved string) string {
	for _, m := range date.Volumes {
		if strings.HasPrefix(resolved+"/", m.Mount+"/") {
			return m.Mount
		}
	}
	if strings.Contains(resolved+"/", api.HomeMount+"/") {
		return api.HomeMount
	}
	return ""
}

// loadRoom fills in the filesRoom. The page does without what the visitor may not read.
func (b *filesBody) loadRoom(r *http.Request, folder api.Folder, space *api.FileSpace) error {
	if b.Space = space; space != nil {
		b.Unfinished = unfinishedIn(b.Path, folder, space.Uploads)
	}
	if r.URL.Query().Has("versions") {
		b.Versions = &earlierVersions{}
	}
	if b.Who == nil || !b.Who.Acts(b.Project) {
		return nil
	}
	c, _, err := b.API.Reservation(r.Context(), b.Date.Reservation, 0, 0)
	if err != nil {
		return nil
	}
	b.Larger = largerAddress(c, b.Mount, space != nil && space.Quota)
	if b.Versions == nil {
		return nil
	}
	return b.Versions.load(r.Context(), b.Who, c, b.Mount)
}

// unfinishedIn returns an account's uploads, and the parts in a folder that belong to none of them.
func unfinishedIn(dir string, folder api.Folder, uploads []api.FileUpload) (rows []unfinishedRow) {
	for _, u := range uploads {
		rows = append(rows, unfinishedRow{FileUpload: u})
	}
	for _, f := range folder.Items {
		id, isPart := strings.CutPrefix(f.Name, api.PartPrefix)
		id = strings.TrimSuffix(id, api.PartSyncedSuffix)
		isListed := slices.ContainsFunc(uploads, func(u api.FileUpload) bool { return u.ID == id })
		if isPartFile := isPart && f.Kind == api.FileRegular; isPartFile && !isListed { // a folder is a copy that is being made
			rows = append(rows, unfinishedRow{api.FileUpload{OffsetBytes: f.SizeBytes}, path.Join(dir, f.ExactName())})
		}
	}
	return rows[:min(len(rows), filesPerPage)]
}

// largerAddress returns the address of the field that gives a cluster's disk, or each account on it, more room. It is
// empty if there is none, or if the cluster is not the visitor's to change.
func largerAddress(c api.Reservation, mount string, isQuota bool) string {
	if !c.May.Change && c.Files == nil {
		return ""
	}
	mounts := c.Spec.Mounts()
	i := slices.IndexFunc(mounts, func(m api.VolumeMount) bool { return m.Mount == mount && !m.ReadOnly })
	hasForm := mount == api.HomeMount && c.Opens == "" && c.Files == nil
	switch {
	case isQuota && hasForm:
		return "/clusters/" + c.ID + "#homes-quota"
	case isQuota:
		return ""
	case i >= 0:
		return "/volumes/" + url.PathEscape(mounts[i].Name) + "?project=" + url.QueryEscape(c.Project) + "#size"
	case hasForm && c.HomeDisk > 0:
		return "/clusters/" + c.ID + "#homes-size"
	}
	return ""
}

// largerForNode returns largerAddress for the first disk of a cluster of which a node warns.
func largerForNode(c api.Reservation, n api.Node) string {
	for _, d := range c.Data {
		if n.LacksRoomAt(d.Mount) {
			return largerAddress(c, d.Mount, false)
		}
	}
	return ""
}

func (e *earlierVersions) load(ctx context.Context, v *visit, c api.Reservation, mount string) error {
	i := slices.IndexFunc(c.Data, func(d api.ClusterData) bool { return d.Mount == mount && d.Note == "" })
	if i < 0 {
		return nil
	}
	volume, err := v.Volume(ctx, c.Data[i].Name, c.Project)
	if err != nil {
		return err
	}
	e.Volume = &volume
	e.Snapshots, e.More, err = latestSnapshots(ctx, v, volume)
	return err
}

// passUpload passes a request for one upload on.
func (s *Server) passUpload(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	return s.passing("/files/uploads/"+url.PathEscape(r.PathValue("upload")))(w, r, v)
}

func (s *Server) discardUpload(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	err = v.API.DiscardUpload(r.Context(), date.Reservation, v.Account, r.PostFormValue("upload"))
	return s.backToFiles(w, r, v, pathOf(r), err, "done", "delete")
}
