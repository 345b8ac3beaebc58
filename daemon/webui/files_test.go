package webui_test

import (
	"errors"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// thesisFiles returns a stage with a cluster that has its homes and /data on volumes, and the address of its page Files.
func thesisFiles(t *testing.T) (s *stage, page, home string) {
	s = newStage(t, controltest.Options{Hosts: 1})
	spec := controltest.Spec("thesis", 1)
	spec.Volumes = []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}, {Name: "reads", Mount: "/data"}}
	for _, m := range spec.Volumes {
		if _, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: m.Name, Project: "studio", Size: api.GiB}, ""); err != nil {
			t.Fatal(err)
		}
	}
	s.Settle()
	r := s.reserve(spec)
	s.Settle()
	return s, "/w/" + api.WorkspaceID(r.ID, "alice") + "/files", s.frontends.Home("alice")
}

func TestFilesAreSortedAndMoved(t *testing.T) {
	s, link, home := lenasLink(t)
	t.Chdir(home)
	then := time.Now().Add(-time.Hour)
	if err := errors.Join(os.WriteFile("a.txt", []byte("22"), 0o600), os.WriteFile("b.txt", []byte("333"), 0o600), os.WriteFile("c\xe4.txt", []byte("1"), 0o600),
		os.Chtimes("b.txt", then, then), os.Mkdir("old", 0o700), os.WriteFile("old/b.txt", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	v := s.visitor("")
	for order, want := range map[string]string{"": "old a.txt b.txt c%E4.txt", "-name": "old c%E4.txt b.txt a.txt", "-size": "old b.txt a.txt c%E4.txt", "date": "old b.txt"} {
		var names []string
		for _, rest := range strings.Split(v.get(link+"/files?sort="+order).text, `name="chosen" value="`)[1:] {
			names = append(names, rest[:strings.IndexByte(rest, '"')])
		}
		if got := strings.Join(names, " "); !strings.HasPrefix(got, want) {
			t.Errorf("by %q the order is %s, want %s", order, got, want)
		}
	}
	move := v.get(link+"/files").address(t, "/files/move")
	v.post(move, url.Values{"chosen": {"a.txt", "b.txt"}, "to": {"old"}}).wants(t, "stopped after 1 item", "old/b.txt is taken")
	v.post(move, url.Values{"chosen": {"..%2Fx"}, "to": {"old"}}).wants(t, "no such entry")
	v.post(move, url.Values{"chosen": {"old"}, "to": {"old"}}).wants(t, "cannot go into itself")
	v.post(move, url.Values{"chosen": {"c%E4.txt"}, "to": {"~/old"}}).wants(t, "You have moved 1 item.")
	if moved, _ := os.ReadDir("old"); len(moved) != 3 {
		t.Errorf("the folder has %v", moved)
	}
}

func TestADownloadFromAPageGoesOnAfterABreak(t *testing.T) {
	s, link, home := lenasLink(t)
	if err := os.WriteFile(filepath.Join(home, "f"), []byte("first"), 0o600); err != nil {
		t.Fatal(err)
	}
	v, to := s.visitor(""), link+"/files/content?path=f"
	etag := v.do(http.MethodHead, to, nil).header.Get("ETag")
	if p := v.do(http.MethodGet, to, nil, "Range", "bytes=2-", "If-Range", etag); etag == "" || p.status != http.StatusPartialContent || p.text != "rst" {
		t.Errorf("the rest after %q is %d %q", etag, p.status, p.text)
	}
}

func TestFilesLeadToMoreRoomAndToEarlierVersions(t *testing.T) {
	s, page, home := thesisFiles(t)
	if err := os.WriteFile(filepath.Join(home, api.PartPrefix+"LOST"), make([]byte, 2048), 0o600); err != nil {
		t.Fatal(err)
	}
	v := s.visitor(s.Operator)
	files := v.get(page)
	files.wants(t, "iB used", "path=%2Fdata", "A part without a name", "2 KiB")
	v.get(files.address(t, "#size")).wants(t, "<h1>homes</h1>", `id="size"`)
	versions := v.get(files.address(t, "versions=true"))
	versions.wants(t, "homes has no snapshots", "Schedule snapshots")
	v.get(versions.address(t, "#snapshots")).wants(t, `id="snapshots"`)
	snapshot, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "monday", Project: "studio", From: "homes"}, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Settle()
	v.get(versions.path).wants(t, "/volumes/"+snapshot.ID)
	if v.post(files.address(t, "LOST"), url.Values{}).has("Unfinished uploads") {
		t.Error("the part is still there")
	}

	s.ReportNodes(func(o *model.Object) {
		if o.Node == api.FrontendName {
			o.Measured, o.Full = true, "the disk at /home is full"
		}
	})
	v.get("/clusters/thesis").wants(t, `is full. <a href="/volumes/homes?project=studio#size">Resize`)
	s.visitor(s.token("studio")).get("/overview").wants(t, "/volumes/homes?project=studio#size")
}

func TestAGuestIsNotOfferedMoreRoom(t *testing.T) {
	s, link, _ := lenasLink(t)
	p := s.visitor("").get(link + "/files?versions=true")
	if p.wants(t, "iB used", "the owner of the cluster can open them"); p.has("Resize") {
		t.Error("the holder of a link is offered what only members may do")
	}
}
