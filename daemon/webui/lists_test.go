package webui_test

import (
	"bytes"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// refused fails the test unless a page has a status and says each text.
func (p shown) refused(t *testing.T, status int, texts ...string) {
	t.Helper()
	if p.wants(t, texts...); p.status != status {
		t.Errorf("%s answers %d, want %d", p.path, p.status, status)
	}
}

func TestAMemberMakesGrowsCopiesAndDeletesAVolume(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	for _, size := range []string{"", "much", "NaN", "-1", "1e30"} {
		v.post("/volumes", url.Values{"name": {"course"}, "size": {size}}).refused(t, 422, "number of GiB", `value="course"`)
	}
	form := url.Values{"name": {"course"}, "size": {"5,5"}, "for": {"30d"}, "key": {"k"}}
	made := v.post("/volumes", form)
	if made.wants(t, "5.5 GiB", "being made"); v.post("/volumes", form).path != made.path {
		t.Error("a form that is sent twice does not lead to the same volume")
	}
	s.Settle()
	v.post(made.path+"/grow", url.Values{"size": {"1"}}).refused(t, 422, `<details class="action" open>`)
	v.post(made.path+"/grow", url.Values{"size": {"8"}}).wants(t, "8 GiB")
	v.post(made.path+"/keep", url.Values{"for": {""}}).wants(t, "<dd>Never</dd>")
	s.Settle()
	clone := v.post(made.path+"/copy", url.Values{"name": {"backup"}})
	clone.wants(t, "<h1>backup</h1>", "8 GiB", "This site makes no backups")
	s.Settle()

	spec := controltest.Spec("lab", 1)
	spec.Volumes = []api.VolumeMount{{Name: "course", Mount: "/home"}}
	link := `href="/clusters/` + s.reserve(spec).ID + `">lab<`
	v.get("/volumes").wants(t, link, "backup")
	v.post(made.path+"/delete", url.Values{"sure": {"course"}}).refused(t, 409, link)
	v.post(clone.path+"/delete", url.Values{"sure": {"course"}}).refused(t, 422, "Nothing was deleted")
	v.post(clone.path+"/delete", url.Values{"sure": {"backup"}}).wants(t, "being deleted")
	s.visitor(s.token("forge")).get(made.path).refused(t, 404)
}

// holdOffers has offers held for a cluster of project studio.
func (s *stage) holdOffers(name string) []api.Offer {
	s.t.Helper()
	list, err := s.api.Offers(s.t.Context(), api.OfferRequest{Spec: controltest.Spec(name, 2)})
	if err != nil || len(list.Items) == 0 {
		s.t.Fatalf("the offers are %+v: %v", list, err)
	}
	return list.Items
}

func TestHeldOffersAreTakenOrGivenBack(t *testing.T) {
	s := newStage(t, controltest.Options{})
	first, second := "/offers/"+s.holdOffers("render")[0].ID, "/offers/"+s.holdOffers("sweep")[0].ID
	v := s.visitor(s.token("studio"))
	v.get("/offers").wants(t, "<h2>render", "<h2>sweep", first+"/take", second+"/release")
	taken := v.post(first+"/take", nil)
	if !strings.HasPrefix(taken.path, "/clusters/") || v.post(first+"/take", nil).path != taken.path {
		t.Errorf("taking an offer twice does not lead to one cluster: %s", taken.path)
	}
	v.post(second+"/release", nil).wants(t, "No offer is held")
	v.post(second+"/take", nil).refused(t, 409, `role="alert"`)
}

func TestANewTokenIsShownOnceAndAReloadMakesNoOther(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.post("/tokens", url.Values{"rights": {"project/manager"}, "note": {"farm"}}).refused(t, 422, "needs a project", `value="farm"`, `value="project/manager" selected`)
	v.post("/tokens", url.Values{"rights": {"operator"}, "project": {"studio"}}).refused(t, 422, "whole site")
	made := v.post("/tokens", url.Values{"rights": {"project/manager"}, "project": {"studio"}, "note": {"farm"}})
	secret := regexp.MustCompile(`vcn\.project\.[\w.-]+`).FindString(made.text)
	text, err := api.ParseToken(secret)
	if again := v.get(made.path); err != nil || again.has(secret) || strings.Count(again.text, "Manager of studio") != 1 {
		t.Fatalf("the token is %q (%v), and a reload shows:\n%s", secret, err, again.text)
	}
	manager := s.visitor(secret)
	if page := manager.get("/tokens"); !page.has("This logs you out") || page.has("Operator") {
		t.Errorf("a manager must see the project's tokens and rights only:\n%s", page.text)
	}
	manager.post("/tokens", url.Values{"rights": {"operator"}}).refused(t, 403)
	manager.post("/tokens", url.Values{"rights": {"project/viewer"}}).wants(t, "Viewer of studio", "vcn.project.")
	v.post("/tokens/"+text.ID+"/revoke", nil)
	if page := manager.get("/tokens"); !strings.HasPrefix(page.path, "/login") {
		t.Errorf("a revoked token still opens %s", page.path)
	}
	member := s.visitor(s.token("studio"))
	if member.get("/tokens").refused(t, 403); member.get("/events").has(`href="/tokens"`) {
		t.Error("a member is offered the page of tokens")
	}
}

func TestAReloadKeepsTheLinkOfAnInvitationAlive(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.post("/projects", url.Values{"name": {"studio"}})
	made := v.post("/projects/studio/invitations", url.Values{"name": {"ben"}, "role": {"member"}})
	link := regexp.MustCompile(`/invitation\?code=[^<"]+`).FindString(made.text)
	if made.wants(t, "The link for ben"); link == "" || v.get(made.path).has(link) {
		t.Fatalf("the link %q must be shown once", link)
	}
	s.visitor("").get(link).wants(t, "You are invited")
}

// uploadFiles sends files, which are given as name and content, in one field of a form.
func (v *visitor) uploadFiles(path, field string, files ...string) shown {
	var body bytes.Buffer
	w := multipart.NewWriter(&body)
	for i := 0; i < len(files); i += 2 {
		part, _ := w.CreateFormFile(field, files[i])
		part.Write([]byte(files[i+1]))
	}
	w.Close()
	return v.send(http.MethodPost, path, &body, "Content-Type", w.FormDataContentType())
}

const greetingRoll = "name: studio-motd\nversion: \"1\"\ndescription: greets <b>people\napply:\n  \"*\":\n    files: [{path: /etc/greeting, source: texts/greeting}]\n"

func TestARollIsAddedFromItsFolderAndRemoved(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	v.uploadFiles("/rolls", "folder").refused(t, 422, "Choose either")
	v.uploadFiles("/rolls", "archive", "motd.zip", "PK").refused(t, 422, "gzip")
	v.uploadFiles("/rolls", "archive", "big.tgz", strings.Repeat("x", 2<<20)).refused(t, 413, "too large")
	v.uploadFiles("/rolls", "folder", "motd/roll.yaml", greetingRoll).refused(t, 422, "texts/greeting")
	added := v.uploadFiles("/rolls", "folder", "motd/roll.yaml", greetingRoll, "motd/texts/greeting", "Hello", "motd/.git/HEAD", "x")
	added.wants(t, "studio-motd 1", "/etc/greeting", "Greets &lt;b&gt;people", "Remove roll")
	v.get("/rolls").wants(t, "studio-motd 1", `also <a href="/rolls/base@1.5">`)
	if page := v.get("/rolls/slurm"); !page.has("slurmctld") || page.has("Remove roll") {
		t.Errorf("a roll of vcn must show what it brings, and cannot be removed:\n%s", page.text)
	}
	if page := v.post(added.path+"/remove", nil); page.path != "/rolls" || page.has("studio-motd") {
		t.Errorf("the roll is still there:\n%s", page.text)
	}
}

func TestPackagesAreSearched(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	v.get("/packages?search=fortran").wants(t, "gfortran", "1.5 MiB")
	v.get("/packages?search=cobol").wants(t, "No package has")
	v.get("/packages?search=f").wants(t, "GNU Fortran")
}

// failImage lets the build of an image that is wanted fail for good, and returns that image.
func (s *stage) failImage() model.Image {
	s.t.Helper()
	for _, img := range s.FSM.View().Images() {
		if img.Builder != "" {
			s.Apply(fsm.HostReport{Host: img.Builder, Objects: []model.Object{{Kind: model.KindImage, ID: img.Recipe, State: model.ObjFailed, Lasting: true,
				Message: "mkdri: not found\n+ mkdri /var/spool/render"}}})
			s.Settle()
			return img
		}
	}
	s.t.Fatal("no image is being built")
	return model.Image{}
}

func TestAFailedImageIsToldEverywhereAndBuiltAgain(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.post("/images", url.Values{"rolls": {"slurm, nothing"}}).refused(t, 422, `value="slurm, nothing"`)
	v.post("/images", url.Values{"rolls": {"slurm"}}).wants(t, "frontend", "worker", "waiting")
	img := s.failImage()
	v.get("/images").wants(t, "mkdri: not found", "/var/spool/render", "Rebuild image")
	page := v.get("/hosts")
	if page.wants(t, "1 thing to look at", `href="/images">Show`, "Image failed", img.Recipe[:12]); page.has("All is well") || page.has(img.Recipe) {
		t.Errorf("the page of the hosts says that all is well, or shows a whole hash:\n%s", page.text)
	}
	if page := v.get("/events?kind=failures"); !page.has("Image failed") || page.has("Image wanted") {
		t.Errorf("the failures are:\n%s", page.text)
	}
	v.post("/images", url.Values{"rolls": {strings.Join(img.Rolls, " ")}, "appliances": {img.Appliance}}).refused(t, 200)
	s.Settle()
	if images := s.FSM.View().Images(); len(images) != 2 {
		t.Errorf("building an image again has made another: %+v", images)
	}
	v.get("/hosts").wants(t, "All is well now", "Image failed")
}

func TestAProjectTriesAnImageAndReadsWhatItsScriptsPrinted(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	if page := v.get("/images"); !page.has("Build the images") || page.has(`name="fresh"`) {
		t.Errorf("a project's page has no form, or one that builds anew")
	}
	v.post("/images", url.Values{"rolls": {"slurm"}, "appliances": {"worker"}}).wants(t, "worker", "waiting")
	img := s.FSM.View().Images()[0]
	s.Apply(fsm.HostReport{Host: img.Builder, Objects: []model.Object{{Kind: model.KindImage, ID: img.Recipe, State: model.ObjReady, Digest: "d", Output: "licence accepted"}}})
	v.get("/images").wants(t, "What the scripts printed", "licence accepted")
}

func TestATokenThatExpiresSoonIsMarkedAndCanBeReplaced(t *testing.T) {
	var daysAgo atomic.Int32
	daysAgo.Store(26)
	s := newStage(t, controltest.Options{Now: func() time.Time { return time.Now().AddDate(0, 0, -int(daysAgo.Load())) }})
	old, err := s.api.CreateToken(t.Context(), api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleViewer, Note: "farm", For: "30d"})
	if err != nil {
		t.Fatal(err)
	}
	v, replace := s.visitor(s.Operator), "/tokens/"+old.ID+"/replace"
	daysAgo.Store(0)
	v.get("/tokens").wants(t, ">soon<", replace, "vcnctl token create --replaces "+old.ID)
	if made := v.post(replace, nil); !made.has("vcn.project.") || !made.has(">replaced<") || strings.Count(made.text, "Viewer of studio") != 2 {
		t.Errorf("after its replacement the page is:\n%s", made.text)
	}
}
