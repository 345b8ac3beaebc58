package hostcheck_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/hostcheck/hostchecktest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/test/refsite"
)

var onlyH1 = api.HostCheckRequest{Hosts: []string{controltest.HostID(1)}}

// onLinkJobs has do answer the jobs between two workers. Its output replaces the usual figures of the same kind.
func (s *site) onLinkJobs(do func(from, to string) (string, error)) {
	for _, h := range s.Hosts {
		h.InFrontend = func(_ context.Context, _ string, _ []byte, args ...string) (string, error) {
			at := slices.Index(args, "link")
			if at < 0 {
				return hostchecktest.NodeSpeeds, nil
			}
			out, err := do(args[at+1], args[at+2])
			return hostchecktest.NodeSpeeds + out, err
		}
	}
}

func (s *site) cordon(host int) {
	s.rig.Apply(fsm.HostCordon{Host: controltest.HostID(host), Reason: "fan"})
}

func (s *site) fill(host int) {
	s.edit(host, func(h *model.Host) { h.CPUs = 4 })
	s.reserveOn(host, 4)
}

func wantNote(t *testing.T, c api.HostCheck, want string) {
	t.Helper()
	if notes := strings.Join(c.Notes, "\n"); c.State != api.CheckPassed || !strings.Contains(notes, want) {
		t.Errorf("%s has %s with the notes %q, want %q", c.Host, c.State, notes, want)
	}
}

func TestReferenceSiteIsMeasuredInARingWithStreamsThatFillItsLinks(t *testing.T) {
	const streamBytesPerSecond = 10e9 / 8 // what one core sends through virtio at the least
	inVirtualTime(t, controltest.Options{Hosts: refsite.Servers}, func(t *testing.T, s *site) {
		for i := range refsite.Servers {
			s.edit(i, func(h *model.Host) { h.CPUs, h.MemoryBytes = refsite.Threads, refsite.MemoryBytes })
		}
		jobs, peers := 0, map[string]bool{}
		s.onLinkJobs(func(string, string) (string, error) { jobs++; return "", nil })
		checks := s.check(api.HostCheckRequest{CPUs: refsite.WorkerCPUs})
		wantSaid(t, checks)
		for _, c := range checks {
			if c.Link == nil || c.Link.Peer == c.Host {
				t.Fatalf("%s has the link %+v", c.Host, c.Link)
			}
			if int64(c.Link.Streams)*streamBytesPerSecond < refsite.LinkBytesPerSecond {
				t.Errorf("%d streams cannot fill the link of %s", c.Link.Streams, c.Host)
			}
			peers[c.Link.Peer] = true
		}
		if jobs != refsite.Servers || len(peers) != refsite.Servers {
			t.Errorf("%d jobs to %d peers, want one to each host", jobs, len(peers))
		}
	})
}

func TestASingleHostGetsAPartnerThatCanTakeAWorker(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*site)
		peer    string
	}{
		"the next":         {func(*site) {}, "h2"},
		"not a cordoned":   {func(s *site) { s.cordon(2) }, "h0"},
		"not a full one":   {func(s *site) { s.fill(2) }, "h0"},
		"not a silent one": {func(s *site) { s.Hosts["h2"].OtherLeader = true }, "h0"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
				c.prepare(s)
				want := api.CheckLink{Peer: c.peer, Streams: 1,
					Workers: api.LinkFigures{LatencyNanoseconds: 10e6, MiBPerSecond: 50, MTU: 9000},
					Hosts:   api.LinkFigures{LatencyNanoseconds: 5e6, MiBPerSecond: 100, MTU: 9000}}
				checks := s.check(onlyH1)
				wantSaid(t, checks)
				if got := checks[0].Link; got == nil || *got != want {
					t.Errorf("%+v, want %+v", got, want)
				}
				if len(checks) != 1 {
					t.Errorf("the partner has a result, too: %+v", checks)
				}
			})
		})
	}
}

func TestAPartnerKeepsItsDevices(t *testing.T) {
	inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
		s.edit(2, func(h *model.Host) { h.Devices = []model.Device{{Pool: "a100", Address: "1"}} })
		s.check(onlyH1)
		for _, r := range s.booked {
			if n := r.Nodes[2]; n.Host != controltest.HostID(2) || n.Devices != (model.Node{}).Devices {
				t.Errorf("the partner's worker: %+v", n)
			}
		}
		s.wantNothingLeft()
	})
}

func TestAHostWithoutASecondWorkerPassesAndIsToldWhy(t *testing.T) {
	for name, c := range map[string]struct {
		options controltest.Options
		prepare func(*site)
		want    string
	}{
		"one host":          {controltest.Options{Hosts: 1}, func(*site) {}, "no other host"},
		"full and cordoned": {controltest.Options{}, func(s *site) { s.fill(1); s.cordon(2) }, "no other host"},
		"no boot":           {controltest.Options{}, func(s *site) { s.stuck = "h1" }, "has not started on h1; run vcnctl host check h1"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, c.options, func(t *testing.T, s *site) {
				c.prepare(s)
				got := s.check(api.HostCheckRequest{Hosts: []string{controltest.HostID(0)}})[0]
				if wantNote(t, got, c.want); got.Link != nil || len(got.Figures) == 0 {
					t.Errorf("%+v", got)
				}
			})
		})
	}
}

func TestABadLinkIsNamedAtItsSender(t *testing.T) {
	for name, c := range map[string]struct {
		out  string
		err  error
		want []string
	}{
		"lost":    {"", errors.New("i/o timeout"), []string{"h1 failed: a job between its worker and that on h2 has failed: i/o timeout: .*network.mtu"}},
		"late":    {"round-trips 20\n", nil, []string{"h1 passed: latency to a worker on h2, µs: its worker reaches 25000.0, and comparable ones 10000.0"}},
		"narrow":  {"network 24\n", nil, []string{"h1 passed: 1 stream to a worker on h2, MiB/s: its worker reaches 24, and comparable ones 50"}},
		"quicker": {"round-trips 500\n", nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
				s.onLinkJobs(func(from, _ string) (string, error) {
					if from == "w1-0" {
						return c.out, c.err
					}
					return "", nil
				})
				wantSaid(t, s.check(api.HostCheckRequest{}), c.want...)
			})
		})
	}
}

func TestTheWorkersFiguresStayIfTheirHostsCannotConnect(t *testing.T) {
	inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
		s.Hosts["h1"].Program = filepath.Join(t.TempDir(), "vcn-measure")
		if err := os.WriteFile(s.Hosts["h1"].Program, []byte("#!/bin/sh\necho 'i/o timeout' >&2; exit 1\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		got := s.check(onlyH1)[0]
		wantNote(t, got, "no figures of the link to h2, which need TCP 7448 there: i/o timeout")
		if want := (api.FigureRow{Label: "latency to a worker on h2, µs", Node: "10000.0", Host: "-", Ratio: "-"}); !slices.Contains(got.FigureRows(), want) {
			t.Errorf("%+v", got.FigureRows())
		}
	})
}

func TestJumboFramesAreAdvisedUntilWorkersHaveThem(t *testing.T) {
	for mtu, advised := range map[string]bool{"1450": true, "1500": true, "8950": false} {
		inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
			s.onLinkJobs(func(string, string) (string, error) { return "mtu " + mtu + "\n", nil })
			if notes := strings.Join(s.check(onlyH1)[0].Notes, "\n"); strings.Contains(notes, "jumbo-frames") != advised {
				t.Errorf("with MTU %s: %q", mtu, notes)
			}
		})
	}
}

func TestACheckThatIsStoppedAtALinkMeasuresNoFurther(t *testing.T) {
	inVirtualTime(t, controltest.Options{}, func(t *testing.T, s *site) {
		jobs := 0
		s.onLinkJobs(func(string, string) (string, error) { jobs++; s.Stop(s.Checks()[0].ID); return "", nil })
		if checks := s.check(api.HostCheckRequest{}); len(checks) > 0 || jobs != 1 {
			t.Errorf("%d jobs, and the results %+v", jobs, checks)
		}
		s.wantNothingLeft()
	})
}
