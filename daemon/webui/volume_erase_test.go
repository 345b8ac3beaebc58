package webui_test

import (
	"context"
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestAManagerErasesAVolumeAndReadsWhatIsLeft(t *testing.T) {
	var backups []api.Backup
	s := newStage(t, controltest.Options{ClusterID: "here",
		Backups:       func(context.Context, string) ([]api.Backup, error) { return append([]api.Backup{}, backups...), nil },
		ForgetBackups: func(context.Context, []string) error { backups = nil; return nil }})
	token, err := s.api.CreateToken(t.Context(), api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleManager})
	if err != nil {
		t.Fatal(err)
	}
	member, manager := s.visitor(s.token("studio")), s.visitor(token.Secret)
	volume := member.post("/volumes", url.Values{"name": {"course"}, "size": {"1"}})
	if volume.has("/erase") {
		t.Error("a member is offered the erasure")
	}
	member.get(volume.path+"/erase").refused(t, 403)
	manager.get(volume.path).wants(t, volume.path+"/erase")
	manager.get(volume.path+"/erase").wants(t, "Erase course?", "volume course (")

	backups = []api.Backup{{ID: "aaaaaaaa", Site: "here", Project: "studio", Volume: "study", VolumeID: "dv-gone", Time: time.Now().Add(time.Hour)}}
	erase := "/volumes/dv-gone/erase"
	manager.get("/backups").wants(t, erase)
	manager.post(erase, url.Values{"sure": {"course"}}).refused(t, 422, "backup aaaaaaaa", "type the name study")
	manager.post(erase, url.Values{"sure": {"study"}}).wants(t, "study is not wholly erased", "<h2>Gone</h2><ul><li>backup aaaaaaaa", "restic prune", "Erase the rest")
}
