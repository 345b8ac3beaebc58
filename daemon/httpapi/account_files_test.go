package httpapi_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// inHome returns the names in an account's home, hidden ones too.
func (w *world) inHome(account string) (names []string) {
	for _, e := range must[[]os.DirEntry](w.t)(os.ReadDir(w.frontends.Home(account))) {
		names = append(names, e.Name())
	}
	return names
}

func TestFilesGoUpAndDownWhole(t *testing.T) {
	w, c := farLab(t)
	ctx, long := t.Context(), bytes.Repeat([]byte("<script>\x00\xff"), 200_000) // more than other bodies may have
	contents := map[string][]byte{"Übung \"1\" & #2?%.html": long, "-\n\xe4.txt": []byte("latin"), "empty": {}}
	if err := errors.Join(c.MakeFolder(ctx, "lab", "ben", "week 1"), c.MakeFolder(ctx, "lab", "ben", "week 1/zoo")); err != nil {
		t.Fatal(err)
	}
	for name, content := range contents {
		if err := c.Upload(ctx, "lab", "ben", "week 1/"+name, bytes.NewReader(content), -1, false); err != nil {
			t.Fatal(err)
		}
	}
	folder := must[api.Folder](t)(c.Folder(ctx, "lab", "ben", "week 1"))
	if len(folder.Items) != 4 || folder.Items[0].Name != "zoo" || folder.Items[0].Kind != api.FileFolder || folder.Path != filepath.Join(w.frontends.Home("ben"), "week 1") {
		t.Fatalf("the folder is %+v", folder)
	}
	for _, f := range folder.Items[1:] {
		body := must[io.ReadCloser](t)(c.Download(ctx, "lab", "ben", "week 1/"+f.ExactName()))
		if got := must[[]byte](t)(io.ReadAll(body)); !bytes.Equal(got, contents[f.ExactName()]) || f.SizeBytes != int64(len(got)) || f.Modified.IsZero() {
			t.Errorf("%+v has %d other bytes", f, len(got))
		}
		body.Close()
	}
	h := w.op("GET", api.AccountPath("lab", "ben")+"/files/content?path=week+1/empty", nil).header
	if got := fmt.Sprint(h["Content-Type"], h["Content-Disposition"], h["X-Content-Type-Options"], h["Content-Security-Policy"]); got != "[application/octet-stream] [attachment; filename=empty] [nosniff] [sandbox; default-src 'none']" {
		t.Errorf("a download has the headers %s", got)
	}
}

func TestFilesAreNotLostInSilence(t *testing.T) {
	w, c := farLab(t)
	t.Chdir(w.frontends.Home("ben"))
	if err := errors.Join(os.WriteFile("run", []byte("old"), 0o750), os.MkdirAll("tree/deep", 0o755), os.Symlink("../..", "tree/deep/home"),
		os.Symlink("tree", "link"), syscall.Mkfifo("pipe", 0o600)); err != nil {
		t.Fatal(err)
	}
	for request, want := range map[string]string{
		"PUT /content?path=run": "409 there is a file run already", "PUT /content?path=tree&replace=true": "409 the name tree is taken",
		"PUT /content?path=no/file": "404", "POST ?path=run": "409 the name run is taken", "DELETE ?path=tree": "409 the folder tree is not empty",
		"DELETE ?recursive=true": "422", "DELETE ?path=tree/..&recursive=true": "422", "DELETE ?path=tree&recursive=": "422", "GET ?path=a%00": "422",
		"GET /content?path=pipe": "409 there is no regular file", "GET ?path=run": "409 there is no folder", "GET ?folder=tree": "422",
	} {
		method, rest, _ := strings.Cut(request, " ")
		if p := w.op(method, api.AccountPath("lab", "ben")+"/files"+rest, "new").problem(t); !strings.HasPrefix(fmt.Sprint(p.Status, " ", p.Detail), want) {
			t.Errorf("%s: %+v, want %s", request, p, want)
		}
	}
	if first := must[api.Folder](t)(c.Folder(t.Context(), "lab", "ben", "")).Items[0]; first.Name != "link" || !first.Link || first.Kind != api.FileFolder {
		t.Errorf("a link to a folder is %+v", first)
	}
	if err := errors.Join(c.Upload(t.Context(), "lab", "ben", "run", strings.NewReader("new"), 3, true),
		c.DeleteFile(t.Context(), "lab", "ben", "link", true), c.DeleteFile(t.Context(), "lab", "ben", "tree", true)); err != nil {
		t.Fatal(err)
	}
	if got, mode := must[[]byte](t)(os.ReadFile("run")), must[os.FileInfo](t)(os.Stat("run")).Mode(); string(got) != "new" || mode != 0o750 || !slices.Equal(w.inHome("ben"), []string{"pipe", "run"}) {
		t.Errorf("the file is %q with %v, and the home has %q", got, mode, w.inHome("ben"))
	}
}

// readerFunc reads by a function.
type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

func TestAFailedUploadLeavesNothing(t *testing.T) {
	w, _ := farLab(t)
	old := filepath.Join(w.frontends.Home("ben"), "thesis")
	if err := os.WriteFile(old, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	then := func(happens func()) io.Reader {
		return readerFunc(func([]byte) (int, error) { happens(); return 0, io.EOF })
	}
	endless := readerFunc(func(b []byte) (int, error) { return 0, nil })
	for _, tc := range []struct {
		name string
		size int64
		rest func(hangUp context.CancelFunc) io.Reader
		want string
	}{
		{"too large", 1 << 60, func(context.CancelFunc) io.Reader { return endless }, "has no room"},
		{"a broken body", -1, func(context.CancelFunc) io.Reader { return iotest.ErrReader(io.ErrUnexpectedEOF) }, "broke off"},
		{"a client that leaves", -1, func(hangUp context.CancelFunc) io.Reader { return then(hangUp) }, ""},
		{"a lost connection", -1, func(context.CancelFunc) io.Reader { return then(w.frontends.Restart) }, "has broken off"},
		{"a full disk", -1, func(context.CancelFunc) io.Reader { return then(func() { w.frontends.Full.Store(true) }) }, "has no room"},
		{"a removed account", -1, func(context.CancelFunc) io.Reader {
			return io.MultiReader(then(func() {
				w.op("PATCH", api.PathReservations+"/lab", `{"removeUsers":["ben"]}`)
			}), endless)
		}, "has no account ben"},
	} {
		ctx, hangUp := context.WithCancel(t.Context())
		req := httptest.NewRequestWithContext(ctx, "PUT", api.AccountPath("lab", "ben")+"/files/content?path=thesis&replace=true", io.MultiReader(bytes.NewReader(make([]byte, 200_000)), tc.rest(hangUp)))
		req.Header.Set("Authorization", "Bearer "+w.rig.Operator)
		req.ContentLength = tc.size
		rec := httptest.NewRecorder()
		w.hosts[controltest.HostID(2)].server.Public().ServeHTTP(rec, req)
		hangUp()
		w.frontends.Full.Store(false)
		if got := must[[]byte](t)(os.ReadFile(old)); rec.Code < 400 || !strings.Contains(rec.Body.String(), tc.want) || string(got) != "old" || len(w.inHome("ben")) != 1 {
			t.Errorf("%s: %d %s; the file has %d bytes, and the home has %q", tc.name, rec.Code, rec.Body, len(got), w.inHome("ben"))
		}
	}
}

// The routes for files all have the same rights in the walk over calls.
func init() {
	for _, request := range []string{"GET ", "POST ?path=a", "DELETE ?path=a", "GET /content?path=a", "PUT /content?path=a",
		"GET /archive", "GET /collection", "POST /material", "POST /rename?path=a&to=b", "POST /copy?path=a&to=b",
		"POST /send?path=a&to=b&toReservation={lab}&toAccount=alice"} {
		method, rest, _ := strings.Cut(request, " ")
		route, _, _ := strings.Cut(rest, "?")
		calls[method+" /v1/reservations/{id}/accounts/{account}/files"+route] = []call{
			{by: holders, lacking: people, path: "/v1/reservations/{lab}/accounts/alice/files" + rest, status: seatTaken, foreign: 404, shows: "{lab}"}}
	}
}
