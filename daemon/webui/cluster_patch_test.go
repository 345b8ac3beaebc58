package webui_test

import (
	"net/url"
	"testing"
	"time"

	"vcn/daemon/control/controltest"
)

func TestOwnerSeesAndMovesTheRestartForUpdates(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("lab", 1))
	s.Settle()
	at := s.AnnounceRestart(c.ID, "htop")
	v := s.visitor(s.token("studio"))
	v.get(page(c)).wants(t, "it restarts frontend with a new disk", "package htop", "Move the restart", "vcnctl patch lab --at now")
	late := at.Add(30 * 24 * time.Hour).UTC().Format("2006-01-02T15:04")
	v.post(page(c)+"/patch", url.Values{"at": {late}}).wants(t, "now, or a time up to", late)
	v.post(page(c)+"/patch", url.Values{"at": {late}, "now": {"yes"}}).wants(t, "The restart has its new time.")
	if r, _ := s.FSM.View().Reservation(c.ID); time.Until(r.Patching.Restart.At) > time.Minute {
		t.Errorf("the restart is at %s", r.Patching.Restart.At)
	}
}
