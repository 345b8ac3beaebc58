package world

import (
	"context"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// stranded is a cluster with a node whose disk is on a store without its homes.
type stranded struct {
	*scenario
	first model.Node // the node as it was at first
	store *host
}

func strandWorker(s *scenario, disks string) stranded {
	spec := mailedLab("lab")
	spec.Workers[0].Count, spec.Workers[0].Disks = 4, disks
	s.sendMails()
	s.startCluster(spec)
	nodes := s.cluster().Nodes
	i := slices.IndexFunc(nodes, func(n model.Node) bool { return n.Location() != nodes[0].Location() })
	s.require(i > 0, "all disks are on one store")
	return stranded{s, nodes[i], s.storeOf(nodes[i].Volume)}
}

func (s stranded) now() model.Node {
	nodes := s.cluster().Nodes
	return nodes[slices.IndexFunc(nodes, func(n model.Node) bool { return n.Name == s.first.Name })]
}

func (s stranded) isBack() bool {
	s.require(s.countHeardGuests(s.first.Name) <= 1, "%s runs twice", s.first.Name)
	n := s.now()
	return n.State == model.NodeReady && n.Volume != s.first.Volume
}

func (s stranded) wantDiskKeptFor(d time.Duration) {
	s.run(d)
	s.require(s.now().Volume == s.first.Volume, "%s has lost its disk within %s", s.first.Name, d)
}

func (s stranded) storeHasOldDisk() bool {
	return slices.Contains(s.store.machine.Inventory().Volumes, s.first.Volume)
}

func (s stranded) reinstall() {
	s.do("reinstall", func(ctx context.Context, c *control.Control) error {
		_, err := c.Reinstall(ctx, somebody(), s.id, api.ReinstallRequest{Nodes: []string{s.first.Name}})
		return err
	})
}

func TestWorkerOfALostStoreGetsANewDiskAfterTenMinutes(t *testing.T) {
	playScenario(t, func(site *scenario) {
		s := strandWorker(site, "")
		powerOn := s.inflict("power", s.store)
		s.wantDiskKeptFor(9 * time.Minute)
		s.require(s.within(5*time.Minute, s.isBack), "the worker is %+v", s.now())
		s.wantMails(1, "because the store "+s.store.describe().Name+" does not answer")
		s.wantFilesKept(s.homes())
		powerOn()
		s.wantSoon("the removal of the old disk", func() bool { return !s.storeHasOldDisk() })
	})
}

func TestAbandonedDiskIsKeptForThreeDaysAfterItsStoreIsBack(t *testing.T) {
	playScenario(t, func(site *scenario) {
		site.keepDeletedData()
		s := strandWorker(site, "")
		powerOn := s.inflict("power", s.store)
		s.require(s.within(15*time.Minute, s.isBack), "the worker is %+v", s.now())
		s.run(4 * oneDay)
		powerOn()
		s.run(3*oneDay - time.Hour)
		s.require(s.storeHasOldDisk(), "the old disk is gone early")
		s.run(2 * time.Hour)
		s.require(!s.storeHasOldDisk(), "the old disk is still there")
	})
}

func TestOldDiskOfAFrontendIsMountedWithItsFiles(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.keepDeletedData()
		s.startCluster(mailedLab("lab"))
		old := s.node().Volume
		s.do("reinstall", func(ctx context.Context, c *control.Control) error {
			_, err := c.Reinstall(ctx, somebody(), s.id, api.ReinstallRequest{Nodes: []string{api.FrontendName}})
			return err
		})
		s.awaitNewDisk(old)
		records := s.storeOf(old).machine.Records(old)
		s.do("undelete", func(ctx context.Context, c *control.Control) error {
			return c.UndeleteVolume(ctx, somebody(), old, api.VolumeUndelete{})
		})
		s.do("mount", func(ctx context.Context, c *control.Control) error {
			_, err := c.Change(ctx, somebody(), s.id, api.Change{AddVolumes: []api.VolumeMount{{Name: "lab-frontend", Mount: "/old"}}}, "")
			return err
		})
		s.wantSoon("the mount", func() bool { return s.volume(old).Reservation == s.id && len(s.cluster().Plugs) == 0 })
		s.wantClusterRunning()
		s.require(records > 0 && s.storeOf(old).machine.Records(old) >= records, "the disk had %d records, and has lost some", records)
	})
}

func TestClusterEndsOnceTheStoreOfAnAbandonedDiskIsForgotten(t *testing.T) {
	playScenario(t, func(site *scenario) {
		s := strandWorker(site, "")
		s.inflict("power", s.store)
		s.require(s.within(15*time.Minute, s.isBack), "the worker is %+v", s.now())
		s.custody.allow(s.homes(), false)
		s.do("release", func(ctx context.Context, c *control.Control) error {
			_, err := c.Release(ctx, somebody(), s.id)
			return err
		})
		s.run(10 * time.Minute)
		s.do("forget", func(ctx context.Context, c *control.Control) error {
			_, err := c.Forget(ctx, somebody(), s.store.id, api.ForgetRequest{Reason: "burnt"})
			return err
		})
		s.wantSoon("the end of the cluster", func() bool { return s.cluster().State == api.StateEnded })
	})
}

func TestWorkerWaitsForItsLostStore(t *testing.T) {
	for name, c := range map[string]struct {
		disks string
		lose  func(stranded) (end func())
	}{
		"its disks are kept":        {api.DisksKept, func(s stranded) func() { return s.inflict("power", s.store) }},
		"the store still serves it": {"", func(s stranded) func() { return s.inflict("crash", s.store) }},
		"the homes are away too": {"", func(s stranded) func() {
			s.moveVolume(s.homes())
			return s.inflict("power", s.store)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(site *scenario) {
				s := strandWorker(site, c.disks)
				end := c.lose(s)
				s.wantDiskKeptFor(time.Hour)
				end()
				s.wantClusterRunning()
			})
		})
	}
}

func TestReinstallGivesAWorkerOfALostStoreADiskElsewhere(t *testing.T) {
	playScenario(t, func(site *scenario) {
		s := strandWorker(site, api.DisksKept)
		s.inflict("power", s.store)
		s.run(2 * time.Minute)
		s.reinstall()
		s.wantSoon("the worker with a new disk", s.isBack)
	})
}

func TestReinstallBringsAFrontendBackWhoseStoreIsLost(t *testing.T) {
	playScenario(t, func(site *scenario) {
		spec := mailedLab("lab")
		spec.AtEnd = &api.AtEnd{KeepHomes: "kept"}
		site.sendMails()
		site.startCluster(spec)
		site.moveVolume(site.homes())
		for _, name := range []string{"second", "third", "fourth"} { // so that both stores have the image of frontends
			site.do("reserve", func(ctx context.Context, c *control.Control) error {
				other := labWith()
				other.Name = name
				_, err := c.Reserve(ctx, somebody(), other)
				return err
			})
		}
		site.run(10 * time.Minute)
		s := stranded{site, site.cluster().Nodes[0], site.storeOf(site.node().Volume)}
		powerOn := s.inflict("power", s.store)
		s.wantDiskKeptFor(time.Hour)
		s.powerNode(api.PowerRequest{Action: api.PowerStop, Nodes: []string{api.FrontendName}, Now: true})
		s.reinstall()
		s.wantSoon("the frontend with a new disk", s.isBack)
		s.wantMails(1, "The state of its services is lost")
		s.wantClusterRunning()
		powerOn()
		s.wantSoon("the removal of the old disk", func() bool { return !s.storeHasOldDisk() })
	})
}

func TestWorkerThatMayStillRunOnItsLostHostIsNotStartedAgain(t *testing.T) {
	all := []api.Class{api.ClassCompute, api.ClassStorage}
	playScenarioOn(t, fsm.FormatReads, [][]api.Class{{api.ClassGateway}, all, all}, func(site *scenario) {
		spec := mailedLab("lab")
		spec.Workers[0].Count = 8
		site.startCluster(spec)
		nodes := site.cluster().Nodes
		i := slices.IndexFunc(nodes, func(n model.Node) bool { return n.Location().On(n.Host) && n.Location() != nodes[0].Location() })
		site.require(i > 0, "no worker has its disk on its own host: %+v", nodes)
		s := stranded{site, nodes[i], site.host(nodes[i].Host)}
		reconnect := s.inflict("cut", s.store)
		s.wantDiskKeptFor(time.Hour)
		s.reinstall()
		s.require(!s.within(time.Hour, s.isBack), "it was started beside the old one")
		s.require(s.now().Stays == "the old node may still run there: it gets its new disk when that host is back, or is forgotten", "its owner reads %q", s.now().Message)
		reconnect()
		s.wantSoon("the worker with a new disk", s.isBack)
	})
}

func TestSiteKeepsCopiesOfHomesForDaysWithoutAMail(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		s.do("set the policy", func(ctx context.Context, c *control.Control) error {
			p := c.Policy()
			p.Snapshots, p.Backups = api.Schedule{Every: "1d", Keep: 2}, api.Schedule{Every: "1d", Keep: 2}
			return c.SetPolicy(ctx, operator(), p)
		})
		s.startCluster(mailedLab("lab"))
		s.custody.schedule(series{s.homes(), model.TransferSnapshot}, 2)
		s.custody.schedule(series{s.homes(), model.TransferBackup}, 2)
		mails := len(s.mailsWith(""))
		s.run(3*oneDay + 6*time.Hour)
		homes, _ := s.log.view.DataVolume(s.homes())
		s.require(len(s.log.view.ScheduledSnapshots(&homes)) == 2 && time.Since(homes.Saved) < oneDay, "the homes are %+v", homes)
		s.wantMails(mails, "")
		s.wantClusterRunning()
	})
}
