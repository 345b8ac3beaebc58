package webui_test

import (
	"net/url"
	"testing"

	"vcn/daemon/control/controltest"
)

func TestOperatorCreatesLimitsSuspendsAndRemovesAProject(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.post("/project-default", url.Values{"cores": {"17"}, "memory": {""}}).wants(t, `value="17"`)
	v.post("/projects", url.Values{"name": {"physics"}}).wants(t, "<dd>17</dd>", "vcnctl project show physics")
	const limits = "/projects/physics/limits"
	if page := v.post(limits, url.Values{"cores": {"many"}}); page.status != 422 || !page.has(`value="many"`) || !page.has("a whole number") {
		t.Errorf("a wrong number gives %d, and must stay in its field:\n%s", page.status, page.text)
	}
	v.post(limits, url.Values{"cores": {""}, "memory": {"256GiB"}, "description": {"<b>grant</b>"}}).wants(t, "<dd>unlimited</dd><dt>Memory</dt><dd>256 GiB</dd>", "&lt;b&gt;grant")
	v.post(limits, url.Values{"period": {"exams"}, "from": {"2041-03-01"}, "until": {"2041-04-01"}, "cores": {"256"}, "memory": {""}}).wants(t, "256 cores", "<dd>256 GiB</dd>")
	if page := v.post(limits, url.Values{"remove-period": {"exams"}}); page.has("256 cores") || !page.has("<dd>256 GiB</dd>") {
		t.Errorf("the period must go, and the rest stay:\n%s", page.text)
	}

	member := s.visitor(s.token("physics"))
	v.post("/projects/physics/suspend", url.Values{"reason": {"unpaid"}})
	if page := member.get("/projects/physics"); !page.has("unpaid") || page.has("Change the project") {
		t.Errorf("a member must see the reason, and no forms:\n%s", page.text)
	}
	if page := member.post("/projects/physics/resume", nil); page.status != 403 {
		t.Errorf("a member ends the suspension: %d", page.status)
	}
	v.post("/projects/physics/resume", nil).wants(t, "Suspend it")
	if page := v.post("/projects/physics/remove", url.Values{"sure": {"physic"}}); page.status != 422 {
		t.Errorf("a wrong name removes the project: %d", page.status)
	}
	v.post("/projects/physics/remove", url.Values{"sure": {"physics"}}).wants(t, "There is no project to show")
}
