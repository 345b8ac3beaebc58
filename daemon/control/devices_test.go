package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// equip changes the record of the n-th host.
func equip(r *controltest.Rig, n int, edit func(*model.Host)) {
	h, _ := r.FSM.View().Host(controltest.HostID(n))
	h.Devices = slices.Clone(h.Devices)
	edit(&h)
	r.Apply(fsm.HostRegister{Host: h})
}

func gpus(n int) func(*model.Host) {
	return func(h *model.Host) {
		for i := range n {
			h.Devices = append(h.Devices, model.Device{Pool: "a100", Address: fmt.Sprintf("0000:%02x:00.0", i)})
		}
	}
}

func breakOne(h *model.Host) { h.Devices[0].Fault = "its check has failed" }

// withGPUs runs a test on four hosts. The second and the third have two devices each.
func withGPUs(t *testing.T, f func(*testing.T, *controltest.Rig)) {
	lead(t, controltest.Options{Hosts: 4}, func(t *testing.T, r *controltest.Rig) {
		equip(r, 1, gpus(2))
		equip(r, 2, gpus(2))
		f(t, r)
		if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
			t.Error(err)
		}
	})
}

func gpuSpec(name string, workers int, devices api.Devices, slot api.Slot) api.Spec {
	spec := specAt(name, workers, slot)
	spec.Workers[0].Devices = devices
	return spec
}

// workerHosts returns the numbers of the workers' hosts, sorted.
func workerHosts(res model.Reservation) string {
	var hosts []string
	for _, n := range res.Nodes[1:] {
		hosts = append(hosts, n.Host[len(n.Host)-1:])
	}
	slices.Sort(hosts)
	return strings.Join(hosts, " ")
}

func refusedFor(t *testing.T, err error, words ...string) *api.Problem {
	t.Helper()
	p := problem(t, err, api.CodeNoFit)
	for _, w := range words {
		if !strings.Contains(p.Error(), w) {
			t.Errorf("the refusal lacks %q:\n%v", w, p)
		}
	}
	return p
}

func TestDevicesAreBookedLikeCores(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		first := reserve(t, r, gpuSpec("first", 3, "a100=1", at(time.Hour, "4h")))
		if got := workerHosts(*first); got != "1 1 2" && got != "1 2 2" {
			t.Errorf("workers with devices are on the hosts %s", got)
		}
		second := gpuSpec("second", 2, "a100=1", at(2*time.Hour, "4h"))
		p := refusedFor(t, tryReserve(t, r, second), "a100")
		if len(p.Nearest) != 2 || p.Nearest[0].Parts[0].Provision.Before(first.End) || p.Nearest[1].Workers != 1 || p.Nearest[1].Devices != "a100=1" {
			t.Errorf("want the same after %s, and one worker:\n%v", first.End, p)
		}
		_, err := r.Control.Change(t.Context(), caller.Caller{}, first.ID, api.Change{Workers: map[string]int{"compute": 5}}, "")
		refusedFor(t, err, "a100")

		waits, err := r.Control.ReserveWait(t.Context(), caller.Caller{}, second, "1h")
		if err != nil || waits.State != api.StateWaitlisted {
			t.Fatalf("the second cluster is %+v, %v", waits, err)
		}
		if _, err := r.Control.Release(t.Context(), caller.Caller{}, first.ID); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if now := booked(t, r, waits.ID); now.State != api.StateBooked || model.DevicesOf(now.Nodes) != "a100=2" {
			t.Errorf("once the devices are free, it is %s with %q", now.State, model.DevicesOf(now.Nodes))
		}
	})
}

func TestHeldOfferKeepsItsDevices(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		list := offers(t, r, api.OfferRequest{Spec: gpuSpec("held", 2, "a100=2", at(time.Hour, "4h")), Hold: "5m"})
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "other"}, gpuSpec("other", 1, "a100=1", at(2*time.Hour, "1h")))
		refusedFor(t, err, "a100")
		res, err := r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, list.Items[0].ID, "")
		if err != nil || model.DevicesOf(res.Nodes) != "a100=4" {
			t.Errorf("the offer gives %+v, %v", res, err)
		}
	})
}

func TestPoolOrLabelThatNoHostHasIsRefusedByName(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		spec := gpuSpec("lab", 1, "a10=1", at(time.Hour, "4h"))
		spec.Workers[0].Needs = "ib"
		p := problem(t, tryReserve(t, r, spec), api.CodeInvalid)
		if len(p.Errors) != 2 || p.Errors[0].Field != "workers[0].devices" || !strings.HasSuffix(p.Errors[0].Want, ": a100") || p.Errors[1].Value != "ib" {
			t.Errorf("the errors are %+v", p.Errors)
		}
	})
}

func TestWorkersGoToHostsWithTheirLabels(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		equip(r, 3, func(h *model.Host) { h.Labels = []string{"ib"} })
		spec := specAt("lab", 3, at(time.Hour, "4h"))
		spec.Workers[0].Needs = "ib"
		if got := workerHosts(*reserve(t, r, spec)); got != "3 3 3" {
			t.Errorf("the workers are on the hosts %s", got)
		}
		spec.Name, spec.Workers[0].Devices = "both", "a100=1"
		refusedFor(t, tryReserve(t, r, spec), "a100", "ib")
	})
}

func TestPlainWorkersLeaveRoomBesideFreeDevices(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		plain := specAt("plain", 3, at(time.Hour, "4h"))
		plain.Workers[0].CPUs = 7
		if got := workerHosts(*reserve(t, r, plain)); strings.ContainsAny(got, "12") {
			t.Errorf("plain workers are on the hosts %s, though others have room", got)
		}
		plain.Name = "more"
		reserve(t, r, plain) // without room elsewhere, they take it
	})
}

func TestQuotaAndBudgetCountDevices(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		setQuota(r, api.Quota{Devices: "a100=3"})
		reserve(t, r, gpuSpec("first", 1, "a100=2", at(time.Hour, "4h")))
		p := beyondQuota(t, tryReserve(t, r, gpuSpec("second", 2, "a100=1", at(2*time.Hour, "4h"))), "the quota is 3 a100")
		if len(p.Nearest) != 2 || p.Nearest[1].Workers != 1 {
			t.Errorf("want a later slot, and one worker:\n%v", p)
		}
		s := thrifty{r, t}
		s.set("device:a100=10h/month")
		s.left(2)
		s.refuses(spenderAna, gpuSpec("third", 1, "a100=1", at(24*time.Hour, "3h")), "needs 3 hours of a100, 2 are left")
		s.book(spenderAna, specAt("plain", 1, at(24*time.Hour, "3h")))
	})
}

func TestUsageHasTheHoursOfDevices(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		s := thrifty{r, t}
		s.set("device:a100=100h/month")
		res := s.run(spenderAna, gpuSpec("lab", 2, "a100=2", api.Slot{Start: api.StartAsap, For: "10h"}))
		s.left(60)
		time.Sleep(2 * time.Hour)
		if _, err := r.Control.Release(t.Context(), spenderAna, res.ID); err != nil {
			t.Fatal(err)
		}
		s.left(92)
	})
}

func TestPromiseLeavesADeviceThatHasFailed(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		res := reserve(t, r, gpuSpec("lab", 1, "a100=2", at(24*time.Hour, "4h")))
		was := res.Nodes[1].Host
		equip(r, int(was[len(was)-1]-'0'), breakOne)
		time.Sleep(time.Minute)
		if now := booked(t, r, res.ID); now.Nodes[1].Host == was {
			t.Errorf("the worker is promised %s, with the conditions %+v", now.Nodes[1].Host, now.Conditions)
		}
	})
}

func TestWorkerWhoseDeviceFailsInTheLeadTimeStartsElsewhere(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		res := reserve(t, r, gpuSpec("lab", 1, "a100=2", api.Slot{Start: api.StartAsap, For: "4h"}))
		was := res.Nodes[1]
		equip(r, int(was.Host[len(was.Host)-1]-'0'), breakOne)
		for range 10 {
			r.ReportNodes(func(o *model.Object) {
				if o.Node == was.Name && o.Generation == was.Generation {
					o.State, o.Lacks = model.ObjWaiting, true
				}
			})
			time.Sleep(2 * time.Second)
		}
		if now := booked(t, r, res.ID); now.Nodes[1].Host == was.Host || now.State != api.StateReady && now.State != api.StateActive {
			t.Errorf("the cluster is %s, and its worker %+v", now.State, now.Nodes[1])
		}
	})
}

func TestDrainSaysThatItRestartsNodesWithDevices(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		for n := range 4 {
			equip(r, n, func(h *model.Host) { h.Platform = "alike" })
		}
		res := reserve(t, r, gpuSpec("lab", 1, "a100=1", api.Slot{Start: api.StartAsap, For: "4h"}))
		r.Settle()
		h, _ := r.FSM.View().Host(res.Nodes[1].Host)
		if d := r.Control.DrainOf(h); len(d.Nodes) != 1 || d.Stay != 0 || !strings.Contains(d.Nodes[0].Why, "devices") {
			t.Errorf("the dry run says %+v", d)
		}
	})
}

func TestRatesAreBookedOnHostsThatStateTheirs(t *testing.T) {
	lead(t, controltest.Options{Hosts: 1}, func(t *testing.T, r *controltest.Rig) {
		equip(r, 0, func(h *model.Host) { h.Rates = api.NodeLimits{IOPS: 10_000, NetRate: api.GiB} })
		spec := controltest.Spec("lab", 2)
		spec.Workers[0].Limits = api.NodeLimits{IOPS: 4000, DiskRate: 50 * api.GiB}
		res := reserve(t, r, spec)
		r.Settle()
		spec.Name = "second"
		refusedFor(t, tryReserve(t, r, spec), "IOPS")

		change := func(l api.NodeLimits) error {
			_, err := r.Control.Change(t.Context(), caller.Caller{}, res.ID, api.Change{Shapes: map[string]api.NodeShape{"compute": {Limits: l}}}, "")
			return err
		}
		refusedFor(t, change(api.NodeLimits{NetRate: api.GiB}), "network")
		if err := change(api.NodeLimits{IOPS: 1000}); err != nil {
			t.Fatal(err)
		}
		for _, n := range r.FSM.View().AssignmentFor(controltest.HostID(0)).Nodes {
			if !n.Frontend && (n.Limits != api.NodeLimits{IOPS: 1000, DiskRate: 50 * api.GiB} || n.Generation != 1) {
				t.Errorf("after the change the host is told %+v", n)
			}
		}
		reserve(t, r, spec)
		if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
			t.Error(err)
		}
	})
}

func TestNodesWithoutRatesGetThoseOfThePolicy(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		site := api.NodeLimits{IOPS: 500, NetRate: api.MiB}
		r.Apply(fsm.PolicySet{Policy: fsm.Policy{ParkMax: time.Hour, SeriesMax: 1, Limits: site}})
		spec := controltest.Spec("lab", 1)
		spec.Workers[0].Limits.IOPS = 900
		if n := reserve(t, r, spec).Nodes; n[0].Limits != site || n[1].Limits != (api.NodeLimits{IOPS: 900, NetRate: api.MiB}) {
			t.Errorf("the frontend has %v, and the worker %v", n[0].Limits, n[1].Limits)
		}
	})
}

func TestDedicatedWorkerWithMoreMemoryThanANUMANodeGetsTwoSockets(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		equip(r, 1, func(h *model.Host) { h.Pinnable, h.CoreThreads, h.CellThreads, h.CellBytes = 8, 2, 4, int64(api.GiB) })
		spec := controltest.Spec("lab", 1)
		spec.Workers[0].Dedicated, spec.Workers[0].CPUs, spec.Workers[0].Memory = true, 4, 2*api.GiB
		res := reserve(t, r, spec)
		if got := r.FSM.View().AssignmentFor(controltest.HostID(1)).Clusters[res.ID].Topologies["compute-0"]; got != (model.Topology{Sockets: 2, Cores: 1, Threads: 2}) {
			t.Errorf("the worker's topology is %+v", got)
		}
	})
}

func TestDedicatedWorkersTakeOnlyThreadsThatCanBePinned(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		equip(r, 1, func(h *model.Host) { h.Pinnable, h.CoreThreads, h.CellThreads = 8, 2, 4 })
		spec := controltest.Spec("lab", 1)
		spec.Workers[0].Dedicated, spec.Workers[0].CPUs = true, 8
		res := reserve(t, r, spec)
		if got := r.FSM.View().AssignmentFor(controltest.HostID(1)).Clusters[res.ID].Topologies["compute-0"]; got != (model.Topology{Sockets: 2, Cores: 2, Threads: 2}) {
			t.Errorf("the worker's topology is %+v", got)
		}
		spec.Name, spec.Workers[0].CPUs = "second", 2
		refusedFor(t, tryReserve(t, r, spec), "dedicated")
	})
}

func TestPackedWorkersLieInTheSmallestRackThatHoldsThem(t *testing.T) {
	lead(t, controltest.Options{Hosts: 6}, func(t *testing.T, r *controltest.Rig) {
		for n, rack := range []string{"a", "b", "b", "b", "c", "c"} {
			equip(r, n, func(h *model.Host) { h.FailureDomain = rack })
		}
		spec := controltest.Spec("lab", 4)
		spec.Placement, spec.Workers[0].CPUs = api.PlacementPack, 8
		if got := workerHosts(*reserve(t, r, spec)); got != "4 4 5 5" {
			t.Errorf("the workers are on the hosts %s", got)
		}
	})
}
