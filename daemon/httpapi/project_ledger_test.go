package httpapi_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// usedWorld has three cores of studio and two of physics for 8 hours from 22:00 on 31 March 2040. The
// state's clock is ahead of the real one, so it alone counts. until moves it.
func usedWorld(t *testing.T, note string) (w *world, studio string, until func(string)) {
	var now atomic.Int64
	now.Store(time.Date(2040, 3, 31, 21, 0, 0, 0, time.UTC).Unix())
	w = newWorld(t, controltest.Options{Now: func() time.Time { return time.Unix(now.Load(), 0) }}, 1)
	studio = decode[api.Token](t, w.op("POST", api.PathTokens, api.TokenRequest{Kind: api.TokenProject, Project: "studio", Note: note}), 201).Secret
	for project, workers := range map[string]int{"studio": 2, "physics": 1} {
		spec := controltest.Spec("lab", workers)
		spec.Project, spec.Slot.Start, spec.Frontend.CPUs, spec.Workers[0].CPUs = project, "2040-03-31T22:00Z", 1, 1
		token := map[string]string{"studio": studio, "physics": w.rig.Operator}[project]
		decode[api.Reservation](t, w.ask(controltest.HostID(0), token, "POST", api.PathReservations, spec), 201)
	}
	until = func(at string) {
		now.Store(must[time.Time](t)(time.Parse(time.RFC3339, at)).Unix())
		w.rig.Apply(fsm.ClockAdvance{})
	}
	until("2040-03-31T22:30:00Z") // nobody has provisioned them
	must[time.Time](t)(w.rig.Control.Step(t.Context()))
	w.rig.Settle()
	until("2040-04-01T03:00:00Z")
	return w, studio, until
}

// coreHours has each row's labels, and its core hours booked, ran and refunded.
func coreHours(r api.LedgerReport) string {
	var rows []string
	for _, row := range r.Rows {
		row.ID = ""
		_, labels := r.Labels(row)
		rows = append(rows, strings.Join(strings.Fields(strings.Join(append(labels, row.Figures()[:3]...), " ")), " "))
	}
	return strings.Join(rows, "; ")
}

func TestLedgerReportSumsWhatRunsUpToNow(t *testing.T) {
	w, studio, _ := usedWorld(t, "Anna")
	for query, want := range map[string]string{
		"":                                      "studio 9.0 9.0 0.0; physics 6.0 6.0 0.0",
		"?until=2040-03-31":                     "studio 6.0 4.5 1.5; physics 4.0 3.0 1.0",
		"?from=2040-03&by=day":                  "2040-03-31 10.0 7.5 2.5; 2040-04-01 15.0 15.0 0.0",
		"?from=2040-03&by=cluster":              "studio lab 15.0 13.5 1.5; physics lab 10.0 9.0 1.0",
		"?by=person,month&project=studio":       "Anna (token) 2040-04 9.0 9.0 0.0",
		"?by=owner&project=studio":              "Anna (token) 9.0 9.0 0.0",
		"?from=-1d&by=week":                     "2040-03-26 25.0 22.5 2.5",
		"?from=-1w&until=-1d&by=week,month":     "2040-03-26 2040-03 10.0 7.5 2.5",
		"?from=2040-04-02&until=2040-04&by=day": "",
	} {
		if got := coreHours(decode[api.LedgerReport](t, w.op("GET", api.PathLedger+query, nil), 200)); got != want {
			t.Errorf("%q has %q, want %q", query, got, want)
		}
	}
	own := decode[api.LedgerReport](t, w.ask(controltest.HostID(0), studio, "GET", api.PathLedger, nil), 200)
	if got := coreHours(own); got != "studio 9.0 9.0 0.0" || !reflect.DeepEqual(own.Total, own.Rows[0].LedgerTally) || own.From != "2040-04-01" || own.Until != "2040-04-01" {
		t.Errorf("a project sees %+v", own)
	}
	for _, query := range []string{"from=yesterday", "until=2040-13", "from=2040-04-02", "by=host", "by=day,", "from=7d", "from=-7", "from=-9999w", "by=person,owner"} {
		field, _, _ := strings.Cut(query, "=")
		for _, path := range []string{api.PathLedger + "?", api.PathLedgerExport + "?format=focus&"} {
			if p := w.op("GET", path+query, nil).problem(t); len(p.Errors) != 1 || p.Errors[0].Field != field {
				t.Errorf("%s%s is answered with %+v", path, query, p)
			}
		}
	}
}

func TestLedgerReportSaysWhichMonthsAreSummed(t *testing.T) {
	w, _, until := usedWorld(t, "")
	until("2040-04-02T00:00:00Z")
	w.rig.Settle()
	until("2040-07-01T00:00:00Z")
	r := decode[api.LedgerReport](t, w.op("GET", api.PathLedger+"?from=2040-03&by=day", nil), 200)
	if got := coreHours(r); got != "2040-03 10.0 7.5 2.5; 2040-04-01 30.0 30.0 0.0" || !strings.Contains(r.Note, "before 2040-04-01") {
		t.Errorf("the report has %q, and says %q", got, r.Note)
	}
	for _, query := range []string{"?from=2040-03-31", "?until=2040-03-30"} {
		if p := w.op("GET", api.PathLedger+query, nil).problem(t); len(p.Errors) != 1 || !strings.Contains(p.Errors[0].Want, "a whole month, such as 2040-03") {
			t.Errorf("a part of a summed month is answered with %+v", p)
		}
	}
	w.rig.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
	list := decode[api.List[api.Project]](t, w.op("GET", api.PathProjects, nil), 200).Items
	if len(list) != 2 || list[1].Name != "physics" || list[0].Reservations != 0 || (list[0].CPUSeconds+30)/60 != 3*450 {
		t.Errorf("when its reservations are forgotten the projects are %+v", list)
	}
}

// export returns some columns of each line of a file.
func (w *world) export(query string, columns ...string) (out []string) {
	w.t.Helper()
	a := w.op("GET", api.PathLedgerExport+query, nil)
	text, isMarked := bytes.CutPrefix(a.body, []byte("\uFEFF"))
	lines, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil || !isMarked || a.status != 200 || !strings.HasPrefix(a.header.Get("Content-Type"), "text/csv") {
		w.t.Fatalf("%d %s: %v", a.status, a.body, err)
	}
	for _, line := range lines[1:] {
		var cells []string
		for _, c := range columns {
			cells = append(cells, line[slices.Index(lines[0], c)])
		}
		out = append(out, strings.Join(cells, "|"))
	}
	return out
}

func TestLedgerIsExportedAsCSVAndFOCUS(t *testing.T) {
	w, _, _ := usedWorld(t, `=1+1; @SUM(A1), "x"`)
	const text = `'=1+1;' @SUM(A1), "x"`
	got := w.export("?from=2040-03&project=studio&by=person", "from", "until", "owner_name", "booked_core_hours", "charged_node_hours")
	if want := []string{"2040-03-01|2040-04-01|" + text + "|15.0000|13.5000"}; !slices.Equal(got, want) {
		t.Errorf("the CSV has %q, want %q", got, want)
	}
	got = w.export("?from=2040-03-31&project=studio&format=focus", "ChargeDescription", "BillingAccountId", "ResourceName", "x_OwnerName",
		"BillingPeriodStart", "BillingPeriodEnd", "ChargePeriodStart", "ChargePeriodEnd", "PricingQuantity", "PricingUnit")
	line := "Cores|studio|lab|" + text + "|2040-%sT00:00:00Z|2040-%sT00:00:00Z|2040-%sT00:00:00Z|2040-%sT00:00:00Z|%s|Core-Hours"
	march, april := fmt.Sprintf(line, "03-01", "04-01", "03-31", "04-01", "4.5000"), fmt.Sprintf(line, "04-01", "05-01", "04-01", "04-02", "9.0000")
	if len(got) != 6 || got[0] != march || got[3] != april {
		t.Errorf("FOCUS has\n%s\nwant among six lines\n%s\n%s", strings.Join(got, "\n"), march, april)
	}
}

func TestMoreThanExistsIsRefusedAndOnlyNotedForTheOperator(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	before := w.rig.Applier.Index()
	if p := w.op("POST", api.PathReservations, controltest.Spec("large", 200)).problem(t); p.Status != 409 || p.Code != api.CodeNoFit || !strings.Contains(p.Error(), "compute") {
		t.Errorf("the answer is %+v", p)
	}
	refused := decode[api.Waste](t, w.op("GET", api.PathWaste, nil), 200).Refused
	if commands := w.rig.Applier.Index() - before; commands != 1 || len(refused) != 1 || refused[0].Name != "large" {
		t.Errorf("%d commands were applied, and refused are %+v", commands, refused)
	}
}
