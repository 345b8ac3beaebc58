package webui

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"vcn/api"
	"vcn/api/wording"
)

const (
	filesPerPage = 200
	// partHeadTimeMax is how long a browser may pause between two files of a form.
	partHeadTimeMax = time.Minute
)

// filesBody is the page of a folder.
type filesBody struct {
	*workspaceVisit
	filesRoom
	Path         string // as the visitor has named it; "." is the home
	Crumbs       []fileRow
	Rows         []fileRow
	Delete       *fileRow           // the page asks whether to delete it
	Rename, Copy *fileRow           // the page asks for its new name
	Material     bool               // the folder is in the material
	Snapshot     *api.HomesSnapshot // that the folder is in
	CopyTo       copyTarget         // of a read-only folder, unless NoCopy is set
	NoCopy       *api.Problem       // why nothing can be copied from a read-only folder
	Find         string
	Sort         string // see fileOrders
	All          bool   // hidden files are shown
	Hidden       int    // how many names begin with a dot
	More         bool   // the API has left entries out
	Done         string
	Wrong        *api.Problem
	Command      string

	Page, First, Last, Total int
}

// fileRow is an entry of a folder, or a folder above.
type fileRow struct {
	api.FileEntry
	Path string
}

// Shown returns the name without characters that could hide or reorder text.
func (f fileRow) Shown() string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			return unicode.ReplacementChar
		}
		return r
	}, f.Name)
}

// Size returns the size in words.
func (f fileRow) Size() string { return wording.Size(api.Quantity(f.SizeBytes)) }

// filesAddress returns the address of a page below /files for a path, with pairs of more parameters.
func filesAddress(v *workspaceVisit, page, name string, more ...string) string {
	query := url.Values{"date": {v.Date.Reservation}, "path": {name}}
	for i := 0; i+1 < len(more); i += 2 {
		if more[i+1] != "" {
			query.Set(more[i], more[i+1])
		}
	}
	return v.Base + "/files" + page + "?" + query.Encode()
}

// To is filesAddress for the template.
func (b filesBody) To(page, name string, more ...string) string {
	if b.All {
		more = append(more, "all", "true")
	}
	return filesAddress(b.workspaceVisit, page, name, append(more, "sort", b.Sort)...)
}

// Download returns the address of a file's content, or of a folder's zip file.
func (b filesBody) Download(f fileRow) string {
	if f.Kind == api.FileFolder {
		return b.To("/archive", f.Path)
	}
	return b.To("/content", f.Path)
}

// Turned returns the address of an earlier or later part of the list.
func (b filesBody) Turned(by int) string {
	return b.To("", b.Path, "find", b.Find, "page", strconv.Itoa(b.Page+by))
}

// Toggled returns the address that shows hidden files if this page does not, and the other way round.
func (b filesBody) Toggled() string {
	b.All = !b.All
	return b.To("", b.Path, "find", b.Find)
}

// pathOf returns the path that a request names. Forms have it in their address, which keeps all bytes.
func pathOf(r *http.Request) string { return path.Clean(r.URL.Query().Get("path")) }

func (s *Server) filesPage(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	return s.showFiles(w, r, v, pathOf(r), nil)
}

// showFiles shows a folder, and what went wrong in it, if anything did.
func (s *Server) showFiles(w http.ResponseWriter, r *http.Request, v *workspaceVisit, dir string, wrong error) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	space := askSpace(r.Context(), v, dir)
	folder, err := v.API.Folder(r.Context(), date.Reservation, v.Account, dir)
	if err != nil {
		return cmp.Or(wrong, err)
	}
	q, status := r.URL.Query(), http.StatusOK
	b := filesBody{workspaceVisit: v, Path: dir, Find: q.Get("find"), Sort: q.Get("sort"), All: q.Get("all") == "true", More: folder.More, Done: doneOf(takeOnce(w, r)),
		Command: command("vcnctl", "cp", "FILE", v.Account+"@"+date.Name+":"+folder.Path)}
	b.locate(folder.Path)
	if err := b.loadRoom(r, folder, space()); err != nil {
		return err
	}
	if b.ReadOnly() {
		if b.CopyTo, err = copyTargetOf(r.Context(), v); err != nil {
			b.NoCopy = problemOf(err)
		}
	}
	if wrong != nil {
		b.Wrong = problemOf(wrong)
		status = b.Wrong.Status
	}
	for _, f := range folder.Items {
		row, hidden := fileRow{f, path.Join(dir, f.ExactName())}, strings.HasPrefix(f.Name, ".")
		switch f.ExactName() {
		case q.Get("delete"):
			b.Delete = &row
		case q.Get("rename"):
			b.Rename = &row
		case q.Get("copy"):
			b.Copy = &row
		}
		if hidden {
			b.Hidden++
		}
		if (b.All || !hidden) && strings.Contains(strings.ToLower(f.Name), strings.ToLower(b.Find)) {
			b.Rows = append(b.Rows, row)
		}
	}
	sortRows(b.Rows, b.Sort)
	b.Page, _ = strconv.Atoi(q.Get("page")) // anything else is the first
	b.Total = len(b.Rows)
	b.Page = max(1, min(b.Page, (b.Total+filesPerPage-1)/filesPerPage))
	b.First, b.Last = (b.Page-1)*filesPerPage+1, min(b.Page*filesPerPage, b.Total)
	b.Rows = b.Rows[b.First-1 : b.Last]
	return s.showIn(w, v, status, "files", "Files · "+v.Heading(), b)
}

// locate notes where the folder lies. resolved is its path without links.
func (b *filesBody) locate(resolved string) {
	above, _, found := strings.Cut(resolved+"/", api.HomeMount+"/"+api.MaterialFolder+"/")
	b.Material = found && !strings.Contains(above, api.HomeMount+"/"+b.Account)
	b.Mount, b.Crumbs = mountOf(b.Date, resolved), crumbsOf("Home", ".", b.Path)
	if below, ok := strings.CutPrefix(b.Path+"/", api.MaterialPath+"/"); ok {
		b.Crumbs = append(b.Crumbs[:1], crumbsOf(api.MaterialFolder, api.MaterialPath, below)...)
	} else if path.IsAbs(b.Path) {
		b.Crumbs = crumbsOf("Frontend", "/", b.Path)
	}
	for _, m := range b.Date.Volumes {
		if below, ok := strings.CutPrefix(b.Path+"/", m.Mount+"/"); ok {
			b.Crumbs = crumbsOf(m.Name, m.Mount, below)
		}
	}
	for _, s := range b.Date.Snapshots {
		if below, ok := strings.CutPrefix(b.Path+"/", b.HomeIn(s)+"/"); ok {
			b.Snapshot, b.Crumbs = &s, append(crumbsOf("Home", ".", ""), crumbsOf("Snapshot", b.HomeIn(s), below)...)
		}
	}
}

// HomeIn returns the visitor's home in a snapshot.
func (b filesBody) HomeIn(s api.HomesSnapshot) string { return path.Join(s.Mount, b.Account) }

// ReadOnly reports whether the page offers copies in place of changes.
func (b filesBody) ReadOnly() bool {
	return b.Snapshot != nil || b.OnReadOnlyVolume() || b.Material && !b.Admin
}

// OnReadOnlyVolume reports whether the folder is on a data volume that nobody can change.
func (b filesBody) OnReadOnlyVolume() bool {
	return slices.ContainsFunc(b.Date.Volumes, func(m api.VolumeMount) bool { return m.Mount == b.Mount && m.ReadOnly })
}

// InHomes reports whether the folder is on the disk of the homes.
func (b filesBody) InHomes() bool { return b.Mount == api.HomeMount }

// crumbsOf returns the folder at, which is shown as top, and the folders from there down to dir.
func crumbsOf(top, at, dir string) []fileRow {
	crumbs := []fileRow{{api.FileEntry{Name: top}, at}}
	for name := range strings.SplitSeq(dir, "/") {
		if name != "" && name != "." {
			at = path.Join(at, name)
			crumbs = append(crumbs, fileRow{api.FileEntry{Name: name}, at})
		}
	}
	return crumbs
}

// doneOf words what the form before has done, as backToFiles has noted it.
func doneOf(note string) string {
	q, _ := url.ParseQuery(note) // anything else says nothing
	if n, _ := strconv.Atoi(q.Get("uploaded")); n > 0 {
		return "You have uploaded " + count(n, "file") + "."
	}
	if n, _ := strconv.Atoi(q.Get("moved")); n > 0 {
		return "You have moved " + count(n, "item") + "."
	}
	return map[string]string{"folder": "The folder is made.", "delete": "It is deleted.", "rename": "It is renamed.",
		"copy": "Your copy is in your home.", "copy-to-volume": "Your copy is on this volume."}[q.Get("done")]
}

// backToFiles leads to a folder after a form, or shows the folder with the form's error. The folder's page says once what
// was done; see doneOf for key and value.
func (s *Server) backToFiles(w http.ResponseWriter, r *http.Request, v *workspaceVisit, dir string, err error, key, value string) error {
	if err != nil {
		return s.showFiles(w, r, v, dir, err)
	}
	showOnce(w, v.Base+"/files", url.Values{key: {value}}.Encode())
	http.Redirect(w, r, filesAddress(v, "", dir, "all", r.URL.Query().Get("all"), "sort", r.URL.Query().Get("sort")), http.StatusSeeOther)
	return nil
}

func wrongForm(detail, next string) error {
	return &api.Problem{Status: http.StatusUnprocessableEntity, Code: api.CodeInvalid, Detail: detail, Next: next}
}

// withTypedName calls do with the running date, and with the path in dir that has the form's name.
func withTypedName(r *http.Request, v *workspaceVisit, dir string, do func(date, to string) error) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	name := strings.TrimSpace(r.PostFormValue("name"))
	if name == "" || name == "." || name == ".." || strings.ContainsAny(name, "/\x00") {
		return wrongForm("A file or folder cannot have this name.", "Choose a name without a slash.")
	}
	return do(date.Reservation, path.Join(dir, name))
}

func (s *Server) makeFolder(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	err := withTypedName(r, v, pathOf(r), func(date, to string) error { return v.API.MakeFolder(r.Context(), date, v.Account, to) })
	return s.backToFiles(w, r, v, pathOf(r), err, "done", "folder")
}

func (s *Server) renameFile(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	dir := path.Dir(pathOf(r))
	err := withTypedName(r, v, dir, func(date, to string) error { return v.API.RenameFile(r.Context(), date, v.Account, pathOf(r), to) })
	return s.backToFiles(w, r, v, dir, err, "done", "rename")
}

func (s *Server) deleteFile(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	err = v.API.DeleteFile(r.Context(), date.Reservation, v.Account, pathOf(r), r.PostFormValue("recursive") == "true")
	return s.backToFiles(w, r, v, path.Dir(pathOf(r)), err, "done", "delete")
}

// uploadForm takes files from a browser without scripts. It stops at the first one that fails.
func (s *Server) uploadForm(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	n, err := s.uploadParts(w, r, v)
	if err == nil && n == 0 {
		err = wrongForm("No file was chosen.", "Choose one or more files, then upload them.")
	}
	return s.backToFiles(w, r, v, pathOf(r), stoppedAfter("the upload", n, "file", err), "uploaded", strconv.Itoa(n))
}

// uploadParts streams each file of a form to the frontend, and returns how many are there.
func (s *Server) uploadParts(w http.ResponseWriter, r *http.Request, v *workspaceVisit) (n int, err error) {
	parts, err := r.MultipartReader()
	if err != nil {
		return 0, nil
	}
	ctl := http.NewResponseController(w)
	defer ctl.SetReadDeadline(time.Time{})
	for replace := false; ; {
		_ = ctl.SetReadDeadline(time.Now().Add(partHeadTimeMax)) // the API sets its own for a file
		part, err := parts.NextPart()
		switch {
		case err == io.EOF: // a form that is cut off wraps it
			return n, nil
		case err != nil:
			return n, wrongForm("the connection broke off", "send the other files again")
		case part.FileName() == "":
			replace = replace || part.FormName() == "replace"
			continue
		}
		in := r.Clone(r.Context())
		in.Method, in.Body, in.ContentLength = http.MethodPut, io.NopCloser(part), -1
		if _, err := s.passOn(w, in, v, "/files/content", url.Values{"path": {path.Join(pathOf(r), part.FileName())}, "replace": {strconv.FormatBool(replace)}}); err != nil {
			return n, err
		}
		n++
	}
}
