package webui_test

import (
	"context"
	"crypto/ecdh"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/test/refsite"
)

// The size of the full site.
const (
	fullSitePastDays = 88  // after 90 the doctor wants new images
	fullSiteBookings = 300 // that are not over
	fullSiteCores    = refsite.Servers * refsite.Threads
)

// fullSite is a stage with a computing centre in daily use: the servers of the reference site, 10 projects, 200
// people, three months of past, and 300 bookings that run or will. Its past has gone through the control plane, on a
// clock of its own. Afterwards the clock is the real one. So the people are always the same, and the dates are not.
type fullSite struct {
	*stage
	// Manager, Researcher and Newcomer are the logins of three people of the project genomics: Ines Okafor, Bea Kraus
	// and Tom Lindqvist. The researcher has a home and clusters. The newcomer has nothing yet.
	Manager, Researcher, Newcomer string
	// Zone is one in which it is daytime now.
	Zone *time.Location
	// Cluster runs and Ended is over; both are the researcher's, and Volume is her home. Course has a date that runs.
	Cluster, Ended, Volume, Course string
	// StudentPage is the path of a personal link to that course.
	StudentPage string
}

// siteBuilder plays the past of a fullSite.
type siteBuilder struct {
	*fullSite
	rng      *rand.Rand
	present  time.Time // where the past ends
	now      time.Time // of the past; zero once that is played
	projects []*siteProject
	reported map[string]uint64 // the version of the assignment that each host has reported on
	busy     map[int64]int     // the cores that are booked, by the hour since 1970
	names    map[string]int    // how often each name of a cluster was used
}

func newFullSite(t testing.TB, edits ...func(*httpapi.Config)) *fullSite {
	t.Helper()
	present := time.Now().Truncate(time.Minute)
	b := &siteBuilder{fullSite: &fullSite{Zone: daytimeZone(t, present)}, rng: rand.New(rand.NewPCG(2030, 1)), present: present,
		reported: map[string]uint64{}, busy: map[int64]int{}, names: map[string]int{}}
	b.now = b.morning(-fullSitePastDays - 1)
	b.stage = newStage(t, controltest.Options{Hosts: refsite.Servers, EditHost: referenceServer, Now: b.clock}, edits...)
	b.setUpSite()
	b.addProjects()
	b.playPast()
	b.bookAhead()
	b.fitBudgets()
	b.addOpenMatters()
	b.addLastJobs()
	b.logInVisitors()
	b.load, b.meters = busyHalfHour(), b.meterNodes
	return b.fullSite
}

// address replaces {cluster}, {ended}, {volume}, {course} and {student} in the address of a page.
func (s *fullSite) address(pattern string) string {
	return strings.NewReplacer("{cluster}", s.Cluster, "{ended}", s.Ended, "{volume}", s.Volume, "{course}", s.Course, "{student}", s.StudentPage).Replace(pattern)
}

// tokens returns the visitors' tokens by their roles.
func (s *fullSite) tokens() map[string]string {
	return map[string]string{"operator": s.Operator, "manager": s.Manager, "researcher": s.Researcher, "newcomer": s.Newcomer}
}

func daytimeZone(t testing.TB, now time.Time) *time.Location {
	zone, err := api.LoadZone([]string{"Asia/Tokyo", "Europe/Berlin", "America/Los_Angeles"}[now.UTC().Hour()/8])
	if err != nil {
		t.Fatal(err)
	}
	return zone
}

// referenceServer makes a host one of the reference site, in racks of five. The last three have GPUs.
func referenceServer(n int, h *model.Host) {
	h.Name, h.FailureDomain, h.Accel, h.UEFI = fmt.Sprintf("hpc%02d", n+1), fmt.Sprint("rack-", 1+n/5), "kvm", true
	h.CPUs, h.MemoryBytes, h.StorageBytes = refsite.Threads, refsite.MemoryBytes, refsite.VolumeBytes
	if slices.Contains(h.Classes, api.ClassStorage) {
		h.Room = h.Room.Measured(h.StorageBytes, h.StorageBytes/int64(2+n%3))
	}
	if n >= refsite.Servers-3 {
		for slot := range 4 {
			h.Devices = append(h.Devices, model.Device{Pool: "a100", Address: fmt.Sprintf("0000:%02x:00.0", slot+1)})
		}
	}
}

func (b *siteBuilder) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatalf("build the full site, at %s: %v", b.clock(), err)
	}
}

// actor is somebody who makes requests, with what the API would tell the control plane and the audit trail.
type actor struct {
	caller.Caller
	ctx context.Context
}

func (b *siteBuilder) actorOf(who caller.Caller) actor {
	origin := caller.Origin{Who: who.Name, Person: who.Person, Token: who.Token, From: "198.51.100.23"}
	return actor{who, caller.WithTrace(b.t.Context(), &caller.Trace{Origin: origin})}
}

func (b *siteBuilder) operator() actor {
	token, err := api.ParseToken(b.Operator)
	b.must(err)
	return b.actorOf(caller.Caller{Token: token.ID, Name: "an operator", Grants: []caller.Grant{{Role: caller.Operator}}})
}

func (b *siteBuilder) setUpSite() {
	op := b.operator()
	b.must(b.Control.SetPrices(op.ctx, op.Caller, api.PriceList{Currency: "EUR",
		Rates: map[string]string{"cores": "0.012", "memory": "0.001", "storage": "0.00002", "device:a100": "0.9"}}))
	key, err := ecdh.X25519().GenerateKey(nil)
	b.must(err)
	b.must(b.Control.SetSnapshotKey(op.ctx, op.Caller, api.SnapshotKey{PublicKey: hex.EncodeToString(key.PublicKey().Bytes()), CA: b.Control.CA().Fingerprint}))
	b.KeepDeleted("3d")
	b.SettleOnce()
}

func (b *siteBuilder) clock() time.Time {
	if b.now.IsZero() {
		return time.Now()
	}
	return b.now
}

// morning returns 07:00 of a day, counted from today.
func (b *siteBuilder) morning(day int) time.Time {
	year, month, today := b.present.In(b.Zone).Date()
	return time.Date(year, month, today+day, 7, 0, 0, 0, b.Zone)
}

// passTo lets the leader and the hosts do everything in time, until an instant of the past.
func (b *siteBuilder) passTo(end time.Time) {
	for {
		next := b.settle()
		if next.IsZero() || next.After(end) {
			b.now = later(b.now, end)
			return
		}
		b.now = later(b.now.Add(time.Second), next)
	}
}

// settle lets the hosts report until none has news, and returns the leader's next deadline. Each round takes time,
// as the boot of nodes does.
func (b *siteBuilder) settle() time.Time {
	const roundTime = 10 * time.Second
	for {
		next, err := b.Control.Step(b.t.Context())
		b.must(err)
		var behind []string
		for n := range refsite.Servers {
			if id := controltest.HostID(n); b.FSM.View().AssignmentVersion(id) != b.reported[id] {
				behind = append(behind, id)
			}
		}
		if len(behind) == 0 {
			return next
		}
		if !b.now.IsZero() {
			b.now = b.now.Add(roundTime)
		}
		for _, id := range behind {
			b.reported[id] = b.FSM.View().AssignmentVersion(id)
			b.Report(id)
		}
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// meterNodes says that the workers of all running clusters are busy, and that their frontends have little to do.
func (s *fullSite) meterNodes() (all []httpapi.Metered) {
	now := time.Now()
	for r := range s.FSM.View().EachReservation() {
		if r.State != api.StateActive {
			continue
		}
		for _, n := range r.Nodes {
			share := 0.8
			if n.Role == api.RoleFrontend {
				share = 0.1
			}
			all = append(all, httpapi.Metered{Reservation: r.ID, Node: n.Name, Counters: api.Counters{Started: r.ReadyAt, Time: now, CPUs: n.CPUs,
				CPUSeconds: share * float64(n.CPUs) * now.Sub(r.ReadyAt).Seconds(), MemoryUsedBytes: new(n.MemoryBytes / 2)}})
		}
	}
	return all
}

func TestTheFullSiteIsWhatItSays_NoRace(t *testing.T) {
	s := newFullSite(t)
	v := s.FSM.View()
	if err := fsm.CheckInvariants(v); err != nil {
		t.Fatal(err)
	}
	states, live, busy := map[api.State]int{}, 0, 0
	for r := range v.EachReservation() {
		states[r.State]++
		if r.Live() {
			live++
		}
		for _, n := range r.Nodes {
			if r.Running() {
				busy += n.CPUs
			}
		}
	}
	t.Logf("%d of %d cores are busy, and the reservations are %v", busy, fullSiteCores, states)
	for _, state := range []api.State{api.StateWaitlisted, api.StateBooked, api.StateProvisioning, api.StateActive, api.StateParked, api.StateEnded, api.StateFailed, api.StateCancelled} {
		if states[state] == 0 {
			t.Errorf("no reservation is %s", state)
		}
	}
	if projects, people := len(v.Projects()), len(s.Control.People().List()); projects != 10 || people != 200 || live != fullSiteBookings || busy < fullSiteCores/4 {
		t.Errorf("it has %d projects, %d people, %d bookings and %d busy cores", projects, people, live, busy)
	}
	if found, err := s.api.Findings(t.Context(), client.DoctorQuery{Passive: true}); err != nil || len(found) != 1 || found[0].Kind != api.FindingSole {
		t.Errorf("the doctor finds %+v, %v; want only that the site makes no backups", found, err)
	}
	usage, err := s.api.Ledger(t.Context(), api.LedgerRequest{From: time.Now().AddDate(0, 0, -fullSitePastDays).Format("2006-01"), By: api.LedgerByMonth})
	if err != nil || len(usage.Rows) < 3 || len(usage.Total.Cost) == 0 {
		t.Errorf("its usage is %+v, %v", usage, err)
	}
	for token, name := range map[string]string{s.Manager: "Ines Okafor", s.Researcher: "Bea Kraus", s.Newcomer: "Tom Lindqvist"} {
		if me, err := s.as(token).Me(t.Context()); err != nil || me.Name != name {
			t.Errorf("the login of %s is that of %q, %v", name, me.Name, err)
		}
	}
}
