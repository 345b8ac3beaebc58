package webui

import (
	"compress/gzip"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
)

// program is vcnctl for one kind of machine.
type program struct {
	File, System, Machines string
}

// Saved returns the name that the file shall have on its machine.
func (p program) Saved() string {
	if strings.HasSuffix(p.File, ".exe") {
		return "vcnctl.exe"
	}
	return "vcnctl"
}

var programs = []program{
	{"vcnctl-darwin-arm64", "macOS", "Apple silicon"},
	{"vcnctl-darwin-amd64", "macOS", "Intel"},
	{"vcnctl-windows-amd64.exe", "Windows", "64 bits"},
	{"vcnctl-linux-amd64", "Linux", "x86-64"},
	{"vcnctl-linux-arm64", "Linux", "ARM64"},
}

// downloadBody is the page that offers vcnctl.
type downloadBody struct {
	Programs []program
	Login    string
}

// showDownloads needs no login: the programs are no secret, and scripts fetch them.
func (s *Server) showDownloads(w http.ResponseWriter, r *http.Request) {
	b := downloadBody{Login: command("vcnctl", "login", origin(r))}
	for _, p := range programs {
		if f, err := s.openProgram(p); err == nil {
			f.Close()
			b.Programs = append(b.Programs, p)
		}
	}
	v, err := s.visitOf(r)
	if err != nil {
		v = nil
	} else if token, err := api.ParseToken(cookieValue(r, tokenCookie)); err == nil {
		b.Login += " --fingerprint " + token.CAFingerprint
	}
	s.render(w, http.StatusOK, "download", view{Title: "Download vcnctl", Section: "download", Who: v, Zone: zoneOf(r), Body: b})
}

func (s *Server) openProgram(p program) (fs.File, error) {
	if s.cfg.Programs == nil {
		return nil, fs.ErrNotExist
	}
	return s.cfg.Programs.Open(p.File + ".gz")
}

// serveProgram sends the file as it is stored to clients that take gzip, and unpacks it for others.
func (s *Server) serveProgram(w http.ResponseWriter, r *http.Request) {
	i := slices.IndexFunc(programs, func(p program) bool { return p.File == r.PathValue("file") })
	if i < 0 {
		s.notFound(w, r)
		return
	}
	f, err := s.openProgram(programs[i])
	if err != nil {
		s.notFound(w, r)
		return
	}
	defer f.Close()
	h := w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Disposition", "attachment; filename="+programs[i].Saved())
	var content io.Reader = f
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
	} else {
		content, err = gzip.NewReader(f)
	}
	if err == nil {
		_, err = io.Copy(w, content)
	}
	if err != nil {
		s.cfg.Log.Debug("cannot send vcnctl", "file", programs[i].File, "err", err)
		panic(http.ErrAbortHandler) // a part of a program must not look like the whole
	}
}
