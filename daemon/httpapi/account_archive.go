package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/daemon/httpapi/files"
)

// Routes below an account. The last two use sudo.
const (
	pathArchive    = "/files/archive"
	pathCollection = "/files/collection"
	pathMaterial   = "/files/material"
)

type collectionIn struct {
	AccountIn
	Path  string `query:"path" maxLength:"4096" doc:"a folder or a file inside each home, or else inside its Material; default: the whole home, without the names at its top that begin with a dot"`
	Homes string `query:"homes" maxLength:"4096" doc:"where a snapshot of the homes is mounted; default: the homes as they are now"`
}

func (s entranceRoutes) registerArchives() {
	zipped := func(id, route, summary, text string) huma.Operation {
		op := accountOperation(id, http.MethodGet, route, summary, text+" The entry "+api.ArchiveReport+
			" names what is left out or renamed. If the transfer breaks, the answer is aborted.", http.StatusOK)
		op.Responses["200"].Content = binaryContent(contentType)
		return op
	}
	addForAccount(s, zipped("downloadFolder", pathArchive, "Download a folder as a zip file", "Links inside it are not followed."),
		func(w http.ResponseWriter, r *http.Request, at entrance, in *FileIn) error {
			name, err := cleanPath("path", in.Path, false)
			if err != nil {
				return err
			}
			return fileProblem(s.sendArchive(w, r, at, files.Archive{Folder: name}, at.Account), at, name)
		})
	addForAccount(s, zipped("collectWork", pathCollection, "Collect a folder of each student as one zip file",
		"The account must be an admin. The archive has a folder for each account that is none (or for all, if all are admins), as it was at one instant. Writes to the homes wait for some seconds."), s.collect)
	addForAccount(s, accountOperation("makeMaterial", http.MethodPost, pathMaterial, "Make the folder of material",
		"The account must be an admin. Admins write to /home/"+api.MaterialFolder+", everybody reads it, and each student gets a writable copy. Files that are there stay.", http.StatusNoContent),
		func(w http.ResponseWriter, r *http.Request, at entrance, _ *AccountIn) error {
			return answerDone(w, s.runCommand(r.Context(), at, files.MaterialCommand(), "make the folder of material", "see that the homes have room, and that sudo works"))
		})
}

func (s entranceRoutes) collect(w http.ResponseWriter, r *http.Request, at entrance, in *collectionIn) error {
	name := path.Clean(strings.TrimPrefix(in.Path, "~/"))
	switch {
	case !filepath.IsLocal(name) || strings.ContainsRune(name, 0):
		return oneWrong("path", in.Path, "a folder inside each home, such as week1")
	case in.Homes != "" && !path.IsAbs(in.Homes):
		return oneWrong("homes", in.Homes, "the directory at which a snapshot is mounted, such as /mnt/old")
	}
	title := at.Cluster
	if course, isOpening := strings.CutSuffix(title, "-open"); isOpening { // only the names of dates have their day
		title = course + time.Now().UTC().Format("-20060102")
	}
	err := s.sendArchive(w, r, at, files.Archive{Folder: name, Homes: in.Homes, Accounts: at.Students, Removed: at.Removed}, title)
	if errors.Is(err, fs.ErrNotExist) {
		return newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("no student has the folder or file %.200q in %.200s", name, cmp.Or(in.Homes, "their home")),
			"check its spelling and its capitals, or collect the whole homes")
	}
	return fileProblem(err, at, name)
}

// sendArchive answers with a zip file. That is named after its folder, or else by fallback.
func (s entranceRoutes) sendArchive(w http.ResponseWriter, r *http.Request, at entrance, a files.Archive, fallback string) error {
	ch, err := s.frontends.Command(r.Context(), at.Login, a.Command())
	if err != nil {
		return err
	}
	defer ch.Close()
	defer context.AfterFunc(r.Context(), func() { ch.Close() })()
	if a.Zone, err = time.LoadLocation(at.Zone); err != nil {
		a.Zone = time.UTC
	}
	begun := false
	err = a.Write(ch, ch.CloseWrite, func() io.Writer {
		begun = true
		markAttachment(w, api.ArchiveName(a.Folder, fallback))
		w.WriteHeader(http.StatusOK)
		_ = http.NewResponseController(w).Flush() // a browser repeats a request that is aborted without an answer
		return patientWriter{w}
	})
	if err != nil && begun {
		panic(http.ErrAbortHandler) // a part must not look like the whole
	}
	return err
}

// runCommand runs a command as the account. what and next are for the refusal if it fails.
func (s entranceRoutes) runCommand(ctx context.Context, at entrance, command, what, next string) error {
	ch, err := s.frontends.Command(ctx, at.Login, command)
	if err != nil {
		return err
	}
	defer ch.Close()
	status, _, err := ch.Wait(ctx)
	if err == nil && status != 0 {
		return newProblem(http.StatusConflict, api.CodeConflict, "the frontend could not "+what, next)
	}
	return err
}
