package fsm

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// hostKeyIn returns the host key of a reservation's frontend, as its host is told it.
func (w *world) hostKeyIn(id string) string {
	w.t.Helper()
	return string(w.f.View().AssignmentFor("a").Clusters[id].Secrets[model.FrontendHostKey])
}

// over ends a reservation and waits until nothing of it is left.
func (w *world) over(id string) {
	w.t.Helper()
	w.must(ReservationRelease{ID: id})
	w.work(6, abc...)
	if r := w.get(id); r.Live() {
		w.t.Fatalf("%s is still %s", id, r.State)
	}
}

func TestClusterOfTheSameNameHasTheSameHostKey(t *testing.T) {
	w := formed(t)
	w.must(w.lab("lab")) // r1
	w.work(3, abc...)
	if got := w.hostKeyIn("r1"); got != "r1" {
		t.Fatalf("the first has %q", got)
	}
	w.over("r1")
	other := w.lab("lab") // r2
	other.Reservations[0].Project, other.Reservations[0].Spec.Project = "others", "others"
	w.must(other)
	if got := w.hostKeyIn("r2"); got != "r2" {
		t.Errorf("one of another project has %q", got)
	}
	w.over("r2")
	w.must(w.lab("another")) // r3
	if got := w.hostKeyIn("r3"); got != "r3" {
		t.Errorf("one of another name has %q", got)
	}
	w.over("r3")
	w.must(w.lab("lab")) // r4
	w.work(3, abc...)
	if got := w.hostKeyIn("r4"); got != "r1" {
		t.Errorf("the next one has %q", got)
	}
	if got := string(w.get("r4").Secrets["munge/key"]); got != "s" {
		t.Errorf("its other secrets are %q", got)
	}
	r := w.get("r4")
	c := unchanged(&r)
	c.Name = "renamed"
	w.must(c)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"b"}, disks: []string{"a"}, so: time.Hour})) // r5
	if got := w.hostKeyIn("r5"); got != "r5" {
		t.Errorf("the host key of a cluster that was renamed and runs is given to another: %q", got)
	}
	w.over("r4")
	w.over("r5")
	w.pass(model.ClosedLife + time.Hour)
	w.must(w.lab("lab")) // r6
	if got := w.hostKeyIn("r6"); got != "r6" {
		t.Errorf("after a long time it has %q", got)
	}
}

func TestDatesOfASeriesHaveOneHostKey(t *testing.T) {
	for name, q := range map[string]struct {
		spec api.Spec
		want string
	}{
		"dates":          {api.Spec{Name: "s", Slot: api.Slot{Repeat: "FREQ=MONTHLY;COUNT=3"}}, "r1"},
		"other people's": {api.Spec{Name: "s", Each: []api.User{{Name: "anna"}, {Name: "ben"}}}, "r2"},
	} {
		t.Run(name, func(t *testing.T) {
			w := formed(t)
			const gap = 31 * 24 * time.Hour // more than ClosedLife
			book := ReservationBook{Series: &model.Series{ID: "s", Name: "s", Project: "studio", Spec: q.spec}}
			for i, name := range []string{"s-1", "s-2", "s-3"} {
				c := w.create(want{name: name, front: "a", workers: []string{"b"}, disks: []string{"a"}, in: time.Hour + time.Duration(i)*gap, so: time.Hour})
				c.Reservations[0].Series = "s"
				book.Images, book.Reservations = c.Images, append(book.Reservations, c.Reservations...)
			}
			w.must(book)
			w.pass(time.Hour)
			w.work(3, abc...)
			if got := w.hostKeyIn("r1"); got != "r1" {
				t.Fatalf("the first has %q", got)
			}
			w.pass(time.Hour)
			w.work(6, abc...)
			w.state("r1", api.StateEnded)
			w.pass(gap - time.Hour)
			if got := w.hostKeyIn("r2"); got != q.want {
				t.Errorf("the second has %q, want %q", got, q.want)
			}
		})
	}
}
