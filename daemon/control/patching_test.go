package control_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func oneLab(workers int) []api.Spec { return []api.Spec{yearLong("lab", workers)} }

func TestChecksOfAnUnchangedMirrorLeaveNothing(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		index := s.FSM.View().Index()
		s.pass(5 * patchDay)
		v := s.FSM.View()
		if checked := v.Updates(s.node("lab/frontend")).Checked; time.Since(checked) > patchDay+5*time.Minute {
			t.Errorf("the last check was at %s", checked)
		}
		if images, events := v.Images(), v.Events(index, 10, ""); len(images) != 2 || len(events) > 0 {
			t.Errorf("there are %d images, and the events %+v", len(images), events)
		}
	})
}

func TestTwentyWorkersWithJobsOfThreeDaysMeetTheDeadline_NoRace(t *testing.T) {
	patched(t, oneLab(20), func(t *testing.T, s *patchSite) {
		s.policy(14 * realDay)
		s.jobLength = 3 * realDay
		s.publish("2", patchKernel, "openssh-server")
		before := len(s.mail.kinds())
		s.pass(14 * realDay)
		if got := s.mail.kinds()[before:]; !slices.Equal(got, []string{fsm.EventPatchAnnounced, "node.reinstalled"}) {
			t.Errorf("the mails are %v", got)
		}
		s.wantVersion("lab", patchKernel, "2")
		if s.leastWork < 10 || !s.cluster("lab").Patching.IsZero() {
			t.Errorf("at one time %d workers ran; lab has %+v", s.leastWork, s.cluster("lab").Patching)
		}
	})
}

func TestIdleWorkersGoFirstAndDailyUpdatesGather_Slow(t *testing.T) {
	patched(t, oneLab(4), func(t *testing.T, s *patchSite) {
		s.inPlace = true
		s.jobs["lab/compute-0"] = time.Now().Add(9 * patchDay)
		for day := range 12 {
			s.publish(strings.Repeat("2", day+1), "openssh-server")
			s.pass(patchDay)
		}
		busy, idle := s.renewals["lab/compute-0"], s.renewals["lab/compute-3"]
		if len(busy) != 1 || len(idle) != 1 || busy[0].Sub(idle[0]) < patchDay || s.leastWork < 3 {
			t.Errorf("new disks: %v, with at least %d workers", s.renewals, s.leastWork)
		}
		s.wantMails("announced", 0)
	})
}

func TestBusyExtraWorkersLeaveForUpdates(t *testing.T) {
	spec := yearLong("lab", 0)
	spec.Workers[0].UpTo = 4
	unpatched(t, []api.Spec{spec}, func(t *testing.T, s *patchSite) {
		s.policy(8 * time.Hour)
		s.jobLength = time.Hour
		s.pass(time.Hour)
		s.publish("2", patchKernel)
		s.pass(8 * time.Hour)
		if s.wantVersion("lab", patchKernel, "2"); len(s.cluster("lab").Nodes) != 5 {
			t.Errorf("lab has %d nodes", len(s.cluster("lab").Nodes))
		}
	})
}

func TestFrontendRestartsForAKernelAtTheAnnouncedQuietHour_Slow(t *testing.T) {
	spec := yearLong("lab", 1)
	spec.Workers = append(spec.Workers, api.WorkerGroup{Name: "login", Appliance: api.LoginAppliance, Count: 1})
	patched(t, []api.Spec{spec}, func(t *testing.T, s *patchSite) {
		s.policy(7 * realDay)
		published := time.Now()
		s.publish("2", patchKernel)
		s.add("lab/frontend", "htop")
		at := s.announced()
		if hour := at.In(plan.Zone("Asia/Tokyo")).Hour(); hour < 3 || hour > 4 || time.Until(at) < 42*time.Hour || at.Sub(published) > 6*realDay {
			t.Errorf("the restart is at %s", at)
		}
		s.wantMails("announced", 1, "frontend,login-0", "package htop", "--packages", "--keep-paths", "vcnctl patch lab --at")
		for _, e := range s.FSM.View().Events(0, 1000, s.ids["lab"]) {
			if strings.Contains(e.Message(), "htop") {
				t.Errorf("viewers read: %s", e.Message())
			}
		}
		notices := func() []model.NoticeWork {
			return s.FSM.View().AssignmentFor(s.node("lab/login-0").Host).Clusters[s.ids["lab"]].Notices
		}
		first := notices()
		s.pass(time.Until(at) - 30*time.Minute)
		if again := notices(); len(first) != 1 || len(again) != 1 || again[0].ID == first[0].ID {
			t.Errorf("users are told %+v, and then %+v", first, again)
		}
		s.wantRestartAt(at)
		if login := s.renewals["lab/login-0"]; len(login) != 1 || login[0].Before(at) || len(notices()) > 0 {
			t.Errorf("the login node got new disks at %v; users are told %+v", login, notices())
		}
		s.wantMails("announced", 1)
		s.wantMails("called_off", 0)
	})
}

func TestFrontendRestartsForUpdatesThatDoNotArriveInPlace_Slow(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.publish("2", "openssh-server")
		s.pass(14 * patchDay)
		s.wantVersion("lab", "openssh-server", "2")
		s.wantMails("announced", 1)
	})
}

func TestOwnerMovesTheRestartUpToTheDeadline_Slow(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		if err := s.move("now"); err == nil || !strings.Contains(err.Error(), "no restart") {
			t.Errorf("without an announcement: %v", err)
		}
		published := time.Now()
		s.publish("2", patchKernel)
		s.announced()
		last := s.cluster("lab").Patching.Restart.Latest
		for _, at := range []string{last.Add(time.Minute).Format(time.RFC3339), "", "tomorrow", published.Add(-time.Hour).Format(time.RFC3339)} {
			if err := s.move(at); err == nil || !strings.Contains(err.Error(), "now, or") {
				t.Errorf("to %q: %v", at, err)
			}
		}
		if err := s.move(last.In(plan.Zone("Asia/Tokyo")).Format("2006-01-02T15:04:05")); err != nil {
			t.Fatal(err)
		}
		s.wantMails("moved", 1, "by alice")
		if s.wantRestartAt(last); time.Since(published) > 14*patchDay {
			t.Errorf("it took %s", time.Since(published))
		}
	})
}

func TestOwnerRestartsAtOnceWhatWasNamed(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.add("lab/frontend", "htop")
		s.publish("2", patchKernel)
		s.announced()
		if err := s.move("now"); err != nil {
			t.Fatal(err)
		}
		s.wantRestartAt(time.Now().Truncate(time.Second))
	})
}

func TestWhatIsAddedAtTheLastMomentIsNamedWithNotice_Slow(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.publish("2", patchKernel)
		at := s.announced()
		disk := s.node("lab/frontend").Volume
		s.pass(time.Until(at) - time.Hour)
		s.mute[disk] = true // so only the question at the restart finds it
		s.add("lab/frontend", "htop")
		s.await("the question", 2*time.Hour, func() bool { return s.FSM.View().Additions(s.node("lab/frontend")).Pending })
		s.mute[disk] = false
		s.pass(10 * time.Minute)
		s.wantMails("announced", 2, "package htop", "not named in time")
		again := s.announced()
		if again.Sub(at) < patchNotice {
			t.Errorf("the restart moves from %s to %s", at, again)
		}
		s.wantRestartAt(again)
	})
}

func TestWorkersKeepTheirDisksUntilTheirAdditionsAreNamedWithNotice(t *testing.T) {
	patched(t, oneLab(3), func(t *testing.T, s *patchSite) {
		s.inPlace = true
		s.add("lab/compute-0", "htop")
		s.mute[s.node("lab/compute-1").Volume] = true
		s.publish("2", "openssh-server")
		s.pass(5 * patchDay)
		s.wantMails("drops", 1, "compute-0", "package htop")
		s.await("the second mail", 5*patchDay, func() bool { return len(s.mails("alice", "drops")) == 2 })
		s.wantMails("drops", 2, "cannot tell all that was added to compute-1")
		s.pass(patchNotice - time.Hour)
		if p := s.cluster("lab").Patching; len(s.renewals) != 2 || s.renewals["lab/compute-1"] != nil || len(p.Turns) > 0 {
			t.Errorf("new disks: %v; lab has %+v", s.renewals, p)
		}
		s.pass(2 * time.Hour)
		if len(s.renewals) != 3 {
			t.Errorf("new disks: %v", s.renewals)
		}
	})
}

func TestBadEditionStopsAtOneNodeOfAProject_Slow(t *testing.T) {
	patched(t, []api.Spec{yearLong("lab", 8), yearLong("other", 4)}, func(t *testing.T, s *patchSite) {
		s.badKernel = "2"
		s.publish("2", patchKernel)
		s.pass(13 * patchDay)
		if len(s.renewals) != 1 {
			t.Fatalf("new disks: %v", s.renewals)
		}
		for name := range s.ids {
			if drains := s.FSM.View().AssignmentFor(s.cluster(name).Nodes[0].Host).Clusters[s.ids[name]].Drain; len(drains) > 1 {
				t.Errorf("%s drains %v", name, drains)
			}
		}
		if got := s.mails("operators", "stopped"); len(got) != 1 {
			t.Errorf("the operator is told %q", got)
		}
		s.publish("3", patchKernel)
		s.pass(9 * patchDay)
		s.wantVersion("lab", patchKernel, "3")
		s.wantVersion("other", patchKernel, "3")
	})
}

// ofProject returns a cluster of another project, with packages of its own if any are given.
func ofProject(project, name string, packages ...string) api.Spec {
	spec := yearLong(name, 2)
	spec.Project, spec.Packages = project, packages
	return spec
}

func TestOneProjectsBrokenClustersHoldUpNoOtherProject_Slow(t *testing.T) {
	specs := []api.Spec{ofProject("rival", "same"), ofProject("rival", "own", "htop"), ofProject("rival", "third", "tmux"), yearLong("lab", 2)}
	patched(t, specs, func(t *testing.T, s *patchSite) {
		s.inPlace = true
		s.broken = func(r *model.Reservation, n *model.Node) bool {
			return r.Project == "rival" && s.version(n, "openssh-server") == "2"
		}
		for _, n := range s.cluster("lab").Nodes[1:] { // so the others go first
			s.jobs["lab/"+n.Name] = time.Now().Add(9 * patchDay)
		}
		s.publish("2", "openssh-server")
		s.pass(8 * patchDay)
		if len(s.renewals) != 2 {
			t.Errorf("the rival's new disks: %v", s.renewals)
		}
		s.await("new disks for lab", 2*patchDay, func() bool { return s.renewals["lab/compute-0"] != nil && s.renewals["lab/compute-1"] != nil })
	})
}

func TestFailuresInTwoProjectsStopTheSite_Slow(t *testing.T) {
	specs := []api.Spec{yearLong("lab", 2), ofProject("second", "b"), ofProject("third", "c", "htop"), ofProject("fourth", "d", "tmux")}
	patched(t, specs, func(t *testing.T, s *patchSite) {
		s.inPlace = true
		s.broken = func(_ *model.Reservation, n *model.Node) bool { return s.version(n, "openssh-server") == "2" }
		s.publish("2", "openssh-server")
		if s.pass(9 * patchDay); len(s.renewals) != 2 {
			t.Errorf("new disks: %v", s.renewals)
		}
	})
}

func TestWithoutAnAddressTheOwnerOrElseTheManagersAreTold(t *testing.T) {
	patched(t, nil, func(t *testing.T, s *patchSite) {
		spec := yearLong("lab", 1)
		spec.Notify = nil
		s.ids["lab"] = reserve(t, s.Rig, spec).ID
		s.Member("studio", "mara", api.RoleManager)
		s.Member("studio", "vic", api.RoleViewer)
		spec.Name = "bens"
		booked, err := s.Control.Reserve(t.Context(), caller.Caller{Person: s.Member("studio", "ben", api.RoleMember)}, spec)
		if err != nil {
			t.Fatal(err)
		}
		s.ids["bens"] = booked.ID
		s.pass(10 * time.Minute)
		s.add("bens/frontend", "htop")
		s.publish("2", patchKernel)
		s.pass(2 * patchDay)
		ben, mara := s.mails("ben", "announced"), s.mails("mara", "announced")
		if len(ben) != 1 || len(mara) != 1 || len(s.mails("", "announced")) != 2 {
			t.Fatalf("ben is told %q, and mara %q", ben, mara)
		}
		if !strings.Contains(ben[0], "package htop") || !strings.Contains(mara[0], "of cluster lab for updates") {
			t.Errorf("ben is told %q, and mara %q", ben, mara)
		}
	})
}

func TestWorkersDoNotWaitForOneThatItsOwnerHasBroken(t *testing.T) {
	patched(t, oneLab(3), func(t *testing.T, s *patchSite) {
		s.Apply(fsm.NodePower{ID: s.ids["lab"], Nodes: []string{"compute-2"}, Action: api.PowerStop})
		s.broken = func(_ *model.Reservation, n *model.Node) bool { return n.Name == "compute-2" }
		if _, err := s.Control.Reinstall(t.Context(), caller.Caller{Name: "alice"}, s.ids["lab"], api.ReinstallRequest{Nodes: []string{"compute-2"}}); err != nil {
			t.Fatal(err)
		}
		s.pass(time.Hour)
		s.inPlace, s.jobLength = true, patchDay
		s.publish("2", "openssh-server")
		s.await("new disks for the others", 14*patchDay, func() bool {
			return s.renewals["lab/compute-0"] != nil && s.renewals["lab/compute-1"] != nil
		})
	})
}

func TestFailedHandoverIsAnnouncedAgain_Slow(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.publish("2", patchKernel)
		s.packFails = true
		s.pass(time.Until(s.announced()) + 3*time.Hour)
		s.wantMails("announced", 2, "could not be done")
		failures := slices.DeleteFunc(s.mail.kinds(), func(kind string) bool { return kind != "node.reinstall_failed" })
		if s.packFails = false; len(failures) != 1 {
			t.Errorf("it was tried %d times", len(failures))
		}
		s.wantRestartAt(s.announced())
	})
}

func TestNewPolicyGivesOldNodesTheFullNoticeAndOffWithdrawsIt_Slow(t *testing.T) {
	unpatched(t, oneLab(2), func(t *testing.T, s *patchSite) {
		s.publish("2", patchKernel)
		if _, err := s.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"slurm"}, Fresh: true}); err != nil {
			t.Fatal(err)
		}
		s.pass(15 * patchDay)
		s.policy(14 * patchDay)
		s.jobLength = 30 * patchDay
		if at := s.announced(); time.Until(at) < 6*patchDay {
			t.Errorf("the restart is in %s", time.Until(at))
		}
		s.await("a drain", 7*patchDay, func() bool { return len(s.cluster("lab").Patching.Turns) > 0 })
		s.policy(0)
		s.wantMails("called_off", 1, "switched the policy off")
		work := s.FSM.View().AssignmentFor(s.node("lab/frontend").Host).Clusters[s.ids["lab"]]
		if s.pass(5 * patchDay); len(work.Drain)+len(work.Notices)+len(s.renewals) > 0 || work.PatchWithin != 0 {
			t.Errorf("drains %v, notices %v, new disks %v", work.Drain, work.Notices, s.renewals)
		}
	})
}

func TestClusterWhoseSlotEndsFirstIsLeftAlone_Slow(t *testing.T) {
	spec := yearLong("lab", 1)
	spec.Slot.For = api.FormatDuration(12 * patchDay)
	patched(t, []api.Spec{spec}, func(t *testing.T, s *patchSite) {
		s.publish("2", patchKernel)
		s.pass(11 * patchDay)
		if p := s.cluster("lab").Patching; !p.IsZero() || len(s.renewals) > 0 {
			t.Errorf("lab has %+v, and the new disks %v", p, s.renewals)
		}
	})
}

func TestAnnouncementIsMadeAgainAfterAnOutage(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.publish("2", patchKernel)
		at := s.announced()
		length := time.Until(at) - time.Hour
		s.Outage(length)
		s.await("another time", time.Hour, func() bool { return !s.cluster("lab").Patching.Restart.At.Equal(at) })
		s.wantMails("announced", 2, "out of service")
		if again := s.announced(); again.Sub(at) < patchNotice-2*time.Hour {
			t.Errorf("the restart moves from %s to %s", at, again)
		}
	})
}

func TestResumedClusterIsToldAndGetsItsNotice_Slow(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.publish("2", patchKernel)
		s.announced()
		alice := caller.Caller{Name: "alice"}
		if _, err := s.Control.Park(t.Context(), alice, s.ids["lab"], api.ParkRequest{For: "30d"}); err != nil {
			t.Fatal(err)
		}
		s.pass(15 * patchDay)
		for length, want := range map[string]string{"2h": "updates are missing on frontend,compute-0", "100d": "announced at least"} {
			shown, err := s.Control.PlanResume(t.Context(), op, s.ids["lab"], api.Slot{Start: api.StartAsap, For: length})
			if err != nil || !strings.Contains(shown.Warning, want) {
				t.Errorf("for %s: %q, %v", length, shown.Warning, err)
			}
		}
		if _, err := s.Control.Resume(t.Context(), alice, s.ids["lab"], api.Slot{Start: api.StartAsap, For: "100d"}); err != nil {
			t.Fatal(err)
		}
		at := s.announced()
		if left := time.Until(at); left < patchNotice-time.Minute || left > 7*patchDay {
			t.Errorf("the restart is in %s", left)
		}
		s.wantRestartAt(at)
	})
}

func TestRestartGivesWayToAShutdownOfTheSite(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.publish("2", patchKernel)
		at := s.announced()
		end := at.Add(5 * time.Hour)
		s.Apply(fsm.ShutdownSet{Maintenance: model.Maintenance{ID: "s", Start: at.Add(20 * time.Minute), End: end, Reason: "power"}, Within: 10 * time.Minute})
		s.wantMails("announced", 2, "the site is shut down")
		if again := s.announced(); !again.After(end) {
			t.Errorf("the restart moves from %s to %s", at, again)
		}
		if err := s.move(at.Add(time.Hour).Format(time.RFC3339)); err == nil || !strings.Contains(err.Error(), "shut down") {
			t.Errorf("a move into the shutdown: %v", err)
		}
	})
}

func TestRestartGivesWayToTheRebootOfItsHost(t *testing.T) {
	patched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		s.publish("2", patchKernel)
		at, front := s.announced(), s.node("lab/frontend")
		turn := model.RebootTurn{Start: at, End: at.Add(20 * time.Minute), Restarts: true}
		reboot := fsm.PlannedReboot{Host: front.Host, ID: "r", Turn: turn, Announced: []model.NodeName{s.cluster("lab").NameOf(front)}}
		s.Apply(fsm.RebootsPlan{Hosts: []fsm.PlannedReboot{reboot}, Deadline: at.Add(realDay), Disks: api.RebootDisksMove,
			RebootTimes: model.RebootTimes{NotBefore: at, Announces: true}})
		s.wantMails("announced", 2, "a host of frontend reboots")
		if again := s.announced(); !again.After(turn.End) {
			t.Errorf("the restart moves from %s to %s", at, again)
		}
	})
}

func TestNodesWithScratchTakeTurnsOneByOne(t *testing.T) {
	spec := yearLong("lab", 8)
	spec.Rolls = append(spec.Rolls, "scratch")
	patched(t, []api.Spec{spec}, func(t *testing.T, s *patchSite) {
		s.inPlace, s.jobLength = true, patchDay/3
		s.publish("2", "openssh-server")
		s.await("eight new disks", 14*patchDay, func() bool {
			if drains := s.FSM.View().AssignmentFor(s.node("lab/frontend").Host).Clusters[s.ids["lab"]].Drain; len(drains) > 1 {
				t.Fatalf("these hand over their files at once: %v", drains)
			}
			return len(s.renewals) == 8
		})
	})
}

func TestImportedImageGetsOneWarning(t *testing.T) {
	patched(t, nil, func(t *testing.T, s *patchSite) {
		importImage(s.Rig, "studio", "rocky")
		s.pass(time.Minute)
		spec := yearLong("lab", 1)
		spec.Image, spec.Rolls = "rocky", nil
		s.ids["lab"] = reserve(t, s.Rig, spec).ID
		s.pass(2 * patchDay)
		s.wantMails("warning", 1, "imported image")
	})
}

func TestWhatCannotBeRenewedWithoutLossGetsOneWarning(t *testing.T) {
	for name, c := range map[string]struct {
		edit        func(*api.Spec)
		stays, want string
	}{
		"rolls of 0.5":      {func(s *api.Spec) { s.Rolls = []string{"base@1.5", "slurm@1.5"} }, "compute-0", "too old"},
		"network boot":      {func(s *api.Spec) { s.Workers[0].Boot = api.BootNetwork }, "compute-0", "boot from the network"},
		"only /scratch":     {func(s *api.Spec) { s.Rolls = append(s.Rolls, "scratch") }, "compute-0", "files of /scratch"},
		"homes on its disk": {func(s *api.Spec) { s.Rolls = append(s.Rolls, "home@1.1") }, "frontend", "homes of all users"},
		"a stopped worker":  {func(*api.Spec) {}, "compute-0", "stopped"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := yearLong("lab", 1)
			c.edit(&spec)
			unpatched(t, []api.Spec{spec}, func(t *testing.T, s *patchSite) {
				s.policy(patchDay)
				if c.want == "stopped" {
					s.Apply(fsm.NodePower{ID: s.ids["lab"], Nodes: []string{c.stays}, Action: api.PowerStop})
				}
				s.publish("2", patchKernel)
				s.pass(2 * patchDay)
				s.wantMails("warning", 1, c.want)
				if s.wantMails("overdue", 0); s.renewals["lab/"+c.stays] != nil {
					t.Errorf("new disks: %v", s.renewals)
				}
			})
		})
	}
}

func TestOwnersRolloutAndReinstallGoOnBesideUpdates_Slow(t *testing.T) {
	patched(t, oneLab(8), func(t *testing.T, s *patchSite) {
		s.jobLength = 2 * patchDay
		s.publish("2", patchKernel)
		s.await("a drain", 9*patchDay, func() bool { return len(s.cluster("lab").Patching.Turns) > 0 })
		alice, drained := caller.Caller{Name: "alice"}, s.cluster("lab").Patching.Turns[0].Node
		if _, err := s.Control.Reinstall(t.Context(), alice, s.ids["lab"], api.ReinstallRequest{Nodes: []string{drained}}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Control.Change(t.Context(), alice, s.ids["lab"], api.Change{Packages: &[]string{"htop"}}, ""); err != nil {
			t.Fatal(err)
		}
		s.pass(7 * patchDay)
		if s.wantVersion("lab", patchKernel, "2"); s.cluster("lab").Rollout != nil {
			t.Errorf("outdated: %v", s.FSM.View().Outdated(s.cluster("lab")))
		}
	})
}
