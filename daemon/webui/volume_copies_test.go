package webui_test

import (
	"context"
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestAVolumeIsSavedMovedAndRestoredOnItsPages(t *testing.T) {
	s := newStage(t, controltest.Options{Backups: func(context.Context, string) ([]api.Backup, error) {
		return []api.Backup{{ID: "4f2a91c7", Project: "studio", Volume: "course", Site: "cluster-1", Time: time.Now().Add(time.Hour), Size: api.GiB}}, nil
	}})
	v := s.visitor(s.token("studio"))
	path := v.post("/volumes", url.Values{"name": {"course"}, "size": {"1"}}).path
	s.Settle()
	v.post(path+"/schedule", url.Values{"backups": {"1m"}, "backups-keep": {"3"}}).refused(t, 422, "15m to 1y")
	v.post(path+"/schedule", url.Values{"backups": {"2d"}, "backups-keep": {"3"}}).wants(t, `value="2d"`)
	v.post(path+"/backup", nil).wants(t, path+"/cancel")
	s.Settle()
	v.post(path+"/snapshot", nil).wants(t, "<h1>course-")
	s.Settle()

	d, _ := s.FSM.View().DataVolumeByName("studio", "course")
	if d.Saved.IsZero() {
		t.Errorf("it has no backup: %+v", d)
	}
	to := url.Values{"to": {controltest.HostID(1)}}
	if d.Host == to.Get("to") {
		to.Set("to", controltest.HostID(2))
	}
	v.post(path+"/move", to).refused(t, 403)
	operator := s.visitor(s.Operator)
	operator.post(path+"/move", to).wants(t, "Move to")
	operator.post(path+"/cancel", nil).wants(t, "cancelled")

	v.post("/backups/check", nil).refused(t, 403)
	operator.get("/backups").wants(t, "No part was read yet", "Check all now")
	operator.post("/backups/check", url.Values{"all": {"yes"}}).wants(t, "has not ended yet")
	v.get("/backups?volume=course").wants(t, "4f2a91c7")
	v.post("/backups", url.Values{"name": {"again"}, "project": {"studio"}, "backup": {"4f2a91c7"}}).wants(t, "<h1>again</h1>")
}
