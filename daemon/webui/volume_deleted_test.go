package webui_test

import (
	"context"
	"net/url"
	"path"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestReleasedHomesAreTakenBackUntilTheyArePurged(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.KeepDeleted("2d")
	lab, other := s.reserve(controltest.Spec("lab", 1)), s.reserve(controltest.Spec("other", 1))
	s.Settle()
	v := s.visitor(s.token("studio"))
	v.get(page(lab)+"/sure?do=release").wants(t, "Only the homes can be taken back on the page Volumes for 2 days", `name="purge"`)
	v.post(page(lab)+"/sure", url.Values{"do": {"release"}})
	v.post(page(other)+"/sure", url.Values{"do": {"release"}, "purge": {"yes"}})
	s.Settle()
	list, err := s.api.DeletedVolumes(t.Context(), "")
	if err != nil || len(list) != 1 {
		t.Fatalf("the deleted volumes are %+v: %v", list, err)
	}
	deleted := "/deleted-volumes/" + list[0].ID
	v.get(page(lab)).wants(t, "Undelete the homes")
	s.visitor(s.Operator).get("/projects/studio").wants(t, "are purged, and cannot be taken back: lab.homes")
	v.get("/volumes").wants(t, deleted+"/undelete", `value="lab-homes"`)
	s.visitor(s.token("forge")).post(deleted+"/undelete", nil).refused(t, 404)
	back := v.post(deleted+"/undelete", url.Values{"as": {"thesis"}})
	back.wants(t, "<h1>thesis</h1>", "for 2 days")
	v.post(back.path+"/delete", url.Values{"sure": {"thesis"}}).wants(t, deleted+"/purge")
	if v.post(deleted+"/purge", nil).has(deleted) {
		t.Error("a purged volume is still offered")
	}
}

func TestAnOperatorAdoptsAndDiscardsUnknownVolumes(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.Recover()
	s.Apply(fsm.HostReport{Host: controltest.HostID(1), Applied: s.FSM.View().Index(), Objects: []model.Object{
		{Kind: model.KindVolume, ID: "dv-a", State: model.ObjKept, SizeBytes: 1 << 30, Label: model.DiskLabel{Project: "studio", Name: "input"}},
		{Kind: model.KindVolume, ID: "dv-b", State: model.ObjKept, SizeBytes: 1 << 30}}})
	full, _ := s.FSM.View().HostByName("h2")
	full.Room = full.Room.Measured(1<<40, 20<<20)
	s.Apply(fsm.HostRegister{Host: full})
	v := s.visitor(s.Operator)
	v.get("/volumes").wants(t, "/unknown-volumes/h1/dv-a/adopt", "No name", ">full<", "20 MiB")
	s.visitor(s.token("studio")).post("/unknown-volumes/h1/dv-b/discard", nil).refused(t, 403)
	v.post("/unknown-volumes/h1/dv-a/adopt", url.Values{"as": {"input"}, "into": {"studio"}}).wants(t, "<h1>input</h1>")
	v.post("/unknown-volumes/h1/dv-b/discard", nil)
	if got := s.FSM.View().AssignmentFor(controltest.HostID(1)).Discard; len(got) != 1 || got[0] != "dv-b" {
		t.Errorf("the host discards %q", got)
	}
}

func TestASnapshotIsMountedReadOnlyAndRestoredInPlace(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	volume := v.post("/volumes", url.Values{"name": {"course"}, "size": {"1"}}).path
	spec := controltest.Spec("lab", 1)
	spec.Volumes, spec.HomeSnapshots = []api.VolumeMount{{Name: "course", Mount: "/data"}}, &api.Schedule{Every: "6h"}
	c := s.reserve(spec)
	s.Settle()
	before := api.SnapshotName("course", time.Now())
	v.post(volume+"/copy", url.Values{"name": {before}}).wants(t, "<dt>Snapshot of</dt>", ">course</a>")
	s.Settle()
	v.post("/reserve/answer", url.Values{"name": {"next"}, "workers": {"1"}, "for": {"1h"}, "volumes": {before + ":/data"}}).wants(t, before+":/data:ro")
	v.post(page(c)+"/volumes", url.Values{"add": {before}, "mount": {"/mnt/old"}, "mode": {"rw"}}).refused(t, 422, before+":/mnt/old:ro")
	v.post(page(c)+"/volumes", url.Values{"add": {before}, "mount": {"/mnt/old"}}).wants(t, before+" at /mnt/old (read-only)", "every 6h; 7 stay")
	source := url.Values{"source": {before}}
	v.post(volume+"/restore", source).refused(t, 409, "snapshot "+before, "Park or release lab first")
	v.post(page(c)+"/sure", url.Values{"do": {"release"}})
	s.Settle()
	v.post(volume+"/restore", source).wants(t, `/cancel"><button class="quiet">Cancel `)
	s.Settle()
	d, _ := s.FSM.View().DataVolumeByName("studio", "course")
	if v.get(volume).wants(t, "/volumes/"+d.ID+"/restore"); d.ID == path.Base(volume) {
		t.Error("the volume was not restored")
	}
}

func TestAScheduleSaysHowManyOfItsOwnBackupsGo(t *testing.T) {
	var s *stage
	s = newStage(t, controltest.Options{Backups: func(context.Context, string) (all []api.Backup, _ error) {
		meta, _ := s.FSM.View().Meta()
		d, _ := s.FSM.View().DataVolumeByName("studio", "course")
		for i, id := range []string{"dv-earlier", d.ID, d.ID, d.ID} {
			all = append(all, api.Backup{ID: strings.Repeat("abcd"[i:i+1], 64), Project: "studio", Volume: "course", VolumeID: id, Site: meta.ClusterID, Time: time.Now(), Scheduled: true,
				KeptUntil: new(time.Now().AddDate(0, 0, 2*i-3))})
		}
		return all, nil
	}})
	v := s.visitor(s.token("studio"))
	volume := v.post("/volumes", url.Values{"name": {"course"}, "size": {"1"}}).path
	v.get("/backups").wants(t, "Of an earlier volume of this name, dv-earlier", "Restore course in place", "Not before")
	v.get(volume+"/restore").wants(t, "backup aaaaaaaa of an earlier volume", "backup bbbbbbbb<")
	v.post(volume+"/schedule", url.Values{"backups": {"1d"}, "backups-keep": {"30"}})
	v.post(volume+"/schedule", url.Values{"backups": {"12h"}}).wants(t, "Every 12h; 30 stay")
	v.post(volume+"/schedule", url.Values{"backups-keep": {"1"}}).refused(t, 409, "deletes 1 of the backups of course now. Other surplus backups go when their retention ends", "30 stay")
	v.post(volume+"/schedule", url.Values{"backups-keep": {"1"}, "backups-fewer": {"yes"}}).wants(t, "Every 12h; 1 stay")
}
