package webui

import (
	"context"
	"net/http"
	"net/url"
	"path"
	"slices"

	"vcn/api"
)

// fileAccessBody is the page of an access to files. It also waits for any frontend on the way to Files.
type fileAccessBody struct {
	api.Reservation
	Volume             api.VolumeMount // of an access to files
	Account, Directory string          // empty unless the visitor may enter
	Usable             bool
	Reopens            bool // it is closed, and the visitor may open its volume again
	BuildsImage        bool
	Poll               string // the address that the page asks while it waits for Files
	Problem            *api.Problem
}

func (s *Server) myFilesRoutes(mux *http.ServeMux) {
	mux.HandleFunc("POST /volumes/{id}/open", s.page(s.openVolume))
	mux.HandleFunc("GET /clusters/{id}/to-files", s.page(s.awaitFiles))
	mux.HandleFunc("POST /clusters/{id}/close-files", s.page(closeFiles))
	mux.HandleFunc("GET /live/file-access/{id}", s.live("file-access", func(r *http.Request, v *visit) (any, error) {
		c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
		return fileAccessOf(r.Context(), c, v), err
	}, followEvents))
}

// myFiles returns the volumes on which the visitor has files.
func myFiles(ctx context.Context, v *visit) ([]api.OwnFiles, error) {
	if v.Me == nil {
		return nil, nil
	}
	return v.MyFiles(ctx)
}

// filesRow is a volume under My files.
type filesRow struct {
	api.OwnFiles
	About string
	Opens bool // the API lists only what the visitor may open, unless the role forbids that
}

// FilesRow describes a volume to the visitor.
func (overviewBody) FilesRow(f api.OwnFiles, v *visit) filesRow {
	d := f.Volume
	about := "Volume of " + ownedVolume(d).Owner()
	switch {
	case d.SnapshotOf != nil:
		about = "Snapshot of " + d.SnapshotOf.Name
	case f.HomeOf != "":
		about = "Your files in the home of " + f.HomeOf
	case d.Person == v.person().ID:
		about = "Your home"
	case d.Owner == v.person().ID:
		about = "Your volume"
	}
	if d.Project != v.Token.Project {
		about += ", in " + d.Project
	}
	switch {
	case v.Suspension(d.Project) != "":
		about += " · the project is suspended"
	case d.Reservation != "" && f.Access == "":
		about += " · in use by " + d.Reservation
	}
	return filesRow{f, about, v.Acts(d.Project)}
}

// openVolume leads to the visitor's files on a volume. If a transfer is in the way, it shows the access that has it.
func (s *Server) openVolume(w http.ResponseWriter, r *http.Request, v *visit) error {
	opened, refused := v.OpenVolume(r.Context(), r.PathValue("id"), "")
	if refused == nil {
		http.Redirect(w, r, toFiles(opened.Reservation.ID, opened.Account, opened.Directory), http.StatusSeeOther)
		return nil
	}
	if problemOf(refused).Kind != api.CauseBusy {
		return refused
	}
	own, _ := myFiles(r.Context(), v) // the refusal says enough if this fails
	i := slices.IndexFunc(own, func(f api.OwnFiles) bool { return f.Access != "" })
	if i < 0 {
		return refused
	}
	busy, _, err := v.Reservation(r.Context(), own[i].Access, 0, 0)
	if err != nil {
		return refused
	}
	b := fileAccessOf(r.Context(), busy, v)
	b.Problem = &api.Problem{Status: http.StatusConflict, Detail: "You can have one volume open at a time, and a transfer has just used this one.",
		Next: "Try again when it is done, or close this one."}
	return s.showFileAccess(w, v, b)
}

// toFiles returns the address that leads to a directory in Files as soon as a frontend runs.
func toFiles(reservation, account, directory string) string {
	return "/clusters/" + reservation + "/to-files?" + url.Values{"account": {account}, "path": {directory}}.Encode()
}

// awaitFiles leads to Files, or shows how long that will take.
func (s *Server) awaitFiles(w http.ResponseWriter, r *http.Request, v *visit) error {
	c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
	if err != nil {
		return err
	}
	b := fileAccessOf(r.Context(), c, v)
	b.Account, b.Directory = r.URL.Query().Get("account"), r.URL.Query().Get("path")
	b.Poll = toFiles(c.ID, b.Account, b.Directory)
	switch polls := r.Header.Get("HX-Request") != ""; {
	case b.Usable && polls:
		w.Header().Set("HX-Redirect", b.FilesPage())
	case b.Usable:
		http.Redirect(w, r, b.FilesPage(), http.StatusSeeOther)
	case polls:
		s.write(w, http.StatusOK, "file-access", "live", view{Who: v, Zone: v.Zone, Now: v.Now, Body: b})
	default:
		return s.showFileAccess(w, v, b)
	}
	return nil
}

func closeFiles(w http.ResponseWriter, r *http.Request, v *visit) error {
	c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
	if err != nil {
		return err
	}
	if c.Files == nil {
		return api.Invalid(c.Name+" is a cluster, and no access to files.", nil)
	}
	if _, err := v.Release(r.Context(), c.ID); err != nil {
		return err
	}
	http.Redirect(w, r, firstPage, http.StatusSeeOther)
	return nil
}

func (s *Server) showFileAccess(w http.ResponseWriter, v *visit, b fileAccessBody) error {
	s.render(w, statusOf(b.Problem), "file-access", view{Title: b.Heading(), Section: "overview", Who: v, Zone: v.Zone, Body: b})
	return nil
}

func fileAccessOf(ctx context.Context, c api.Reservation, v *visit) fileAccessBody {
	b := fileAccessBody{Reservation: c, Usable: usable(c)}
	b.BuildsImage = slices.ContainsFunc(c.Phases, func(p api.Phase) bool { return p.Name == "images" && p.End == nil })
	if c.Files == nil {
		return b
	}
	b.Usable = b.Usable && c.State != api.StateEnding
	if len(c.Spec.Volumes) > 0 {
		b.Volume = c.Spec.Volumes[0]
	}
	if v.isAsker(c) {
		b.Account, b.Directory = c.Spec.AccountOf(""), c.Files.Directory
	}
	if !b.Usable && !b.Starts() {
		d, _ := v.Volume(ctx, c.Files.Volume, "") // the page does without the button
		b.Reopens = d.May.Open
	}
	return b
}

func (v *visit) isAsker(c api.Reservation) bool {
	return c.Files.Asker == v.person().ID || c.Files.Asker == v.Token.ID
}

// Heading names the files.
func (b fileAccessBody) Heading() string {
	if b.Files == nil {
		return "My files"
	}
	return b.Spec.Title
}

// Starts reports whether the frontend is still to come.
func (b fileAccessBody) Starts() bool {
	return !b.Usable && slices.Contains([]api.State{api.StateBooked, api.StateProvisioning, api.StateReady, api.StateActive}, b.State)
}

// Workspace returns the path of the account's pages.
func (b fileAccessBody) Workspace() string {
	return pathWorkspace + url.PathEscape(api.WorkspaceID(b.Course(), b.Account))
}

// FilesPage returns the address of the directory in Files.
func (b fileAccessBody) FilesPage() string {
	query := url.Values{"date": {b.ID}}
	if b.Directory != path.Join(api.HomeMount, b.Account) {
		query.Set("path", b.Directory)
	}
	return b.Workspace() + "/files?" + query.Encode()
}

// HasKey reports whether the account can log in with ssh.
func (b fileAccessBody) HasKey() bool { return len(b.Spec.Users) > 0 && len(b.Spec.Users[0].Keys) > 0 }

// WhereFilesStay tells a member with an account in a colleague's cluster what becomes of the files that they make there.
func (b clusterBody) WhereFilesStay() string {
	if name := b.Spec.HomeVolume(); name != "" {
		return "Your home here is on the volume " + name + ", and stays there for as long as that is kept. After the end, open it under My files on the overview."
	}
	return "Your home here is deleted with the cluster. Download what you want to keep."
}
