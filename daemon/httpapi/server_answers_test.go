package httpapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// sizes looks for texts of sizes in an answer, and wants the number of bytes beside each. What an
// owner has written, or may write, stands as he wrote it.
func sizes(t *testing.T, at string, v any) (found int) {
	t.Helper()
	switch v := v.(type) {
	case []any:
		for i, x := range v {
			found += sizes(t, fmt.Sprintf("%s[%d]", at, i), x)
		}
	case map[string]any:
		for k, x := range v {
			if k == "spec" || k == "shape" {
				continue
			}
			found += sizes(t, at+"."+k, x)
			text, isText := x.(string)
			if !isText || !slices.Contains([]string{"memory", "storage", "disk", "size", "freeMemory", "freeStorage"}, k) {
				continue
			}
			if k == "storage" && v["generation"] != nil { // of a node it is the name of a host
				continue
			}
			q, err := api.ParseQuantity(text)
			if n, ok := v[k+"Bytes"].(float64); err != nil || !ok || int64(n) != int64(q) {
				t.Errorf("%s.%s is %s, and %v bytes", at, k, text, v[k+"Bytes"])
			}
			found++
		}
	}
	return found
}

func TestAnswersHaveSizesAsNumbersToo(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	w.reserve(controltest.Spec("lab", 2))
	w.rig.Settle()
	for _, path := range []string{api.PathHosts, api.PathReservations, api.PathImages, api.PathCalendar} {
		var v any
		if err := json.Unmarshal(w.op("GET", path, nil).body, &v); err != nil {
			t.Fatal(err)
		}
		if sizes(t, path, v) == 0 {
			t.Errorf("%s has no sizes", path)
		}
	}
	var plan any
	if err := json.Unmarshal(w.op("POST", api.PathReservations+"?dryRun=true", controltest.Spec("other", 2)).body, &plan); err != nil || sizes(t, "plan", plan) == 0 {
		t.Errorf("the plan has no sizes: %v", err)
	}
}

func TestOwnersLearnTheAddressesOfAllHosts(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	project := w.token(api.TokenProject, "studio").Secret
	s := decode[api.Status](t, w.ask(controltest.HostID(0), project, "GET", api.PathStatus, nil), 200)
	if len(s.Addresses) != 3 || !strings.Contains(s.Addresses[1], ":8443") {
		t.Errorf("addresses are %v, want those of three hosts", s.Addresses)
	}
}

func TestReservationShowsWhenItReallyRan(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	lab := w.reserve(controltest.Spec("lab", 2))
	w.rig.Settle()
	running := decode[api.Reservation](t, w.op("GET", api.PathReservations+"/lab", nil), 200)
	if len(running.Periods) != 1 || running.Periods[0].End != nil {
		t.Fatalf("while it runs its periods are %+v", running.Periods)
	}
	w.op("DELETE", api.PathReservations+"/lab", nil)
	w.rig.Settle()
	list := decode[api.List[api.Reservation]](t, w.op("GET", api.PathReservations+"?all=true", nil), 200)
	p := list.Items[0].Periods
	if len(p) != 1 || p[0].End == nil || !p[0].End.Before(lab.End) || !p[0].PlannedEnd.Equal(lab.End) || !strings.Contains(p[0].Reason, "released early by an operator") {
		t.Errorf("after its release its periods are %+v, planned until %s", p, lab.End)
	}
}

func TestHeldOffersAreListedForWhoMayTakeThem(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	studio, forge := w.token(api.TokenProject, "studio").Secret, w.token(api.TokenProject, "forge").Secret
	made := w.offers(studio, api.OfferRequest{Spec: later("lab", "studio", 2, time.Hour, "1h")})
	list := func(token string) []api.Offer {
		return decode[api.List[api.Offer]](t, w.ask(controltest.HostID(0), token, "GET", api.PathOffers, nil), 200).Items
	}
	if got := list(studio); len(got) != len(made.Items) || got[0].ID != made.Items[0].ID || got[0].Name != "lab" {
		t.Errorf("studio sees %+v, want %+v", got, made.Items)
	}
	if got := list(forge); got == nil || len(got) != 0 {
		t.Errorf("forge sees %+v, want an empty list", got)
	}
	if got := list(w.rig.Operator); len(got) != len(made.Items) {
		t.Errorf("the operator sees %+v", got)
	}
	if a := w.ask(controltest.HostID(0), "", "GET", api.PathOffers, nil); a.status != 401 {
		t.Errorf("without a token it is %d", a.status)
	}
}

func TestEventsNameWhoMadeATokenAndSetThePolicy(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	made := w.token(api.TokenProject, "studio")
	w.op("PUT", api.PathPolicy, `{"seriesMax": 7}`)
	text := string(w.op("GET", api.PathEvents, nil).body)
	for _, want := range []string{"project token " + made.ID + " of project studio", "was created by an operator", "The policy was changed by an operator: seriesMax 100 → 7"} {
		if !strings.Contains(text, want) {
			t.Errorf("events do not say %q: %s", want, text)
		}
	}
	if strings.Contains(text, made.Secret) {
		t.Error("events have the token's secret")
	}
}
