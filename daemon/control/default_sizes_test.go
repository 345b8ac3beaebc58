package control_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/test/refsite"
)

var (
	leastFrontend   = api.NodeShape{CPUs: 1, Memory: 512 * api.MiB, Disk: 4 * api.GiB}
	largestFrontend = api.NodeShape{CPUs: 8, Memory: 16 * api.GiB, Disk: 32 * api.GiB}
	sizesOperator   = caller.Caller{Project: "studio", Token: "op"}
)

// editHosts registers each host anew, after a change.
func editHosts(r *controltest.Rig, edit func(*model.Host)) {
	for _, h := range r.FSM.View().Hosts() {
		edit(&h)
		r.Apply(fsm.HostRegister{Host: h})
	}
}

func referenceSite(t *testing.T) *controltest.Rig {
	r := controltest.New(t, controltest.Options{Hosts: refsite.Servers, CPUs: refsite.Threads})
	editHosts(r, func(h *model.Host) { h.MemoryBytes = refsite.MemoryBytes })
	return r
}

// onReferenceSite runs a subtest on a fake clock, so that its slots lie within one period of a budget.
func onReferenceSite(t *testing.T, name string, f func(*testing.T, *controltest.Rig)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { f(t, referenceSite(t)) }) })
}

// largestCluster leaves out all sizes that the leader chooses.
func largestCluster(slot api.Slot) api.Spec {
	s := specAt("lab", refsite.Workers, slot)
	s.Workers[0].CPUs, s.Workers[0].Memory = refsite.WorkerCPUs, api.Quantity(refsite.WorkerMemoryBytes)
	return s
}

func wantSizes(t *testing.T, r *model.Reservation, frontend api.NodeShape, disk api.Quantity) {
	t.Helper()
	if r.Spec.Frontend != frontend || r.Spec.Workers[0].Disk != disk {
		t.Errorf("%s has a frontend of %+v and disks of %s, want %+v and %s", r.Name, r.Spec.Frontend, r.Spec.Workers[0].Disk, frontend, disk)
	}
	if n := r.Nodes[0]; n.CPUs != frontend.CPUs || n.MemoryBytes != int64(frontend.Memory) {
		t.Errorf("the frontend of %s books %d cores and %d bytes, want %+v", r.Name, n.CPUs, n.MemoryBytes, frontend)
	}
	if len(r.Nodes) > 1 && r.Nodes[1].DiskBytes != int64(disk) {
		t.Errorf("a worker of %s books a disk of %d bytes, want %s", r.Name, r.Nodes[1].DiskBytes, disk)
	}
}

func TestReferenceSiteGetsSizesForItsCores(t *testing.T) {
	r := referenceSite(t)
	spec := largestCluster(at(time.Hour, "90d"))
	plan, err := r.Control.DryRun(t.Context(), sizesOperator, spec)
	if shown := spec.WithSizes(plan.Sizes); err != nil || plan.Warning != "" || shown.Frontend != largestFrontend {
		t.Errorf("the dry run shows %+v, warns %q, %v", plan.Sizes, plan.Warning, err)
	}
	got := reserve(t, r, spec)
	wantSizes(t, got, largestFrontend, 128*api.GiB)

	shown := api.Reservation{Name: got.Name, Start: got.Start, End: got.End, State: got.State, Spec: got.Spec}
	if ch, errs := shown.ChangeTo(spec.DefaultsExceptSizes()); ch.Frontend != nil || ch.Shapes != nil || errs != nil {
		t.Errorf("the same file changes %+v and %+v, %v", ch.Frontend, ch.Shapes, errs)
	}
}

func TestWrittenSizesStayAndGetAWarning(t *testing.T) {
	r := referenceSite(t)
	spec := largestCluster(at(time.Hour, "1h")).Defaults() // as older clients send it
	plan, err := r.Control.DryRun(t.Context(), sizesOperator, spec)
	for _, want := range []string{"2560 cores", "1 of the 8 cores and 512MiB of the 16GiB", "disks of 4GiB", "should have 128GiB", "ask for these sizes"} {
		if err != nil || !strings.Contains(plan.Warning, want) {
			t.Errorf("the warning %q lacks %q, %v", plan.Warning, want, err)
		}
	}
	wantSizes(t, reserve(t, r, spec), leastFrontend, 4*api.GiB)

	spec = largestCluster(at(3*time.Hour, "1h"))
	spec.Name, spec.Frontend.CPUs = "second", 1
	wantSizes(t, reserve(t, r, spec), api.NodeShape{CPUs: 1, Memory: 16 * api.GiB, Disk: 32 * api.GiB}, 128*api.GiB)
}

func TestDefaultsTakeAtMostHalfOfWhatIsLeft(t *testing.T) {
	const cores, storage = refsite.Workers*refsite.WorkerCPUs + 1, (refsite.Workers + 2) * 4 * api.GiB
	second := api.NodeShape{CPUs: 4, Memory: 8 * api.GiB, Disk: 16 * api.GiB}
	quota := func(q api.Quota) func(*controltest.Rig) { return func(r *controltest.Rig) { setQuota(r, q) } }
	for name, c := range map[string]struct {
		limit    func(*controltest.Rig)
		frontend api.NodeShape
		disk     api.Quantity
	}{
		"no core to spare":        {quota(api.Quota{Cores: new(cores)}), leastFrontend, 128 * api.GiB},
		"thirteen cores to spare": {quota(api.Quota{Cores: new(cores + 13)}), second, 128 * api.GiB},
		"no storage to spare":     {quota(api.Quota{Storage: new(storage)}), leastFrontend, 4 * api.GiB},
		"1.5 TiB to spare":        {quota(api.Quota{Clusters: new(1), Storage: new(storage + 1536*api.GiB)}), largestFrontend, 32 * api.GiB},
		"no hour to spare":        {func(r *controltest.Rig) { thrifty{r, t}.set(fmt.Sprintf("%dh/year", cores+1)) }, leastFrontend, 128 * api.GiB},
		"full gateways": {func(r *controltest.Rig) {
			editHosts(r, func(h *model.Host) { h.CPUs = refsite.WorkerCPUs + 1 })
		}, leastFrontend, 128 * api.GiB},
		"no room for parked disks": {func(r *controltest.Rig) {
			m, _ := r.FSM.View().Meta()
			p := m.Policy.OrDefault()
			p.ParkBytes = int64(storage)
			r.Apply(fsm.PolicySet{Policy: p})
		}, leastFrontend, 4 * api.GiB},
	} {
		onReferenceSite(t, name, func(t *testing.T, r *controltest.Rig) {
			c.limit(r)
			spec := largestCluster(at(time.Hour, "1h"))
			spec.AtEnd = &api.AtEnd{Action: api.EndPark}
			list := offers(t, r, api.OfferRequest{Spec: spec, Hold: "0s"})
			if kinds(list) != api.OfferExact || list.Items[0].Shape.Disk != c.disk {
				t.Errorf("the offers are %+v", list)
			}
			wantSizes(t, reserve(t, r, spec), c.frontend, c.disk)
		})
	}
}

func TestDefaultsLeaveLimitsForEqualClustersThatJustFillThem(t *testing.T) {
	const cores, storage = 5*refsite.WorkerCPUs + 1, (5 + 2) * 4 * api.GiB
	for name, c := range map[string]struct {
		quota  api.Quota
		budget string
		apart  time.Duration
	}{
		"cores":                     {quota: api.Quota{Cores: new(3 * cores)}},
		"storage":                   {quota: api.Quota{Storage: new(3 * storage)}},
		"a budget, one at any time": {api.Quota{Clusters: new(1)}, fmt.Sprintf("%dh/year", 3*cores), 2 * time.Hour},
	} {
		onReferenceSite(t, name, func(t *testing.T, r *controltest.Rig) {
			setQuota(r, c.quota)
			thrifty{r, t}.set(c.budget)
			for i := range 3 {
				spec := largestCluster(at(time.Hour+time.Duration(i)*c.apart, "1h"))
				spec.Name, spec.Workers[0].Count = fmt.Sprint("lab", i), 5
				reserve(t, r, spec)
			}
		})
	}
}

func TestDefaultsLeaveRoomForAllExtraWorkers(t *testing.T) {
	for most, disk := range map[api.Quantity]api.Quantity{100 * api.GiB: 4 * api.GiB, 10 * api.TiB: 128 * api.GiB} {
		r := referenceSite(t)
		setQuota(r, api.Quota{Cores: new(refsite.Workers*refsite.WorkerCPUs + 1), Storage: &most})
		spec := largestCluster(at(time.Hour, "90d"))
		spec.Workers[0].Count, spec.Workers[0].UpTo = 0, refsite.Workers
		wantSizes(t, reserve(t, r, spec), leastFrontend, disk)
	}
}

func TestAllDatesOfASeriesGetTheSizesThatFitEach(t *testing.T) {
	spec := largestCluster(at(time.Hour, "1h"))
	spec.Slot.Zone, spec.Slot.Repeat = "UTC", "FREQ=DAILY;COUNT=3"
	for _, frontend := range []api.NodeShape{largestFrontend, leastFrontend} {
		r := referenceSite(t)
		setQuota(r, api.Quota{Cores: new(2600)})
		if frontend == leastFrontend {
			busy := specAt("busy", 1, at(49*time.Hour, "1h"))
			busy.Workers[0].CPUs = 38
			reserve(t, r, busy)
		}
		_, series, err := r.Control.ReserveSeries(t.Context(), sizesOperator, spec, false, false)
		if err != nil || len(r.FSM.View().OfSeries(series.ID)) != 3 {
			t.Fatal(err)
		}
		for _, date := range r.FSM.View().OfSeries(series.ID) {
			wantSizes(t, &date, frontend, 128*api.GiB)
		}
	}
}

func TestOffersHaveSizesForTheirOwnWorkers(t *testing.T) {
	r := referenceSite(t)
	busy := largestCluster(at(time.Hour, "2h"))
	busy.Name, busy.Workers[0].Count = "busy", refsite.Workers-2
	reserve(t, r, busy)
	small := api.NodeShape{CPUs: 32, Memory: api.GiB}
	written := api.NodeShape{CPUs: 32, Memory: api.GiB, Disk: 4 * api.GiB}
	list := offers(t, r, api.OfferRequest{Spec: largestCluster(at(time.Hour, "1h")), WorkersMin: 1, Shapes: []api.NodeShape{small, written}})
	if kinds(list) != "later fewer shape shape" {
		t.Fatalf("the offers are %+v", list)
	}
	for i, want := range []struct {
		frontend string
		disk     api.Quantity
	}{{"8 cores and 16GiB", 128 * api.GiB}, {"2 cores and 2GiB", 128 * api.GiB}, {"4 cores and 8GiB", 32 * api.GiB}, {"4 cores and 8GiB", 4 * api.GiB}} {
		if o := list.Items[i]; !strings.HasSuffix(o.Summary, want.frontend) || o.Shape.Disk != want.disk {
			t.Errorf("%q has disks of %s, want %+v", o.Summary, o.Shape.Disk, want)
		}
	}
	got, err := r.Control.TakeOffer(t.Context(), sizesOperator, list.Items[0].ID, "")
	if err != nil {
		t.Fatal(err)
	}
	wantSizes(t, got, largestFrontend, 128*api.GiB)
}

// A specification with its least defaults written out is what release 0.5 booked.
func TestLeftOutSizesChangeNeitherAnswerNorStart(t *testing.T) {
	now := time.Now().UTC().Truncate(time.Minute)
	outcome := func(rt *rapid.T, r *controltest.Rig, spec api.Spec) string {
		got, err := r.Control.ReserveWait(t.Context(), sizesOperator, spec, "3h")
		if err != nil {
			return err.Error()
		}
		if _, err := r.Control.Release(t.Context(), sizesOperator, got.ID); err != nil {
			rt.Fatal(err)
		}
		return fmt.Sprint(got.State, got.Start, got.End)
	}
	rapid.Check(t, func(rt *rapid.T) {
		r := controltest.New(t, controltest.Options{Hosts: 3, CPUs: rapid.IntRange(64, 72).Draw(rt, "cpus"), Now: func() time.Time { return now }})
		store := int64(rapid.IntRange(16, 400).Draw(rt, "storeGiB")) << 30
		editHosts(r, func(h *model.Host) { h.StorageBytes = store })
		setQuota(r, api.Quota{Cores: new(rapid.IntRange(128, 220).Draw(rt, "quota"))})
		draw := func(name string) api.Spec {
			start := now.Add(time.Duration(rapid.IntRange(1, 3).Draw(rt, "hour")) * time.Hour)
			s := specAt(name, rapid.IntRange(1, 3).Draw(rt, "workers"), api.Slot{Start: start.Format(time.RFC3339), For: "4h"})
			s.Workers[0].CPUs = rapid.SampledFrom([]int{16, 33, 64}).Draw(rt, "cores")
			return s
		}
		_, _ = r.Control.Reserve(t.Context(), sizesOperator, draw("busy")) // the site may stay empty
		spec := draw("lab")
		if got, want := outcome(rt, r, spec), outcome(rt, r, spec.Defaults()); got != want {
			rt.Fatalf("without sizes: %s\nwith the least ones: %s", got, want)
		}
	})
}
