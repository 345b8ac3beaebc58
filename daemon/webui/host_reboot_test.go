package webui_test

import (
	"net/url"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestPendingMicrocodeAsksForAReboot(t *testing.T) {
	s := newStage(t, controltest.Options{})
	register := func(host int, edit func(*model.Boot)) {
		h, _ := s.FSM.View().Host(controltest.HostID(host))
		edit(&h.Boot)
		s.Apply(fsm.HostRegister{Host: h})
	}
	register(1, func(b *model.Boot) { b.PendingMicrocode = "0xa101158" })
	v := s.visitor(s.Operator)
	v.get("/hosts").wants(t, "the installed microcode is not the running one on 1 host", `href="/reboots"`)
	v.get("/reboots").wants(t, `value="h1" checked`, "microcode 0xa101158 needs a reboot")
	register(0, func(b *model.Boot) { b.PendingKernel = "6.13.1-amd64" })
	v.get("/hosts").wants(t, "the installed kernel or microcode is not the running one on 2 hosts")
}

func TestPendingKernelLeadsToAPreviewAndAPlanOfReboots(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.reserve(controltest.Spec("render", 2))
	s.Settle()
	h, _ := s.FSM.View().Host(controltest.HostID(0))
	h.Boot.PendingKernel = "6.13.1-amd64"
	s.Apply(fsm.HostRegister{Host: h})

	v := s.visitor(s.Operator)
	v.get("/hosts").wants(t, "the installed kernel is not the running one on 1 host", `href="/reboots"`)
	v.get("/reboots").wants(t, `value="h0" checked`, "6.13.1-amd64")
	v.get("/reboots?disks=move").wants(t, "some hosts")
	form := url.Values{"host": {"h0"}, "disks": {"pause"}}
	v.get("/reboots?"+form.Encode()).wants(t, "What would happen", "between two slots", "vcnctl host reboot h0 --disks pause")
	v.post("/reboots", form).wants(t, "The latest plan", "Cancel the rest")
	v.post("/reboots/cancel", url.Values{}).wants(t, "called off", "Plan reboots")
	if page := s.visitor(s.token("studio")).get("/reboots"); page.status != 403 {
		t.Errorf("a project sees the reboots: %d", page.status)
	}
}
