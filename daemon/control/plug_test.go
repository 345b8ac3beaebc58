package control_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

var resultsAtData = []api.VolumeMount{{Name: "results", Mount: "/data"}}

// runNow brings a reservation in any state with a slot or with disks to its nodes.
func runNow(t *testing.T, r *controltest.Rig, id string) model.Reservation {
	t.Helper()
	switch booked(t, r, id).State {
	case api.StateParked:
		if _, err := r.Control.Resume(t.Context(), op, id, api.Slot{Start: api.StartAsap, For: "1h"}); err != nil {
			t.Fatal(err)
		}
	case api.StateBooked:
		mustChange(t, r, id, api.Change{Start: new(api.StartAsap)})
	}
	step(t, r)
	r.Settle()
	now, _ := r.FSM.View().Reservation(id)
	if slices.ContainsFunc(now.Nodes, func(n model.Node) bool { return n.State != model.NodeReady }) {
		t.Fatalf("it is %s, with the nodes %+v", now.State, now.Nodes)
	}
	return now
}

func TestGroupOfANewApplianceComesInEveryState(t *testing.T) {
	for _, state := range []string{"booked", "active", "parked", "kept"} {
		t.Run(state, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{})
			id := inState(t, r, state)
			mustChange(t, r, id, api.Change{Workers: map[string]int{"compute": 1}, AddGroups: []api.WorkerGroup{{Name: "door", Count: 2, Appliance: api.LoginAppliance}}})
			now := runNow(t, r, id)
			var names []string
			for _, n := range now.Nodes {
				names = append(names, n.Name)
			}
			if got := strings.Join(names, " "); got != "frontend compute-0 door-0 door-1" || len(r.FSM.View().Volumes(id)) != 4 {
				t.Errorf("it has %s, and %d disks", got, len(r.FSM.View().Volumes(id)))
			}
			if img, _ := r.FSM.View().Image(now.Recipes[api.LoginAppliance]); img.Appliance != api.LoginAppliance || !slices.Equal(img.Rolls, now.Rolls) {
				t.Errorf("the image of the group is %+v", img)
			}
		})
	}
}

func TestGroupThatCannotComeIsRefusedWithTheReason(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "active")
	for says, g := range map[string]api.WorkerGroup{
		"a name that none of its groups has": {Name: "compute", Count: 1},
		"an appliance that its rolls know":   {Name: "more", Count: 1, Appliance: "toaster"},
		"data nodes cannot be added":         {Name: "more", Count: 1, Appliance: api.DataAppliance},
		"lacks the roll netboot":             {Name: "more", Count: 1, Boot: api.BootNetwork},
		"addGroups[0].count":                 {Name: "more"},
	} {
		if _, err := change(t, r, id, api.Change{AddGroups: []api.WorkerGroup{g}}); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%+v: %v, want %q", g, err, says)
		}
	}
}

func TestDataVolumeComesAndGoesInEveryState(t *testing.T) {
	for _, state := range []string{"booked", "active", "parked", "kept"} {
		t.Run(state, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{})
			id, d := inState(t, r, state), createVolume(t, r, "results", api.GiB, "")
			mustChange(t, r, id, api.Change{AddVolumes: resultsAtData})
			runNow(t, r, id)
			if d, _ = r.FSM.View().DataVolume(d.ID); d.Reservation != id {
				t.Fatalf("the volume is of %q", d.Reservation)
			}
			mustChange(t, r, id, api.Change{RemoveVolumes: []string{"results"}})
			r.Settle()
			if err := r.Control.DeleteVolume(t.Context(), op, d.ID); err != nil {
				t.Errorf("after it was given back: %v", err)
			}
		})
	}
}

func TestDataVolumeThatCannotComeIsRefusedWithTheReason(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	for _, name := range []string{"results", "wanted", "free"} {
		createVolume(t, r, name, api.GiB, "")
	}
	old := controltest.Spec("old", 1)
	old.Rolls = []string{"home@1.1"}
	oldID := reserve(t, r, old).ID
	id := inState(t, r, "active")
	mustChange(t, r, id, api.Change{AddVolumes: resultsAtData})
	r.Settle()
	soon := specAt("soon", 1, at(30*time.Minute, "1h"))
	soon.Volumes = []api.VolumeMount{{Name: "wanted", Mount: "/w"}}
	reserve(t, r, soon)
	add := func(name, mount string) []api.VolumeMount { return []api.VolumeMount{{Name: name, Mount: mount}} }
	for says, ch := range map[string]api.Change{
		"used by reservation soon":          {AddVolumes: add("wanted", "/w")},
		"a data volume of project studio":   {AddVolumes: add("none", "/n")},
		"can neither come nor go":           {AddVolumes: add("free", "/home")},
		"results is mounted at /data":       {AddVolumes: add("free", "/data/x")},
		"still have the data volume result": {AddVolumes: add("free", "/data"), RemoveVolumes: []string{"results"}},
		"it has results:/data":              {RemoveVolumes: []string{"free"}},
	} {
		if _, err := change(t, r, id, ch); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want %q", err, says)
		}
	}
	_, err := change(t, r, oldID, api.Change{AddVolumes: add("free", "/f")})
	if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Next, "vcnctl park old") {
		t.Errorf("a cluster with an old roll home is told %q", p.Next)
	}
	if _, err := r.Control.Park(t.Context(), op, oldID, api.ParkRequest{For: "1d"}); err != nil {
		t.Fatal(err)
	}
	r.Settle()
	mustChange(t, r, oldID, api.Change{AddVolumes: add("free", "/f")})
}
