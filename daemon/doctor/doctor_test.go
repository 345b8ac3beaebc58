package doctor_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/vitals"
)

var id = controltest.HostID

// well returns the sight of a leader whose hosts are all well. The first three vote.
func well(rig *controltest.Rig) doctor.Sight {
	v := rig.FSM.View()
	s := doctor.Sight{View: v, Now: v.Clock(), Version: "test", Leader: id(0), Leads: true, Members: map[string]doctor.Member{}}
	for i := range v.Hosts() {
		s.Members[id(i)] = doctor.Member{Votes: i < 3}
	}
	return s
}

func says(s *doctor.Sight, host int, v vitals.Vitals) {
	s.Members[id(host)] = doctor.Member{Votes: host < 3, Vitals: v}
}

func narrow(to ...int) (v vitals.Vitals) {
	for _, i := range to {
		v.Narrow = append(v.Narrow, vitals.Path{To: id(i), MTU: 9000, Passes: 1500})
	}
	return v
}

// wants checks that there is one finding for each text, in this order.
func wants(t *testing.T, r doctor.Report, texts ...string) {
	t.Helper()
	ok := len(r.Findings) == len(texts)
	for i := 0; ok && i < len(texts); i++ {
		f := r.Findings[i]
		ok = strings.Contains(fmt.Sprintf("%s %s: %s", f.Kind, f.Host, f.Problem), texts[i]) && f.Remedy != ""
	}
	if !ok {
		t.Errorf("it finds %+v, want %q", r.Findings, texts)
	}
}

func TestHostIsMissedAsSoonAsGossipLosesIt(t *testing.T) {
	sight := well(controltest.New(t, controltest.Options{}))
	sight.Members[id(1)] = doctor.Member{Votes: true, Away: true}
	wants(t, doctor.Examine(sight), "host h1: it does not answer")
}

func TestFindingsRestOnWhatHostsDo(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 5})
	away := doctor.Member{Votes: true, Away: true}
	const changes, work = "nothing can be changed", "some work stands still"
	for _, c := range []struct {
		name    string
		change  func(s *doctor.Sight)
		trouble string
		want    []string
	}{
		{"all is well", func(*doctor.Sight) {}, "", nil},
		{"a report is late", func(s *doctor.Sight) { s.Members[id(3)] = doctor.Member{Silent: 2 * time.Minute} }, "", nil},
		{"no leader", func(s *doctor.Sight) { s.Leader, s.Leads, s.Members[id(1)], s.Members[id(2)] = "", false, away, away }, changes,
			[]string{"this host reaches no leader (of 3 voters, h1 cannot be reached, h2 cannot be reached)", "h1: this host cannot reach it", "h2: this host cannot reach it"}},
		{"a full voter and a dead one", func(s *doctor.Sight) {
			s.Stalled, s.Members[id(2)] = true, away
			says(s, 1, vitals.Vitals{Unwritable: "no space left on device"})
		}, changes, []string{"changes do not commit: no majority of the voters writes the log of h0 (of 3 voters, h1 cannot write, h2 does not answer)",
			"h1: it cannot write to its data directory: no space left", "h2: it does not answer"}},
		{"the leader says that it is stalled", func(s *doctor.Sight) { says(s, 0, vitals.Vitals{Stalled: true}) }, changes, []string{"changes do not commit"}},
		{"the leader cannot be asked", func(s *doctor.Sight) { s.Leads = false }, changes, []string{"h0 leads and serves no requests"}},
		{"time stands still", func(s *doctor.Sight) { s.ClockFault = errors.New("the clock is behind") }, work, []string{"h0: the clock is behind"}},
		{"room runs out", func(s *doctor.Sight) {
			says(s, 1, vitals.Vitals{Room: &vitals.Room{FreeBytes: 4 << 20, SizeBytes: 48 << 20}})
		}, "", []string{"h1: the file system of its data directory has 4MiB of 48MiB free"}},
		{"a peer lags", func(s *doctor.Sight) { says(s, 0, vitals.Vitals{Lagging: []string{id(2)}}) }, work, []string{"h2: it answers gossip, and does not follow the log"}},
		{"a host is silent", func(s *doctor.Sight) { s.Members[id(3)] = doctor.Member{Silent: 3 * time.Minute} }, work, []string{"h3: it answers gossip, and has not reported"}},
		{"reports fail", func(s *doctor.Sight) { says(s, 3, vitals.Vitals{Unreported: "timeout"}) }, work, []string{"h3: its reports do not reach the state: timeout"}},
		{"a host is blind", func(s *doctor.Sight) { s.Members[id(3)] = doctor.Member{Blind: true} }, work, []string{"h3: it cannot see"}},
		{"one port is narrow", func(s *doctor.Sight) {
			says(s, 0, narrow(4))
			says(s, 1, narrow(4))
			says(s, 4, narrow(1, 2, 3))
		}, work, []string{"mtu h4: packets between it and h0, h1, h2, 1 more are lost: the hosts have MTU 9000, and the network passes only 1500 bytes"}},
		{"two hosts tell of one copy", func(s *doctor.Sight) {
			for i := range 2 {
				says(s, i, vitals.Vitals{Copies: []vitals.Copy{{Host: id(4), Address: "10.9.0.66:7444"}}})
			}
		}, "", []string{"copy h4: a machine at 10.9.0.66 has a copy"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := well(rig)
			c.change(&s)
			r := doctor.Examine(s)
			wants(t, r, c.want...)
			if r.Trouble != c.trouble || (len(r.Warnings) == 0) != (len(c.want) == 0) {
				t.Errorf("the status has trouble %q and warnings %q", r.Trouble, r.Warnings)
			}
		})
	}
}

func reserve(t *testing.T, rig *controltest.Rig) *model.Reservation {
	t.Helper()
	r, err := rig.Control.Reserve(t.Context(), caller.Caller{Token: "op", Name: "operator", Project: "studio"}, controltest.Spec("lab", 2))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAReservationThatMakesNoStepIsFound(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	r := reserve(t, rig)
	after := func(d time.Duration) doctor.Report {
		s := well(rig)
		s.Now = s.Now.Add(d)
		return doctor.Examine(s)
	}
	wants(t, after(time.Hour), "late : studio/lab was to be usable at") // its image is being built
	wants(t, after(2*time.Hour), "still : studio/lab has made no step since")
	rig.Settle()
	wants(t, after(2*time.Hour))
	now, _ := rig.FSM.View().Reservation(r.ID)
	rep, _ := rig.FSM.View().HostStatus(now.Nodes[0].Host)
	for i, o := range rep.Objects {
		if o.Kind == model.KindNode {
			rep.Objects[i].State = model.ObjPaused
		}
	}
	rig.Apply(fsm.HostReport{Host: rep.Host, Applied: rep.Applied, Objects: rep.Objects})
	wants(t, after(time.Second))
	wants(t, after(2*time.Minute), "is paused")
	if _, err := rig.Control.Release(t.Context(), caller.Caller{Token: "op"}, r.ID); err != nil {
		t.Fatal(err)
	}
	wants(t, after(time.Minute))
	got := after(20 * time.Minute)
	wants(t, got, "studio/lab does not end")
	if len(got.Warnings) != 1 || strings.Contains(got.Warnings[0], "lab") || got.Trouble == "" {
		t.Errorf("the status has trouble %q and warnings %q", got.Trouble, got.Warnings)
	}
}

func TestAFailedImageIsFoundAndItsRollsStayOutOfTheStatus(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	reserve(t, rig)
	img := rig.FSM.View().Images()[0]
	rig.Apply(fsm.HostReport{Host: img.Builder, Objects: []model.Object{{Kind: model.KindImage, ID: img.Recipe, State: model.ObjFailed, Message: "no such package"}}})
	got := doctor.Examine(well(rig))
	wants(t, got, "no such package")
	if len(got.Warnings) != 1 || strings.Contains(got.Warnings[0], "slurm") || got.Trouble == "" {
		t.Errorf("the status has trouble %q and warnings %q", got.Trouble, got.Warnings)
	}
	if f := got.Findings[0]; f.Kind != api.FindingImage || len(f.Things) != 1 {
		t.Errorf("it finds %+v", f)
	}
}

func TestAFailedBuildAheadIsNoFinding(t *testing.T) {
	for _, lasting := range []bool{false, true} {
		rig := controltest.New(t, controltest.Options{})
		host := controltest.HostID(0)
		rig.Apply(fsm.ImageWant{Recipe: "recipe", Appliance: api.FrontendName, Builder: host, Ahead: true})
		rig.Apply(fsm.HostReport{Host: host, Objects: []model.Object{{Kind: model.KindImage, ID: "recipe", State: model.ObjFailed, Message: "no room", Lasting: lasting}}})
		if got := doctor.Examine(well(rig)); len(got.Findings)+len(got.Warnings) > 0 {
			t.Errorf("it finds %+v", got)
		}
	}
}

func TestAForgottenHostIsNotToBeStarted(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	who := caller.Caller{Token: "op", Name: "operator", Project: "studio"}
	d, err := rig.Control.CreateVolume(t.Context(), who, api.VolumeRequest{Project: "studio", Name: "data", Size: api.GiB})
	if err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	rig.Apply(fsm.HostStatusSet{Host: d.Host, Status: model.HostDead})
	wants(t, doctor.Examine(well(rig)), "it is dead since")
	if _, err := rig.Control.Forget(t.Context(), who, d.Host, api.ForgetRequest{Reason: "burnt"}); err != nil {
		t.Fatal(err)
	}
	wants(t, doctor.Examine(well(rig)), "the site has 2 of its 3 voters", "the site has lost 1 volume with it")
}

func TestHealthOfOneHost(t *testing.T) {
	for _, c := range []struct {
		name           string
		own, lead      vitals.Vitals
		fault, warning string
	}{
		{name: "well"},
		{name: "full", own: vitals.Vitals{Unwritable: "no space"}, fault: "cannot write"},
		{name: "its target hangs", own: vitals.Vitals{SilentTarget: true}, fault: "iSCSI target does not answer"},
		{name: "nearly full", own: vitals.Vitals{Room: &vitals.Room{FreeBytes: 1 << 20, SizeBytes: 1 << 30}}, warning: "1MiB of 1GiB free"},
		{name: "it lags", lead: vitals.Vitals{Lagging: []string{id(1)}}, fault: "does not follow the log"},
		{name: "another one lags", lead: vitals.Vitals{Lagging: []string{id(2)}}},
		{name: "nothing commits", lead: vitals.Vitals{Stalled: true}, fault: "do not commit"},
		{name: "narrow to the leader", own: narrow(0), fault: "MTU 9000"},
		{name: "narrow to many", own: narrow(2, 3), fault: "MTU 9000"},
		{name: "narrow to one", own: narrow(2), warning: "MTU 9000"},
	} {
		faults, warnings := doctor.Health(id(1), id(0), map[string]doctor.Member{id(0): {Vitals: c.lead}, id(1): {Vitals: c.own}})
		has := func(got []string, want string) bool {
			return (len(got) == 0) == (want == "") && strings.Contains(strings.Join(got, ""), want)
		}
		if !has(faults, c.fault) || !has(warnings, c.warning) {
			t.Errorf("%s: faults %q, warnings %q", c.name, faults, warnings)
		}
	}
}

func TestDoctorNamesAHostThatEmulatesBesideOneWithKVM(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 3})
	fast, _ := rig.FSM.View().Host(id(0))
	slow, _ := rig.FSM.View().Host(id(2))
	fast.Accel, slow.NoKVM = "kvm", "no svm"
	rig.Apply(fsm.HostRegister{Host: fast})
	rig.Apply(fsm.HostRegister{Host: slow})
	wants(t, doctor.Examine(well(rig)), "h2: it takes no new nodes or disks, because it has no KVM: no svm")
}

func TestOnlyTheDoctorTellsOfAnUntestedSystemAndOfAHostThatCannotBuild(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 3})
	for i, system := range []string{"debian-12", "debian-13", "rocky-9.5"} {
		h, _ := rig.FSM.View().Host(id(i))
		if h.System = system; i == 2 {
			h.NoBuilds = "no apt-get"
		}
		rig.Apply(fsm.HostRegister{Host: h})
	}
	r := doctor.Examine(well(rig))
	wants(t, r, "h2: its system is rocky-9.5", "h2: it builds no images: no apt-get")
	if len(r.Warnings) > 0 || r.Trouble != "" {
		t.Errorf("the status says %q, %q", r.Trouble, r.Warnings)
	}
}

func TestOnlyOperatorsLearnWhyAShareIsNotOffered(t *testing.T) {
	s := well(controltest.New(t, controltest.Options{Hosts: 3}))
	m := s.Members[id(2)]
	m.Vitals.Shares = []vitals.Share{{Name: "genomes", Fault: "/mnt/x is not mounted"}}
	s.Members[id(2)] = m
	r := doctor.Examine(s)
	wants(t, r, "h2: it does not offer the share genomes: /mnt/x is not mounted")
	if len(r.Warnings) > 0 || r.Trouble != "" {
		t.Errorf("the status says %q, %q", r.Trouble, r.Warnings)
	}
}

func TestAHostThatIsCutOffAdvisesNothingDestructive(t *testing.T) {
	s := well(controltest.New(t, controltest.Options{Hosts: 3}))
	away := doctor.Member{Votes: true, Away: true}
	s.Leader, s.Leads, s.Members[id(1)], s.Members[id(2)] = "", false, away, away
	found := doctor.Examine(s).Findings
	if len(found) == 0 {
		t.Fatal("it finds nothing")
	}
	for _, f := range found {
		isDestructive := strings.Contains(f.Remedy, "vcnd recover") || strings.Contains(f.Remedy, "host forget")
		if isDestructive || !strings.HasPrefix(f.Remedy, "check this host's network, and ask another host first") {
			t.Errorf("%s: the remedy is %q", f.Problem, f.Remedy)
		}
	}
}
