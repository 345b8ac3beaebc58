package webui_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// colleagues are ana, whose cluster lab has its homes on a volume, and ben, who is in her project.
type colleagues struct {
	*stage
	ana, ben     *visitor
	anaSession   string
	benSession   string
	anaAPI       *client.Client
	benAPI       *client.Client
	lab          api.Reservation
	homes, other api.Volume
}

func newColleagues(t *testing.T) colleagues {
	s := colleagues{stage: newStage(t, controltest.Options{})}
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	_, err := s.api.ApplyProject(t.Context(), api.ProjectSpec{Name: "studio"})
	must(err)
	s.anaSession, _ = s.logIn("ana", api.RoleMember)
	s.benSession, _ = s.logIn("ben", api.RoleMember)
	s.ana, s.anaAPI = s.visitor(s.anaSession), s.as(s.anaSession)
	s.ben, s.benAPI = s.visitor(s.benSession), s.as(s.benSession)
	s.homes, err = s.anaAPI.CreateVolume(t.Context(), api.VolumeRequest{Name: "homes", Size: api.GiB}, "")
	must(err)
	s.other, err = s.benAPI.CreateVolume(t.Context(), api.VolumeRequest{Name: "reads", Size: api.GiB}, "")
	must(err)
	spec := controltest.Spec("lab", 1)
	spec.Users, spec.Volumes = []api.User{{Name: "ana", Admin: true}}, []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}}
	s.lab, err = s.anaAPI.Reserve(t.Context(), spec, "")
	must(err)
	s.Settle()
	return s
}

// benHadAnAccountAndLabHasEnded leaves files of both on the volume.
func (s colleagues) benHadAnAccountAndLabHasEnded(t *testing.T) {
	s.addAccountOfBen(t)
	s.ana.post("/clusters/"+s.lab.ID+"/sure", url.Values{"do": {"release"}})
	s.Settle()
}

func TestAColleagueWithAnAccountFindsHisFilesAfterTheEnd(t *testing.T) {
	s := newColleagues(t)
	open := "/volumes/" + s.homes.ID + "/open"
	s.ben.get("/volumes/homes").lacks(t, open)
	s.ana.post(open, url.Values{}).wants(t, "<h1>Files</h1>")
	s.benHadAnAccountAndLabHasEnded(t)

	s.ben.get("/overview").wants(t, `action="`+open+`"`, `action="/volumes/`+s.other.ID+`/open"`)
	waiting := s.ben.post(open, url.Values{})
	waiting.wants(t, "<h1>Files on homes</h1>", "free of charge", "goes on to Files")
	for _, word := range []string{"course", "date", "Download what"} {
		if _, main, _ := strings.Cut(waiting.text, "<h1>"); strings.Contains(main, " "+word) {
			t.Errorf("the page says %q", word)
		}
	}
	s.Settle()
	s.ben.post(open, url.Values{}).wants(t, "<h1>Files</h1>")

	access := s.now("homes-files")
	s.ben.get("/clusters/"+access.ID).wants(t, `id="files-tile"`, "Open until")
	if page := s.ana.get("/clusters/" + access.ID); page.has("files-tile") || !page.has("close-files") {
		t.Error("the owner of the volume must be able to close ben's access, and not to enter it")
	}
	s.ReportNodes(func(o *model.Object) { o.Transferring = true })
	s.ben.post("/volumes/"+s.other.ID+"/open", url.Values{}).wants(t, "one volume open at a time", "Cut the transfer")
	next := s.lab.Spec
	next.Name, next.Slot = "next", api.Slot{Start: time.Now().Add(40 * time.Minute).Format(time.RFC3339), For: "1h"}
	if _, err := s.anaAPI.Reserve(t.Context(), next, ""); err != nil {
		t.Fatal(err)
	}
	s.ben.post(open, url.Values{}).wants(t, "<h1>Files</h1>", "because cluster next needs the data volume homes")
	s.ben.post("/clusters/"+access.ID+"/close-files", url.Values{})
	s.ben.get("/w/"+api.WorkspaceID(access.ID, "ben")+"/files").wants(t, "has ended", "stay on their volume")
	s.ben.post("/volumes/"+s.other.ID+"/open", url.Values{}).wants(t, "path=%2Fdata")
}

func TestOnlyItsAskerEntersAnAccessToFilesAndNotAsRoot(t *testing.T) {
	s := newColleagues(t)
	s.benHadAnAccountAndLabHasEnded(t)
	access, err := s.benAPI.OpenCourse(t.Context(), s.lab.ID)
	if err != nil || access.Opens != s.lab.ID || len(access.Spec.Users) != 1 || access.Files.Directory != "/home/ben" {
		t.Fatalf("%+v, %v", access, err)
	}
	s.Settle()
	if _, err := s.benAPI.Folder(t.Context(), access.ID, "ben", "."); err != nil {
		t.Fatal(err)
	}
	wantForbidden := func(what string, err error) {
		if p, ok := err.(*api.Problem); !ok || p.Status != http.StatusForbidden {
			t.Errorf("%s: got %v, want a refusal", what, err)
		}
	}
	for name, c := range map[string]*client.Client{"ana": s.anaAPI, "an operator": s.api, "ben": s.benAPI} {
		_, err := c.Terminal(t.Context(), access.ID, api.FrontendName)
		if wantForbidden("the console of "+name, err); name == "ben" {
			continue
		}
		_, err = c.Folder(t.Context(), access.ID, "ben", ".")
		wantForbidden("the files of "+name, err)
		_, err = c.Workspace(t.Context(), api.WorkspaceID(access.ID, "ben"))
		wantForbidden("the workspace of "+name, err)
	}
}
