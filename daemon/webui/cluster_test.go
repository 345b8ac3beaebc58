package webui_test

import (
	"context"
	"net/http"
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const otherKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBl1pYMhCqDMwL6UVbBhQjE5oFqXW2c5Yy0mcWb0rH9T carol@home"

// page is the path of a cluster's page.
func page(r api.Reservation) string { return "/clusters/" + r.ID }

// now returns a cluster as it is now.
func (s *stage) now(ref string) api.Reservation {
	s.t.Helper()
	r, _, err := s.api.Reservation(context.Background(), ref, 0, 0)
	if err != nil {
		s.t.Fatal(err)
	}
	return r
}

func TestClusterSaysWhatItDoesAndHowToLogIn(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 2))
	v := s.visitor(s.token("studio"))
	if v.get(page(c)).has("CycloneDX") {
		t.Error("a cluster that is starting offers its bill of materials")
	}
	v.get(page(c)).wants(t, "You may close this page", ">starting<", "Prepare software", "Start nodes", "Ready in about", "compute-1", "open here while the frontend runs")
	s.Settle()
	v.get(page(c)).wants(t, "left, until", "vcnctl ssh render", "ssh alice@192.0.2.10", "What happened", "<dd>slurm · ", "2 × 1 core, 512 MiB memory", "They are deleted at the end.", "Only ssh",
		"/w/"+c.ID+"_alice/terminal?date="+c.ID, "/w/"+c.ID+"_alice/files?date="+c.ID, "/courses/"+c.ID+"/people?date="+c.ID, "<strong>alice</strong>, the first account that may use sudo")
	if _, err := s.api.CreateCodes(t.Context(), c.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "bo"}, {Name: "cy"}}}); err != nil {
		t.Fatal(err)
	}
	v.get(page(c)).wants(t, "alice; 2 open invitations")
	if p := s.visitor(s.token("physics")).get(page(c)); p.status != http.StatusNotFound {
		t.Errorf("another project sees the cluster: %d", p.status)
	}
}

func TestExtendingSaysWhatIsPossibleBeforeAndAfterOneAsks(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1, CPUs: 4})
	c := s.reserve(controltest.Spec("render", 2))
	later := controltest.Spec("next", 2)
	later.Slot = api.Slot{Start: c.End.Add(6 * time.Hour).Format(time.RFC3339), For: "8h"}
	s.reserve(later)
	s.Settle()
	v := s.visitor(s.Operator)
	p := v.get(page(c) + "/longest")
	p.wants(t, "Possible until", "There is no room from", "next of project studio holds it until", "+ 4 hours", "As long as possible", "vcnctl extend render 1h")
	if p.has("+ 1 day") {
		t.Error("an extension is offered that is not possible")
	}
	end := c.End.Add(time.Hour).Truncate(time.Second)
	if p = v.post(page(c)+"/end", url.Values{"end": {end.Format(time.RFC3339)}}); !s.now(c.ID).End.Equal(end) {
		t.Errorf("the slot ends at %s, want %s", s.now(c.ID).End, end)
	}
	p.wants(t, "The slot has a new end.")
	typed := c.End.Add(12 * time.Hour).UTC().Format("2006-01-02T15:04")
	p = v.post(page(c)+"/end", url.Values{"end": {typed}})
	p.wants(t, "Render cannot be extended to", `value="`+typed+`"`, "The longest possible end is")
	x, err := s.api.Explain(t.Context(), c.ID)
	if err != nil {
		t.Fatal(err)
	}
	v.post(page(c)+"/end", url.Values{"end": {x.Until.Add(-20 * time.Second).Format(time.RFC3339)}})
	p = v.get(page(c) + "/longest")
	if p.wants(t, "It cannot be any longer now."); p.has("As long as possible") {
		t.Error("a few seconds more are offered")
	}
	v.post(page(c)+"/end", url.Values{"end": {"soon"}}).wants(t, "“soon” does not work. Please give ")
}

func TestWorkersAreAddedAndRemoved(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 2))
	s.Settle()
	v := s.visitor(s.Operator)
	v.post(page(c)+"/workers", url.Values{"count-compute": {"3"}}).wants(t, "The workers are being changed.", "compute-2")
	v.post(page(c)+"/workers", url.Values{"count-compute": {"many"}}).wants(t, "compute", "a number from 0 to 1000", `value="many"`)
	v.post(page(c)+"/workers", url.Values{"count-compute": {"0"}}).wants(t, "at least one worker")
	s.Settle()
	v.get(page(c)+"/sure?do=leave&of=compute-1").wants(t, "when those that run there are done", "vcnctl shrink render --remove compute-1")
	v.post(page(c)+"/sure", url.Values{"do": {"leave"}, "of": {"compute-1"}}).wants(t, "The worker leaves.", "Leaving, once their jobs are done: compute-1")
	if p := v.get(page(c)); p.has("The worker leaves.") {
		t.Error("the page says again what was done")
	}
}

func TestParkingAndReleasingAskOnceAndSayWhatIsLost(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 2))
	s.Settle()
	v := s.visitor(s.Operator)
	v.get(page(c)+"/sure?do=park").wants(t, "Its disks are kept", "vcnctl park render")
	v.post(page(c)+"/sure", url.Values{"do": {"park"}, "for": {"soon"}}).wants(t, "Its disks are kept", "“soon” does not work")
	v.post(page(c)+"/sure", url.Values{"do": {"park"}, "for": {"2d"}})
	s.Settle()
	parked := v.get(page(c))
	parked.wants(t, "parked", "Its disks are kept until", "Resume", "continue until its former end", "are off. Their disks are kept.")
	if parked.has("gone") || parked.has("/terminal") {
		t.Error("the nodes of a parked cluster are gone, or it has a terminal")
	}
	later := time.Now().UTC().Add(24 * time.Hour).Truncate(time.Minute)
	v.post(page(c)+"/resume", url.Values{"start": {later.Format("2006-01-02T15:04")}, "for": {"2h"}}).wants(t, "The cluster is booked again.")
	if now := s.now(c.ID); !now.Start.Equal(later) {
		t.Errorf("it is resumed at %s, want %s", now.Start, later)
	}
	s.Settle()
	v.get(page(c)+"/sure?do=release").wants(t, "deleted with all that is on them", "vcnctl release render")
	v.post(page(c)+"/sure", url.Values{"do": {"release"}})
	s.Settle()
	if now := s.now(c.ID); now.State != api.StateCancelled && now.State != api.StateEnded {
		t.Errorf("the released cluster is %s", now.State)
	}
	v.get(page(c)).wants(t, "render")
	if p := v.get(page(c) + "/sure?do=explode"); p.status != http.StatusNotFound {
		t.Errorf("an unknown action answers %d", p.status)
	}
}

func TestNodesShowTheirLoad(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	s.meters = func() []httpapi.Metered {
		now := time.Now()
		return []httpapi.Metered{{Reservation: c.ID, Node: "compute-0", Counters: api.Counters{Time: now, Started: now.Add(-100 * time.Second), CPUs: 1,
			CPUSeconds: 42, MemoryUsedBytes: new(int64(200 << 20)), DiskReadBytes: 300 << 20, SentBytes: 100 << 10}}}
	}
	s.load = busyHalfHour()
	s.visitor(s.token("studio")).get(page(c)+"?load=true").wants(t, "42 % of 1 core", "200 MiB of 512 MiB", "3 MiB/s read", "1 KiB/s out", "Peak: Workers 95 %. Frontend 20 %.",
		"since each node started", "vcnctl top render", "2 ready", "/nodes/compute-0/console")
	v := s.visitor(s.Operator)
	v.get(page(c)+"/sure?do=restart&of=compute-0").wants(t, "Jobs that run on compute-0 are lost", "vcnctl node restart render compute-0")
	v.post(page(c)+"/sure", url.Values{"do": {"restart"}, "of": {"compute-0"}}).wants(t, "The node restarts.", "stopping")
	s.Settle()
	v.post(page(c)+"/sure", url.Values{"do": {"stop"}, "of": {"compute-0"}})
	s.Settle()
	v.get(page(c)).wants(t, "1 ready, 1 stopped", "do=start&amp;of=compute-0")
	v.post(page(c)+"/sure", url.Values{"do": {"start"}, "of": {"compute-0"}}).wants(t, "The node starts.")
	s.Settle()
	v.get(page(c)).wants(t, "do=stop&amp;of=frontend", "do=reinstall&amp;of=compute-0")
	v.get(page(c)+"/sure?do=stop&of=frontend").wants(t, "no way in", "stays off until")
	v.post(page(c)+"/sure", url.Values{"do": {"reinstall"}, "of": {"compute-0"}}).wants(t, "The worker gets a new disk", ", gets a new disk")
}

func TestOnlyNodeOfScratchIsReinstalledAfterTheNameIsTyped(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	spec := controltest.Spec("render", 1)
	spec.Scratch = &api.Scratch{Size: 10 * api.GiB}
	c := s.reserve(spec)
	s.Settle()
	v, form := s.visitor(s.Operator), url.Values{"do": {"reinstall"}, "of": {"scratch-0"}}
	v.post(page(c)+"/sure", form).wants(t, "no other node could take them", "type the name render")
	form.Set("allowDataLoss", "render")
	v.post(page(c)+"/sure", form).wants(t, "The worker gets a new disk")
}

func TestFrontendThatIsNotReadyIsRenewedAfterTheNameIsTyped(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	v := s.visitor(s.Operator)
	v.post(page(c)+"/sure", url.Values{"do": {"stop"}, "of": {"frontend"}})
	s.Settle()
	v.get(page(c)).wants(t, "do=reinstall&amp;of=frontend")
	v.get(page(c)+"/sure?do=reinstall&of=frontend").wants(t, "loses the queue", "type the name render", "--allow-data-loss render")
	form := url.Values{"do": {"reinstall"}, "of": {"frontend"}, "allowDataLoss": {"render"}}
	v.post(page(c)+"/sure", form).wants(t, "The frontend gets a new disk.", ", gets a new disk")
}

func TestOutdatedFrontendIsRenewedFromThePage(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	if _, err := s.Control.Change(t.Context(), caller.Caller{Name: "op"}, c.ID, api.Change{Rolls: &[]string{"gridengine"}}, ""); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	v := s.visitor(s.Operator)
	v.get(page(c)).wants(t, "workers wait for the frontend", "Outdated: 2 of 2 nodes", ", outdated software", "do=reinstall&amp;of=frontend", "vcnctl node reinstall render frontend")
	v.get(page(c)+"/sure?do=reinstall&of=frontend").wants(t, "Whoever is logged in is cut off", "the queue")
	v.post(page(c)+"/sure", url.Values{"do": {"reinstall"}, "of": {"frontend"}}).wants(t, "The frontend gets a new disk.", ", gets a new disk")
}

// busyHalfHour is the load of a class that began to work 25 minutes ago.
func busyHalfHour() (h api.LoadHistory) {
	begin := time.Now().Truncate(api.LoadStep).Add(-25 * time.Minute)
	for i := range 50 {
		at, busy := begin.Add(time.Duration(i)*api.LoadStep), min(float64(i%23)/12, 0.95)
		h.Workers = append(h.Workers, api.LoadSample{Time: at, CPUs: 2, BusyCPUs: 2 * busy, MemoryBytes: 100, MemoryUsedBytes: int64(20 + i), DiskBytes: float64(i * i % 17 << 20), NetworkBytes: busy * (3 << 20)})
		h.Frontend = append(h.Frontend, api.LoadSample{Time: at, CPUs: 1, BusyCPUs: float64(i%3) / 10, MemoryBytes: 100, MemoryUsedBytes: 39, DiskBytes: 2 << 20, NetworkBytes: 300 << 10})
	}
	return h
}

// busyNight stretches busyHalfHour over eight hours, which have ended two hours ago.
func busyNight() api.LoadHistory {
	h, begin := busyHalfHour(), time.Now().Truncate(api.LoadDayStep).Add(-10*time.Hour)
	for i := range h.Workers {
		at := begin.Add(time.Duration(i) * api.LoadDayStep)
		h.Workers[i].Time, h.Frontend[i].Time = at, at
	}
	return h
}

func TestTheFormThatParksIsAcceptedAsItIs(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	v := s.visitor(s.token("studio"))
	v.get(page(c)+"/sure?do=park").wants(t, `name="for" value="30d"`)
	v.post(page(c)+"/sure", url.Values{"do": {"park"}, "for": {"30d"}}).wants(t, "The cluster is being parked.")
}

func TestThePlotsReachBackADay(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	s.visitor(s.Operator).get(page(c)+"/day").wants(t, "Peak: Workers 95 %", "x-axis")
}

func TestAManagerWithoutAnAccountWorksAsTheFirstWithSudo(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.newcomer(t, api.RoleManager)
	c := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	v.get(page(c)).wants(t, "<strong>alice</strong>, the first account that may use sudo")
	v.post("/courses/render/people/add?way=members", url.Values{"members": {"rita-lind"}})
	v.get(page(c)).wants(t, "<strong>rita-lind</strong>, your own account")
}

func TestAMemberWithANewNameIsAddedAsTheirHomeIsNamed(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.newcomer(t, api.RoleManager)
	dates := s.dailyCourse()
	add := "/courses/" + dates[0].Series + "/people/add?way=members&date="
	v.post(add+dates[3].ID, url.Values{"members": {"rita-lind"}, "dates": {"following"}})
	v.get("/profile").wants(t, "A new name is for new homes.")
	v.post("/profile", url.Values{"account": {"rita"}}).wants(t, "Your profile is saved.", `value="rita"`)
	v.post(add+dates[0].ID, url.Values{"members": {"rita"}, "dates": {"following"}})
	for _, date := range dates {
		if r, _ := s.FSM.View().Reservation(date.ID); len(r.Users) != 2 || r.Users[1].Name != "rita-lind" {
			t.Errorf("%s has the accounts %+v", r.Name, r.Users)
		}
	}
}

// dailyCourse books four dates from tomorrow on, 10 to 12 in UTC, with the homes on a data volume.
func (s *stage) dailyCourse() []api.Reservation {
	s.t.Helper()
	spec := controltest.Spec("numerik", 2)
	spec.Title, spec.Volumes = "Numerik Übung", []api.VolumeMount{{Name: "homes", Mount: "/home"}}
	spec.Slot = api.Slot{Start: time.Now().UTC().AddDate(0, 0, 1).Format("2006-01-02") + "T10:00", For: "2h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=4"}
	if _, err := s.api.CreateVolume(s.t.Context(), api.VolumeRequest{Name: "homes", Project: "studio", Size: api.GiB}, ""); err != nil {
		s.t.Fatal(err)
	}
	booked, err := s.api.ReserveSeries(s.t.Context(), spec, false, "")
	if err != nil {
		s.t.Fatal(err)
	}
	return booked.Series.Reservations
}

func TestReleaseSaysThatHomesOnAVolumeStay(t *testing.T) {
	s := newStage(t, controltest.Options{})
	if _, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "homes", Project: "studio", Size: api.GiB}, ""); err != nil {
		t.Fatal(err)
	}
	spec := controltest.Spec("lab", 1)
	spec.Volumes = []api.VolumeMount{{Name: "homes", Mount: "/home"}}
	p := s.visitor(s.Operator).get(page(s.reserve(spec)) + "/sure?do=release")
	if p.wants(t, "The disks of its nodes are deleted", "The homes stay"); p.has("also the homes") {
		t.Error("the page says that the homes are deleted")
	}
}

func TestADateOfACourseAsksAboutThoseThatFollow(t *testing.T) {
	s := newStage(t, controltest.Options{})
	dates := s.dailyCourse()
	v := s.visitor(s.token("studio"))
	second := page(dates[1])
	v.get(second+"/longest").wants(t, "Numerik Übung", "/courses/"+dates[1].Series, "On the data volume homes", "This date, or all that follow?",
		"Possible until", dates[2].Name[1:]+" needs the data volume homes", `action="/calendar/`+dates[1].ID)
	v.post(second+"/workers", url.Values{"count-compute": {"3"}, "dates": {"following"}})
	v.post(page(dates[2])+"/workers", url.Values{"count-compute": {"1"}, "dates": {"this"}})
	moved := url.Values{"start": {dates[1].Start.Add(time.Hour).UTC().Format("2006-01-02T15:04")}, "end": {dates[1].End.UTC().Format("2006-01-02T15:04")}, "dates": {"following"}}
	v.get("/calendar/"+dates[1].ID+"?"+moved.Encode()).wants(t, "This fits", "11:00 to 12:00, instead of 10:00 to 12:00", "vcnctl series change")
	v.post("/calendar/"+dates[1].ID, moved).wants(t, "The booking has its new time.")
	for i, want := range []struct{ workers, hour int }{{2, 10}, {3, 11}, {1, 11}, {3, 11}} {
		if now := s.now(dates[i].ID); now.Spec.Workers[0].Count != want.workers || now.Start.UTC().Hour() != want.hour || !now.End.Equal(dates[i].End) {
			t.Errorf("date %d has %d workers from %s to %s", i, now.Spec.Workers[0].Count, now.Start, now.End)
		}
	}
	v.get(page(dates[2])+"/sure?do=release").wants(t, "The homes stay, on the data volume homes.", "all that follow (2 dates)")
	v.post(page(dates[2])+"/sure", url.Values{"do": {"release"}, "dates": {"following"}})
	for i, d := range dates {
		if now := s.now(d.ID); (now.State == api.StateCancelled) != (i >= 2) {
			t.Errorf("date %d is %s", i, now.State)
		}
	}
}

func TestFailedClusterSaysWhyAndHowToGoOn(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 2))
	s.SettleOnce()
	v := s.visitor(s.Operator)
	v.get("/clusters").wants(t, "of 3 nodes are ready", "It should be usable at")
	s.Apply(fsm.ReservationFail{ID: c.ID, Message: "the image of the workers cannot be built: no space left"})
	s.Settle()
	p := v.get(page(c))
	p.wants(t, "failed", "no space left", "Start again", "/reserve?again="+c.ID)
	if p.has("/sure?do=release") {
		t.Error("what is over can be released")
	}
}

func TestWaitingClusterSaysWhatItWaitsFor(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1, CPUs: 4})
	s.reserve(controltest.Spec("first", 3))
	c, err := s.api.ReserveWaiting(context.Background(), controltest.Spec("second", 3), "2h", "")
	if err != nil {
		t.Fatal(err)
	}
	v := s.visitor(s.Operator)
	v.get(page(c)).wants(t, "waiting for room", "It starts as soon as there is room, until", "It is the next in the waitlist.", "It waits for:")
	v.get(page(c)+"/sure?do=release").wants(t, "It loses its place in the waitlist.")
}

func TestPageSaysWhichWorkersTakeNoJobs(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 2))
	s.Settle()
	s.ReportNodes(func(o *model.Object) {
		if o.Node == api.FrontendName {
			o.Workers = "drained compute-[0-1] bad fan\n"
		}
	})
	s.visitor(s.token("studio")).get(page(c)).wants(t, "compute-0, compute-1: no job starts here: drained in its scheduler (bad fan)")
}

func TestPagesSayWhichNodesLackAChangeOrRoom(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 2))
	s.Settle()
	if _, err := s.api.Change(t.Context(), c.ID, api.Change{Users: []api.User{{Name: "carol", Keys: []string{otherKey}}}}, ""); err != nil {
		t.Fatal(err)
	}
	v := s.visitor(s.token("studio"))
	pages := []string{page(c), page(c) + "/users"}
	for _, path := range pages {
		v.get(path).wants(t, "frontend, compute-0, compute-1: the latest change is still on its way")
	}
	s.ReportNodes(func(o *model.Object) {
		if o.Node == api.FrontendName {
			o.Config, o.Message, o.Measured, o.Full = api.ConfigFailed, "no room", true, "the disk at / is full"
		}
	})
	for _, path := range pages {
		v.get(path).wants(t, "frontend: the latest change has failed here, and is tried again (no room)", "frontend: the disk at / is full")
	}
	s.ReportNodes(func(o *model.Object) { o.Measured = true })
	if p := v.get(pages[1]); p.has("latest change") || p.has("is full") {
		t.Error("the notices stay")
	}
}
