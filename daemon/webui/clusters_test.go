package webui_test

import (
	"testing"

	"vcn/daemon/control/controltest"
)

func TestClustersAreThoseThatTheTokenMaySee(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.reserve(controltest.Spec("render", 2))
	other := controltest.Spec("secret-lab", 1)
	other.Project = "physics"
	s.reserve(other)
	s.visitor(s.Operator).get("/clusters").wants(t, "render", "secret-lab", "2 workers")
	page := s.visitor(s.token("studio")).get("/clusters")
	page.wants(t, "render", "Project studio")
	if page.has("secret-lab") {
		t.Error("a project sees another's cluster")
	}
}

func TestClustersAreSearchedByNameAndProject(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.reserve(controltest.Spec("render", 1))
	s.reserve(controltest.Spec("class", 1))
	page := s.visitor(s.Operator).get("/clusters?search=REND")
	page.wants(t, "/clusters/", "render")
	if page.has(">class<") {
		t.Error("the search finds a cluster with another name")
	}
	s.visitor(s.Operator).get("/clusters?search=%3Cb%3E").wants(t, "No cluster matches “&lt;b&gt;”.")
}
