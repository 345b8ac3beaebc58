package control_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// attic is a project with the members ana and ben, and the volumes homes and data.
type attic struct {
	*controltest.Rig
	t                   *testing.T
	ana, ben            caller.Caller
	quiet, transferring bool // what the hosts say of all nodes
}

func inAttic(t *testing.T, o controltest.Options, f func(*testing.T, *attic)) {
	lead(t, o, func(t *testing.T, r *controltest.Rig) {
		s := &attic{Rig: r, t: t}
		r.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
		s.ana, s.ben = s.member("ana"), s.member("ben")
		for _, name := range []string{"homes", "data"} {
			d, err := r.Control.CreateVolume(t.Context(), teacher, api.VolumeRequest{Name: name, Project: "studio", Size: api.GiB})
			s.must(err)
			s.must(r.Control.ShareVolume(t.Context(), teacher, d.ID, true))
		}
		s.pass(10 * time.Second)
		f(t, s)
		s.must(fsm.CheckInvariants(r.FSM.View()))
	})
}

func (s *attic) member(name string) caller.Caller {
	return caller.Caller{Person: s.Member("studio", name, api.RoleMember), Name: name, Project: "studio", Grants: []caller.Grant{{Role: caller.Member, Project: "studio"}}}
}

// managing returns a person with the rights of a manager.
func managing(who caller.Caller) caller.Caller {
	who.Grants = []caller.Grant{{Role: caller.Manager, Project: who.Project}}
	return who
}

func (s *attic) must(err error) {
	if s.t.Helper(); err != nil {
		s.t.Fatal(err)
	}
}

func (s *attic) pass(d time.Duration) {
	rounds := max(8, d/(8*time.Minute))
	for range rounds {
		time.Sleep(d / rounds)
		synctest.Wait()
		s.ReportNodes(func(o *model.Object) { o.Quiet, o.Transferring = s.quiet, s.transferring })
	}
	synctest.Wait()
}

func (s *attic) volume(name string) model.DataVolume {
	d, _ := s.FSM.View().DataVolumeByName("studio", name)
	return d
}

// spec is a cluster with both volumes, in which ana and a guest have sudo and ben has none.
func (s *attic) spec(name string) api.Spec {
	spec := controltest.Spec(name, 1)
	spec.Users = []api.User{{Name: "ana", Admin: true}, {Name: "ben"}, {Name: "guest", Keys: []string{guestKey}, Admin: true}}
	spec.Volumes = []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}, {Name: "data", Mount: "/mnt/results"}}
	spec.Frontend.CPUs, spec.Expose = 4, []string{"8787"}
	return spec
}

const guestKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf guest@elsewhere"

// ran has ana book a cluster and end it, and returns its id.
func (s *attic) ran(name string, reach ...string) string {
	spec := s.spec(name)
	spec.Reach = reach
	r, err := s.Control.Reserve(s.t.Context(), s.ana, spec)
	s.must(err)
	s.pass(10 * time.Second)
	s.release(r.ID)
	return r.ID
}

func (s *attic) release(id string) {
	_, err := s.Control.Release(s.t.Context(), managing(s.ana), id)
	s.must(err)
	s.pass(10 * time.Second)
}

func (s *attic) ask(who caller.Caller, volume string) (*model.Reservation, error) {
	r, _, err := s.Control.OpenFiles(s.t.Context(), who, s.volume(volume).ID, "")
	return r, err
}

func (s *attic) open(who caller.Caller, volume string) model.Reservation {
	s.t.Helper()
	r, err := s.ask(who, volume)
	s.must(err)
	return s.after(10*time.Second, r.ID, api.StateActive)
}

func (s *attic) after(d time.Duration, id string, want api.State) model.Reservation {
	s.t.Helper()
	s.pass(d)
	r := get(s.t, s.Rig, id)
	if r.State != want {
		s.t.Fatalf("at %s %s is %s until %s, want %s: %s", time.Now(), r.Name, r.State, r.End, want, r.Message)
	}
	return r
}

func (s *attic) wantRefusal(err error, text string) {
	s.t.Helper()
	if p, ok := errors.AsType[*api.Problem](err); !ok || !strings.Contains(p.Detail+strings.Join(p.Reasons, ""), text) {
		s.t.Fatalf("got %v, want a refusal with %q", err, text)
	}
}

func (s *attic) wantAccess(r model.Reservation, account string, sudo bool, mount string, reach ...string) {
	s.t.Helper()
	users := r.Spec.Users
	if len(users) != 1 || users[0].Name != account || users[0].Admin != sudo || r.Spec.Volumes[0].Mount != mount || len(r.Spec.Expose) > 0 {
		s.t.Errorf("%s has %+v, %+v and the ports %v", r.Name, users, r.Spec.Volumes, r.Spec.Expose)
	}
	if has, _ := s.FSM.View().Perimeter(r.Project, &r.Spec).Texts(); !slices.Equal(has, reach) {
		s.t.Errorf("%s reaches %v, want %v", r.Name, has, reach)
	}
}

func (s *attic) forgetClusters() {
	entry, err := fsm.EncodeAs(fsm.ClockAdvance{}, time.Now().Add(model.ClosedLife+time.Hour), s.FSM.View().Format())
	s.must(err)
	_, _, err = s.Applier.Apply(s.t.Context(), entry)
	s.must(err)
	synctest.Wait()
	if left := s.FSM.View().Reservations(fsm.ReservationFilter{Closed: true}); len(left) > 0 {
		s.t.Fatalf("%s is not forgotten", left[0].Name)
	}
}

func TestAccessToFilesHasOneAccountAndTheReachOfTheLastCluster(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.ran("trial")
		s.ran("ward", "192.0.2.7")
		stranger := s.member("cem")
		s.forgetClusters()
		r := s.open(s.ana, "homes")
		s.wantAccess(r, "ana", true, api.HomeMount, "192.0.2.7")
		if len(r.Nodes) != 1 || r.Nodes[0].CPUs != 1 || len(r.Recipes) != 1 || len(r.Rolls) != 3 || r.Name != "homes-files" {
			t.Errorf("%s has the nodes %+v, the images %v and the rolls %v", r.Name, r.Nodes, r.Recipes, r.Rolls)
		}
		s.wantAccess(s.open(s.ben, "data"), "ben", false, "/mnt/results", "192.0.2.7")
		s.release(r.ID)
		s.wantAccess(s.open(s.ben, "homes"), "ben", false, api.HomeMount, "192.0.2.7")
		s.wantAccess(s.open(s.ana, "data"), "ana", true, "/mnt/results", "192.0.2.7") // ben's access was not its last cluster
		_, err := s.ask(stranger, "homes")
		s.wantRefusal(err, "you have no files")
	})
}

func TestOpeningAnEndedClusterBringsBackNeitherItsGuestsNorItsReach(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		trial := s.ran("trial")
		s.ran("ward", api.ReachNone)
		s.Apply(fsm.TokenCreate{Token: model.Token{ID: "robot", Kind: api.TokenProject, Project: "studio", Hash: make([]byte, 32), Expires: time.Now().Add(time.Hour)}})
		r, booked, err := s.Control.OpenFiles(t.Context(), caller.Caller{Token: "robot"}, s.volume("homes").ID, trial)
		if s.must(err); !booked || r.Name != "trial-open" {
			t.Errorf("%s, booked %v", r.Name, booked)
		}
		s.wantAccess(*r, "ana", false, api.HomeMount, api.ReachNone)
		s.after(90*time.Minute, r.ID, api.StateEnded) // with its token
		_, err = s.Control.Open(t.Context(), trial, true)
		s.wantRefusal(err, "no course")

		s.must(s.Control.SetAccess(t.Context(), managing(s.ana), trial, api.AccessChange{Weekly: "1h"}))
		if r, err = s.Control.Open(t.Context(), trial, true); err != nil || !slices.Equal(r.Spec.Reach, []string{api.ReachNone}) {
			t.Fatalf("the opening of a course: %+v, %v", r, err)
		}
		_, err = s.Control.Change(t.Context(), s.ana, r.ID, api.Change{Reach: &[]string{}}, "")
		s.wantRefusal(err, "reaches no more")
	})
}

func TestAccessToFilesIsFreeAndCannotBecomeACluster(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.ran("lab")
		p, _ := s.FSM.View().Project("studio")
		p.Quota, p.Budgets = api.Quota{Clusters: new(0)}, []api.Budget{{Hours: 0, Per: api.PerYear}}
		s.Apply(fsm.ProjectSet{Project: p, Was: p.Modified})
		r := s.open(s.ana, "homes")
		for _, ch := range []api.Change{{Extend: new("1h")}, {Workers: map[string]int{api.DefaultGroup: 1}}, {Users: []api.User{{Name: "ben"}}}, {Reach: &[]string{}}} {
			_, err := s.Control.Change(t.Context(), s.ana, r.ID, ch, "")
			s.wantRefusal(err, "access to files")
		}
		_, parked := s.Control.Park(t.Context(), s.ana, r.ID, api.ParkRequest{})
		_, coded := s.Control.CreateCodes(t.Context(), s.ana, r.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "guest"}}})
		linked := s.Control.MakeLinks(t.Context(), s.ana, r.ID, api.LinksRequest{Accounts: []string{"ana"}})
		for _, err := range []error{parked, coded, linked, s.Control.SetAccess(t.Context(), s.ana, r.ID, api.AccessChange{Weekly: "1h"})} {
			s.wantRefusal(err, "access to files")
		}
		s.after(2*time.Hour, r.ID, api.StateActive)
		for account := range s.FSM.View().Ledger("studio", time.Time{}, fsm.Forever, time.Now()) {
			if account.ID == r.ID {
				t.Error("it is in the ledger")
			}
		}
	})
}

func TestOnlyATransferKeepsAccessToFilesBeyondTwelveHours(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.ran("lab")
		r := s.open(s.ana, "homes")
		s.after(11*time.Hour, r.ID, api.StateActive) // a forgotten terminal
		s.transferring = true
		s.after(3*time.Hour, r.ID, api.StateActive)
		s.transferring = false
		s.after(90*time.Minute, r.ID, api.StateEnded)

		r, s.quiet = s.open(s.ana, "homes"), true
		s.after(25*time.Minute, r.ID, api.StateEnded)
	})
}

func TestASecondAccessToFilesReplacesOnlyAnIdleOne(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.ran("lab")
		first := s.open(s.ana, "homes")
		if again := s.open(s.ana, "homes"); again.ID != first.ID {
			t.Error("a second click starts another frontend")
		}
		_, err := s.ask(s.ben, "homes")
		s.wantRefusal(err, "Dr ana works with the data volume homes")
		s.transferring = true
		s.pass(time.Second)
		_, err = s.ask(s.ana, "data")
		s.wantRefusal(err, "one access to files at a time")
		s.transferring = false
		s.pass(time.Second)
		second := s.open(s.ana, "data")
		s.after(time.Second, first.ID, api.StateEnded)

		s.quiet = true
		s.pass(8 * time.Minute)
		s.open(s.ben, "data")
		s.after(time.Second, second.ID, api.StateEnded)
	})
}

func TestAccessToFilesYieldsToABookingButGivesATransferNotice(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.ran("lab")
		access := s.open(s.ben, "homes")
		if _, err := s.Control.DryRun(t.Context(), s.ana, s.spec("next")); err != nil || !get(t, s.Rig, access.ID).End.Equal(access.End) {
			t.Fatalf("a dry run: %v", err)
		}
		next, err := s.Control.Reserve(t.Context(), s.ana, s.spec("next"))
		s.must(err)
		s.after(20*time.Second, next.ID, api.StateActive)
		if r := s.open(s.ben, "homes"); r.ID != next.ID || !strings.Contains(get(t, s.Rig, access.ID).Message, "next needs") {
			t.Errorf("ben is sent to %s, and was told %q", r.Name, get(t, s.Rig, access.ID).Message)
		}
		s.release(next.ID)

		s.transferring = true
		access = s.open(s.ben, "homes")
		_, err = s.Control.Reserve(t.Context(), s.ana, s.spec("now"))
		s.wantRefusal(err, "Dr ben transfers files")
		waiting, err := s.Control.ReserveWait(t.Context(), s.ana, s.spec("soon"), "2h")
		s.must(err)
		if r := s.after(14*time.Minute, access.ID, api.StateActive); len(r.Notices) == 0 {
			t.Error("ben is not told")
		}
		s.after(15*time.Minute, waiting.ID, api.StateActive)
		if why := get(t, s.Rig, access.ID).Message; why != "cluster soon needs the data volume homes" {
			t.Errorf("ben reads that it has ended because %s", why)
		}
	})
}

func TestASnapshotIsOpenedReadOnlyBesideItsOriginal(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.ran("ward", api.ReachNone)
		_, err := s.Control.CreateVolume(t.Context(), teacher, api.VolumeRequest{Name: "monday", Project: "studio", From: "homes"})
		s.must(err)
		s.pass(10 * time.Second)
		s.ran("trial")
		s.open(s.ben, "homes")
		r := s.open(s.ben, "monday")
		s.wantAccess(r, "ben", false, "/snapshot", api.ReachNone)
		snapshot := s.volume("monday")
		if !r.Spec.Volumes[0].ReadOnly || r.Spec.HomeVolume() != "homes" || !snapshot.IsSnapshot() {
			t.Errorf("it has %+v, and the snapshot is one of %+v", r.Spec.Volumes, snapshot.Original)
		}
		if dir := s.FSM.View().DirectoryOf(&r, &snapshot, r.Spec.Users[0]); dir != "/snapshot/ben" {
			t.Errorf("the files are in %s", dir)
		}
		s.release(r.ID)
		s.wantAccess(s.open(s.ben, "homes"), "ben", false, api.HomeMount)
	})
}

func TestTheTemporaryHomeOfAccessToFilesIsItsAskersAlone(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.KeepDeleted("3d")
		s.ran("lab")
		r := s.open(s.ana, "data")
		home, _ := s.FSM.View().HomeDisk(&r)
		_, err := s.Control.CreateVolume(t.Context(), s.ben, api.VolumeRequest{Name: "copy", Project: "studio", From: r.Name + ".homes"})
		s.wantRefusal(err, "private to Dr ana")
		s.release(r.ID)
		s.wantRefusal(s.Control.UndeleteVolume(t.Context(), s.ben, home.ID, api.VolumeUndelete{Name: "found"}), "belongs to Dr ana")
		s.must(s.Control.UndeleteVolume(t.Context(), s.ana, home.ID, api.VolumeUndelete{Name: "found"}))

		r = s.open(s.ana, "data")
		home, _ = s.FSM.View().HomeDisk(&r)
		s.release(r.ID)
		s.must(s.Control.PurgeVolume(t.Context(), s.ana, home.ID))
		s.pass(time.Minute)
		if left := s.FSM.View().HomeOwnerOf(home.ID); left.Person != "" {
			t.Errorf("each access leaves a row: %+v", left)
		}
	})
}

func TestAccessToFilesSurvivesARestoreAndEndsWithTheRole(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		s.ran("trial")
		saved := s.FSM.View()
		s.ran("ward", api.ReachNone)
		r := s.open(s.ben, "homes")
		held := s.Holdings()
		s.Restore(saved)
		s.Merge(held)
		if got := s.after(time.Minute, r.ID, api.StateActive); got.Files != r.Files || got.Reprieved() {
			t.Errorf("it is the access %+v, with the reprieve %+v", got.Files, got.Reprieve)
		}
		s.wantAccess(s.open(s.ana, "data"), "ana", true, "/mnt/results", api.ReachNone)
		_, err := s.Control.People().RemoveMember(t.Context(), teacher, "studio", s.ben.Person, "")
		s.must(err)
		s.after(10*time.Second, r.ID, api.StateEnded)
	})
}

func TestASingleClusterWithAClassListIsOpenedWithItsStudents(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		spec := s.spec("workshop")
		spec.Users[2] = api.User{Name: "lena", Link: true, Person: api.Identity{Name: "Lena Berg"}}
		date, err := s.Control.Reserve(t.Context(), s.ana, spec)
		s.must(err)
		s.pass(10 * time.Second)
		s.release(date.ID)
		if r, err := s.Control.Open(t.Context(), date.ID, true); err != nil || !r.HasAccount("lena") {
			t.Errorf("the teacher cannot collect lena's work: %v", err)
		}
	})
}
