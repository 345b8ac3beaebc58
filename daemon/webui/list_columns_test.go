package webui_test

import (
	"net/url"
	"testing"

	"vcn/daemon/control/controltest"
)

func TestEachPageShowsAndCorrectsTheColumnsOfAList(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.course(controltest.Spec("numerik", 1), 2, false)
	v, add := s.visitor(s.token("studio")), "/courses/"+c.ID+"/people/add"
	for path, form := range map[string]url.Values{"/reserve/answer": formOf(t, v.get("/reserve/full")), add: {"do": {"add"}}} {
		form.Set("people", "Name;Kürzel;Raum\nMara Lind;ML7;12\n")
		v.post(path, form).wants(t, "mara-lind", "<strong>unused</strong>", `value="B=login">`)
		form["column"] = []string{"", "B=login", ""}
		v.post(path, form).wants(t, "<code>ml7</code>", `value="B=login" selected`, "--column")
		form.Del("column")
		form.Set("people", "Lind;Mara\n")
		v.post(path, form).wants(t, "names the columns", `id="correct-columns" open`, `value="B=first-name"`)
	}
	v.post(add, url.Values{"do": {"sure"}, "people": {"Sippe;Ruf\nLind;Mara\n"}, "header": {"1"}, "column": {"A=last-name", "B=first-name"}}).wants(t, "They are added", "mara-lind")
}
