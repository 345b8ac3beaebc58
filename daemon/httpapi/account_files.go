package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"reflect"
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

type moveIn struct {
	FileIn
	To string `query:"to" maxLength:"4096" doc:"the new path, which must not exist"`
}

func (in FileIn) path() string { return in.Path }

func (s entranceRoutes) registerFiles() {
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
	s.addMove("renameFile", "/files/rename", "Rename or move a file or folder on the frontend", func(ctx context.Context, at entrance, session *files.Session, from, to string) error {
		if err := session.Rename(from, to); !errors.Is(err, files.ErrFailed) {
			return err
		}
		return s.runCommand(ctx, at, files.MoveCommand(from, to), "move all of it",
			"a folder cannot go into itself. On another disk there must be room for it, and you need the right to read and delete all of it")
	})
	s.addMove("copyFile", "/files/copy", "Copy a file or folder on the frontend", func(ctx context.Context, at entrance, _ *files.Session, from, to string) error {
		return s.runCommand(ctx, at, files.CopyCommand(from, to), "make the copy, and has kept nothing of it", "see that there is room for it, and that you may read all of it")
	})
	s.registerSendFile()
	s.registerArchives()
	s.registerJobs()

	s.registerDownload()
	s.registerUploads()

	up := accountOperation("uploadFile", http.MethodPut, pathContent, "Upload a file to the frontend",
		"The body is the file's content, of any size. The file gets its name only when all of it is there. After a break nothing is kept: large files are safer with /files/uploads.",
		http.StatusNoContent, http.StatusBadRequest, http.StatusInsufficientStorage)
	addForAccount(s, up, s.upload)
	// huma would read a body that the operation has when it is registered.
	s.describeStreamedBody(up, &huma.RequestBody{Required: true, Content: binaryContent(contentType)})
}

func binaryContent(mediaType string) map[string]*huma.MediaType {
	return map[string]*huma.MediaType{mediaType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}
}

// addForFile registers an accountOperation that works on a path, in a session of SFTP.
func addForFile[I interface{ path() string }](s entranceRoutes, op huma.Operation, serve func(http.ResponseWriter, *http.Request, *files.Session, string, *I) error) {
	addForAccount(s, op, func(w http.ResponseWriter, r *http.Request, at entrance, in *I) error {
		name, err := cleanPath("path", (*in).path(), op.Method != http.MethodGet)
		if err != nil {
			return err
		}
		session, err := s.openFiles(r.Context(), at)
		if err == nil {
			defer session.Close()
			err = serve(w, r, session, name, in)
		}
		return fileProblem(err, at, name)
	})
}

// addMove registers an operation that leads from a path to a free one.
func (s entranceRoutes) addMove(id, route, summary string, do func(ctx context.Context, at entrance, session *files.Session, from, to string) error) {
	addForAccount(s, accountOperation(id, http.MethodPost, route, summary, "Nothing is replaced.", http.StatusNoContent), func(w http.ResponseWriter, r *http.Request, at entrance, in *moveIn) error {
		from, wrongFrom := cleanPath("path", in.Path, true)
		to, wrongTo := cleanPath("to", in.To, true)
		if err := cmp.Or(wrongFrom, wrongTo); err != nil {
			return err
		}
		session, err := s.openFiles(r.Context(), at)
		if err != nil {
			return fileProblem(err, at, from)
		}
		defer session.Close()
		switch err = session.CheckMove(from, to); {
		case errors.Is(err, fs.ErrExist):
			return fileProblem(err, at, to)
		case errors.Is(err, files.ErrNoFolder):
			return fileProblem(err, at, path.Dir(to))
		case err == nil:
			err = do(r.Context(), at, session, from, to)
		}
		return answerDone(w, fileProblem(err, at, from))
	})
}

func (s entranceRoutes) openFiles(ctx context.Context, at entrance) (*files.Session, error) {
	return files.Open(ctx, func() (io.ReadWriteCloser, error) { return s.frontends.Subsystem(ctx, at.Login, "sftp") })
}

// cleanPath checks the path of a parameter. One that changes must end in a name.
func cleanPath(field, given string, changes bool) (string, error) {
	if strings.ContainsRune(given, 0) {
		return "", oneWrong(field, given, "a path without the character NUL")
	}
	name := path.Clean(given)
	if base := path.Base(name); changes && (base == "." || base == ".." || base == "/") {
		return "", oneWrong(field, given, "a path that ends in the name of a file or folder")
	}
	return name, nil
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
	return answerPatiently(w, http.StatusOK, folder)
}

func answerPatiently[T any](w http.ResponseWriter, status int, body T) error {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(patientWriter{w}).Encode(body) // whoever is gone needs no answer
	return nil
}

// markAttachment sets the headers for an answer of a stranger's bytes, which no browser may show or run.
func markAttachment(w http.ResponseWriter, name string) {
	h := w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": strings.ToValidUTF8(name, "_")}))
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}

func (s entranceRoutes) upload(w http.ResponseWriter, r *http.Request, at entrance, in *uploadIn) error {
	name, err := cleanPath("path", in.Path, true)
	if err != nil {
		return err
	}
	session, err := s.openFiles(r.Context(), at)
	if err == nil {
		defer session.Close()
		err = session.Upload(name, patientReader{w, r}, r.ContentLength, in.Replace)
	}
	switch {
	case errors.Is(err, errBodyBroke):
		return newProblem(http.StatusBadRequest, api.CodeInvalid, "the upload broke off, and nothing of it was kept", "send the file again")
	case errors.Is(err, files.ErrFull):
		return s.noRoom(r.Context(), at, name, r.ContentLength)
	}
	return answerDone(w, fileProblem(err, at, name))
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

var errBodyBroke = errors.New("the request's body broke off")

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
		err = errBodyBroke
	}
	return n, err
}

// shownPath returns a path for a message.
func shownPath(name string) string {
	if name == "." {
		return "the home"
	}
	return fmt.Sprintf("%.200s", strings.ToValidUTF8(name, "\uFFFD"))
}

// fileProblem says to people what went wrong with a path.
func fileProblem(err error, at entrance, name string) error {
	name = shownPath(name)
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
		return conflict("there is no regular file at "+name, "download a folder as a zip file")
	case errors.Is(err, files.ErrNoFolder):
		return conflict("there is no folder at "+name, "")
	case errors.Is(err, files.ErrFull):
		return newProblem(http.StatusInsufficientStorage, api.CodeNoFit, "the disk has no room for "+name, adviceForDisk)
	case errors.Is(err, files.ErrFailed):
		return conflict("the frontend could not do this with "+name, "the name may be too long, or the disk read-only; a terminal tells more")
	case errors.Is(err, files.ErrBroken):
		p := newProblem(http.StatusConflict, api.CodeConflict, "the frontend of "+at.Cluster+" has broken off the work on "+name,
			"try again; it may be overloaded. If this lasts, see that the account's .bashrc prints nothing")
		p.Kind = api.CauseInterrupted
		return p
	}
	return err
}
