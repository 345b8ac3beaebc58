package control_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// editionSite is a site with a cluster, whose images have the packages that its mirror had when they were first listed.
type editionSite struct {
	*controltest.Rig
	t       *testing.T
	cluster string

	mu     sync.Mutex
	mirror api.ImagePackages
	images map[string]api.ImagePackages
	silent bool
	asked  int
}

func (s *editionSite) list(_ context.Context, digest string, _ []string) (api.ImagePackages, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.asked++; s.silent {
		return api.ImagePackages{}, errors.New("no host answers")
	}
	if _, ok := s.images[digest]; !ok {
		s.images[digest] = s.mirror
	}
	return s.images[digest], nil
}

func (s *editionSite) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *editionSite) pass(d time.Duration) {
	s.Settle()
	time.Sleep(d)
	synctest.Wait()
	s.Settle()
}

// build has a new edition built, and returns its date.
func (s *editionSite) build(mirror api.ImagePackages) time.Time {
	s.change(func() { s.mirror = mirror })
	recipes, err := s.Control.WantImages(s.t.Context(), api.ImageRequest{Rolls: []string{"slurm"}, Fresh: true})
	if err != nil {
		s.t.Fatal(err)
	}
	s.pass(time.Minute)
	r, _ := s.FSM.View().Reservation(s.cluster)
	for _, recipe := range recipes {
		if img, _ := s.FSM.View().Image(recipe); img.First == r.Recipes[api.FrontendName] {
			return img.Wanted
		}
	}
	s.t.Fatal("the frontend's image has no new edition")
	return time.Time{}
}

func (s *editionSite) frontend() api.NodeUpdates {
	r, _ := s.FSM.View().Reservation(s.cluster)
	return s.FSM.View().Updates(&r.Nodes[0])
}

func (s *editionSite) wantUpdates(want string) {
	s.t.Helper()
	var got []string
	for _, p := range s.frontend().Packages {
		got = append(got, p.Name+" "+p.From+" "+p.To)
	}
	if strings.Join(got, ", ") != want {
		s.t.Errorf("the frontend lacks %q, want %s", got, want)
	}
}

// versions returns an image with packages, each as "NAME VERSION".
func versions(packages ...string) api.ImagePackages {
	image := api.ImagePackages{Packages: map[string]string{}}
	for _, p := range packages {
		name, version, _ := strings.Cut(p, " ")
		image.Packages[name] = version
	}
	return image
}

func withEditions(t *testing.T, first api.ImagePackages, test func(*testing.T, *editionSite)) {
	s := &editionSite{mirror: first, images: map[string]api.ImagePackages{}}
	lead(t, controltest.Options{ImagePackages: s.list}, func(t *testing.T, r *controltest.Rig) {
		res, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, controltest.Spec("lab", 2))
		if err != nil {
			t.Fatal(err)
		}
		s.Rig, s.t, s.cluster = r, t, res.ID
		s.pass(time.Minute)
		s.pass(time.Minute)
		test(t, s)
	})
}

func TestANodeLacksTheNewerPackagesOfTheLatestEdition(t *testing.T) {
	first := versions("bash 5", "curl 8.9", "gone 1", "linux-image-cloud-amd64 6.1", "vim 9.1")
	withEditions(t, first, func(t *testing.T, s *editionSite) {
		s.wantUpdates("")
		date := s.build(versions("bash 5", "curl 8.10", "linux-image-cloud-amd64 6.2", "new 1", "vim 9.1~rc1"))
		s.wantUpdates("linux-image-cloud-amd64 6.1 6.2, curl 8.9 8.10")
		if u := s.frontend(); !u.Kernel || !u.Checked.Equal(date) {
			t.Errorf("after the edition of %s: %+v", date, u)
		}
		s.change(func() { s.asked = 0 })
		s.pass(time.Hour)
		s.change(func() {
			if s.asked > 0 {
				t.Errorf("hosts were asked %d times without a new edition", s.asked)
			}
		})
	})
}

func TestAnUpdateKeepsItsDateThroughManyEditions(t *testing.T) {
	withEditions(t, versions("curl 1", "ssh 1"), func(t *testing.T, s *editionSite) {
		first := s.build(versions("curl 1", "ssh 2"))
		for version := 3; version < 3+model.UpdateStepsMax; version++ {
			s.build(versions("curl 1", fmt.Sprint("ssh ", version)))
		}
		s.pass(2 * time.Hour) // the editions in between are forgotten
		last := s.build(versions("curl 2", "ssh 6"))
		s.wantUpdates("curl 1 2, ssh 1 6")
		if u := s.frontend(); !u.Since.Equal(first) || !u.Packages[0].Since.Equal(last) {
			t.Errorf("ssh is known since %s and curl since %s: %+v", first, last, u)
		}
	})
}

func TestAnEditionFromOldListsChecksNothing(t *testing.T) {
	withEditions(t, versions("ssh 1"), func(t *testing.T, s *editionSite) {
		good := s.build(versions("ssh 1"))
		stale := versions("ssh 1")
		stale.StaleSources = true
		s.build(stale)
		if u := s.frontend(); u.Uncompared || !u.Checked.Equal(good) {
			t.Errorf("the sources were last read at %s: %+v", good, u)
		}
	})
}

func TestAFirstImageFromOldListsWasNeverChecked(t *testing.T) {
	withEditions(t, api.ImagePackages{StaleSources: true}, func(t *testing.T, s *editionSite) {
		if u := s.frontend(); u.Built.IsZero() || !u.Checked.IsZero() {
			t.Errorf("%+v", u)
		}
	})
}

func TestAnEditionIsComparedOnceItsHostsAnswer(t *testing.T) {
	withEditions(t, versions("ssh 1"), func(t *testing.T, s *editionSite) {
		s.change(func() { s.silent = true })
		s.build(versions("ssh 2"))
		if u := s.frontend(); !u.Uncompared || !u.Checked.Equal(u.Built) {
			t.Errorf("while no host answers: %+v", u)
		}
		s.change(func() { s.silent = false })
		s.pass(2 * time.Minute)
		s.wantUpdates("ssh 1 2")
	})
}

func TestAKernelOfARollCountsByItsRelease(t *testing.T) {
	withEditions(t, api.ImagePackages{Kernel: "6.9-own"}, func(_ *testing.T, s *editionSite) {
		s.build(api.ImagePackages{Kernel: "6.10-own"})
		s.wantUpdates("kernel 6.9-own 6.10-own")
	})
}

func TestUpdatesBeyondTheBoundAreCountedAndTheKernelIsListed(t *testing.T) {
	all := func(version string) api.ImagePackages {
		image := versions("linux-image-amd64 " + version)
		for i := range 1000 {
			image.Packages[fmt.Sprint("a", i)] = version
		}
		return image
	}
	withEditions(t, all("1"), func(t *testing.T, s *editionSite) {
		s.build(all("2"))
		if u := s.frontend(); u.Count() != 1001 || !u.Kernel {
			t.Errorf("%d updates, with the kernel: %t", u.Count(), u.Kernel)
		}
	})
}
