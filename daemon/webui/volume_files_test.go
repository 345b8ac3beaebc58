package webui_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
)

func TestTheVolumesPageLeadsToAFileOfYesterday(t *testing.T) {
	s := newColleagues(t)
	homes := "/volumes/" + s.homes.ID
	s.ana.get(homes).wants(t, "Get a deleted file back", "a deleted file is gone", "Schedule snapshots", "Resize")
	snapshot := s.ana.post(homes+"/snapshot", url.Values{})
	s.Settle()

	s.visitor(s.token("studio")).get(homes).lacks(t, snapshot.path+"/open") // a token has no files
	opened := s.ana.post(s.ana.get(homes).address(t, snapshot.path+"/open"), url.Values{})
	s.Settle()
	if files := s.ana.get(opened.path).path; !strings.Contains(files, "/files?") || !strings.HasSuffix(files, url.QueryEscape("/snapshot/ana")) {
		t.Errorf("she is led to %s", files)
	}
	if c, _, err := s.anaAPI.Reservation(t.Context(), s.lab.ID, 0, 0); err != nil || c.State != api.StateActive {
		t.Errorf("her cluster is %s: %v", c.State, err)
	}
}

func TestTheVolumesPageShowsItsUseWhileItIsMounted(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	d, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "reads", Project: "studio", Size: 2 * api.GiB}, "")
	if err != nil {
		t.Fatal(err)
	}
	spec := controltest.Spec("lab", 1)
	spec.Volumes = []api.VolumeMount{{Name: "reads", Mount: "/data"}}
	c := s.reserve(spec)
	s.Settle()
	s.meters = func() []httpapi.Metered {
		return []httpapi.Metered{{Reservation: c.ID, Node: api.FrontendName, Counters: api.Counters{Time: time.Now(), Started: c.Created, CPUs: 1},
			FileSystems: []api.FileSystem{{Node: api.FrontendName, Path: "/", UsedBytes: 1, FreeBytes: 1}, {Node: api.FrontendName, Path: "/data", UsedBytes: 3 << 29, FreeBytes: 1 << 29}}}}
	}
	v := s.visitor(s.token("studio"))
	v.get("/volumes/"+d.ID).wants(t, "1.5 of 2 GiB")
	s.release(t, c.ID)
	v.get("/volumes/"+d.ID).wants(t, "Known only while a cluster has it")
}
