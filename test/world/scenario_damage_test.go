package world

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
	"vcn/internal/vitals"
)

// transferOf returns the latest transfer of a data volume.
func (s *scenario) transferOf(volume string) model.Transfer {
	d, _ := s.log.view.DataVolume(volume)
	x, _ := s.log.view.TransferOf(&d)
	return x
}

func TestNoBackupCountsThatNeedsKnownDamage(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		volume := s.createVolume(thesis)
		s.startCluster(labWith(thesis.Name))
		backUp := func(ctx context.Context, c *control.Control) error { return c.BackUpVolume(ctx, somebody(), volume) }
		check := func(ctx context.Context, c *control.Control) error {
			return c.CheckRepository(ctx, somebody(), api.BackupCheckRequest{})
		}
		savedAs := func() string { d, _ := s.log.view.DataVolume(volume); return d.SavedAs }
		s.do("back up", backUp)
		s.waitFor("the backup", func() bool { return savedAs() != "" })
		hit := savedAs()

		s.repository.Damage(thesis.Name)
		s.do("check", check)
		s.waitFor("that the backup counts no more", func() bool { return savedAs() == "" })
		s.custody.spoiled[volume] = time.Now()
		s.do("back up again", backUp)
		s.run(time.Minute)
		s.require(strings.Contains(s.transferOf(volume).Failed, "the new backup needs damaged data") && savedAs() == "", "the backup is %+v", s.transferOf(volume))

		s.wantFinding(api.FindingBackup, "the repository of backups is damaged")
		s.wantMails(1, "Backups of these volumes need the damaged data")

		var restored model.DataVolume
		s.do("restore", func(ctx context.Context, c *control.Control) (err error) {
			restored, err = c.CreateVolume(ctx, somebody(), api.VolumeRequest{Name: "again", Project: s.transferOf(volume).Project, Backup: hit})
			return err
		})
		s.custody.spoiled[restored.ID] = time.Now()
		s.run(time.Minute)
		s.require(strings.Contains(s.transferOf(restored.ID).Failed, "needs damaged data"), "after a minute the restore is %+v", s.transferOf(restored.ID))

		s.repository.Damage("")
		s.do("check again", check)
		s.run(time.Minute)
		s.do("back up after the repair", backUp)
		s.waitFor("a sound backup", func() bool { return savedAs() != "" })
	})
}

func TestNodesOfADamagedImageAreNamedUntilTheyHaveNewDisks(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		s.startCluster(mailedLab("lab"))
		disk, _ := s.log.view.Volume(s.node().Volume)
		store := s.host(disk.Host)
		for _, h := range s.hosts { // no peer has it, so it must be built again
			s.must("set the image aside", h.machine.Images().Remove(context.Background(), disk.ImageDigest))
		}
		store.damagedImages = []vitals.DamagedImage{{Recipe: disk.Recipe, Digest: disk.ImageDigest, File: "root.img", Found: time.Now().UTC()}}
		s.run(5 * time.Minute)
		s.wantFinding(api.FindingImage, "have disks from an image that it has found damaged")
		s.wantMails(1, "come from an image that host")

		s.do("reinstall", func(ctx context.Context, c *control.Control) error {
			_, err := c.Reinstall(ctx, somebody(), disk.Reservation, api.ReinstallRequest{Nodes: []string{disk.Node}})
			return err
		})
		s.waitFor("a new disk", func() bool { return s.node().Volume != disk.ID && s.node().State == model.NodeReady })
		found, _ := s.findings()
		for _, f := range found {
			s.require(!slices.Contains(f.Things, disk.Node), "the doctor still finds %+v", f)
		}
	})
}
