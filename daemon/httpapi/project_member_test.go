package httpapi_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestOrphansAreListedForTheManagersOfTheirProject(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	w.rule("physics", api.RoleManager)
	w.rule("chemistry", api.RoleManager)
	ana, ben, cleo := w.asks(w.logIn("ana", "physics")), w.asks(w.logIn("ben")), w.asks(w.logIn("cleo", "chemistry"))
	for _, project := range []string{"physics", "chemistry"} {
		decode[api.ProjectMember](t, w.op("POST", api.PathProjects+"/"+project+"/members", api.MemberRequest{Who: "ben"}), 200)
	}
	ben("POST", api.PathVolumes, api.VolumeRequest{Name: "data", Project: "physics", Size: api.GiB}, "", 201, "")
	ben("DELETE", api.PathMe+"/projects/physics", nil, "", 200, "")

	ana("GET", api.PathOrphans, nil, "", 200, `"name":"data","project":"physics"`)
	ana("GET", api.PathOrphans+"?project=physics", nil, "", 200, `"ownerName":"ben"`)
	cleo("GET", api.PathOrphans, nil, "", 200, `"items":[]`)
	cleo("GET", api.PathOrphans+"?project=physics", nil, "", 404, "there is no project physics")
	ben("GET", api.PathOrphans, nil, "", 403, "manager")

	ana("POST", api.PathVolumes+"/data/hand-over", api.HandOver{ToProject: true}, "", 200, "")
	ana("GET", api.PathOrphans, nil, "", 200, `"items":[]`)
}
