package fsm

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

// quota sets the quota of the project studio.
func (w *world) quota(q api.Quota) {
	w.t.Helper()
	p, _ := w.f.View().Project("studio")
	p.Name, p.Quota = "studio", q
	w.must(ProjectSet{Project: p, Was: p.Modified})
}

// beyondQuota wants a command to be refused by the quota, with some words.
func (w *world) beyondQuota(c Command, words string) {
	w.t.Helper()
	var limit *LimitError
	if err := w.do(c).Err; !errors.As(err, &limit) || limit.Limit != LimitQuota || !strings.Contains(limit.Reason, words) {
		w.t.Fatalf("%T: %v, want a refusal by the quota with %q", c, err, words)
	}
}

// trio books a cluster of 3 cores, 3 GiB and 12 GiB of disks.
func (w *world) trio(name string, in, so time.Duration) ReservationBook {
	return w.create(want{name: name, front: "a", workers: []string{"b", "c"}, disks: []string{"a", "b"}, in: in, lead: min(in, 10*time.Minute), so: so})
}

func gibs(n int64) *api.Quantity { return new(api.Quantity(n * gib)) }

// limit has the operator set, lower, raise or remove the quota.
func (h *history) limit(*rapid.T) {
	var q api.Quota
	if n := rapid.IntRange(0, 40).Draw(h.rt, "quota"); n > 0 {
		q = api.Quota{Cores: &n, Storage: gibs(4 * int64(n))}
	}
	h.quota(q)
}

func TestClustersOfExactlyTheQuotaFollowEachOther(t *testing.T) {
	for words, q := range map[string]api.Quota{
		"needs 3 cores, and at 2026-11-20T10:59:00Z the project holds 3 cores beside it; the quota is 3 cores": {Cores: new(3)},
		"the quota is 3GiB of memory":   {Memory: gibs(3)},
		"the quota is 12GiB of storage": {Storage: gibs(12)},
		"the quota is 1 cluster":        {Clusters: new(1)},
	} {
		w := formed(t)
		w.quota(q)
		first := w.trio("first", time.Hour, time.Hour)
		first.Reservations[0].Nodes = WithOverhead(first.Reservations[0].Nodes)
		w.must(first)
		w.beyondQuota(w.trio("early", 119*time.Minute, time.Hour), words)
		w.must(w.trio("second", 2*time.Hour, time.Hour))
		other := w.trio("other", time.Hour, time.Hour)
		other.Reservations[0].Project = "other"
		w.must(other)
	}
}

func TestGraceCountsInTheQuota(t *testing.T) {
	w := formed(t)
	w.quota(api.Quota{Clusters: new(1)})
	first := w.trio("first", 0, time.Hour)
	first.Reservations[0].Grace = 30 * time.Minute
	w.must(first)
	w.work(3, abc...)
	w.beyondQuota(w.trio("next", time.Hour, time.Hour), "needs 1 cluster")
	w.pass(time.Hour)
	w.state("r1", api.StateEnding)
	w.beyondQuota(w.trio("next", 0, time.Hour), "needs 1 cluster")
	w.must(w.trio("next", 30*time.Minute, time.Hour))
}

func TestQuotaOfNothingAllowsNothing(t *testing.T) {
	for _, q := range []api.Quota{{Cores: new(0)}, {Memory: gibs(0)}} {
		w := formed(t)
		w.quota(q)
		w.beyondQuota(w.lab("lab"), "the quota is 0")
	}
}

func TestPeriodsHaveLimitsOfTheirOwn(t *testing.T) {
	w := formed(t)
	w.quota(api.Quota{Cores: new(3), Clusters: new(2), Periods: []api.QuotaPeriod{
		{Name: "repairs", From: "2026-11-22", Until: "2026-11-23", Cores: new(0)},
		{Name: "course", From: "2026-11-21", Until: "2026-11-22", Cores: new(100)},
	}})
	const course = 15 * time.Hour // from now
	w.must(w.trio("one", time.Hour, course+time.Hour))
	w.beyondQuota(w.trio("two", course-time.Minute, time.Hour), "the quota is 3 cores")
	w.must(w.trio("two", course, 24*time.Hour))
	w.beyondQuota(w.trio("three", course, time.Hour), "the quota is 2 clusters")
	w.beyondQuota(w.trio("three", course+23*time.Hour, 2*time.Hour), "at 2026-11-22T00:00:00Z the quota is 0 cores (period repairs)")
	w.must(w.trio("three", course+48*time.Hour, time.Hour))
}

func TestQuotaBoundsTheLengthAndTheStartOfSlots(t *testing.T) {
	w := formed(t)
	w.quota(api.Quota{Longest: "8h", Ahead: "1d"})
	w.must(w.lab("lab"))
	w.beyondQuota(w.trio("long", time.Hour, 8*time.Hour+time.Second), "needs a slot of 8h1s, and the quota allows at most 8h")
	w.beyondQuota(w.trio("late", 25*time.Hour, time.Hour), "it can be booked from 2026-11-20T10:00:00Z")
	w.must(w.trio("late", 24*time.Hour, time.Hour))
	r := w.get("r1")
	longer := unchanged(&r)
	longer.End = r.End.Add(time.Minute)
	w.beyondQuota(longer, "needs a slot of 8h1m")
}

func TestProjectOverItsQuotaKeepsWhatItHolds(t *testing.T) {
	w, _ := running(t)
	w.must(VolumeCreate{ID: "d1", Name: "course", Project: "studio", Host: "b", SizeBytes: gib})
	w.quota(api.Quota{Cores: new(1), Storage: gibs(1), Longest: "1h"})
	w.change(func(c *ReservationChange) { c.Name = "renamed" })
	w.change(func(c *ReservationChange) { c.End = c.End.Add(-time.Hour) })
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.must(w.moves("compute-1", "b"))

	r := w.get("r1")
	more := unchanged(&r)
	more.Nodes = append(more.Nodes, testNode(3, "b", "b", 1))
	more.Binding = binding(&model.Reservation{ID: r.ID, Nodes: more.Nodes[3:]})
	w.beyondQuota(more, "needs 4 cores")
	w.beyondQuota(VolumeChange{ID: "d1", Modified: w.volume("course").Modified, SizeBytes: 2 * gib}, "needs 2GiB of storage")
	w.beyondQuota(ReservationPark{ID: "r1", For: 24 * time.Hour}, "needs 12GiB of storage")
	w.quota(api.Quota{})
	w.must(more)
}

func TestReleasedClusterLeavesItsQuotaAtOnce(t *testing.T) {
	w, _ := running(t)
	w.quota(api.Quota{Clusters: new(1)})
	w.beyondQuota(w.lab("next"), "needs 1 cluster")
	w.must(ReservationRelease{ID: "r1"})
	w.state("r1", api.StateEnding)
	w.must(w.lab("next"))
}

func TestParkedDisksAndVolumesCountAsStorage(t *testing.T) {
	w, parked := parkedLab(t)
	w.quota(api.Quota{Cores: new(3), Storage: gibs(25)})
	volume := VolumeCreate{ID: "d1", Name: "course", Project: "studio", Host: "b", SizeBytes: 2 * gib, Expires: w.now.Add(time.Hour)}
	w.must(volume)
	w.beyondQuota(w.trio("next", 59*time.Minute, time.Hour), "the project holds 14GiB of storage")
	w.must(w.trio("next", time.Hour, time.Hour))
	w.beyondQuota(VolumeChange{ID: "d1", Modified: w.volume("course").Modified, SizeBytes: 2 * gib}, "needs 2GiB of storage")
	w.beyondQuota(resumeOf(&parked, w.now, time.Hour, time.Hour), "needs 3 cores")
	w.must(resumeOf(&parked, w.now, 2*time.Hour, time.Hour))
}

func TestHoldCountsAsItsLargestOfferAndCanBeTaken(t *testing.T) {
	w := formed(t)
	w.quota(api.Quota{Cores: new(9)})
	w.bigHold("h", 1, 2)
	w.must(w.lab("one"))
	w.beyondQuota(w.lab("two"), "the project holds 9 cores")
	w.quota(api.Quota{Cores: new(0)})
	taken := w.lab("two")
	taken.Hold, taken.Taken = "h", true
	w.must(taken)
}

func TestWaitlistedReservationIsCheckedWhenItIsBooked(t *testing.T) {
	w, _ := running(t)
	w.quota(api.Quota{Clusters: new(1)})
	c := w.lab("waits")
	c.Bind, c.Reservations[0].State = nil, api.StateWaitlisted
	c.Reservations[0].Wait = &model.Wait{Earliest: w.now, Latest: w.now.Add(24 * time.Hour), Length: time.Hour}
	r := w.must(c).Reservation
	claim := func(start time.Time) ReservationClaim {
		return ReservationClaim{ID: r.ID, Modified: r.Modified, Start: start, End: start.Add(time.Hour), Provision: start,
			Seats: []model.Seat{{Host: "a", Storage: "a"}, {Host: "b", Storage: "b"}, {Host: "c", Storage: "b"}}}
	}
	w.beyondQuota(claim(w.now.Add(time.Hour)), "needs 1 cluster")
	w.must(claim(w.get("r1").End))
}

// TestAllowanceFindsWhatCheckAllows compares both searches with a check of every hour.
func TestAllowanceFindsWhatCheckAllows(t *testing.T) {
	hour := func(n int) time.Time { return epoch.Add(time.Duration(n) * time.Hour) }
	rapid.Check(t, func(rt *rapid.T) {
		number := func(lo, hi int) int { return rapid.IntRange(lo, hi).Draw(rt, "n") }
		demand := func() func(time.Time) model.Demand {
			size, length, parked := model.SizeOf([]model.Node{testNode(0, "", "", number(1, 4))}), time.Duration(number(1, 8))*time.Hour, time.Duration(number(0, 3))*time.Hour
			grace := time.Duration(number(0, 1)) * time.Hour
			return func(start time.Time) model.Demand {
				return model.Demand{Size: size, Start: start, End: start.Add(length), Grace: grace, DisksUntil: start.Add(length + parked)}
			}
		}
		q := api.Quota{Cores: new(number(2, 8)), Storage: gibs(int64(number(4, 16))), Longest: "7h", Ahead: "1d",
			Periods: []api.QuotaPeriod{{Name: "p", From: hour(10).Format(time.RFC3339), Until: hour(15).Format(time.RFC3339), Cores: new(number(0, 12))}}}
		a := allowanceOf(&model.Project{Quota: q}, model.Share{}.Line, nil)
		for i := range number(0, 8) {
			s := demand()(hour(number(0, 24))).Share()
			if a = a.Beside(s); i == 3 {
				a = a.Replacing(s)
			}
		}
		at := demand()
		var first time.Time
		for n := 30; n >= 0; n-- {
			if a.Check(at(hour(n)).Share(), epoch) == nil {
				first = hour(n)
			}
		}
		if got, _ := a.FirstStart(at, epoch, hour(30), epoch); !got.Equal(first) {
			rt.Fatalf("the first start is %s, want %s", got, first)
		}
		d := at(hour(number(0, 26)))
		last := d.Start
		for end := d.Start.Add(time.Hour); !end.After(d.End); end = end.Add(time.Hour) {
			if a.Check(model.Demand{Size: d.Size, Start: d.Start, End: end, Grace: d.Grace, DisksUntil: end.Add(d.DisksUntil.Sub(d.End))}.Share(), epoch) == nil {
				last = end
			}
		}
		if got := a.LastEnd(d, epoch); !got.Equal(last) {
			rt.Fatalf("the last end is %s, want %s", got, last)
		}
	})
}
