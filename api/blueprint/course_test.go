package blueprint

import (
	"strings"
	"testing"

	"vcn/api"
)

func TestATitleGivesAName(t *testing.T) {
	for title, want := range map[string]string{
		"Numerik Übung": "numerik-uebung", "  C++ für_Anfänger! ": "c-fuer-anfaenger", "3D Graphics": "c-3d-graphics", "Физика": "fizika", "?!": "",
		"Introduction to High Performance Computing": "introduction-to-high", strings.Repeat("x", 50): strings.Repeat("x", api.SeriesNameMax),
	} {
		if got := Name(title); got != want {
			t.Errorf("%q gives %q, want %q", title, got, want)
		}
	}
}

func TestACourseIsSizedByItsPeople(t *testing.T) {
	for _, c := range []struct {
		people, workers, cores int
		memory, homes          api.Quantity
	}{{0, 1, 1, api.GiB, 2 * api.GiB}, {3, 1, 1, 1536 * api.MiB, 2 * api.GiB}, {13, 2, 2, 3584 * api.MiB, 7 * api.GiB}, {1000, 63, 4, 206 * api.GiB, 500 * api.GiB}} {
		course := Course{People: c.people, Notebooks: true, KeepHomes: true}
		s := course.Spec()
		if g := s.Workers[0]; g.Count != c.workers || g.CPUs != c.cores || s.Frontend.Memory != c.memory || course.HomeSize() != c.homes {
			t.Errorf("%d people get %+v, and homes of %s", c.people, s, course.HomeSize())
		}
		s.Name, s.Slot, s.Users = "course", api.Slot{Start: api.StartAsap, For: "2h"}, somebody
		if errs := s.Defaults().Validate(); len(errs) > 0 {
			t.Errorf("%d people: %v", c.people, errs)
		}
	}
	chosen := api.Spec{Frontend: api.NodeShape{Memory: 2 * api.GiB}, Workers: []api.WorkerGroup{{NodeShape: api.NodeShape{CPUs: 8}}}}
	if s := (Course{People: 64}).Sized(chosen); s.Frontend.Memory != 2*api.GiB || s.Frontend.Disk != 42*api.GiB || s.Workers[0].Count != 2 || chosen.Workers[0].Count != 0 {
		t.Errorf("%+v becomes %+v", chosen, s)
	}
}

func TestNobodyCanFillTheHomesOfACourse(t *testing.T) {
	for people, want := range map[int]api.Quantity{1: 512 * api.MiB, 5: 768 * api.MiB, 31: api.GiB, 1000: api.GiB} {
		if got := (Course{People: people}).Spec().HomeQuota; got != want {
			t.Errorf("each of %d people gets %s, want %s", people, got, want)
		}
	}
}
