package webui

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
)

// shellBody is the page of a person's terminal.
type shellBody struct {
	*workspaceVisit
	Command string
}

// accountRoutes registers the pages that work as an account on the frontend.
func (s *Server) accountRoutes(pages *http.ServeMux) {
	s.workspacePage(pages, "GET /terminal", s.shellPage)
	s.workspacePage(pages, "GET /files", s.filesPage)
	s.workspacePage(pages, "POST /files/folder", s.makeFolder)
	s.workspacePage(pages, "POST /files/delete", s.deleteFile)
	s.workspacePage(pages, "POST /files/rename", s.renameFile)
	s.workspacePage(pages, "POST /files/copy", s.copyFile)
	s.workspacePage(pages, "POST /files/move", s.moveFiles)
	s.workspacePage(pages, "POST /files/discard", s.discardUpload)
	s.workspacePage(pages, "GET /material", s.materialPage)
	s.workspacePage(pages, "POST /material", s.materialForm)
}

// streamRoutes returns the routes whose bodies and answers are neither bounded nor compressed.
func (s *Server) streamRoutes() *http.ServeMux {
	streams := http.NewServeMux()
	s.workspacePage(streams, "GET /terminal/socket", s.passing("/shell", "columns", "rows"))
	s.workspacePage(streams, "GET /files/content", s.passing("/files/content", "path"))
	s.workspacePage(streams, "PUT /files/content", s.passing("/files/content", "path", "replace"))
	s.workspacePage(streams, "POST /files/uploads", s.passing("/files/uploads", "path", "replace", "parents"))
	s.workspacePage(streams, "PATCH /files/uploads/{upload}", s.passUpload)
	s.workspacePage(streams, "POST /files/upload", s.uploadForm)
	s.workspacePage(streams, "GET /files/archive", s.passing("/files/archive", "path"))
	s.workspacePage(streams, "GET /files/collection", s.collectForm)
	s.imagesPage(streams).form("/images/import", importForm)
	return streams
}

func (s *Server) shellPage(w http.ResponseWriter, _ *http.Request, v *workspaceVisit) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	return s.showIn(w, v, http.StatusOK, "shell", "Terminal · "+v.Heading(), shellBody{v, command("vcnctl", "ssh", date.Name, "--user", v.Account)})
}

// passing returns a handler that passes requests to a route of the workspace's account, with some of
// their query parameters.
func (s *Server) passing(route string, parameters ...string) func(http.ResponseWriter, *http.Request, *workspaceVisit) error {
	return func(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
		given, query := r.URL.Query(), url.Values{}
		for _, name := range parameters {
			if given.Has(name) {
				query[name] = given[name]
			}
		}
		answered, err := s.passOn(w, r.Clone(r.Context()), v, route, query)
		if !answered && err == nil {
			w.WriteHeader(http.StatusNoContent)
		}
		return err
	}
}

// passOn makes in a request for a route of the workspace's account, and serves it. A file or a websocket
// goes straight to the browser. After any other answer, the caller has to answer.
func (s *Server) passOn(w http.ResponseWriter, in *http.Request, v *workspaceVisit, route string, query url.Values) (answered bool, err error) {
	date, err := v.running()
	if err != nil {
		return false, err
	}
	in.URL = &url.URL{Path: api.AccountPath(date.Reservation, v.Account) + route, RawQuery: query.Encode()}
	in.Header.Set("Authorization", "Bearer "+v.Token)
	in.Header.Del("Cookie")
	out := &streamOnly{ResponseWriter: w}
	if s.cfg.API.ServeHTTP(out, in); out.streams() || out.status == http.StatusNoContent {
		return out.streams(), nil
	}
	p := &api.Problem{Status: out.status, Code: api.CodeOf(out.status), Detail: http.StatusText(out.status)}
	_ = json.Unmarshal(out.held.Bytes(), p) // a refused handshake is plain text
	return false, p
}

// streamOnly lets a file or a websocket pass, and holds other answers back.
type streamOnly struct {
	http.ResponseWriter
	status int
	held   bytes.Buffer
}

func (o *streamOnly) streams() bool {
	return slices.Contains([]int{http.StatusOK, http.StatusCreated, http.StatusPartialContent, http.StatusNotModified, http.StatusSwitchingProtocols}, o.status)
}

func (o *streamOnly) WriteHeader(status int) {
	if o.status = status; o.streams() {
		o.ResponseWriter.WriteHeader(status)
	}
}

func (o *streamOnly) Write(b []byte) (int, error) {
	if o.streams() {
		return o.ResponseWriter.Write(b)
	}
	return o.held.Write(b)
}

// Unwrap lets the API reach the connection.
func (o *streamOnly) Unwrap() http.ResponseWriter { return o.ResponseWriter }
