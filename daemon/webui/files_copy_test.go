package webui_test

import (
	"errors"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// openedSnapshot is ana's access to a snapshot that has the file thesis.tex and the folder plots.
type openedSnapshot struct {
	page string // of her folder in the snapshot
	disk string // of the access's frontend; see frontendtest.OwnDisk
}

// snapshotOf makes a snapshot of a volume.
func (s colleagues) snapshotOf(t *testing.T, volume string) api.Volume {
	t.Helper()
	snapshot, err := s.anaAPI.CreateVolume(t.Context(), api.VolumeRequest{Name: "monday", From: volume}, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Settle()
	return snapshot
}

func (s colleagues) openSnapshot(t *testing.T, snapshot api.Volume) openedSnapshot {
	t.Helper()
	opened, err := s.anaAPI.OpenVolume(t.Context(), snapshot.ID, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Settle()
	disk := s.frontends.OwnDisk(opened.Reservation.ID, "/snapshot", "/data")
	dir := disk + opened.Directory
	if err := errors.Join(os.MkdirAll(dir+"/plots", 0o700), os.WriteFile(dir+"/thesis.tex", []byte("of monday"), 0o600)); err != nil {
		t.Fatal(err)
	}
	return openedSnapshot{s.ana.post("/volumes/"+snapshot.ID+"/open", url.Values{}).path, disk}
}

// copyForm returns the address of the form that copies thesis.tex.
func (s colleagues) copyForm(t *testing.T, o openedSnapshot) string {
	t.Helper()
	return s.ana.get(s.ana.get(o.page).address(t, "copy=thesis.tex")).address(t, "/files/copy")
}

func (s colleagues) anaReserves(t *testing.T, name string, volumes ...api.VolumeMount) api.Reservation {
	t.Helper()
	spec := controltest.Spec(name, 1)
	spec.Users, spec.Volumes = []api.User{{Name: "ana"}}, volumes
	r, err := s.anaAPI.Reserve(t.Context(), spec, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Settle()
	return r
}

func wantContent(t *testing.T, file, want string) {
	t.Helper()
	if got, err := os.ReadFile(file); string(got) != want {
		t.Errorf("%s has %q, want %q: %v", file, got, want, err)
	}
}

func (o openedSnapshot) wantEmptyHome(t *testing.T) {
	t.Helper()
	if entries, _ := os.ReadDir(o.disk + "/home/ana"); len(entries) > 0 {
		t.Errorf("the temporary home has %v", entries)
	}
}

func TestACopyFromASnapshotReachesTheHomeOfARunningCluster(t *testing.T) {
	s := newColleagues(t)
	o, home := s.openSnapshot(t, s.snapshotOf(t, "homes")), s.frontends.Home("ana")
	if err := os.WriteFile(home+"/thesis.tex", []byte("of today"), 0o600); err != nil {
		t.Fatal(err)
	}
	form := s.copyForm(t, o)
	refused := s.ana.post(form, url.Values{"name": {"thesis.tex"}})
	refused.wants(t, "thesis.tex is taken", "Name in your home", "/files/content")
	refused.lacks(t, "Your copy is")

	done := s.ana.post(form, url.Values{"name": {"monday.tex"}})
	if done.wants(t, "Your copy is in your home.", "monday.tex"); !strings.Contains(done.path, s.lab.ID) {
		t.Errorf("she is led to %s", done.path)
	}
	wantContent(t, home+"/monday.tex", "of monday")
	wantContent(t, home+"/thesis.tex", "of today")
	o.wantEmptyHome(t)
}

func TestACopyFromASnapshotReachesHomesThatAreNoDataVolume(t *testing.T) {
	s := newColleagues(t)
	home := s.frontends.OwnDisk(s.anaReserves(t, "short").ID) + "/home/ana"
	o := s.openSnapshot(t, s.snapshotOf(t, api.HomesName("short")))
	s.ana.post(s.copyForm(t, o), url.Values{"name": {"a"}}).wants(t, "Your copy is in your home.")
	wantContent(t, home+"/a", "of monday")
}

func TestACopyFromASnapshotReachesTheHomeThatTheAccessHas(t *testing.T) {
	s := newColleagues(t)
	snapshot := s.snapshotOf(t, "homes")
	s.release(t, s.lab.ID)
	o := s.openSnapshot(t, snapshot)
	s.ana.post(s.copyForm(t, o), url.Values{"name": {"a"}}).wants(t, "Your copy is in your home.")
	wantContent(t, o.disk+"/home/ana/a", "of monday")
}

func TestACopyFromASnapshotOfDataReachesItsVolume(t *testing.T) {
	for _, isInUse := range []bool{true, false} {
		s := newColleagues(t)
		s.ben.post("/volumes/reads/co-owners", url.Values{"add": {"ana"}})
		cluster := s.anaReserves(t, "align", api.VolumeMount{Name: "reads", Mount: "/data"})
		snapshot := s.snapshotOf(t, "reads")
		if !isInUse {
			s.release(t, cluster.ID)
		}
		o := s.openSnapshot(t, snapshot)
		data := o.disk + "/data"
		if isInUse {
			data = s.frontends.OwnDisk(cluster.ID, "/data") + "/data"
		}
		if err := os.Mkdir(data, 0o700); err != nil {
			t.Fatal(err)
		}
		s.ana.get(o.page).lacks(t, "to home")
		s.ana.post(s.copyForm(t, o), url.Values{"name": {"a"}}).wants(t, "Your copy is on this volume.")
		wantContent(t, data+"/a", "of monday")
		o.wantEmptyHome(t)
	}
}

func TestASnapshotOffersDownloadsWhenTheHomeCannotBeReached(t *testing.T) {
	for why, thenBen := range map[string]bool{"No running cluster has the volume homes": false, "you have no account there": true} {
		s := newColleagues(t)
		o := s.openSnapshot(t, s.snapshotOf(t, "homes"))
		form := s.copyForm(t, o)
		s.release(t, s.lab.ID)
		if thenBen {
			s.ana.post("/volumes/homes/share", url.Values{})
			spec := controltest.Spec("bens", 1)
			spec.Users, spec.Volumes = []api.User{{Name: "ben"}}, s.lab.Spec.Volumes
			if _, err := s.benAPI.Reserve(t.Context(), spec, ""); err != nil {
				t.Fatal(err)
			}
			s.Settle()
		}
		list := s.ana.get(o.page)
		list.wants(t, why, "Download what you need", "/files/archive?date=")
		list.lacks(t, "copy=")

		refused := s.ana.post(form, url.Values{"name": {"a"}})
		if refused.wants(t, why); refused.status != http.StatusConflict || refused.has("Your copy is") {
			t.Errorf("the copy is answered with %d:\n%s", refused.status, refused.text)
		}
		if got := s.ana.get(refused.address(t, "/files/content")).text; got != "of monday" {
			t.Errorf("the download has %q", got)
		}
		o.wantEmptyHome(t)
	}
}
