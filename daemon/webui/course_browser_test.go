//go:build browser

package webui_test

import (
	"context"
	"fmt"
	"testing"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
)

func TestPagesOfACourseSuitEverybody(t *testing.T) {
	s := newStage(t, controltest.Options{MailLink: func(context.Context, control.LinkMail) error { return nil }})
	b := s.browser(s.token("studio"))
	b.Go("/clusters")
	b.EveryLook("clusters-empty")

	if _, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "numerik-homes", Project: "studio", Size: 5632 << 20}, ""); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	spec := controltest.Spec("numerik", 2)
	spec.Volumes = []api.VolumeMount{{Name: "numerik-homes", Mount: api.HomeMount}}
	c := s.course(spec, 6, true)
	s.reserve(controltest.Spec("render", 4))
	path := "/courses/" + c.ID
	b.Go(path + "/people/add")
	b.JS(fmt.Sprintf("document.getElementById('people').value = %q; document.getElementById('add').click()",
		classList+"Anna-Lena von der Heide;anna-lena.von-der-heide@students.uni.example\nZoë Weiß;\nTotal;4\n"))
	b.Until("document.getElementById('listed')")
	b.EveryLook("course-add")
	b.JS("document.getElementById('add').click()")
	b.Until("document.getElementById('link-max-schmidt') && document.getElementById('limits')")
	b.JS("document.getElementById('menu-max-schmidt').click()")
	b.EveryLook("course-people")
	for name, page := range map[string]string{"clusters": "/clusters", "course": path, "course-sheet": path + "/people/sheet",
		"course-limits": path + "/people/limits", "course-cancel": path + "/cancel", "course-change": path + "/change?date=" + c.Dates[1].ID} {
		b.Go(page)
		b.EveryLook(name)
	}
}
