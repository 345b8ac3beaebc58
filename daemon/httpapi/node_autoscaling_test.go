package httpapi_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestAnAnswerHasNoCountOfZeroAndCanBeBookedAgain(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	spec := controltest.Spec("first", 0)
	spec.Workers[0].UpTo = 3
	first := w.reserve(spec)
	a := w.op(http.MethodGet, api.PathReservations+"/"+first.ID, nil)
	released := decode[struct {
		Spec struct{ Workers []struct{ Count int } }
	}](t, a, http.StatusOK)
	if got := released.Spec.Workers[0].Count; got != 1 {
		t.Errorf("a released program reads a count of %d", got)
	}

	sent := decode[struct{ Spec map[string]json.RawMessage }](t, a, http.StatusOK).Spec
	sent["name"] = json.RawMessage(`"second"`)
	second := decode[api.Reservation](t, w.op(http.MethodPost, api.PathReservations, sent), http.StatusCreated)
	for _, r := range []api.Reservation{first, second} {
		if g := r.Spec.Workers[0]; g.Count != 0 || g.ExtraOnly || len(r.Nodes) != 1 {
			t.Errorf("%s has %d nodes and the group %+v, want a frontend alone", r.Name, len(r.Nodes), g)
		}
	}

	spec.Name, spec.Workers[0].Count, spec.Workers[0].ExtraOnly = "third", 2, true
	if p := w.op(http.MethodPost, api.PathReservations, spec).problem(t); len(p.Errors) != 1 || p.Errors[0].Field != "workers[0].extraOnly" {
		t.Errorf("extraOnly beside a count of 2: %+v", p)
	}
}
