package webui_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

func TestThePageHasTheOutcomeOfARunAndItsLogForMembers(t *testing.T) {
	s, spec := newStage(t, controltest.Options{}), controltest.Spec("lab", 1)
	spec.Run = &api.Run{Command: []string{"sbatch", "job.sh"}}
	c := s.reserve(spec)
	s.Settle()
	s.ReportNodes(func(o *model.Object) {
		o.Run = model.RunReport{State: api.RunFailed, Message: "job 4 broke", Log: "<b>private"}
	})
	s.visitor(s.token(c.Project)).get(page(c)).wants(t, "sbatch job.sh", "failed: job 4 broke", "&lt;b&gt;private", "vcnctl run --attach "+c.ID)

	viewer, err := s.api.CreateToken(t.Context(), api.TokenRequest{Kind: api.TokenProject, Project: c.Project, Role: api.RoleViewer})
	if err != nil {
		t.Fatal(err)
	}
	if seen := s.visitor(viewer.Secret).get(page(c)); !seen.has("job 4 broke") || seen.has("&gt;private") {
		t.Errorf("a viewer sees:\n%s", seen.text)
	}
}

func TestThePageSaysThatARunHasNoWorkers(t *testing.T) {
	s, spec := newStage(t, controltest.Options{}), controltest.Spec("lab", 0)
	spec.Run = &api.Run{Command: []string{"wc", "-l"}}
	c := s.reserve(spec)
	s.Settle()
	s.visitor(s.token(c.Project)).get(page(c)).wants(t, "none: the command runs on the frontend")
}
