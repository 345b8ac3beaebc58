package httpapi_test

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestDryRunWithoutAValueDoesNothing(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.reserve(later("lab", "studio", 1, 48*time.Hour, "4h"))
	decode[api.SeriesResult](t, w.op("POST", api.PathReservations, weekly("drill", "studio")), 201)
	asked := []struct {
		method, path string
		body         any
	}{
		{"POST", api.PathReservations, controltest.Spec("more", 1)},
		{"PATCH", api.PathReservations + "/lab", `{"extend":"1h"}`},
		{"POST", api.PathReservations + "/lab/resume", `{"start":"asap","for":"1h"}`},
		{"PATCH", api.PathSeries + "/drill", `{"extend":"1h"}`},
	}
	w.unchanged(func() {
		for _, a := range asked {
			for _, query := range []string{"dryRun=", "dryRun=&dryRun=", "dryRun=false&dryRun=true", "dryRun=true&dryRun=false", "dryRun&dryRun=false", "dry%52un="} {
				p := w.op(a.method, a.path+"?"+query, a.body).problem(t)
				if p.Status != 422 || p.Code != api.CodeInvalid || len(p.Errors) != 1 || p.Errors[0].Field != "dryRun" {
					t.Errorf("%s %s?%s: %+v, want 422 that names dryRun", a.method, a.path, query, p)
				}
			}
			for _, query := range []string{"dryRun=true%", "project=x;dryRun=true"} {
				if p := w.op(a.method, a.path+"?"+query, a.body).problem(t); p.Status != 422 {
					t.Errorf("%s %s?%s: %+v, want 422", a.method, a.path, query, p)
				}
			}
		}
		// Without "=" it is on.
		decode[api.Plan](t, w.op("POST", api.PathReservations+"?dryRun", controltest.Spec("more", 1)), 200)
		decode[api.Plan](t, w.op("PATCH", api.PathReservations+"/lab?dryRun&project=studio", `{"extend":"1h"}`), 200)
	})
}

func TestRefusedQueryDoesNotRepeatAFeedsKey(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	f := w.feed("studio")
	a := w.ask(controltest.HostID(0), "", "GET", f.URL+"&feed="+keyOf(f), nil)
	if p := a.problem(t); p.Status != 422 || p.Errors[0].Field != "feed" || strings.Contains(string(a.body), keyOf(f)) {
		t.Errorf("it is %s", a.body)
	}
}
