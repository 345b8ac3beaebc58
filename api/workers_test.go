package api

import "testing"

func TestApplyLeavesADefaultFrontendAloneWhenWorkersCome(t *testing.T) {
	spec := Spec{Name: "farm", Slot: Slot{Start: StartAsap, For: "1h"}, Workers: []WorkerGroup{{Count: 2}}}
	for _, c := range []struct{ has, file, want NodeShape }{
		{NodeShape{}, NodeShape{}, NodeShape{}},
		{NodeShape{}, NodeShape{CPUs: 2}, NodeShape{CPUs: 2}},
		{NodeShape{CPUs: 3}, NodeShape{}, NodeShape{CPUs: 2}},
	} {
		spec.Frontend = c.has
		r := Reservation{Name: "farm", Spec: spec.Defaults()}
		wanted := r.Spec.Defaults()
		wanted.Workers[0].Count, wanted.Frontend = 100, c.file
		if ch, errs := r.ChangeTo(wanted); orZero(ch.Frontend) != c.want || len(errs) > 0 {
			t.Errorf("%+v: the frontend changes by %+v, %v", c, ch.Frontend, errs)
		}
	}
}

func TestDisksAreSharedOrLocal(t *testing.T) {
	for g, ok := range map[WorkerGroup]bool{{Disks: DisksShared}: true, {Disks: DisksLocal}: true, {Disks: "ssd"}: false, {Disks: DisksLocal, Appliance: DataAppliance}: false} {
		var c checker
		if c.disks("workers[0]", g); len(c.errs) == 0 != ok {
			t.Errorf("%+v: %v", g, c.errs)
		}
	}
}

func TestApplyKeepsAWorkersDiskThatIsADefault(t *testing.T) {
	file := Spec{Name: "farm", Slot: Slot{Start: StartAsap, For: "1h"}, Workers: []WorkerGroup{{Count: 2, NodeShape: NodeShape{CPUs: 128}}}}
	for _, c := range []struct{ has, file, want Quantity }{{4 * GiB, 0, 0}, {32 * GiB, 0, 0}, {128 * GiB, 4 * GiB, 4 * GiB}, {50 * GiB, 0, 4 * GiB}} {
		r := Reservation{Name: "farm", Spec: file.Defaults()}
		wanted := file.DefaultsExceptSizes()
		r.Spec.Workers[0].Disk, wanted.Workers[0].Disk = c.has, c.file
		if ch, errs := r.ChangeTo(wanted); ch.Shapes["compute"] != (NodeShape{Disk: c.want}) || ch.Frontend != nil || len(errs) > 0 {
			t.Errorf("%+v: the workers change by %+v and the frontend by %+v, %v", c, ch.Shapes, ch.Frontend, errs)
		}
	}
}
