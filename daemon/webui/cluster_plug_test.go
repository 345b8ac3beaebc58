package webui_test

import (
	"net/url"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

func TestGroupAndDataVolumeAreAddedOnTheClustersPage(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 1))
	if _, err := s.Control.CreateVolume(t.Context(), caller.Caller{}, api.VolumeRequest{Name: "results", Project: "studio", Size: api.GiB}); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	v := s.visitor(s.Operator)
	v.get(page(c)).wants(t, "Add worker group", "--add-volume results:/data")
	group := url.Values{"name": {"big"}, "count": {"1"}, "cpus": {"2"}, "memory": {"lots"}, "disk": {"8GiB"}, "appliance": {"worker"}}
	v.post(page(c)+"/group", group).wants(t, "a size, such as 8GiB", `value="big"`)
	group.Set("memory", "2GiB")
	group.Set("disks", "near")
	v.post(page(c)+"/group", group).wants(t, "shared", "near")
	group.Del("disks")
	v.post(page(c)+"/group", group).wants(t, "The group is added.", "Joining: big-0")
	v.post(page(c)+"/volumes", url.Values{"add": {"results"}, "mount": {"/etc"}}).wants(t, "a new directory")
	v.post(page(c)+"/volumes", url.Values{"add": {"results"}, "mount": {"/data"}}).wants(t, "Attaching volume results", "Detach results")
	s.Settle()
	v.post(page(c)+"/volumes", url.Values{"remove": {"results"}}).wants(t, "Detaching volume results")
}
