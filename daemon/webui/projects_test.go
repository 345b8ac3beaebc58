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
	v.post("/projects/physics/resume", nil).wants(t, "Suspend project")
	if page := v.post("/projects/physics/remove", url.Values{"sure": {"physic"}}); page.status != 422 {
		t.Errorf("a wrong name removes the project: %d", page.status)
	}
	v.post("/projects/physics/remove", url.Values{"sure": {"physics"}}).wants(t, "There is no project to show")
}

func TestOnlyTheOperatorClosesAProject(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.post("/projects", url.Values{"name": {"physics"}})
	const access, open = "/projects/physics/access", "reach=all&reachfrom=all&shares="
	form := func(reach, shares string) url.Values {
		return url.Values{"shown": {open}, "reach": {reach}, "reachfrom": {"all"}, "shares": {shares}}
	}
	if page := v.post(access, form("licences", "")); page.status != 422 || !page.has(`value="licences"`) || !page.has("IPv4") {
		t.Errorf("a wrong rule gives %d, and must stay in its field:\n%s", page.status, page.text)
	}
	const closed = "<dd>192.0.2.7:27000/tcp, 192.0.2.8</dd>"
	v.post(access, form("192.0.2.7:27000, 192.0.2.8", "")).wants(t, closed)
	v.post(access, form("all", "genomes")).wants(t, closed, "no host offers the share genomes") // from a page that was open before
	v.post("/projects/physics/limits", url.Values{"cores": {"8"}}).wants(t, closed, "<dd>genomes</dd>")
	if page := s.visitor(s.token("physics")).post(access, url.Values{"reach": {"all"}, "reachfrom": {"all"}}); page.status != 403 {
		t.Errorf("a member opens the project: %d", page.status)
	}
}

func TestOnlyTheOperatorSetsAWeight(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.post("/projects", url.Values{"name": {"physics"}}).wants(t, "Its weight is 1.")
	const path = "/projects/physics/weight"
	v.post(path, url.Values{"weight": {"3"}}).wants(t, "Its weight is 3.")
	for _, typed := range []string{"0", "half", "10001"} {
		if page := v.post(path, url.Values{"weight": {typed}}); page.status != 422 || !page.has("1 to 10000") {
			t.Errorf("the weight %s gives %d:\n%s", typed, page.status, page.text)
		}
	}
	v.post("/projects/physics/limits", url.Values{"cores": {"8"}}).wants(t, "Its weight is 3.")
	if page := s.visitor(s.token("physics")).post(path, url.Values{"weight": {"9"}}); page.status != 403 {
		t.Errorf("a member sets the weight: %d", page.status)
	}
}
