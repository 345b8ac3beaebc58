package control_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// homesDisk returns the disk of a reservation's homes as its host is told of it.
func homesDisk(r *controltest.Rig, id string) (model.VolumeWork, bool) {
	v := r.FSM.View()
	res, _ := v.Reservation(id)
	d, _ := v.HomeDisk(&res)
	for _, work := range v.AssignmentFor(d.Location().Server()).Volumes {
		if work.ID == d.ID {
			return work, true
		}
	}
	return model.VolumeWork{}, false
}

func changeHomes(t *testing.T, r *controltest.Rig, id string, ch api.Change) error {
	_, err := r.Control.Change(t.Context(), op, id, ch, "")
	r.Settle()
	if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
		t.Fatal(err)
	}
	return err
}

func keepAs(name string) api.Change { return api.Change{AtEnd: &api.AtEnd{KeepHomes: name}} }

func park(t *testing.T, r *controltest.Rig, id string) {
	t.Helper()
	if _, err := r.Control.Park(t.Context(), op, id, api.ParkRequest{For: "1d"}); err != nil {
		t.Fatal(err)
	}
	r.Settle()
}

func TestHomesHaveADiskThatGrowsIsParkedAndGoesWithTheCluster(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := reserve(t, r, controltest.Spec("lab", 1)).ID
	r.Settle()
	first, _ := homesDisk(r, id)
	sized := func(when string, want api.Quantity) {
		t.Helper()
		if d, ok := homesDisk(r, id); !ok || d.ID != first.ID || !d.Made || !d.Blank || d.SizeBytes != int64(want) {
			t.Fatalf("%s the homes are %+v, want %s", when, d, want)
		}
	}
	sized("at first", api.DefaultDisk)
	front := booked(t, r, id).Nodes[0]
	a := r.FSM.View().AssignmentFor(front.Host)
	if m := a.Clusters[id].Mounts; len(m) != 1 || m[0].Volume != first.ID || m[0].Path != "/home" || len(r.FSM.View().DataVolumes("")) != 0 {
		t.Fatalf("the frontend mounts %+v, and the project has %+v", m, r.FSM.View().DataVolumes(""))
	}
	if err := changeHomes(t, r, id, api.Change{Home: new(6 * api.GiB)}); err != nil {
		t.Fatal(err)
	}
	sized("grown", 6*api.GiB)
	problem(t, changeHomes(t, r, id, api.Change{Home: new(5 * api.GiB)}), api.CodeInvalid)
	problem(t, changeHomes(t, r, id, api.Change{Home: new(api.VolumeSizeLimit)}), api.CodeNoFit)
	park(t, r, id)
	problem(t, changeHomes(t, r, id, api.Change{Home: new(api.VolumeSizeLimit)}), api.CodeNoFit)
	if err := changeHomes(t, r, id, api.Change{Home: new(7 * api.GiB)}); err != nil {
		t.Fatal(err)
	}
	sized("parked", 7*api.GiB)
	if _, err := r.Control.Resume(t.Context(), op, id, api.Slot{Start: api.StartAsap, For: "1h"}); err != nil {
		t.Fatal(err)
	}
	r.Settle()
	sized("resumed", 7*api.GiB)
	release(t, r, id)
	if d, ok := r.FSM.View().DataVolume(first.ID); ok || len(r.FSM.View().Bookings()) != 0 {
		t.Errorf("after the end there are %+v and %+v", d, r.FSM.View().Bookings())
	}
}

func TestHomesAreKeptAsADataVolume(t *testing.T) {
	for _, when := range []string{"booked", "running", "parked"} {
		t.Run(when, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{})
			createVolume(t, r, "taken", api.GiB, "")
			spec := controltest.Spec("lab", 1)
			if when == "booked" {
				spec.AtEnd = keepAs("taken").AtEnd
				_, err := r.Control.Reserve(t.Context(), op, spec)
				problem(t, err, api.CodeConflict)
				spec.AtEnd = keepAs("draft").AtEnd
			}
			id := reserve(t, r, spec).ID
			r.Settle()
			disk, _ := homesDisk(r, id)
			keep := keepAs("taken")
			if when == "parked" {
				park(t, r, id)
				keep.AtEnd.Action = api.EndPark
			}
			if p := problem(t, changeHomes(t, r, id, keep), api.CodeConflict); !strings.Contains(p.Detail, "of that name") {
				t.Errorf("a name that is taken: %s", p.Detail)
			}
			keep.AtEnd.KeepHomes = "course"
			if err := changeHomes(t, r, id, keep); err != nil {
				t.Fatal(err)
			}
			problem(t, r.Control.DeleteVolume(t.Context(), op, disk.ID), api.CodeConflict)
			release(t, r, id)
			d, ok := r.FSM.View().DataVolumeByName("studio", "course")
			if !ok || d.ID != disk.ID || !d.Made || d.SizeBytes != disk.SizeBytes || len(d.Homes) != 1 || !d.Until.Equal(fsm.Forever) {
				t.Fatalf("the homes were %+v, and are %+v", disk, d)
			}
			next := reserve(t, r, homesOf("next", api.StartAsap))
			r.Settle()
			if d, _ = r.FSM.View().DataVolume(d.ID); d.Reservation != next.ID || next.Nodes[0].HomeBytes != 0 {
				t.Errorf("the next cluster books %d bytes for homes, and the kept ones are %+v", next.Nodes[0].HomeBytes, d)
			}
		})
	}
}

func TestHomesThatAreNotKeptAfterAllGoAtTheEnd(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.AtEnd = keepAs("course").AtEnd
	id := reserve(t, r, spec).ID
	r.Settle()
	problem(t, changeHomes(t, r, id, keepAs("")), api.CodeDataLoss)
	if _, err := r.Control.Change(t.Context(), op, id, keepAs(""), "lab"); err != nil {
		t.Fatal(err)
	}
	if _, ok := homesDisk(r, id); !ok {
		t.Fatal("the homes are gone before the end")
	}
	release(t, r, id)
	spec.Slot.Start = booked(t, r, id).End.AddDate(0, 0, 7).Format("2006-01-02T15:04Z")
	release(t, r, reserve(t, r, spec).ID) // it never begins
	if left := r.FSM.View().DataVolumes(""); len(left) != 0 {
		t.Errorf("the project has %+v", left)
	}
}

func TestHomesThatCannotBeKeptAreRefusedWhenItIsAskedFor(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.AtEnd, spec.Home = keepAs("course").AtEnd, api.VolumeSizeLimit
	_, err := r.Control.Reserve(t.Context(), op, spec)
	if p := problem(t, err, api.CodeNoFit); !strings.Contains(p.Detail, "kept without an end") {
		t.Errorf("it says %q", p.Detail)
	}
}

func TestOlderRollsKeepHomesOnTheFrontend(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Rolls, spec.Home = []string{"home@1.1"}, api.GiB
	res := reserve(t, r, spec)
	r.Settle()
	if res.HomesApart() || res.Nodes[0].DiskBytes != int64(api.DefaultDisk+api.GiB) {
		t.Errorf("the frontend is %+v", res.Nodes[0])
	}
	for _, ch := range []api.Change{{Home: new(2 * api.GiB)}, {HomeQuota: new(api.GiB)}, keepAs("course")} {
		problem(t, changeHomes(t, r, res.ID, ch), api.CodeConflict)
	}
}
