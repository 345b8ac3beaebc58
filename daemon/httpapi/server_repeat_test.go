package httpapi_test

import (
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// TestRenameThatComesAgainIsKnown although its name is now that of another: of one that
// has ended, or of a new one.
func TestRenameThatComesAgainIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 3)
		w.op("DELETE", api.PathReservations+"/"+w.reserve(later("lab", "studio", 2, 48*time.Hour, "4h")).ID, nil)
		id := w.reserve(later("lab", "studio", 2, 48*time.Hour, "4h")).ID
		asked := 0
		w.hosts[controltest.HostID(0)].lost = func(*http.Request) error {
			if asked++; asked == 1 {
				return errors.New("connection reset")
			}
			return nil
		}
		rename := func() answer {
			return w.ask(controltest.HostID(2), w.rig.Operator, "PATCH", api.PathReservations+"/lab", `{"name":"other"}`, api.HeaderIdempotencyKey, "k")
		}
		if a := rename(); a.status != http.StatusOK || asked < 2 {
			t.Fatalf("asked %d times: %d %s", asked, a.status, a.body)
		}
		newer := w.reserve(later("lab", "studio", 2, 48*time.Hour, "4h")).ID
		if r := decode[api.Reservation](t, rename(), http.StatusOK); r.ID != id {
			t.Errorf("beside a new lab it is answered with %s %s, want the one that was renamed", r.Name, r.ID)
		}
		if r, _ := w.rig.FSM.View().Reservation(newer); r.Name != "lab" {
			t.Errorf("the new lab is now %s", r.Name)
		}
	})
}

func TestKeyOfOneReservationIsNoneOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		for _, name := range []string{"a", "b"} {
			w.reserve(later(name, "studio", 2, 48*time.Hour, "4h"))
		}
		longer := func(name string) answer {
			return w.op("PATCH", api.PathReservations+"/"+name, `{"extend":"1h"}`, api.HeaderIdempotencyKey, "k")
		}
		for _, name := range []string{"a", "b"} {
			if r := decode[api.Reservation](t, longer(name), http.StatusOK); r.Name != name || r.End.Sub(r.Start) != 5*time.Hour {
				t.Errorf("%s: answered with %s of %s, want 5h", name, r.Name, r.End.Sub(r.Start))
			}
		}
		if a := longer("nosuch"); a.status != http.StatusNotFound {
			t.Errorf("nosuch: %d %s", a.status, a.body)
		}
	})
}

func TestOperatorsKeysAreOfOneProject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		patch := func(ref, change string) answer {
			return w.op("PATCH", api.PathReservations+"/"+ref, change, api.HeaderIdempotencyKey, "k")
		}
		id := w.reserve(later("lab", "studio", 2, 48*time.Hour, "4h")).ID
		decode[api.Reservation](t, patch("lab", `{"name":"other"}`), http.StatusOK)
		theirs := w.reserve(later("lab", "elsewhere", 2, 48*time.Hour, "4h")).ID
		if r := decode[api.Reservation](t, patch("lab", `{"name":"other"}`), http.StatusOK); r.ID != id {
			t.Errorf("the same request again is answered with %s of %s", r.Name, r.Project)
		}
		if r, _ := w.rig.FSM.View().Reservation(theirs); r.Name != "lab" {
			t.Errorf("the lab of project elsewhere is now %s", r.Name)
		}
		if a := patch("lab?project=nowhere", `{"name":"other"}`); a.status != http.StatusNotFound {
			t.Errorf("project nowhere has no lab: %d %s", a.status, a.body)
		}
	})
}

func TestKeyOfAChangeIsTheSameByNameAndByID(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	id := w.reserve(later("lab", "studio", 2, 48*time.Hour, "4h")).ID
	for _, c := range []struct {
		change string
		refs   []string
		length time.Duration
	}{
		{`{"extend":"1h"}`, []string{"lab", id, "lab"}, 5 * time.Hour},
		{`{"extend":"2h"}`, []string{id, "lab", id}, 7 * time.Hour},
		{`{"extend":"3h","name":"other"}`, []string{"lab", id, "other", "lab"}, 10 * time.Hour},
	} {
		for _, ref := range c.refs {
			r := decode[api.Reservation](t, w.op("PATCH", api.PathReservations+"/"+ref, c.change, api.HeaderIdempotencyKey, c.change), http.StatusOK)
			if got := r.End.Sub(r.Start); r.ID != id || got != c.length {
				t.Errorf("%s of %s: %s of %s, want %s", c.change, ref, r.ID, got, c.length)
			}
		}
	}
}

func TestChangeThatComesAgainLeavesANewOneOfTheSameNameAlone(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	id := w.reserve(later("lab", "studio", 2, 48*time.Hour, "4h")).ID
	extend := func() api.Reservation {
		return decode[api.Reservation](t, w.op("PATCH", api.PathReservations+"/lab", `{"extend":"1h"}`, api.HeaderIdempotencyKey, "k"), http.StatusOK)
	}
	extend()
	w.op("DELETE", api.PathReservations+"/"+id, nil)
	w.reserve(later("lab", "studio", 2, 48*time.Hour, "4h"))
	if r := extend(); r.ID != id {
		t.Errorf("answered with the new one, which ends at %s now", r.End)
	}
}
