package world

import (
	"context"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
)

func TestCopiesOutliveTheirScheduleAndTheirClusterUntilTheyExpire(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.do("set the policy", func(ctx context.Context, c *control.Control) error {
			p := c.Policy()
			p.Snapshots, p.Backups = api.Schedule{Every: "6h", Keep: 4}, api.Schedule{Every: "6h", Keep: 4}
			return c.SetPolicy(ctx, operator(), p)
		})
		s.startCluster(mailedLab("lab"))
		homes, cluster := s.homes(), s.cluster().ID
		want := func(snapshots, backups int) {
			all, _ := s.repository.List(context.Background(), "")
			n := len(s.log.view.ScheduledSnapshots(&model.DataVolume{ID: homes}))
			s.require(n == snapshots && len(all) == backups, "%d snapshots and %d backups, want %d and %d", n, len(all), snapshots, backups)
		}
		s.run(20 * time.Hour)
		want(3, 3)

		s.custody.endSchedule(series{homes, model.TransferSnapshot})
		s.custody.endSchedule(series{homes, model.TransferBackup})
		s.do("end the schedules", func(ctx context.Context, c *control.Control) error {
			never := &api.VolumeSchedule{Every: api.ScheduleNever}
			return c.ChangeVolume(ctx, somebody(), homes, api.VolumeChange{Snapshots: never, Backups: never})
		})
		s.run(12 * time.Hour)
		want(2, 2)

		s.custody.allow(cluster, true)
		s.do("purge", func(ctx context.Context, c *control.Control) error {
			_, err := c.ReleaseAndPurge(ctx, somebody(), cluster)
			return err
		})
		s.run(time.Hour)
		want(2, 2)
		s.run(29 * oneDay)
		want(0, 1)
		s.run(oneDay + time.Hour)
		want(0, 0)
		s.run(time.Hour)
		s.require(len(s.log.view.GoneVolumes()) == 0, "the state still has %+v", s.log.view.GoneVolumes())
	})
}
