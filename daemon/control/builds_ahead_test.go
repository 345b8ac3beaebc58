package control_test

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// catalogueImages counts the images of the built-in catalogue and that for access to files. A course has the images of
// the notebook, and no host has a GPU.
const catalogueImages = 9

// aheadSite runs the leader's tasks for images by hand.
type aheadSite struct {
	*controltest.Rig
	t     *testing.T
	now   time.Time
	tasks []*control.Task
}

func newAheadSite(t *testing.T, o controltest.Options) *aheadSite {
	s := &aheadSite{t: t, now: time.Now()}
	o.Now = func() time.Time { return s.now }
	s.Rig = controltest.New(t, o)
	s.tasks = slices.DeleteFunc(s.Control.Begin(t.Context()), func(task *control.Task) bool {
		return !slices.Contains([]string{"ahead", "ageing", "builds"}, task.Name)
	})
	return s
}

func wholeCatalogue(atOnce bool) controltest.Options {
	return controltest.Options{BuildAhead: &control.BuildAhead{Entries: blueprint.Catalogue(), AtOnce: atOnce}}
}

// after lets time pass, and gives each task a round.
func (s *aheadSite) after(d time.Duration) {
	s.now = s.now.Add(d)
	for _, task := range s.tasks {
		task.Round(s.t.Context())
	}
}

// builds returns the images that have a builder.
func (s *aheadSite) builds() []model.Image {
	return slices.DeleteFunc(s.FSM.View().Images(), func(img model.Image) bool { return img.Builder == "" })
}

// onlyBuild returns the image that is being built, and checks whether its builder is told to build it ahead.
func (s *aheadSite) onlyBuild(ahead bool) model.Image {
	s.t.Helper()
	builds := s.builds()
	if len(builds) != 1 {
		s.t.Fatalf("the builds are %+v, want one", builds)
	}
	as := s.FSM.View().AssignmentFor(builds[0].Builder)
	if i := slices.IndexFunc(as.Images, func(w model.ImageWork) bool { return w.Build }); i < 0 || as.Images[i].Ahead != ahead {
		s.t.Fatalf("its builder is told %+v, want Ahead to be %t", as.Images, ahead)
	}
	return builds[0]
}

// buildAll lets hosts finish each build that the leader asks for, and returns their number.
func (s *aheadSite) buildAll() (n int) {
	s.t.Helper()
	for s.after(time.Minute); len(s.builds()) > 0; s.after(time.Minute) {
		s.after(time.Minute)
		s.onlyBuild(true)
		s.Settle()
		n++
	}
	return n
}

func (s *aheadSite) fail(img model.Image, lasting bool) {
	s.Apply(fsm.HostReport{Host: img.Builder, Objects: []model.Object{{Kind: model.KindImage, ID: img.Recipe, State: model.ObjFailed, Message: "no", Lasting: lasting}}})
}

// openFiles starts access to the files of a new volume.
func (s *aheadSite) openFiles() {
	s.t.Helper()
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
	a := &attic{Rig: s.Rig, t: s.t}
	ana := a.member("ana")
	d, err := s.Control.CreateVolume(s.t.Context(), ana, api.VolumeRequest{Name: "data", Project: "studio", Size: api.GiB})
	a.must(err)
	s.ReportObjects(d.Host, func(o *model.Object) {
		if o.Kind == model.KindImage && slices.ContainsFunc(s.builds(), func(img model.Image) bool { return img.Recipe == o.ID }) {
			o.State, o.Digest = model.ObjWorking, ""
		}
	})
	_, err = a.ask(ana, "data")
	a.must(err)
}

func TestAnIdleSiteBuildsWhatItsFirstUsersNeed(t *testing.T) {
	s := newAheadSite(t, wholeCatalogue(false))
	if s.after(10 * time.Minute); len(s.builds()) > 0 {
		t.Fatalf("a site that has just started builds %+v", s.builds())
	}
	s.after(5 * time.Minute)
	if n := s.buildAll(); n != catalogueImages {
		t.Fatalf("%d images are built, want %d", n, catalogueImages)
	}
	s.openFiles()
	for _, entry := range blueprint.Catalogue() {
		spec, err := blueprint.SpecOf(entry)
		if err != nil {
			t.Fatal(err)
		}
		if entry.Name == "gpu" {
			continue
		}
		like := controltest.Spec(entry.Name, 1)
		like.Rolls, like.Packages, like.OS = spec.Rolls, spec.Packages, spec.OS
		if _, err := s.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, like); err != nil {
			t.Fatalf("%s: %v", entry.Name, err)
		}
	}
	if builds := s.builds(); len(builds) > 0 {
		t.Errorf("the first users wait for %+v", builds)
	}
}

func TestImagesThatAreBuiltAheadStayAndAreRenewedAhead(t *testing.T) {
	s := newAheadSite(t, wholeCatalogue(true))
	for round := range 3 {
		if n := s.buildAll(); n != catalogueImages {
			t.Fatalf("round %d: %d images are built, want %d", round, n, catalogueImages)
		}
		s.now = s.now.AddDate(0, 0, 100)
	}
	s.Settle()
	if kept := slices.DeleteFunc(s.FSM.View().Images(), func(img model.Image) bool { return img.Retired }); len(kept) != catalogueImages {
		t.Errorf("hosts keep %+v", kept)
	}
}

func TestNothingIsBuiltAheadWhileSomebodyWaitsOrHostsAreOld(t *testing.T) {
	s := newAheadSite(t, wholeCatalogue(false))
	if _, err := s.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"gridengine"}, Appliances: []string{api.FrontendName}}); err != nil {
		t.Fatal(err)
	}
	s.after(time.Hour)
	s.onlyBuild(false)
	s.Settle()
	if s.after(10 * time.Minute); len(s.builds()) > 0 {
		t.Errorf("ten minutes after its last work the site builds %+v", s.builds())
	}

	o := wholeCatalogue(true)
	o.Format = fsm.FormatPrevious
	s = newAheadSite(t, o)
	if s.after(time.Hour); len(s.builds()) > 0 {
		t.Errorf("hosts that know no priorities build %+v", s.builds())
	}
}

func TestABuildAheadBecomesOrdinaryWhenSomebodyNeedsIt(t *testing.T) {
	for name, before := range map[string]func(*aheadSite, model.Image){
		"it runs":                func(*aheadSite, model.Image) {},
		"it has failed":          func(s *aheadSite, img model.Image) { s.fail(img, false); s.after(time.Second) },
		"it has failed for good": func(s *aheadSite, img model.Image) { s.fail(img, true) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newAheadSite(t, controltest.Options{BuildAhead: &control.BuildAhead{AtOnce: true}})
			s.after(time.Minute)
			ahead := s.onlyBuild(true)
			before(s, ahead)
			s.openFiles()
			s.after(time.Minute)
			if img := s.onlyBuild(false); img.Recipe != ahead.Recipe || img.Failure != "" {
				t.Errorf("the build is %+v", img)
			}
			if err := fsm.CheckInvariants(s.FSM.View()); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestAFailedBuildAheadHoldsUpNoOtherAndRestsForADay(t *testing.T) {
	s := newAheadSite(t, wholeCatalogue(true))
	s.after(time.Minute)
	failed := s.onlyBuild(true)
	s.fail(failed, true)
	if n := s.buildAll(); n != catalogueImages-1 {
		t.Fatalf("%d other images are built", n)
	}
	if s.after(time.Hour); len(s.builds()) > 0 {
		t.Fatalf("after an hour the site builds %+v", s.builds())
	}
	s.after(24 * time.Hour)
	if img := s.onlyBuild(true); img.Recipe != failed.Recipe {
		t.Errorf("after a day the site builds %+v", img)
	}
}
