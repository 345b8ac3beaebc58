package webui_test

import (
	"net/http"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestAViewerIsShownNoActions(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("lab", 2)
	lab := s.reserve(spec)
	s.Settle()
	made, err := s.api.CreateToken(t.Context(), api.TokenRequest{Kind: api.TokenProject, Project: lab.Project, Role: api.RoleViewer})
	if err != nil {
		t.Fatal(err)
	}
	viewer, member := s.visitor(made.Secret), s.visitor(s.token(lab.Project))
	for path, actions := range map[string][]string{
		"/clusters":           {`href="/reserve`},
		"/clusters/" + lab.ID: {`action="/clusters`, "/sure?", "/console", "/people?", "/terminal", "/longest"},
		"/calendar?span=day":  {`href="/reserve`, `href="/calendar/` + lab.ID},
	} {
		seen, offered := viewer.get(path), member.get(path)
		seen.wants(t, "lab")
		offered.wants(t, actions...)
		for _, action := range actions {
			if strings.Contains(seen.text, action) {
				t.Errorf("%s offers a viewer %s", path, action)
			}
		}
	}
	for _, path := range []string{"/reserve", "/calendar/" + lab.ID, "/clusters/" + lab.ID + "/users", "/clusters/" + lab.ID + "/sure?do=release"} {
		page := viewer.get(path)
		if page.wants(t, "needs the role member"); page.status != http.StatusForbidden {
			t.Errorf("%s answers a viewer %d", path, page.status)
		}
	}
}
