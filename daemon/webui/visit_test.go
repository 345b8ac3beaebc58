package webui_test

import (
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// invitation returns the link that brings Rita into the project studio, which has a budget and one more member.
func (s *stage) invitation(role api.ProjectRole) string {
	s.t.Helper()
	_, err := s.api.CreateProject(s.t.Context(), api.ProjectSpec{Name: "studio", Budgets: []api.Budget{{Hours: 500, Per: api.PerMonth}}})
	if err != nil {
		s.t.Fatal(err)
	}
	s.Member("studio", "ana", api.RoleMember)
	made, err := s.api.Invite(s.t.Context(), "studio", api.InvitationRequest{Name: "Rita Lind", Role: role})
	if err != nil {
		s.t.Fatal(err)
	}
	return made.Path
}

func (s *stage) newcomer(t *testing.T, role api.ProjectRole) *visitor {
	v := s.visitor("")
	v.post(api.PageInvitation, formOf(t, v.get(s.invitation(role))))
	return v
}

func (s *stage) changeHost(n int, edit func(*model.Host)) {
	h, _ := s.FSM.View().Host(controltest.HostID(n))
	edit(&h)
	s.Apply(fsm.HostRegister{Host: h})
}

func twoGPUs(h *model.Host) {
	h.UEFI, h.Devices = true, []model.Device{{Pool: "a100", Address: "0000:01:00.0"}, {Pool: "a100", Address: "0000:02:00.0"}}
}

var (
	selected    = regexp.MustCompile(`<select id="[^"]+" name="([^"]+)".*<option value="([^"]*)" selected`)
	formControl = regexp.MustCompile(`<(?:input|select|textarea) id="[^>]* name="([^"]+)"`)
	fold        = regexp.MustCompile(`(?s)<details.*?</details>`)
)

// shortFormOf is formOf with the lists to choose from.
func shortFormOf(t *testing.T, page shown) url.Values {
	t.Helper()
	f := formOf(t, page)
	for _, m := range selected.FindAllStringSubmatch(page.text, -1) {
		f.Set(m[1], html.UnescapeString(m[2]))
	}
	return f
}

func (p shown) between(from, to string) string {
	_, text, _ := strings.Cut(p.text, from)
	text, _, _ = strings.Cut(text, to)
	return text
}

func TestATeachersSevenEntriesLeadToEveryPage(t *testing.T) {
	v := newStage(t, controltest.Options{}).newcomer(t, api.RoleManager)
	first := v.get("/")
	if daily := pageLink.FindAllString(first.between(`aria-label="Pages"`, "Administration"), -1); len(daily) > 7 {
		t.Errorf("the navigation has %d entries for daily work", len(daily))
	}
	var all shown
	for _, e := range pageLink.FindAllStringSubmatch(first.between(`aria-label="Pages"`, "</nav>"), -1) {
		all.text += v.visit(e[1]).text
	}
	for page := range strings.FieldsSeq("workspaces clusters reserve calendar volumes offers projects usage approvals tokens events audit rolls images profile download") {
		if !all.has(`href="/` + page + `"`) {
			t.Errorf("two clicks do not lead to /%s", page)
		}
	}
}

func TestEachShortFormHasAtMostSixFieldsAndBooksAsItIs(t *testing.T) {
	for kind, flags := range map[string]string{"notebook": "--rolls slurm,accounting,python,devel,jupyter", "r": "jupyter,r", "gpu": "--device a100=1", "mpi": "--placement pack", "standing-queue": "--workers 0 --up-to 32"} {
		s := newStage(t, controltest.Options{})
		s.changeHost(1, twoGPUs)
		for own, v := range map[string]*visitor{"-rita-lind": s.newcomer(t, api.RoleMember), "": s.visitor(s.Operator)} {
			page, fields := v.get("/reserve/"+kind+"?project=studio"), map[string]bool{}
			for _, m := range formControl.FindAllStringSubmatch(page.text, -1) {
				fields[m[1]] = true
			}
			if len(fields) < 5 || len(fields) > 6 {
				t.Errorf("%s has the fields %v", kind, fields)
			}
			form := shortFormOf(t, page)
			if kind == "standing-queue" {
				form.Set("for", "7d") // a frontend for a year is beyond the project's budget
			}
			v.post("/reserve/answer", form).wants(t, "It fits", flags)
			v.post("/reserve/"+kind, form).wants(t, "<dd>"+kind+own+", in project studio")
		}
	}
}

func TestStandingQueueHasTheGroupsOwnHomes(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.newcomer(t, api.RoleManager)
	page := v.get("/reserve/standing-queue?project=studio")
	page.wants(t, "Standing queue")
	form := shortFormOf(t, page)
	if form.Get("for") != "1y" {
		t.Errorf("it lasts for %s", form.Get("for"))
	}
	form.Set("for", "7d")
	v.post("/reserve/standing-queue", form).wants(t, "<dd>standing-queue-rita-lind, in project studio")
	if homes, ok := s.FSM.View().DataVolumeByName("studio", "standing-queue-rita-lind"); !ok || homes.Person != "" {
		t.Errorf("the homes are not the project's: %+v", homes)
	}
}

func TestTheFormOfACourseShowsSixFields(t *testing.T) {
	page := newStage(t, controltest.Options{}).newcomer(t, api.RoleManager).get("/reserve/course")
	fields := map[string]bool{}
	for _, m := range formControl.FindAllStringSubmatch(fold.ReplaceAllString(page.text, ""), -1) {
		fields[strings.TrimSuffix(m[1], "file")] = true // the list comes as a file or as text
	}
	if len(fields) != 6 || page.has(" open>") {
		t.Errorf("it shows %v, or an open fold", fields)
	}
}

func TestFormsOfferOnlyWhatTheSiteHas(t *testing.T) {
	s := newStage(t, controltest.Options{CPUs: 1})
	v := s.newcomer(t, api.RoleMember)
	s.Member("studio", "vic", api.RoleViewer)
	if v.get("/reserve/full").has(`name="devices"`) {
		t.Error("the full form asks for devices")
	}
	s.changeHost(2, func(h *model.Host) {
		h.Devices = []model.Device{{Pool: "ib", Address: "0000:01:00.0", Card: true}, {Pool: "t4", Address: "0000:02:00.0", Fault: "gone"}}
	})
	if v.get("/reserve").has("GPU") || v.get("/").has("GPU") {
		t.Error("a NIC or a broken GPU is on offer")
	}
	v.get("/reserve/gpu").wants(t, "no GPU in service")
	s.changeHost(1, twoGPUs)
	v.get("/reserve").wants(t, `href="/reserve/gpu"`)
	page := v.get("/reserve/gpu")
	page.wants(t, "2 × a100", "selected>1 core, 1 GiB", "Dr ana")
	for _, text := range []string{"3 × a100", "× ib", "× t4", "2 cores", "Dr vic", `value="rita-lind"`} {
		if page.has(text) {
			t.Errorf("the form offers %s", text)
		}
	}
}

func TestAShortFormKeepsItsChoicesAndFindsTheFilesOfLastTime(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.newcomer(t, api.RoleMember)
	s.Member("studio", "ben", api.RoleMember)
	form := shortFormOf(t, v.get("/reserve/notebook"))
	form["members"], form["size"], form["for"] = []string{"ana", "ben"}, []string{"4/8GiB"}, []string{"soon"}
	if got := s.visitor("").post("/reserve/notebook", form).path; got != "/login?next="+url.QueryEscape("/reserve/notebook?resume=yes") {
		t.Errorf("an ended login leads to %s", got)
	}
	refused := v.post("/reserve/notebook", form)
	refused.wants(t, "“soon” does not work")
	form = shortFormOf(t, refused)
	form["for"], form["do"] = []string{"2h"}, []string{"full"}
	cluster := v.post("/reserve", formOf(t, v.post("/reserve/notebook", form)))
	cluster.wants(t, "4 cores", "jupyter", "/profile?ssh")
	if r, _ := s.FSM.View().ReservationByName("studio", "notebook-rita-lind"); len(r.Spec.Users) != 3 {
		t.Errorf("the accounts are %v", r.Spec.Users)
	}
	s.wantVolumes("home-rita-lind 10GiB")
	form = shortFormOf(t, v.get("/reserve/notebook"))
	v.post("/reserve/answer", form).wants(t, "home-rita-lind", "What would fit")
	form.Set("files", "*")
	v.post("/reserve/answer", form).wants(t, "It fits", "volume create notebook-rita-lind-2")
	v.post(cluster.path+"/sure", url.Values{"do": {"release"}})
	s.Settle()
	form = shortFormOf(t, v.get("/reserve/notebook"))
	v.post("/reserve/answer", form).wants(t, "It fits", "kept on the data volume home-rita-lind")
	form.Set("files", "*home-rita-lind:/data")
	v.post("/reserve/answer", form).wants(t, "It fits", "--volume home-rita-lind:/data", "kept on a new data volume")
}

// busyProject gives the project studio a cluster that runs, a course, and a volume that expires.
func (s *stage) busyProject() {
	s.t.Helper()
	s.reserve(controltest.Spec("render", 2))
	spec := controltest.Spec("optics", 1)
	spec.Title, spec.Slot = "Wave Optics", api.Slot{Start: time.Now().AddDate(0, 0, 7).Format("2006-01-02T09:00"), For: "2h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=2"}
	if _, err := s.api.ReserveSeries(s.t.Context(), spec, false, ""); err != nil {
		s.t.Fatal(err)
	}
	if _, err := s.api.CreateVolume(s.t.Context(), api.VolumeRequest{Name: "scans", Project: "studio", Size: api.GiB, For: "3d"}, ""); err != nil {
		s.t.Fatal(err)
	}
	s.Settle()
}

func TestTheOverviewJoinsClustersDatesBudgetAndWarnings(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.newcomer(t, api.RoleManager)
	v.get("/").wants(t, "Welcome, Rita Lind", "Start something", ">0</strong> of 500 core hours used or booked")
	s.busyProject()
	page := v.get("/")
	if !strings.Contains(page.between(`id="others-running"`, "</section>"), "render") || !strings.Contains(page.between(`id="others-next"`, "</section>"), "Wave Optics") {
		t.Errorf("a cluster is not in its place:\n%s", page.text)
	}
	if _, err := s.api.ApplyProject(t.Context(), api.ProjectSpec{Name: "studio", Quota: &api.Quota{Cores: new(1)}, Budgets: []api.Budget{{Resource: "storage", Hours: 1, Per: api.PerYear}}}); err != nil {
		t.Fatal(err)
	}
	v.get("/").wants(t, "scans</a> will be deleted", "over its quota", "used up")
	s.token("physics")
	doomed := controltest.Spec("doomed", 1)
	doomed.Project = "physics"
	s.Apply(fsm.ReservationFail{ID: s.reserve(doomed).ID, Message: "no disk"})
	s.Settle()
	s.visitor(s.token("physics")).get("/").wants(t, "doomed</a> failed at")
	if other := s.visitor(s.token("physics")).get("/"); slices.ContainsFunc([]string{"render", "Optics", "scans"}, other.has) {
		t.Errorf("another project sees:\n%s", other.text)
	}
}

func TestAnInvitationIsToldWithoutInternalWords(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleManager)
	code := rita.post("/projects/studio/invitations", url.Values{"name": {"Bo"}, "role": {"member"}}).between("code=", "<")
	s.visitor("").get(api.PageInvitation+"?code="+code).wants(t, "made by Rita Lind.")
	if audit := rita.get("/audit"); regexp.MustCompile(`<summary>[^<]*→`).MatchString(audit.text) {
		t.Errorf("a summary has an arrow:\n%s", audit.text)
	}
	if open := fold.ReplaceAllString(rita.get("/profile").text, ""); regexp.MustCompile("ssh-keygen|Subject|fingerprint").MatchString(open) {
		t.Errorf("the profile shows at first:\n%s", open)
	}
}
