package control_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestOnlyACloneOfASnapshotIsMountedForWriting(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		ctx, snapshot := t.Context(), api.SnapshotName("data", time.Now())
		s.ran("first")
		s.ana = managing(s.ana)
		for _, req := range []api.VolumeRequest{{Name: snapshot, From: "data"}, {Name: "clone", From: snapshot}} {
			req.Project = "studio"
			granted(s.Control.CreateVolume(ctx, teacher, req))(t)
			s.pass(time.Minute)
		}
		spec := controltest.Spec("lab", 1)
		for mount, want := range map[string]string{"/old": snapshot + ":/old:ro", api.HomeMount: "a clone of it"} {
			spec.Volumes = []api.VolumeMount{{Name: snapshot, Mount: mount}}
			_, err := s.Control.Reserve(ctx, s.ana, spec)
			refusedAs(t, err, api.CodeInvalid, want)
		}
		spec.Volumes = []api.VolumeMount{{Name: "clone", Mount: "/work"}}
		lab := granted(s.Control.Reserve(ctx, s.ana, spec))(t)
		s.pass(5 * time.Minute)
		add := api.Change{AddVolumes: []api.VolumeMount{{Name: snapshot, Mount: "/old"}}}
		_, err := s.Control.Change(ctx, s.ana, lab.ID, add, "")
		refusedAs(t, err, api.CodeInvalid, "snapshots are read-only")
		add.AddVolumes[0].ReadOnly = true
		granted(s.Control.Change(ctx, s.ana, lab.ID, add, ""))(t)
		s.pass(time.Minute)
		if kept, clone := s.volume(snapshot), s.volume("clone"); !kept.IsSnapshot() || clone.IsSnapshot() {
			t.Errorf("the snapshot is of %q, and the clone of %q", kept.SnapshotOf(), clone.SnapshotOf())
		}
	})
}
