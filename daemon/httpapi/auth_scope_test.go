package httpapi_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestCountsAreOfWhatTheTokenSees(t *testing.T) {
	s := newSite(t)
	for token, want := range map[string]int{"project": 5, "operator": 10} { // each project has two clusters and three dates
		a := s.send(token, http.MethodGet, call{path: "/v1/reservations?limit=1"}, s.own.byID)
		if got := decode[api.List[api.Reservation]](t, a, 200).Total; got != want {
			t.Errorf("token %s: a list counts %d reservations, want %d", token, got, want)
		}
	}
}

func TestANameMeansTheObjectOfTheOwnProject(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	for _, project := range []string{"forge", "studio"} {
		token := w.token(api.TokenProject, project).Secret
		ask := func(method, path string, body any) answer {
			return w.ask(controltest.HostID(0), token, method, path, body)
		}
		lab := controltest.Spec("lab", 1)
		lab.Project = "" // the token's
		decode[api.Reservation](t, ask("POST", api.PathReservations, lab), 201)
		decode[api.SeriesResult](t, ask("POST", api.PathReservations, weekly("drill", "")), 201)
		decode[api.Volume](t, ask("POST", api.PathVolumes, api.VolumeRequest{Name: "data", Size: api.GiB}), 201)
		offer := w.offers(token, api.OfferRequest{Spec: later("asked", "", 1, time.Hour, "1h")}).Items[0].ID
		for _, path := range []string{"/v1/offers/" + offer, "/v1/reservations/lab", "/v1/reservations/lab?project=forge", "/v1/series/drill", "/v1/volumes/data", "/v1/volumes/data?project=forge"} {
			if got := decode[struct{ Project string }](t, ask("GET", path, nil), 200).Project; got != project {
				t.Errorf("%s for %s is that of %q", path, project, got)
			}
		}
	}
	for path, want := range map[string]string{
		"/v1/reservations/lab":                "2 projects have a reservation named lab",
		"/v1/series/drill":                    "2 series are named drill",
		"/v1/volumes/data":                    "2 projects have a data volume named data",
		"/v1/reservations/lab?project=nobody": "there is no reservation lab",
		"/v1/series/none":                     "there is no series none",
		"/v1/volumes/data?project=nobody":     "there is no data volume data",
		"/v1/reservations/lab?project=forge":  `"project":"forge"`,
		"/v1/volumes/data?project=forge":      `"project":"forge"`,
	} {
		if a := w.op("GET", path, nil); !strings.Contains(string(a.body), want) {
			t.Errorf("%s for an operator: %d %.200s, want %s", path, a.status, a.body, want)
		}
	}
}
