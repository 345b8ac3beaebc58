package control_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/plan"
	"vcn/fsm/model"
	"vcn/test/refsite"
)

// referenceServer equips a host as one of the reference site that has not stated its network.
func referenceServer(h *model.Host) {
	h.CPUs, h.MemoryBytes, h.Platform = refsite.Threads, refsite.MemoryBytes, "epyc"
	h.Classes = []api.Class{api.ClassGateway, api.ClassCompute}
	if h.ID == controltest.HostID(0) {
		h.Classes, h.StorageBytes = []api.Class{api.ClassStorage}, 2*refsite.VolumeBytes
	}
}

func statesLink(h *model.Host) { h.Rates.NetRate = api.Quantity(refsite.LinkBytesPerSecond) }

func wantAbout(t *testing.T, what string, got, want time.Duration) {
	t.Helper()
	if t.Logf("%s: %v", what, got); got < want*9/10 || got > want*11/10 {
		t.Errorf("%s: want about %v", what, want)
	}
}

func TestReferenceSiteEstimatesDrainsByItsNetwork(t *testing.T) {
	for name, c := range map[string]struct {
		workers int
		want    time.Duration // to copy one worker once
		host    time.Duration
		equip   func(*model.Host)
	}{
		"nothing is known":       {1, 140 * time.Minute, 280 * time.Minute, func(*model.Host) {}},
		"one stream":             {1, 24 * time.Minute, 48 * time.Minute, statesLink},
		"two workers at a time":  {4, 6 * time.Minute, 24 * time.Minute, statesLink},
		"multifd":                {1, 90 * time.Second, 3 * time.Minute, func(h *model.Host) { statesLink(h); h.Multifd = true }},
		"workers share the link": {4, 23 * time.Second, 155 * time.Second, func(h *model.Host) { statesLink(h); h.Multifd = true }},
		"another host is slow": {1, 15 * time.Minute, 30 * time.Minute, func(h *model.Host) {
			statesLink(h)
			if h.Multifd = true; h.ID == controltest.HostID(2) {
				h.Rates.NetRate = api.GiB
			}
		}},
	} {
		lead(t, controltest.Options{Hosts: 3}, func(t *testing.T, r *controltest.Rig) {
			registerAll(r, referenceServer)
			equip(r, 2, func(h *model.Host) { h.Classes = []api.Class{api.ClassGateway} })
			equip(r, 1, func(h *model.Host) { h.Classes = []api.Class{api.ClassCompute} })
			reserve(t, r, withMemory(controltest.Spec("lab", c.workers), api.Quantity(refsite.WorkerMemoryBytes/int64(c.workers))))
			settle(r, 3)
			equip(r, 2, func(h *model.Host) { referenceServer(h); h.MemoryBytes *= 2 })
			registerAll(r, c.equip)
			wantAbout(t, name+", the host", plan.CopyTime(r.FSM.View(), controltest.HostID(1)), c.host)
			h, _ := r.FSM.View().Host(controltest.HostID(1))
			wantAbout(t, name+", a worker", time.Duration(r.Control.DrainOf(h).Nodes[0].Seconds)*time.Second, c.want)
		})
	}
}

func TestReferenceSiteEstimatesTheMoveOfItsDisks(t *testing.T) {
	lead(t, controltest.Options{Hosts: 1}, func(t *testing.T, r *controltest.Rig) {
		registerAll(r, referenceServer)
		estimate := func() time.Duration { return plan.CopyTime(r.FSM.View(), controltest.HostID(0)) }
		for _, name := range []string{"first", "second"} {
			granted(r.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: name, Project: "studio", Size: api.Quantity(refsite.VolumeBytes / 2)}))(t)
		}
		wantAbout(t, "nothing is known", estimate(), 53*time.Hour)
		registerAll(r, statesLink)
		wantAbout(t, "two disks at a time", estimate(), 10*time.Hour)
		registerAll(r, func(h *model.Host) { h.Rates.DiskRate = 200 * api.MiB })
		wantAbout(t, "a slow store", estimate(), 29*time.Hour)
	})
}
