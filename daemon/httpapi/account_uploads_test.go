package httpapi_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi/frontendtest"
)

const tusType = "application/offset+octet-stream"

var bensFiles = api.AccountPath("lab", "ben") + "/files"

// noise is a file of any size that takes no memory. Each of its blocks is different.
type noise struct{ block []byte }

func newNoise(size int64) *io.SectionReader {
	n := noise{make([]byte, 1<<16+1)}
	_, _ = rand.NewChaCha8([32]byte{}).Read(n.block) // it never fails
	return io.NewSectionReader(n, 0, size)
}

func (n noise) ReadAt(b []byte, offset int64) (done int, _ error) {
	for done < len(b) {
		number, within := (offset+int64(done))/int64(len(n.block)), (offset+int64(done))%int64(len(n.block))
		copied := copy(b[done:], n.block[within:])
		for i := within; i < min(4, within+int64(copied)); i++ {
			b[done+int(i-within)] = byte(number >> (8 * i))
		}
		done += copied
	}
	return done, nil
}

// traveller asks two hosts in turn, each over a line that breaks.
type traveller struct {
	*world
	client *http.Client
	lines  []*frontendtest.Line
	turn   int
}

func newTraveller(t *testing.T, w *world) *traveller {
	tr := &traveller{world: w}
	for _, host := range []int{1, 2} {
		srv := httptest.NewUnstartedServer(w.hosts[controltest.HostID(host)].server.Public())
		srv.EnableHTTP2 = true // as vcnd has it
		srv.StartTLS()
		t.Cleanup(srv.Close)
		tr.client, tr.lines = srv.Client(), append(tr.lines, frontendtest.NewLine(t, srv.Listener.Addr().String()))
	}
	return tr
}

func (tr *traveller) send(method, route string, body io.Reader, header ...string) (*http.Response, error) {
	req := must[*http.Request](tr.t)(http.NewRequestWithContext(tr.t.Context(), method, "https://"+tr.lines[tr.turn%2].Address+route, body))
	req.Header.Set("Authorization", "Bearer "+tr.rig.Operator)
	for pair := range slices.Chunk(header, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	return tr.client.Do(req)
}

// overTwoBreaks calls try until it succeeds. Each line breaks once, after a third of the size.
func (tr *traveller) overTwoBreaks(what string, size int64, try func() bool) {
	total := func() (carried, breaks int64) {
		return tr.lines[0].Carried.Load() + tr.lines[1].Carried.Load(), tr.lines[0].Breaks.Load() + tr.lines[1].Breaks.Load()
	}
	carriedBefore, breaksBefore := total()
	for _, l := range tr.lines {
		l.BreakAfter(size / 3)
	}
	began := time.Now()
	tr.turn = 0
	for tries := 1; !try(); tries++ {
		// The line changes only after a break. A try can also fail with a conflict, while the broken request writes its last bytes.
		_, breaks := total()
		tr.turn = int(breaks - breaksBefore)
		if tries == 20 {
			tr.t.Fatalf("the %s does not end", what)
		}
	}
	carried, breaks := total()
	if carried, breaks = carried-carriedBefore, breaks-breaksBefore; breaks != 2 || carried > size+size/2 {
		tr.t.Errorf("the %s of %d bytes has carried %d, over %d breaks", what, size, carried, breaks)
	}
	tr.t.Logf("%s: %d MiB in %.1f s; the lines carried %d MiB", what, size>>20, time.Since(began).Seconds(), carried>>20)
}

// travel sends a file up and fetches it again.
func travel(t *testing.T, w *world, size int64) {
	tr, content, there := newTraveller(t, w), newNoise(size), filepath.Join(w.frontends.Home("ben"), "reads.bin")
	created := must[*http.Response](t)(tr.send("POST", bensFiles+"/uploads?path=reads.bin", nil, "Upload-Length", fmt.Sprint(size)))
	created.Body.Close()
	upload := created.Header.Get("Location")
	tr.overTwoBreaks("upload", size, func() bool {
		if _, err := os.Stat(there); err == nil {
			t.Fatal("the file has its name before it is whole")
		}
		head, err := tr.send("HEAD", upload, nil)
		if err != nil {
			return false
		}
		offset := must[int64](t)(strconv.ParseInt(head.Header.Get("Upload-Offset"), 10, 64))
		res, err := tr.send("PATCH", upload, io.NewSectionReader(content, offset, size), "Content-Type", tusType, "Upload-Offset", fmt.Sprint(offset))
		return err == nil && res.Body.Close() == nil && res.StatusCode == http.StatusNoContent
	})
	var received int64
	var etag string
	got, want := sha256.New(), sha256.New()
	tr.overTwoBreaks("download", size, func() bool {
		res, err := tr.send("GET", bensFiles+"/content?path=reads.bin", nil, "Range", fmt.Sprintf("bytes=%d-", received), "If-Range", etag)
		if err != nil {
			return false
		}
		defer res.Body.Close()
		n, err := io.Copy(got, res.Body)
		received, etag = received+n, res.Header.Get("ETag")
		return err == nil
	})
	if must[int64](t)(io.Copy(want, content)); !bytes.Equal(got.Sum(nil), want.Sum(nil)) {
		t.Errorf("%d other bytes have come back", received)
	}
}

func TestAFileGoesUpAndDownOverTwoBreaks(t *testing.T) {
	w, _ := farLab(t)
	travel(t, w, 24<<20)
}

// begin begins an upload whose content has a key.
func (w *world) begin(query string, size int, key string) answer {
	return w.op("POST", bensFiles+"/uploads?"+query, nil, "Upload-Length", fmt.Sprint(size), "Upload-Metadata", "resumeKey "+base64.StdEncoding.EncodeToString([]byte(key)))
}

func (w *world) appendTo(upload string, offset int, content string) answer {
	return w.op("PATCH", upload, content, "Content-Type", tusType, "Upload-Offset", fmt.Sprint(offset))
}

func (w *world) wantFile(name, want string) {
	w.t.Helper()
	if got, err := os.ReadFile(filepath.Join(w.frontends.Home("ben"), name)); string(got) != want || err != nil {
		w.t.Errorf("%s has %q, %v; want %q", name, got, err, want)
	}
}

func TestAnUploadIsFoundAgainOnlyForTheSameContent(t *testing.T) {
	w, c := farLab(t)
	const target = "path=a/b/c&parents=true"
	upload := w.begin(target, 6, "v1").header.Get("Location")
	if a := w.appendTo(upload, 0, "one"); a.status != 204 || a.header.Get("Upload-Expires") == "" {
		t.Fatalf("%d %v %s", a.status, a.header, a.body)
	}
	if err := os.RemoveAll(filepath.Join(w.frontends.Home("ben"), api.PartRecords)); err != nil { // as with another cluster's home
		t.Fatal(err)
	}
	for key, want := range map[string]int64{"v1": 3, "v2": 0} {
		if got := decode[api.FileUpload](t, w.begin(target, 6, key), 201); got.OffsetBytes != want {
			t.Errorf("%s goes on at %d, want %d", key, got.OffsetBytes, want)
		}
	}
	space := must[api.FileSpace](t)(c.FileSpace(t.Context(), "lab", "ben", ""))
	if len(space.Uploads) != 2 || space.Uploads[0].Path != "a/b/c" || space.Uploads[0].OffsetBytes != 3 {
		t.Fatalf("the space is %+v", space)
	}
	if err := c.DiscardUpload(t.Context(), "lab", "ben", space.Uploads[1].ID); err != nil {
		t.Fatal(err)
	}
	w.appendTo(upload, 3, "two")
	w.wantFile("a/b/c", "onetwo")
	if left := must[api.Folder](t)(c.Folder(t.Context(), "lab", "ben", "a/b")); len(left.Items) != 1 {
		t.Errorf("the folder has %+v", left.Items)
	}
	// The last answer may have been lost.
	if a := w.op("POST", upload, nil, "X-HTTP-Method-Override", "HEAD"); a.header.Get("Upload-Offset") != "6" || w.begin(target, 6, "v1").header.Get("Upload-Offset") != "6" {
		t.Errorf("a finished upload is not known: %d %v", a.status, a.header)
	}
	if err := c.DeleteFile(t.Context(), "lab", "ben", "a/b/c", false); err != nil || w.begin(target, 6, "v1").header.Get("Upload-Offset") != "0" {
		t.Errorf("a deleted file counts as uploaded: %v", err)
	}
}

func TestAnUploadGoesOnOnlyAfterSyncedBytes(t *testing.T) {
	w, _ := farLab(t)
	for name, c := range map[string]struct {
		hasCheckpoint bool
		left, want    string
	}{
		"zeros behind the checkpoint": {true, "one\x00\x00", "3"},
		"zeros up to the full size":   {true, "one\x00\x00\x00", "3"},
		"a part that has lost bytes":  {true, "\x00", "0"},
		"a part of release 0.6":       {false, "o\x00\x00\x00\x00\x00", "0"},
	} {
		query := "path=" + url.QueryEscape(name)
		upload := w.begin(query, 6, "k").header.Get("Location")
		w.appendTo(upload, 0, "one")
		part := filepath.Join(w.frontends.Home("ben"), api.PartPrefix+path.Base(upload))
		err := os.WriteFile(part, []byte(c.left), 0o600)
		if !c.hasCheckpoint {
			err = errors.Join(err, os.Remove(part+api.PartSyncedSuffix))
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range []answer{w.op("HEAD", upload, nil), w.begin(query, 6, "k")} {
			if got := a.header.Get("Upload-Offset"); got != c.want {
				t.Errorf("%s: the upload goes on at %q, want %s", name, got, c.want)
			}
		}
		offset := must[int](t)(strconv.Atoi(c.want))
		w.appendTo(upload, offset, "onetwo"[offset:])
		w.wantFile(name, "onetwo")
	}
}

func TestARequestThatHangsCannotSpoilAnUpload(t *testing.T) {
	w, _ := farLab(t)
	upload := w.begin("path=f", 9, "k").header.Get("Location")
	body, hanging := io.Pipe()
	req := httptest.NewRequest("PATCH", upload, body)
	req.Header = http.Header{"Authorization": {"Bearer " + w.rig.Operator}, "Content-Type": {tusType}, "Upload-Offset": {"0"}}
	old, ended := httptest.NewRecorder(), make(chan struct{})
	go func() {
		defer close(ended)
		w.hosts[controltest.HostID(2)].server.Public().ServeHTTP(old, req)
	}()
	fmt.Fprint(hanging, "one")
	for w.op("HEAD", upload, nil).header.Get("Upload-Offset") != "3" {
	}
	w.appendTo(upload, 3, "two")
	fmt.Fprint(hanging, "LATE!!")
	if <-ended; old.Code != http.StatusConflict {
		t.Errorf("the old request gets %d %s", old.Code, old.Body)
	}
	w.appendTo(upload, 6, "end")
	w.wantFile("f", "onetwoend")
}

func TestUploadsRefuseWhatWouldLoseData(t *testing.T) {
	w, _ := farLab(t)
	t.Chdir(w.frontends.Home("ben"))
	late := w.begin("path=run", 3, "k").header.Get("Location")
	if err := errors.Join(os.WriteFile("run", []byte("old"), 0o750), os.Mkdir("tree", 0o755)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		got  answer
		want string
	}{
		{w.begin("path=run", 3, "other"), "409 there is a file run already"},
		{w.begin("path=tree&replace=true", 3, "k"), "409 the name tree is taken"},
		{w.begin("path=run/in&parents=true", 3, "k"), "409 there is no folder at run"},
		{w.begin("path=no/file", 3, "k"), "404"},
		{w.begin("path=huge", 1<<50, "k"), "507 the disk has no room for huge: it needs 1 PiB, and "},
		{w.begin("path=f", -1, "k"), "422"},
		{w.begin("", 1, "k"), "422"},
		{w.op("POST", bensFiles+"/uploads", nil, "Upload-Length", "1", "Upload-Metadata", "filename Li4veA=="), "422"},
		{w.op("GET", late, nil, "Tus-Resumable", "0.2.2"), "412"},
		{w.op("GET", bensFiles+"/uploads/..%2F.profile", nil), "404"},
		{w.op("DELETE", bensFiles+"/uploads/"+strings.Repeat("0", 32), nil), "404"},
		{w.op("PATCH", late, "new", "Upload-Offset", "0"), "415"},
		{w.appendTo(late, 1, "ew"), "409 0 bytes of the upload have arrived"},
		{w.appendTo(late, 0, "more"), "413"},
		{w.appendTo(late, 0, "new"), "409 there is a file run already"},
	} {
		if p := c.got.problem(t); !strings.HasPrefix(fmt.Sprint(p.Status, " ", p.Detail), c.want) {
			t.Errorf("%+v, want %s", p, c.want)
		}
	}
	w.wantFile("run", "old")
	if a := w.begin("path=run&replace=true", 3, "k"); a.header.Get("Upload-Offset") != "3" || must[os.FileInfo](t)(os.Stat("run")).Mode() != 0o750 {
		t.Errorf("what has arrived does not replace the file and keep its mode: %s", a.body)
	}
	w.wantFile("run", "new")
	w.begin("path=empty", 0, "k")
	w.wantFile("empty", "")
}

func TestAnAbandonedUploadExpires(t *testing.T) {
	w, c := farLab(t)
	upload := w.begin("path=f", 9, "k").header.Get("Location")
	then := time.Now().Add(-api.PartLifetime)
	if err := os.Chtimes(filepath.Join(w.frontends.Home("ben"), api.PartPrefix+path.Base(upload)), then, then); err != nil {
		t.Fatal(err)
	}
	space := must[api.FileSpace](t)(c.FileSpace(t.Context(), "lab", "ben", ""))
	if len(space.Uploads) > 0 || !slices.Equal(w.inHome("ben"), []string{api.PartRecords}) || w.op("HEAD", upload, nil).status != 404 {
		t.Errorf("the uploads are %+v, and the home has %q", space.Uploads, w.inHome("ben"))
	}
}

func TestAChangedFileIsNeverSpliced(t *testing.T) {
	w, _ := farLab(t)
	name, route, then := filepath.Join(w.frontends.Home("ben"), "f"), bensFiles+"/content?path=f", time.Now().Truncate(time.Second)
	rewrite := func(content string) { // in place, with the same size and time
		if err := errors.Join(os.WriteFile(name, []byte(content), 0o600), os.Chtimes(name, then, then)); err != nil {
			t.Fatal(err)
		}
	}
	rewrite("first")
	head := w.op("HEAD", route, nil)
	etag := head.header.Get("ETag")
	if a := w.op("GET", route, nil, "Range", "bytes=2-", "If-Range", etag); a.status != 206 || string(a.body) != "rst" || head.header.Get("Accept-Ranges") != "bytes" {
		t.Errorf("the rest is %d %q, after %v", a.status, a.body, head.header)
	}
	if a := w.op("GET", route, nil, "Range", "bytes=5-"); a.problem(t).Status != 416 || a.header.Get("Content-Range") != "bytes */5" {
		t.Errorf("a range beyond the end gets %d %v", a.status, a.header)
	}
	rewrite("other")
	if a := w.op("GET", route, nil, "Range", "bytes=2-", "If-Range", etag); a.status != 200 || string(a.body) != "other" {
		t.Errorf("the rest of a changed file is %d %q", a.status, a.body)
	}

	rewrite(strings.Repeat("a", 2<<20))
	req := httptest.NewRequest("GET", route, nil)
	req.Header.Set("Authorization", "Bearer "+w.rig.Operator)
	rec := &interruptedAnswer{httptest.NewRecorder(), func() { rewrite(strings.Repeat("b", 2<<20)) }}
	if w.hosts[controltest.HostID(0)].server.Public().ServeHTTP(rec, req); rec.Body.Len() == 2<<20 {
		t.Error("a file that is rewritten during its download arrives as if it were whole")
	}
}

// interruptedAnswer lets something happen when the first bytes are written.
type interruptedAnswer struct {
	*httptest.ResponseRecorder
	happens func()
}

func (a *interruptedAnswer) Write(b []byte) (int, error) {
	if a.Body.Len() == 0 {
		a.happens()
	}
	return a.ResponseRecorder.Write(b)
}

func init() {
	const route, lab, id = " /v1/reservations/{id}/accounts/{account}/files", "/v1/reservations/{lab}/accounts/alice/files", "0123456789abcdef0123456789abcdef"
	with := func(rest string, status int) []call {
		return []call{{by: holders, lacking: people, path: lab + rest, status: status, foreign: 404, header: []string{"Content-Type", tusType, "Upload-Length", "1", "Upload-Offset", "0"}}}
	}
	calls["GET"+route+"/space"] = with("/space", seatTaken)
	calls["OPTIONS"+route+"/uploads"] = with("/uploads", http.StatusNoContent)
	calls["POST"+route+"/uploads"] = with("/uploads?path=a", seatTaken)
	for _, method := range []string{"GET", "PATCH", "DELETE"} {
		calls[method+route+"/uploads/{upload}"] = with("/uploads/"+id, seatTaken)
	}
}
