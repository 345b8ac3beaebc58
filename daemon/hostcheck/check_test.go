package hostcheck_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/hostcheck/hostchecktest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/vitals"
)

type site struct {
	*hostchecktest.Site
	t       *testing.T
	rig     *controltest.Rig
	endTerm func()
	stuck   string // the host whose workers do not boot
	booked  map[string]model.Reservation
}

func newSite(t *testing.T, o controltest.Options) *site {
	s := &site{t: t, rig: controltest.New(t, o), booked: map[string]model.Reservation{}}
	s.Site = hostchecktest.New(t, s.rig.FSM, s.rig.Control)
	s.endTerm = s.Lead(t)
	return s
}

func inVirtualTime(t *testing.T, o controltest.Options, test func(*testing.T, *site)) {
	synctest.Test(t, func(t *testing.T) { s := newSite(t, o); synctest.Wait(); test(t, s) })
}

func (s *site) edit(n int, edit func(*model.Host)) {
	h, _ := s.State.View().Host(controltest.HostID(n))
	edit(&h)
	s.rig.Apply(fsm.HostRegister{Host: h})
}

// finish has hosts report until no check runs.
func (s *site) finish() []api.HostCheck {
	for synctest.Wait(); slices.ContainsFunc(s.Checks(), isRunning); time.Sleep(10 * time.Second) {
		synctest.Wait()
		for _, r := range s.State.View().Reservations(fsm.ReservationFilter{}) {
			s.booked[r.ID] = r
		}
		for _, h := range s.State.View().Hosts() {
			s.rig.ReportObjects(h.ID, func(o *model.Object) {
				if h.Name == s.stuck && o.Kind == model.KindNode {
					o.State, o.Message = model.ObjBooting, "waiting for nvidia"
				}
			})
		}
	}
	return s.Checks()
}

func isRunning(c api.HostCheck) bool { return c.State == api.CheckRunning }

func (s *site) start(req api.HostCheckRequest) string {
	s.t.Helper()
	started, err := s.Start(s.t.Context(), req)
	if err != nil {
		s.t.Fatal(err)
	}
	return started[0].ID
}

func (s *site) check(req api.HostCheckRequest) []api.HostCheck { s.start(req); return s.finish() }

// wantSaid compares all that is not in order with a pattern for each line.
func wantSaid(t *testing.T, checks []api.HostCheck, want ...string) {
	t.Helper()
	var got []string
	for _, c := range checks {
		for _, p := range c.Problems {
			got = append(got, fmt.Sprintf("%s %s: %s: %s", c.Host, c.State, p.Problem, p.Remedy))
		}
		for _, text := range slices.Concat(c.Skipped, c.Slow) {
			got = append(got, fmt.Sprintf("%s %s: %s", c.Host, c.State, text))
		}
	}
	if len(checks) == 0 || !slices.EqualFunc(got, want, func(g, w string) bool { return regexp.MustCompile("^" + w).MatchString(g) }) {
		t.Errorf("%d checks say\n%s\nwant\n%s", len(checks), strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func (s *site) wantNothingLeft() {
	s.t.Helper()
	v := s.State.View()
	if err := fsm.CheckInvariants(v); err != nil || v.ReservationCount() > 0 || v.HasProject("vcn-check") || v.HasDeleted() {
		s.t.Errorf("left: %d reservations, the project %v, deleted volumes %v, %v", v.ReservationCount(), v.HasProject("vcn-check"), v.HasDeleted(), err)
	}
}

func TestEachHostGetsAWorkerWithItsDevicesAndNothingIsLeft(t *testing.T) {
	for _, hosts := range []int{1, 2, 3} {
		inVirtualTime(t, controltest.Options{Hosts: hosts}, func(t *testing.T, s *site) {
			s.rig.KeepDeleted("3d")
			s.edit(hosts-1, func(h *model.Host) {
				h.Devices = []model.Device{{Pool: "a100", Address: "1"}, {Pool: "a100", Address: "2"}, {Pool: "a100", Address: "3", Fault: "hot"}}
			})
			s.check(api.HostCheckRequest{})
			s.endTerm()
			s.edit(0, func(h *model.Host) { h.Version, h.Check = "next", nil })
			checks := s.Checks()
			wantSaid(t, checks)
			for _, c := range checks {
				if c.State != api.CheckPassed || len(c.Figures) != 5 || c.Figures[4].Ratio() != "0.50" {
					t.Errorf("%+v", c)
				}
			}
			if len(checks) != hosts || len(s.booked) != 1 || !slices.Contains(checks[hosts-1].Passed, "a job has run on a worker with 2 a100") {
				t.Errorf("%d clusters for %+v", len(s.booked), checks)
			}
			s.wantNothingLeft()
		})
	}
}

func TestTheProgramIsSentUntilAJobHasRun(t *testing.T) {
	inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
		var sent []bool
		s.Hosts["h0"].InFrontend = func(_ context.Context, _ string, stdin []byte, args ...string) (string, error) {
			if slices.Contains(args, "ping") || slices.Contains(args, "link") {
				return hostchecktest.NodeSpeeds, nil
			}
			if sent = append(sent, len(stdin) > 0); len(sent) == 1 {
				return "", errors.New("no answer")
			}
			return hostchecktest.NodeSpeeds, nil
		}
		if s.check(api.HostCheckRequest{}); !slices.Equal(sent, []bool{true, true, false}) {
			t.Errorf("sent with each job: %v", sent)
		}
	})
}

func TestRouterThatIgnoresPingsIsOnlyNoted(t *testing.T) {
	inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
		s.Hosts["h0"].InFrontend = func(_ context.Context, _ string, _ []byte, args ...string) (string, error) {
			if slices.Contains(args, "ping") {
				return "", errors.New("no answer")
			}
			return hostchecktest.NodeSpeeds, nil
		}
		checks := s.check(api.HostCheckRequest{})
		wantSaid(t, checks)
		if notes := strings.Join(checks[0].Notes, "\n"); !strings.Contains(notes, "cannot ping the public router 192.0.2.1: no answer") {
			t.Errorf("the gateway's notes are %q", notes)
		}
	})
}

func TestEachFaultIsSaidOnce(t *testing.T) {
	quick := api.HostCheckRequest{Quick: true}
	job := func(worker, out string, err error) func(*site) {
		return func(s *site) {
			s.Hosts["h0"].InFrontend = func(_ context.Context, _ string, _ []byte, args ...string) (string, error) {
				if slices.Contains(args, worker) {
					return out, err
				}
				return hostchecktest.NodeSpeeds, nil
			}
		}
	}
	for name, c := range map[string]struct {
		fault func(*site)
		req   api.HostCheckRequest
		want  []string
	}{
		"a partner's port": {func(s *site) { s.Hosts["h0"].Blocked.Store(137) }, api.HostCheckRequest{Hosts: []string{controltest.HostID(1)}},
			[]string{"h1 failed: VXLAN 137 does not pass between h1 and h0: let UDP 4789", "h1 failed: the worker: networks and stores must pass first"}},
		"another driver": {func(s *site) { s.edit(1, func(h *model.Host) { h.Network = "vlan" }) }, quick, []string{"h1 failed: its network driver is vlan"}},
		"no router":      {func(s *site) { s.Hosts["h0"].PublicBridge = "br-x" }, quick, []string{"h0 failed: the public router 192.0.2.1 is not found"}},
		"a firewall": {func(s *site) {
			s.Hosts["h0"].Warnings = func() ([]string, error) { return []string{"it drops IPv4"}, nil }
		}, quick, []string{"h0 failed: it drops IPv4"}},
		"a portal": {func(s *site) {
			s.Hosts["h0"].Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no route") }
		}, api.HostCheckRequest{Quick: true, Hosts: []string{controltest.HostID(1)}}, []string{"h1 failed: the store of h1 cannot be reached from h0: no route"}},
		"a dead host": {func(s *site) { s.rig.Apply(fsm.HostStatusSet{Host: controltest.HostID(2), Status: model.HostDead}) }, quick,
			[]string{"h2 failed: the leader cannot ask it: its status is dead"}},
		"another leader": {func(s *site) { s.Hosts["h2"].OtherLeader = true }, quick,
			[]string{"h2 failed: the leader cannot ask it: it follows another leader"}},
		"a cordon": {fault: func(s *site) { s.rig.Apply(fsm.HostCordon{Host: controltest.HostID(2), Reason: "fan"}) }, want: []string{"h2 incomplete: the worker: the host is cordoned"}},
		"no room":  {func(s *site) { s.edit(1, func(h *model.Host) { h.CPUs = 2 }) }, api.HostCheckRequest{CPUs: 4}, []string{"h1 incomplete: the worker, which needs room .*h1"}},
		"no boot":  {fault: func(s *site) { s.stuck = "h1" }, want: []string{"h1 failed: its worker is not ready: booting, waiting for nvidia"}},
		"no job":   {fault: job("w2-0", "", errors.New("out of memory")), want: []string{"h2 failed: the job on its worker has failed: out of memory"}},
		"a slow worker": {fault: job("w1-0", hostchecktest.NodeSpeeds+"memory 24\nprocessor 25\n", nil),
			want: []string{"h1 passed: memory, MiB/s: its worker reaches 24, and comparable ones 50"}},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
				c.fault(s)
				wantSaid(t, s.check(c.req), c.want...)
				s.wantNothingLeft()
			})
		})
	}
}

// reserveOn books an owner's cluster, whose worker is on that host.
func (s *site) reserveOn(host, cpus int) *model.Reservation {
	s.t.Helper()
	spec := controltest.Spec("lab", 1)
	spec.Workers[0].CPUs = cpus
	r, err := s.rig.Control.ReserveOn(s.t.Context(), caller.Caller{Token: "op"}, spec, map[string]string{"compute": controltest.HostID(host)}, false)
	if err != nil {
		s.t.Fatal(err)
	}
	return r
}

func TestAFullHostIsSkippedAndItsClusterStays(t *testing.T) {
	inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
		s.edit(2, func(h *model.Host) { h.CPUs = 4 })
		r := s.reserveOn(2, 4)
		wantSaid(t, s.check(api.HostCheckRequest{}), "h2 incomplete: the worker, which needs room")
		if now, _ := s.State.View().Reservation(r.ID); !now.Running() || now.Nodes[1].Host != r.Nodes[1].Host {
			t.Errorf("%+v", now)
		}
	})
}

func TestTheLimitsOfNewProjectsDoNotHoldACheckBack(t *testing.T) {
	inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
		s.rig.Apply(fsm.ProjectDefaultSet{Limits: api.Limits{Quota: api.Quota{Cores: new(1)}}})
		for range 2 {
			wantSaid(t, s.check(api.HostCheckRequest{}))
			s.wantNothingLeft()
		}
	})
}

func TestACheckThatIsCutShortLeavesTheEarlierResultAndNoCluster(t *testing.T) {
	for _, cut := range []func(s *site, id string){func(s *site, id string) { s.Stop(id) }, func(s *site, _ string) { s.endTerm(); s.Lead(s.t) }} {
		inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
			earlier := s.check(api.HostCheckRequest{Quick: true})[0].ID
			id := s.start(api.HostCheckRequest{})
			s.Stop(earlier)
			synctest.Wait()
			if _, err := s.Start(t.Context(), api.HostCheckRequest{}); err == nil || s.State.View().ReservationCount() != 1 {
				t.Fatalf("a second check: %v, beside %d clusters", err, s.State.View().ReservationCount())
			}
			cut(s, id)
			synctest.Wait()
			s.rig.Settle()
			time.Sleep(time.Minute)
			if got := s.Checks(); got[0].ID != earlier {
				t.Errorf("%+v", got)
			}
			s.wantNothingLeft()
		})
	}
}

func TestAnOperatorsProjectOfTheSameNameStays(t *testing.T) {
	inVirtualTime(t, controltest.Options{Hosts: 1}, func(t *testing.T, s *site) {
		s.rig.Apply(fsm.ProjectSet{Project: model.Project{Name: "vcn-check"}})
		wantSaid(t, s.check(api.HostCheckRequest{}))
		if _, ok := s.State.View().Project("vcn-check"); !ok {
			t.Error("it is gone")
		}
	})
}

func TestANewClustersNetworkIsProbedBetweenItsHostsUntilItPasses(t *testing.T) {
	inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
		r := s.reserveOn(2, 1)
		s.Hosts["h2"].Blocked.Store(int64(r.VLAN))
		time.Sleep(time.Minute)
		v, want := s.State.View(), fmt.Sprintf("VXLAN %d does not pass between h0 and h2", r.VLAN)
		events := v.LastEvents(9, func(e *model.Event) bool { return strings.Contains(e.Message(), want) })
		if f := s.NetworkFaults(); len(f) != 1 || !strings.Contains(f[0].Problem, want) || len(events) != 1 {
			t.Errorf("findings %+v, events %+v", f, events)
		}
		if slices.ContainsFunc(v.Hosts(), func(h model.Host) bool { return h.IsCordoned() }) || s.Hosts["h1"].Probed.Load() > 0 || slices.Contains(v.FreeVLANs(), r.VLAN) {
			t.Error("a host was cordoned, h1 was probed, or the VLAN counts as free")
		}
		s.Hosts["h2"].Blocked.Store(0)
		time.Sleep(time.Minute)
		probes := s.Hosts["h2"].Probed.Load()
		time.Sleep(time.Minute)
		if f := s.NetworkFaults(); len(f) > 0 || s.Hosts["h2"].Probed.Load() != probes {
			t.Errorf("it is still probed: %+v", f)
		}
	})
}

func TestAQuickCheckReadsTheImages(t *testing.T) {
	inVirtualTime(t, controltest.Options{Hosts: 1}, func(t *testing.T, s *site) {
		s.Hosts["h0"].VerifyImages = func(context.Context) (int, []vitals.DamagedImage, error) {
			return 1, []vitals.DamagedImage{{Digest: "0123456789abcdef", File: "root.img"}}, nil
		}
		wantSaid(t, s.check(api.HostCheckRequest{Quick: true}), "h0 failed: root.img of its image 0123456789ab was damaged")
	})
}
