package control_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestSchedulesMakeCopiesAndKeepTheirNumber(t *testing.T) {
	withData(t, "3d", func(t *testing.T, r *dataSite) {
		d := createVolume(t, r.Rig, "course", api.GiB, "")
		id, _ := r.lab(mounting(api.VolumeMount{Name: "course", Mount: "/home"}))
		r.release(id)
		hourly := &api.VolumeSchedule{Every: "1h", Keep: 2}
		if err := r.Control.ChangeVolume(t.Context(), studio, d.ID, api.VolumeChange{Snapshots: hourly, Backups: hourly}); err != nil {
			t.Fatal(err)
		}
		r.pass(3*60 + 45) // no copy is under way at the end
		if len(r.backupsOf(d.ID)) != 2 || r.FSM.View().HasDeleted() {
			t.Errorf("want two backups and no deleted volume, got %+v and %+v", r.backupsOf(d.ID), r.FSM.View().DeletedVolumes(""))
		}
		all := r.FSM.View().DataVolumes("studio")
		if len(all) != 3 {
			t.Errorf("want the volume and two snapshots, got %+v", all)
		}
		for _, v := range all {
			if v.ID == d.ID && time.Since(v.Saved) > 75*time.Minute || v.ID != d.ID && time.Since(v.Created) > 135*time.Minute {
				t.Errorf("at %v there is %+v", time.Now(), v)
			}
		}
	})
}

func TestOnlyOperatorsSeeAndRestoreTheBackupsOfOthers(t *testing.T) {
	later := time.Now().Add(time.Hour)
	repository := func(context.Context, string) ([]api.Backup, error) {
		return []api.Backup{
			{ID: "aaaaaaaa", Project: "studio", Site: "cluster-1", Time: later, Size: api.GiB},
			{ID: "bbbbbbbb", Project: "forge", Site: "cluster-1", Time: later, Size: api.GiB},
			{ID: "cccccccc", Project: "studio", Site: "another", Time: later, Size: api.GiB},
		}, nil
	}
	r := controltest.New(t, controltest.Options{Backups: repository})
	member := studio
	member.Action = caller.Read
	if seen, err := r.Control.Backups(t.Context(), member, ""); err != nil || len(seen) != 1 || seen[0].ID != "aaaaaaaa" {
		t.Errorf("a member sees %+v, %v", seen, err)
	}
	for _, id := range []string{"bbbbbbbb", "cccccccc"} {
		req := api.VolumeRequest{Name: id, Project: "studio", Backup: id}
		_, err := r.Control.CreateVolume(t.Context(), member, req)
		problem(t, err, api.CodeInvalid)
		if _, err := r.Control.CreateVolume(t.Context(), caller.Caller{Token: "op", Grants: operators}, req); err != nil {
			t.Errorf("an operator restores %s: %v", id, err)
		}
	}
}

func TestOfferOfFewerWorkersKeepsTheClassOfStorage(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		equip(r, 3, func(h *model.Host) {
			h.Classes, h.StorageClass, h.Storage, h.StorageBytes = []api.Class{api.ClassStorage}, "fast", h.ID, int64(100*api.GiB)
		})
		spec := gpuSpec("lab", 5, "a100=1", at(time.Hour, "4h"))
		spec.Storage = "fast"
		list := offers(t, r, api.OfferRequest{Spec: spec, WorkersMin: 1, Hold: "5m"})
		if len(list.Items) == 0 || list.Items[0].Workers != 4 {
			t.Fatalf("want an offer of four workers, got %+v", list)
		}
		res, err := r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, list.Items[0].ID, "")
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range res.Nodes {
			if !n.Location().On(controltest.HostID(3)) {
				t.Errorf("the disk of %s is on %s, which is not fast", n.Name, n.Location().Server())
			}
		}
	})
}

func TestScheduleLeavesASnapshotThatItsOwnerKeeps(t *testing.T) {
	for _, keep := range []api.VolumeChange{{For: new("30d")}, {Expires: new(api.ExpiresNever)}} {
		lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
			pass := func(minutes int) {
				for range minutes {
					time.Sleep(time.Minute)
					synctest.Wait()
					r.Settle()
				}
			}
			d := createVolume(t, r, "course", api.GiB, "")
			if err := r.Control.ChangeVolume(t.Context(), studio, d.ID, api.VolumeChange{Snapshots: &api.VolumeSchedule{Every: "1h", Keep: 1}}); err != nil {
				t.Fatal(err)
			}
			pass(30)
			first := r.FSM.View().ScheduledSnapshots(&d)[0]
			if err := r.Control.ChangeVolume(t.Context(), studio, first.ID, keep); err != nil {
				t.Fatal(err)
			}
			pass(150)
			v := r.FSM.View()
			if _, ok := v.DataVolumeByName("studio", first.Name); !ok || len(v.ScheduledSnapshots(&d)) != 1 {
				t.Errorf("want %s and one snapshot of the schedule, got %+v", first.Name, v.DataVolumes("studio"))
			}
		})
	}
}
