package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/daemon/httpapi/files"
)

const (
	// pathContent is the route of downloads and uploads, below an account.
	pathContent = "/files/content"
	// stallTimeMax is how long a client may neither send nor take a part of a file.
	stallTimeMax = time.Minute
	contentType  = "application/octet-stream"
)

// FileIn names a file of an account.
type FileIn struct {
	AccountIn
	Path string `query:"path" maxLength:"4096" doc:"on the frontend. A relative path begins at the account's home, which is the default"`
}

type uploadIn struct {
	FileIn
	Replace bool `query:"replace" doc:"replace a file that exists"`
}

type deleteFileIn struct {
	FileIn
	Recursive bool `query:"recursive" doc:"also delete a folder that is not empty, with all that is in it"`
}

func (in FileIn) path() string { return in.Path }

func (s entranceRoutes) registerFiles() {
	content := map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}

	list := accountOperation("listFiles", http.MethodGet, "/files", "A folder on the frontend", "All routes for files work with the rights of the account.", http.StatusOK)
	list.Responses["200"].Content = jsonAnswer(s, "", reflect.TypeFor[api.Folder]()).Content
	addForFile(s, list, listFiles)

	addForFile(s, accountOperation("makeFolder", http.MethodPost, "/files", "Make a folder on the frontend", "", http.StatusNoContent, http.StatusInsufficientStorage),
		func(w http.ResponseWriter, _ *http.Request, session *files.Session, name string, _ *FileIn) error {
			return answerDone(w, session.MakeFolder(name))
		})
	addForFile(s, accountOperation("deleteFile", http.MethodDelete, "/files", "Delete a file or folder on the frontend", "Symbolic links are deleted, and never followed.", http.StatusNoContent),
		func(w http.ResponseWriter, _ *http.Request, session *files.Session, name string, in *deleteFileIn) error {
			return answerDone(w, session.Delete(name, in.Recursive))
		})

	down := accountOperation("downloadFile", http.MethodGet, pathContent, "Download a file from the frontend",
		"The answer is always an attachment. If the transfer breaks, the answer is shorter than its Content-Length.", http.StatusOK)
	down.Responses["200"].Content = content
	addForFile(s, down, download)

	up := accountOperation("uploadFile", http.MethodPut, pathContent, "Upload a file to the frontend",
		"The body is the file's content, of any size. The file gets its name only when all of it is there.", http.StatusNoContent, http.StatusBadRequest, http.StatusInsufficientStorage)
	addForFile(s, up, upload)
	// huma would read a body that the operation has when it is registered.
	s.api.OpenAPI().Paths[up.Path].Put.RequestBody = &huma.RequestBody{Required: true, Content: content}
}

// addForFile registers an accountOperation that works on a path, in a session of SFTP.
func addForFile[I interface{ path() string }](s entranceRoutes, op huma.Operation, serve func(http.ResponseWriter, *http.Request, *files.Session, string, *I) error) {
	addForAccount(s, op, func(w http.ResponseWriter, r *http.Request, at entrance, in *I) error {
		name := (*in).path()
		if strings.ContainsRune(name, 0) {
			return oneWrong("path", name, "a path without the character NUL")
		}
		name = path.Clean(name)
		if base := path.Base(name); op.Method != http.MethodGet && (base == "." || base == ".." || base == "/") {
			return oneWrong("path", (*in).path(), "a path that ends in the name of a file or folder")
		}
		session, err := files.Open(r.Context(), func() (io.ReadWriteCloser, error) { return s.frontends.Subsystem(r.Context(), at.Login, "sftp") })
		if err == nil {
			defer session.Close()
			err = serve(w, r, session, name, in)
		}
		return fileProblem(err, at, name)
	})
}

func answerDone(w http.ResponseWriter, err error) error {
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}

func listFiles(w http.ResponseWriter, _ *http.Request, session *files.Session, name string, _ *FileIn) error {
	folder, err := session.List(name)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(patientWriter{w}).Encode(folder) // whoever is gone needs no answer
	return nil
}

// download sends a stranger's bytes, so no browser may show or run them.
func download(w http.ResponseWriter, r *http.Request, session *files.Session, name string, _ *FileIn) error {
	content, size, err := session.Download(name)
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.FormatInt(size, 10))
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": strings.ToValidUTF8(path.Base(name), "_")}))
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	w.WriteHeader(http.StatusOK)
	if r.Method != http.MethodHead {
		_, _ = io.CopyBuffer(patientWriter{w}, content, make([]byte, files.PartBytes)) // the client sees that the answer is too short
	}
	return nil
}

func upload(w http.ResponseWriter, r *http.Request, session *files.Session, name string, in *uploadIn) error {
	return answerDone(w, session.Upload(name, patientReader{w, r}, r.ContentLength, in.Replace))
}

// patientWriter writes an answer of any length, as long as the client takes it.
type patientWriter struct{ w http.ResponseWriter }

func (p patientWriter) Write(b []byte) (int, error) {
	ctl := http.NewResponseController(p.w)
	if ctl.SetWriteDeadline(time.Now().Add(stallTimeMax)) == nil {
		defer ctl.SetWriteDeadline(time.Time{})
	}
	return p.w.Write(b)
}

// patientReader reads a body of any length, as long as the client sends it.
type patientReader struct {
	w http.ResponseWriter
	r *http.Request
}

func (p patientReader) Read(b []byte) (int, error) {
	ctl := http.NewResponseController(p.w)
	if ctl.SetReadDeadline(time.Now().Add(stallTimeMax)) == nil {
		defer ctl.SetReadDeadline(time.Time{})
	}
	n, err := p.r.Body.Read(b)
	if err != nil && err != io.EOF {
		err = newProblem(http.StatusBadRequest, api.CodeInvalid, "the upload broke off, and nothing of it was kept", "send the file again")
	}
	return n, err
}

// fileProblem says to people what went wrong with a path.
func fileProblem(err error, at entrance, name string) error {
	if name = fmt.Sprintf("%.200s", strings.ToValidUTF8(name, "\uFFFD")); name == "." {
		name = "the home"
	}
	conflict := func(detail, next string) error {
		return newProblem(http.StatusConflict, api.CodeConflict, detail, next)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return newProblem(http.StatusNotFound, api.CodeNotFound, "the frontend does not find "+name, "")
	case errors.Is(err, fs.ErrPermission):
		return conflict(fmt.Sprintf("the account %s may not do this with %s", at.Account, name), "")
	case errors.Is(err, files.ErrWouldReplace):
		return newProblem(http.StatusConflict, api.CodeDataLoss, "there is a file "+name+" already", "choose another name, or ask to replace it")
	case errors.Is(err, files.ErrNotEmpty):
		return newProblem(http.StatusConflict, api.CodeDataLoss, "the folder "+name+" is not empty", "ask to delete it with all that is in it")
	case errors.Is(err, fs.ErrExist):
		return conflict("the name "+name+" is taken", "choose another name")
	case errors.Is(err, files.ErrNoFile):
		return conflict("there is no regular file at "+name, "pack a folder into an archive to download it")
	case errors.Is(err, files.ErrNoFolder):
		return conflict("there is no folder at "+name, "")
	case errors.Is(err, files.ErrFull):
		return newProblem(http.StatusInsufficientStorage, api.CodeNoFit, "the disk has no room for "+name+", and nothing of it was kept", "delete some files, or ask the cluster's owner for more room")
	case errors.Is(err, files.ErrFailed):
		return conflict("the frontend could not do this with "+name, "the name may be too long, or the disk read-only; a terminal tells more")
	case errors.Is(err, files.ErrBroken):
		return newProblem(http.StatusConflict, api.CodeConflict, "the frontend of "+at.Cluster+" has broken off the work on "+name,
			"try again. If this lasts, see that the account's .bashrc prints nothing")
	}
	return err
}
