package control_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// yearSite has a host for frontends and disks, and two of four cores for workers. The cluster "lab" runs for a year,
// with a worker of three cores on the first of these. The second is empty.
type yearSite struct {
	*controltest.Rig
	t       *testing.T
	lab     string
	arrival string // what a host reports of a node that migrates to it
}

var frontHost, labHost, emptyHost = controltest.HostID(0), controltest.HostID(1), controltest.HostID(2)

func withYearSite(t *testing.T, platform string, f func(*testing.T, *yearSite)) {
	lead(t, controltest.Options{Hosts: 3, CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		s := &yearSite{Rig: r, t: t, arrival: model.ObjArrived}
		registerAll(r, func(h *model.Host) { h.Classes, h.Platform = []api.Class{api.ClassCompute}, platform })
		equip(r, 0, func(h *model.Host) { h.Classes, h.CPUs = []api.Class{api.ClassGateway, api.ClassStorage}, 16 })
		s.lab = reserve(t, r, big("lab", 3, api.Slot{Start: api.StartAsap, For: "365d"})).ID
		s.work(5)
		s.wantWorkerOn(s.lab, labHost)
		f(t, s)
		sound(t, r)
	})
}

// work lets the leader and the living hosts do some rounds.
func (s *yearSite) work(rounds int) {
	for range rounds {
		leaderLooks()
		for _, h := range s.FSM.View().Hosts() {
			if h.Status == model.HostAlive {
				s.ReportObjects(h.ID, func(o *model.Object) { s.amendReport(h.ID, o) })
			}
		}
		sound(s.t, s.Rig)
	}
}

func (s *yearSite) amendReport(host string, o *model.Object) {
	for _, n := range get(s.t, s.Rig, s.lab).Nodes {
		if o.Kind == model.KindNode && o.Node == n.Name && n.Destination() == host {
			o.State = s.arrival
		}
	}
	for _, v := range s.FSM.View().AssignmentFor(host).Volumes {
		if o.Kind == model.KindVolume && v.ID == o.ID {
			o.Migration = v.Migration
		}
	}
}

// book books two hours for another project.
func (s *yearSite) book(name string, cores int, ahead time.Duration) model.Reservation {
	s.t.Helper()
	spec := big(name, cores, at(ahead, "2h"))
	spec.Project = "elsewhere"
	return *reserve(s.t, s.Rig, spec)
}

func (s *yearSite) lose(host string) {
	s.Gossip.Set(host, "dead")
	time.Sleep(20 * time.Second)
	s.work(5)
}

func (s *yearSite) dryRun(host string) api.Drain {
	h, _ := s.FSM.View().Host(host)
	return s.Control.DrainOf(h)
}

func (s *yearSite) explain(who caller.Caller) string {
	s.t.Helper()
	e, err := s.Control.Explain(who, s.lab)
	if err != nil {
		s.t.Fatal(err)
	}
	return strings.Join(e.Lines, "\n")
}

func (s *yearSite) wantWorkerOn(id, host string) {
	s.t.Helper()
	r := get(s.t, s.Rig, id)
	if n := r.Nodes[1]; n.Host != host || r.Running() && n.State != model.NodeReady {
		s.t.Fatalf("the worker of %s is %s on %s (%s), want it on %s", r.Name, n.State, n.Host, n.Message, host)
	}
}

func TestFortyLaterBookingsChangePlacesWithALostWorker(t *testing.T) {
	withYearSite(t, "", func(t *testing.T, s *yearSite) {
		var later []model.Reservation
		for i := range 40 {
			later = append(later, s.book(fmt.Sprint("class", i), 3, time.Duration(i+1)*week))
		}
		s.lose(labHost)
		s.wantWorkerOn(s.lab, emptyHost)
		if r := get(t, s.Rig, later[0].ID); !has(&r, model.CondMissing) {
			t.Errorf("a booking on the dead host says only %+v", r.Conditions)
		}
		s.Gossip.Set(labHost, "alive")
		s.work(3)
		for _, was := range later {
			s.wantWorkerOn(was.ID, labHost)
			if r := get(t, s.Rig, was.ID); has(&r, model.CondMissing) || !r.Start.Equal(was.Start) {
				t.Errorf("%s begins at %s, and says %+v", r.Name, r.Start, r.Conditions)
			}
		}
	})
}

func TestLaterBookingGoesToAHostInServiceIfOneHasRoom(t *testing.T) {
	withYearSite(t, "", func(t *testing.T, s *yearSite) {
		soon, march := s.book("soon", 2, time.Hour), s.book("march", 2, 8*week)
		frontends := 2 * soon.Nodes[0].CPUs
		equip(s.Rig, 0, func(h *model.Host) { h.Classes, h.CPUs = append(h.Classes, api.ClassCompute), frontends+2 })
		s.lose(labHost)
		s.wantWorkerOn(s.lab, emptyHost)
		s.wantWorkerOn(soon.ID, frontHost)
		s.wantWorkerOn(march.ID, frontHost)
	})
}

func TestBookingThatBeginsSoonIsNotMovedToALostHostButNamed(t *testing.T) {
	withYearSite(t, "", func(t *testing.T, s *yearSite) {
		s.book("march", 3, 8*week)
		secret := s.book("secret", 3, 24*time.Hour)
		s.lose(labHost)
		s.wantWorkerOn(secret.ID, emptyHost)
		date := " is in the way on host h2 from " + secret.Start.Format("2006-01-02T15:04Z")
		owner := caller.Caller{Grants: memberOf("studio")}
		for _, text := range []string{get(t, s.Rig, s.lab).Nodes[1].Message, s.explain(owner)} {
			if !strings.Contains(text, "a booking of another project"+date) || strings.Contains(text, "secret") {
				t.Errorf("the owner reads %q", text)
			}
		}
		both := caller.Caller{Grants: append(memberOf("studio"), memberOf("elsewhere")...)}
		if text := s.explain(both); !strings.Contains(text, "the booking elsewhere/secret"+date) {
			t.Errorf("a member of both projects reads %q", text)
		}
		before := s.Applier.Index()
		if time.Sleep(time.Hour); s.Applier.Index() != before {
			t.Errorf("%d commands while nothing changes", s.Applier.Index()-before)
		}
	})
}

func TestDrainSwapsWithALaterBookingAsItsDryRunSays(t *testing.T) {
	for _, platform := range []string{"", "alike"} {
		withYearSite(t, platform, func(t *testing.T, s *yearSite) {
			march := s.book("march", 3, 8*week)
			n := s.dryRun(labHost).Nodes[0]
			if !n.Moves || n.Live != (platform != "") || !strings.Contains(n.Why, "the booking elsewhere/march takes its place") {
				t.Errorf("the dry run says %+v", n)
			}
			s.wantWorkerOn(march.ID, emptyHost)
			s.Apply(fsm.HostDrain{Host: labHost, Reason: "new memory"})
			s.work(10)
			s.wantWorkerOn(s.lab, emptyHost)
			s.wantWorkerOn(march.ID, labHost)
		})
	}
}

func TestNodeRestartsIfItCanSwapOnlyOnAHostThatDoesNotFit(t *testing.T) {
	withYearSite(t, "alike", func(t *testing.T, s *yearSite) {
		march := s.book("march", 3, 8*week)
		registerAll(s.Rig, func(h *model.Host) { h.GuestCPU = unpatchedCPU })
		equip(s.Rig, 2, func(h *model.Host) { h.Platform = "other" })
		equip(s.Rig, 0, func(h *model.Host) { h.Classes, h.CPUs = append(h.Classes, api.ClassCompute), 2*march.Nodes[0].CPUs })
		if n := s.dryRun(labHost).Nodes[0]; !n.Moves || n.Live || !strings.Contains(n.Why, "could migrate have no room") {
			t.Errorf("the dry run says %+v", n)
		}
		s.Apply(fsm.HostDrain{Host: labHost, Reason: "new memory"})
		s.work(10)
		s.wantWorkerOn(s.lab, emptyHost)
		s.wantWorkerOn(march.ID, labHost)
	})
}

func TestDrainNamesTheBookingThatKeepsANode(t *testing.T) {
	withYearSite(t, "alike", func(t *testing.T, s *yearSite) {
		s.book("small", 1, 8*week)
		wide := s.book("wide", 4, 9*week)
		equip(s.Rig, 1, func(h *model.Host) { h.CPUs = 3 })
		want := "the booking elsewhere/wide is in the way on host h2 from " + wide.Start.Format("2006-01-02T15:04Z")
		before := s.dryRun(labHost).Nodes[0]
		s.Apply(fsm.HostDrain{Host: labHost, Reason: "new memory"})
		s.work(10)
		s.wantWorkerOn(s.lab, labHost)
		for _, n := range []api.DrainNode{before, s.dryRun(labHost).Nodes[0]} {
			if n.Moves || !strings.Contains(n.Why, want) {
				t.Errorf("the drain says %+v, want %q", n, want)
			}
		}
	})
}

func TestBookingReturnsWhenTheMigrationForWhichItGaveWayEnds(t *testing.T) {
	withYearSite(t, "alike", func(t *testing.T, s *yearSite) {
		march := s.book("march", 3, 8*week)
		s.arrival = model.ObjWorking
		s.Apply(fsm.HostDrain{Host: labHost, Reason: "new memory"})
		s.work(3)
		s.wantWorkerOn(march.ID, labHost)
		s.Apply(fsm.HostDrain{Host: labHost, Off: true})
		s.Apply(fsm.HostCordon{Host: labHost, Off: true})
		s.work(3)
		s.wantWorkerOn(s.lab, labHost)
		s.wantWorkerOn(march.ID, emptyHost)
		if r := get(t, s.Rig, march.ID); has(&r, model.CondMissing) {
			t.Errorf("it says %+v", r.Conditions)
		}
	})
}

func TestRebootDoesNotWaitAYearForABookingOfTomorrow(t *testing.T) {
	withYearSite(t, "alike", func(t *testing.T, s *yearSite) {
		tomorrow := s.book("tomorrow", 3, 24*time.Hour)
		req := api.RebootRequest{Hosts: []string{labHost}}
		plan, err := s.Control.PlanReboots(t.Context(), op, req, true)
		if err != nil || !slices.Equal(plan.Hosts[0].Migrates, []string{"studio/lab"}) || time.Until(plan.Hosts[0].End) > time.Hour {
			t.Fatalf("the dry run says %+v, %v", plan, err)
		}
		if _, err := s.Control.PlanReboots(t.Context(), op, req, false); err != nil {
			t.Fatal(err)
		}
		s.work(10)
		s.wantWorkerOn(s.lab, emptyHost)
		s.wantWorkerOn(tomorrow.ID, labHost)
		if r := get(t, s.Rig, tomorrow.ID); has(&r, model.CondMissing) {
			t.Errorf("its host is back in time, and it says %+v", r.Conditions)
		}
	})
}

func TestLaterMaintenanceOfTheFrontendsHostDoesNotKeepALostWorker(t *testing.T) {
	withYearSite(t, "", func(t *testing.T, s *yearSite) {
		start := time.Now().Add(8 * week)
		s.Apply(fsm.MaintenanceSet{Host: frontHost, Maintenance: model.Maintenance{ID: "m", Start: start, End: start.Add(time.Hour), Reason: "new fans"}})
		s.lose(labHost)
		s.wantWorkerOn(s.lab, emptyHost)
	})
}

func TestLaterBookingGivesWayToADiskOfADrain(t *testing.T) {
	for ahead, moves := range map[time.Duration]bool{8 * week: true, time.Hour: false} {
		withYearSite(t, "", func(t *testing.T, s *yearSite) {
			const size = 100 * api.GiB
			addStore := func(host int, size api.Quantity) {
				equip(s.Rig, host, func(h *model.Host) {
					h.Classes, h.StorageClass, h.StorageBytes = append(h.Classes, api.ClassStorage), "bulk", int64(size)
				})
			}
			addStore(1, size)
			spec := big("later", 1, at(ahead, "2h"))
			spec.Storage = "bulk"
			later := reserve(t, s.Rig, spec)
			addStore(2, 2*size)
			d, err := s.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: "data", Project: "studio", Size: size, Storage: "bulk"})
			if err != nil {
				t.Fatal(err)
			}
			s.work(2)
			dry := s.dryRun(emptyHost).Disks[0]
			if dry.Moves != moves || !moves && !strings.Contains(dry.Stays, "the booking studio/later is in the way on host h1") {
				t.Errorf("the dry run says %+v", dry)
			}
			s.Apply(fsm.HostDrain{Host: emptyHost, Reason: "new disks"})
			s.work(10)
			d, _ = s.FSM.View().DataVolume(d.ID)
			if store := get(t, s.Rig, later.ID).Nodes[0].Storage; d.Location().On(labHost) != moves || d.Location().On(store) {
				t.Errorf("the volume is on %s, and the booking's disks on %s", d.Location().Server(), store)
			}
		})
	}
}

// fillForAYear gives hosts of all classes clusters for a year, until these have some cores. Then it books what fits of
// some later slots.
func fillForAYear(tb testing.TB, r *controltest.Rig, rng *rand.Rand, cores, bookings int) {
	hosts := len(r.FSM.View().Hosts())
	registerAll(r, func(h *model.Host) { h.Classes = []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage} })
	try := func(name string, workers int, slot api.Slot) (booked int) {
		spec := specAt(name, workers, slot)
		spec.Frontend.CPUs, spec.Workers[0].CPUs = 1, 1+rng.IntN(3)
		if _, err := r.Control.Reserve(tb.Context(), op, spec); err != nil {
			return 0
		}
		return 1 + workers*spec.Workers[0].CPUs
	}
	for i, used := 0, 0; used < cores && i < 100; i++ {
		used += try(fmt.Sprint("lab", i), 1+rng.IntN(hosts), api.Slot{Start: api.StartAsap, For: "365d"})
	}
	r.Settle()
	for i := range bookings {
		try(fmt.Sprint("class", i), 1+rng.IntN(hosts/2+1), at(time.Duration(4+rng.IntN(350))*24*time.Hour, "4h"))
	}
}

func TestDryRunKnowsWhetherADrainEmptiesItsHostAmongLaterBookings_Slow(t *testing.T) {
	bySwap, notEmptied := 0, 0
	for seed := range uint64(8) {
		lead(t, controltest.Options{Hosts: 3, CPUs: 12}, func(t *testing.T, r *controltest.Rig) {
			fillForAYear(t, r, rand.New(rand.NewPCG(seed, 0)), 15+int(seed%4)*3, 40)
			h, _ := r.FSM.View().Host(controltest.HostID(int(seed % 3)))
			dry := r.Control.DrainOf(h)
			r.Apply(fsm.HostDrain{Host: h.ID, Reason: "new memory"})
			for range 20 {
				r.Settle()
				time.Sleep(2 * time.Second)
			}
			h, _ = r.FSM.View().Host(h.ID)
			if left := r.Control.DrainOf(h).Nodes; (len(left) == 0) != (dry.Stay == 0) {
				t.Errorf("seed %d: the dry run said %+v, and there are still %+v", seed, dry.Nodes, left)
			}
			if dry.Stay > 0 {
				notEmptied++
			} else if strings.Contains(fmt.Sprint(dry.Nodes), "takes its place") {
				bySwap++
			}
			sound(t, r)
		})
	}
	if bySwap == 0 || notEmptied == 0 {
		t.Errorf("%d hosts were emptied by a swap, and %d not at all: the test shows nothing", bySwap, notEmptied)
	}
}

// BenchmarkDrainAmongLaterBookings measures the dry run of a drain, which plans the moves of all nodes of a host.
func BenchmarkDrainAmongLaterBookings(b *testing.B) {
	for _, hosts := range []int{3, 20} {
		for _, bookings := range []int{0, 40, 400} {
			b.Run(fmt.Sprintf("%dhosts/%dbookings", hosts, bookings), func(b *testing.B) {
				r := controltest.New(b, controltest.Options{Hosts: hosts, CPUs: 16})
				fillForAYear(b, r, rand.New(rand.NewPCG(1, 0)), hosts*16*7/10, bookings)
				all := r.FSM.View().Hosts()
				for i := 0; b.Loop(); i++ {
					r.Control.DrainOf(all[i%hosts])
				}
			})
		}
	}
}
