package httpapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/httpapi/files"
)

// Uploads that go on after a break follow the protocol tus: https://tus.io/protocols/resumable-upload.

const (
	pathUploads = "/files/uploads"
	pathUpload  = pathUploads + "/{upload}"
	pathSpace   = "/files/space"

	tusVersion    = "1.0.0"
	tusExtensions = "creation,creation-with-upload,termination,expiration"
	tusType       = "application/offset+octet-stream"
	// uploadBytesMax is more than any volume has, and a number that each program counts exactly.
	uploadBytesMax = 1 << 50

	adviceForDisk  = "delete some files, or have the disk made larger: its owner or a manager can do that"
	adviceForQuota = "delete some files, or have the quota raised: the cluster's owner or a manager can do that"
)

// UploadIn names an upload.
type UploadIn struct {
	AccountIn
	Upload  string `path:"upload" maxLength:"100" doc:"its id"`
	Version string `header:"Tus-Resumable" doc:"1.0.0"`
}

type createUploadIn struct {
	FileIn
	Replace  bool   `query:"replace" doc:"replace a file that exists"`
	Parents  bool   `query:"parents" doc:"make the folders that are missing"`
	Version  string `header:"Tus-Resumable" doc:"1.0.0"`
	Length   string `header:"Upload-Length" doc:"the size of the file in bytes; required"`
	Metadata string `header:"Upload-Metadata" maxLength:"8192" doc:"pairs of a key and a value in Base64. filename is added to path, which then names a folder. resumeKey identifies the content: the same path, size and key give the same upload again"`
}

type appendUploadIn struct {
	UploadIn
	Offset string `header:"Upload-Offset" doc:"how much has arrived so far; required"`
}

func (s entranceRoutes) registerUploads() {
	progress := textHeaders("Upload-Offset", "how much has arrived", "Upload-Length", "the size of the file", "Upload-Expires", "when an unfinished upload is deleted")
	describe := func(id, method, route, summary, text string, status int, more ...int) huma.Operation {
		op := accountOperation(id, method, route, summary, text, status, append(more, http.StatusPreconditionFailed)...)
		answer := op.Responses[strconv.Itoa(status)]
		if method != http.MethodDelete && method != http.MethodOptions {
			answer.Headers = progress
		}
		if status != http.StatusNoContent {
			answer.Content = jsonAnswer(s, "", reflect.TypeFor[api.FileUpload]()).Content
		}
		return op
	}
	ofBody := []int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusInsufficientStorage}
	addTus(s, describe("describeUploads", http.MethodOptions, pathUploads, "The version and the extensions of tus", "", http.StatusNoContent),
		func(w http.ResponseWriter, _ *http.Request, _ entrance, _ *FileIn) error {
			w.Header().Set("Tus-Extension", tusExtensions)
			return answerDone(w, nil)
		})
	create := describe("createUpload", http.MethodPost, pathUploads, "Begin an upload that can go on after a break",
		"This is the protocol tus "+tusVersion+", with "+tusExtensions+". Location names the upload. Any host can go on with it, also in a later cluster that has the same homes. "+
			"The file gets its name when all of it is there.", http.StatusCreated, ofBody...)
	addTus(s, create, s.createUpload)
	addTus(s, describe("getUpload", http.MethodGet, pathUpload, "How much of an upload has arrived", "Clients of tus use HEAD. A finished upload is known for a day.", http.StatusOK), s.getUpload)
	add := describe("appendUpload", http.MethodPatch, pathUpload, "Go on with an upload", "The body is the content from Upload-Offset on. What arrives before a break is kept.", http.StatusNoContent, ofBody...)
	addTus(s, add, s.appendUpload)
	addTus(s, describe("discardUpload", http.MethodDelete, pathUpload, "Delete an unfinished upload", "", http.StatusNoContent),
		func(w http.ResponseWriter, r *http.Request, at entrance, in *UploadIn) error {
			return answerDone(w, s.uploadProblem(r.Context(), at, api.FileUpload{}, s.programFor(at).DiscardUpload(r.Context(), in.Upload)))
		})
	// huma would read a body that the operation has when it is registered.
	s.describeStreamedBody(create, &huma.RequestBody{Content: binaryContent(tusType)})
	s.describeStreamedBody(add, &huma.RequestBody{Required: true, Content: binaryContent(tusType)})

	space := accountOperation("getFileSpace", http.MethodGet, pathSpace, "The room in a folder, and the unfinished uploads", "Uploads that have expired are deleted first.", http.StatusOK)
	space.Responses["200"].Content = jsonAnswer(s, "", reflect.TypeFor[api.FileSpace]()).Content
	space.Metadata[metaPolled] = true
	addForAccount(s, space, s.fileSpace)
}

// addTus registers an accountOperation of the protocol tus. A request without a version counts as one of this version.
func addTus[I any](s entranceRoutes, op huma.Operation, serve func(http.ResponseWriter, *http.Request, entrance, *I) error) {
	addForAccount(s, op, func(w http.ResponseWriter, r *http.Request, at entrance, in *I) error {
		w.Header().Set("Tus-Resumable", tusVersion)
		w.Header().Set("Tus-Version", tusVersion)
		if asked := cmp.Or(r.Header.Get("Tus-Resumable"), tusVersion); asked != tusVersion && r.Method != http.MethodOptions {
			return newProblem(http.StatusPreconditionFailed, api.CodeInvalid, fmt.Sprintf("this host does not speak version %.20q of tus", asked), "use "+tusVersion)
		}
		if id := r.PathValue("upload"); id != "" && !files.IsUploadID(id) {
			return noSuchUpload()
		}
		return serve(w, r, at, in)
	})
}

// overrideUploadMethod serves the clients of tus that can send only POST.
func overrideUploadMethod(r *http.Request) {
	method := r.Header.Get("X-HTTP-Method-Override")
	if isUpload := strings.HasSuffix(path.Dir(r.URL.Path), pathUploads); isUpload && r.Method == http.MethodPost {
		r.Method = cmp.Or(method, r.Method)
	}
}

func (s entranceRoutes) fileSpace(w http.ResponseWriter, r *http.Request, at entrance, in *FileIn) error {
	name, err := cleanPath("path", in.Path, false)
	if err != nil {
		return err
	}
	space, err := s.programFor(at).Space(r.Context(), name)
	if err != nil {
		return fileProblem(err, at, name)
	}
	return answerPatiently(w, http.StatusOK, space)
}

// parseMetadata reads the header Upload-Metadata.
func parseMetadata(header string) (map[string]string, error) {
	values := map[string]string{}
	for pair := range strings.SplitSeq(header, ",") {
		key, encoded, _ := strings.Cut(strings.TrimSpace(pair), " ")
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, oneWrong("Upload-Metadata", pair, "a key, a space, and a value in Base64")
		}
		values[key] = string(value)
	}
	return values, nil
}

func parseByteCount(field, text string) (int64, error) {
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil || n > uploadBytesMax {
		return 0, oneWrong(field, text, "a number of bytes")
	}
	return int64(n), nil
}

func isFileName(name string) bool {
	return !slices.Contains([]string{"", ".", ".."}, name) && !strings.Contains(name, "/")
}

func (in createUploadIn) request() (n files.NewUpload, err error) {
	metadata, err := parseMetadata(in.Metadata)
	if err != nil {
		return n, err
	}
	name, isNamed := metadata["filename"]
	if isNamed && !isFileName(name) {
		return n, oneWrong("filename", name, "the name of a file, without a slash")
	}
	n = files.NewUpload{Account: in.Account, Replace: in.Replace, MakesFolders: in.Parents, Key: metadata["resumeKey"], Metadata: in.Metadata}
	if n.SizeBytes, err = parseByteCount("Upload-Length", in.Length); err != nil {
		return n, err
	}
	n.Path, err = cleanPath("path", path.Join(in.Path, name), true)
	return n, err
}

func (s entranceRoutes) createUpload(w http.ResponseWriter, r *http.Request, at entrance, in *createUploadIn) error {
	asked, err := in.request()
	if err != nil {
		return err
	}
	hasContent := r.Header.Get("Content-Type") == tusType
	if !hasContent && r.ContentLength > 0 {
		return wrongUploadType()
	}
	up, err := s.programFor(at).CreateUpload(r.Context(), asked)
	if err != nil {
		return s.uploadProblem(r.Context(), at, api.FileUpload{Path: asked.Path, SizeBytes: asked.SizeBytes, OffsetBytes: up.OffsetBytes}, err)
	}
	defer up.Close()
	if hasContent && up.OffsetBytes == 0 { // else the answer says where an earlier request has stopped
		if err := s.receive(w, r, at, &up); err != nil {
			return err
		}
	}
	w.Header().Set("Location", api.AccountPath(at.Reservation, url.PathEscape(at.Account))+pathUploads+"/"+up.ID)
	describeProgress(w, up.FileUpload)
	return answerPatiently(w, http.StatusCreated, up.FileUpload)
}

func (s entranceRoutes) getUpload(w http.ResponseWriter, r *http.Request, at entrance, in *UploadIn) error {
	up, err := s.programFor(at).OpenUpload(r.Context(), in.Upload)
	if err != nil {
		return s.uploadProblem(r.Context(), at, api.FileUpload{}, err)
	}
	defer up.Close()
	if _, err := parseMetadata(up.Metadata); err == nil && up.Metadata != "" {
		w.Header().Set("Upload-Metadata", up.Metadata)
	}
	describeProgress(w, up.FileUpload)
	return answerPatiently(w, http.StatusOK, up.FileUpload)
}

func (s entranceRoutes) appendUpload(w http.ResponseWriter, r *http.Request, at entrance, in *appendUploadIn) error {
	if r.Header.Get("Content-Type") != tusType {
		return wrongUploadType()
	}
	offset, err := parseByteCount("Upload-Offset", in.Offset)
	if err != nil {
		return err
	}
	up, err := s.programFor(at).OpenUpload(r.Context(), in.Upload)
	if err != nil {
		return s.uploadProblem(r.Context(), at, api.FileUpload{}, err)
	}
	defer up.Close()
	if offset != up.OffsetBytes {
		return newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("%d bytes of the upload have arrived, and not %d", up.OffsetBytes, offset), "go on from there")
	}
	if err := s.receive(w, r, at, &up); err != nil {
		return err
	}
	describeProgress(w, up.FileUpload)
	return answerDone(w, nil)
}

// receive adds a request's body to an upload.
func (s entranceRoutes) receive(w http.ResponseWriter, r *http.Request, at entrance, up *files.Upload) error {
	if r.ContentLength > up.MissingBytes() {
		return newProblem(http.StatusRequestEntityTooLarge, api.CodeTooLarge,
			fmt.Sprintf("the body has %d bytes, and the upload lacks only %d", r.ContentLength, up.MissingBytes()), "nothing of the body was kept")
	}
	err := up.Append(patientReader{w, r})
	return s.uploadProblem(r.Context(), at, api.FileUpload{Path: up.Path}, err)
}

func describeProgress(w http.ResponseWriter, up api.FileUpload) {
	w.Header().Set("Upload-Offset", strconv.FormatInt(up.OffsetBytes, 10))
	w.Header().Set("Upload-Length", strconv.FormatInt(up.SizeBytes, 10))
	if !up.Expires.IsZero() {
		w.Header().Set("Upload-Expires", up.Expires.Format(http.TimeFormat))
	}
}

func wrongUploadType() error {
	return newProblem(http.StatusUnsupportedMediaType, api.CodeInvalid, "the body has another type than an upload's", "send the header Content-Type: "+tusType)
}

func noSuchUpload() error {
	return newProblem(http.StatusNotFound, api.CodeNotFound, "there is no such upload: it has expired, or was deleted", "begin it again")
}

// uploadProblem says to people what went wrong with an upload. up has what is known of it.
func (s entranceRoutes) uploadProblem(ctx context.Context, at entrance, up api.FileUpload, err error) error {
	switch {
	case errors.Is(err, files.ErrNoUpload):
		return noSuchUpload()
	case errors.Is(err, errBodyBroke):
		return newProblem(http.StatusBadRequest, api.CodeInvalid, "the upload broke off", "ask how much has arrived, and go on from there")
	case errors.Is(err, files.ErrOvertaken):
		return newProblem(http.StatusConflict, api.CodeConflict, "another request has gone on with this upload, or has deleted it", "ask how much has arrived, and go on from there")
	case errors.Is(err, files.ErrHomeFull):
		return newProblem(http.StatusInsufficientStorage, api.CodeNoFit, "the home is full, and each upload needs a few bytes there", adviceForDisk)
	case errors.Is(err, files.ErrFull):
		return s.noRoom(ctx, at, cmp.Or(up.Path, "the file"), up.SizeBytes-up.OffsetBytes)
	case errors.Is(err, files.ErrNoFolder):
		return fileProblem(err, at, path.Dir(up.Path))
	}
	return fileProblem(err, at, cmp.Or(up.Path, "the file of this upload"))
}

// noRoom refuses a file that does not fit, with the figures that the frontend tells. neededBytes is not positive if it is not known.
func (s entranceRoutes) noRoom(ctx context.Context, at entrance, name string, neededBytes int64) error {
	space, err := s.programFor(at).Space(ctx, path.Dir(name))
	if err != nil {
		return fileProblem(files.ErrFull, at, name)
	}
	size := func(bytes int64) string { return wording.Size(api.Quantity(bytes)) }
	limit, advice := "the disk", adviceForDisk
	if space.Quota {
		limit, advice = "the quota of "+at.Account, adviceForQuota
	}
	figures := size(space.FreeBytes) + " of " + size(space.SizeBytes()) + " are free"
	if neededBytes > space.FreeBytes {
		figures = "it needs " + size(neededBytes) + ", and " + figures
	}
	return newProblem(http.StatusInsufficientStorage, api.CodeNoFit, limit+" has no room for "+shownPath(name)+": "+figures, advice)
}
