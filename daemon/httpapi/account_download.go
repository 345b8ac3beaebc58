package httpapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/daemon/httpapi/files"
)

type downloadIn struct {
	FileIn
	Range   string `header:"Range" doc:"one range, such as bytes=1000-"`
	IfRange string `header:"If-Range" doc:"the ETag of an earlier answer. If the file has changed since, the answer is the whole file"`
}

var errFileChanged = errors.New("the file has changed while it was sent")

func (s entranceRoutes) registerDownload() {
	op := accountOperation("downloadFile", http.MethodGet, pathContent, "Download a file from the frontend",
		"The answer is always an attachment. If the transfer breaks, or the file is rewritten meanwhile, the answer is shorter than its Content-Length. "+
			"Range and If-Range go on after a break. HEAD gives the headers alone.",
		http.StatusOK, http.StatusPreconditionFailed, http.StatusRequestedRangeNotSatisfiable)
	op.Responses["200"].Content = binaryContent(contentType)
	op.Responses["200"].Headers = textHeaders("ETag", "changes with each change of the file")
	op.Responses["206"] = &huma.Response{Description: "The range", Content: binaryContent(contentType), Headers: op.Responses["200"].Headers}
	addForAccount(s, op, func(w http.ResponseWriter, r *http.Request, at entrance, in *downloadIn) error {
		name, err := cleanPath("path", in.Path, false)
		if err != nil {
			return err
		}
		return fileProblem(s.download(w, r, at, name), at, name)
	})
}

// textHeaders describes the headers of an answer, from pairs of names and descriptions.
func textHeaders(pairs ...string) map[string]*huma.Header {
	headers := map[string]*huma.Header{}
	for pair := range slices.Chunk(pairs, 2) {
		headers[pair[0]] = &huma.Header{Description: pair[1], Schema: &huma.Schema{Type: huma.TypeString}}
	}
	return headers
}

func (s entranceRoutes) programFor(at entrance) files.Program {
	return func(ctx context.Context, command string) (files.Channel, error) {
		return s.frontends.Command(ctx, at.Login, command)
	}
}

func (s entranceRoutes) download(w http.ResponseWriter, r *http.Request, at entrance, name string) error {
	ctx, program := r.Context(), s.programFor(at)
	// The version is read before the file is opened, so no later content gets an ETag that stays valid. An account
	// that cannot run the program gets its files without an ETag, and then no If-Range matches.
	version, _ := program.Version(ctx, name)
	session, err := s.openFiles(ctx, at)
	if err != nil {
		return err
	}
	defer session.Close()
	content, err := session.Download(name)
	if err != nil {
		return err
	}
	if strings.Contains(r.Header.Get("Range"), ",") { // each range would cost requests to the frontend
		r.Header.Del("Range")
	}
	answer := &downloadAnswer{ResponseWriter: w, name: path.Base(name)}
	if version.ETag != "" {
		w.Header().Set("ETag", version.ETag)
		answer.isIntact = func(isRange bool) bool {
			now, err := program.Version(ctx, name)
			hasGrown := now.SizeBytes > version.SizeBytes // as the output of a running job does
			return err == nil && (now == version || hasGrown && !isRange)
		}
	}
	w.Header().Set("Content-Type", contentType)
	http.ServeContent(answer, r, "", time.Time{}, content) // a time in seconds would make If-Range match too often
	switch answer.status {
	case http.StatusPreconditionFailed:
		return newProblem(answer.status, api.CodeConflict, shownPath(name)+" has changed", "download it from the start")
	case http.StatusRequestedRangeNotSatisfiable:
		return newProblem(answer.status, api.CodeInvalid, "the range is not within the "+strconv.FormatInt(content.Size(), 10)+" bytes of "+shownPath(name), "")
	}
	return nil
}

// downloadAnswer is what http.ServeContent writes to. It holds refusals back, which are no problems, and sends the
// last bytes only of a file that is still the same.
type downloadAnswer struct {
	http.ResponseWriter
	name     string
	isIntact func(isRange bool) bool // nil if nobody can tell

	status       int
	length, sent int64
}

func (a *downloadAnswer) WriteHeader(status int) {
	if a.status = status; status >= http.StatusBadRequest {
		return
	}
	a.length, _ = strconv.ParseInt(a.Header().Get("Content-Length"), 10, 64)
	markAttachment(a, a.name)
	a.ResponseWriter.WriteHeader(status)
}

func (a *downloadAnswer) Write(b []byte) (int, error) {
	if a.status >= http.StatusBadRequest {
		return len(b), nil
	}
	if a.sent += int64(len(b)); a.sent == a.length && !a.mayEnd() {
		return 0, errFileChanged
	}
	written := 0
	for part := range slices.Chunk(b, files.PartBytes) { // a slow client has its minute for each
		n, err := patientWriter{a.ResponseWriter}.Write(part)
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}

// mayEnd reports whether the last bytes may be sent. A small file is read at once, and needs no second look.
func (a *downloadAnswer) mayEnd() bool {
	isRange := a.status == http.StatusPartialContent
	wasReadAtOnce := !isRange && a.length <= files.WindowBytes
	return a.isIntact == nil || wasReadAtOnce || a.isIntact(isRange)
}

// ReadFrom copies with a buffer that keeps several requests to the frontend under way.
func (a *downloadAnswer) ReadFrom(content io.Reader) (int64, error) {
	return io.CopyBuffer(struct{ io.Writer }{a}, content, make([]byte, min(a.length+1, files.WindowBytes)))
}
