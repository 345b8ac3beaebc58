package webui_test

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"testing"
	"testing/fstest"

	"vcn/daemon/control/controltest"
)

// programs are the downloads of each stage.
func programs() fstest.MapFS {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Write([]byte("a program"))
	z.Close()
	return fstest.MapFS{"vcnctl-windows-amd64.exe.gz": {Data: packed.Bytes()}, "vcnctl-darwin-arm64.gz": {Data: packed.Bytes()}, "other.gz": {Data: packed.Bytes()}}
}

func TestAnybodyDownloadsVcnctl(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor("")
	page := v.get("/download")
	page.wants(t, "/download/vcnctl-windows-amd64.exe", "vcnctl login https://127.0.0.1")
	if page.has("vcnctl-linux-arm64") {
		t.Error("the page offers a program that the host lacks")
	}
	for _, encoding := range []string{"", "identity"} { // without the header, the transport asks for gzip
		got := v.do(http.MethodGet, "/download/vcnctl-windows-amd64.exe", nil, "Accept-Encoding", encoding)
		if got.text != "a program" || got.header.Get("Content-Disposition") != "attachment; filename=vcnctl.exe" {
			t.Errorf("with the encoding %q the download is %q, %v", encoding, got.text, got.header)
		}
	}
	for _, file := range []string{"other", "vcnctl-linux-arm64", "..%2Fother"} {
		if got := v.get("/download/" + file); got.status != http.StatusNotFound {
			t.Errorf("%s answers %d", file, got.status)
		}
	}
}
