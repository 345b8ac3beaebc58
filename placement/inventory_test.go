package placement

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"vcn/internal/calendar"
)

func TestFreeOverIsTheSumOfWhatHostsHaveFree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		hosts, bookings, r := drawCalendar(t, 1)
		steps := New(hosts, bookings).FreeOver(r.From, r.Until)
		for at := r.From; at.Before(r.Until); at = at.Add(30 * time.Minute) {
			want := FreeStep{}
			for _, h := range hosts {
				c, m, s := heldAt(bookings, h.ID, at)
				if h.Compute && h.Unusable == "" {
					want.Amounts[calendar.Cores], want.Amounts[calendar.Memory] = want.Amounts[calendar.Cores]+max(h.Capacity[calendar.Cores]-c, 0), want.Amounts[calendar.Memory]+max(h.Capacity[calendar.Memory]-m, 0)
				}
				if h.Storage && h.Unusable == "" {
					want.Amounts[calendar.Storage] += max(h.Capacity[calendar.Storage]-s, 0)
				}
			}
			i, _ := slices.BinarySearchFunc(steps, at.Add(1), func(s FreeStep, t time.Time) int { return s.From.Compare(t) })
			got := steps[i-1]
			want.From = got.From
			if got != want {
				t.Fatalf("at %v: %+v, want %+v", at, got, want)
			}
		}
	})
}

func TestAddThenRemoveLeavesEverythingAsBefore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		hosts, bookings, _ := drawCalendar(t, 1)
		more := drawBookings(t, hosts)
		inv := New(hosts, bookings)
		before := inv.Clone()
		inv.Add(more...)
		both := New(hosts, append(slices.Clone(bookings), more...))
		if !reflect.DeepEqual(inv.lines, both.lines) {
			t.Fatalf("added: %v, want %v", inv.lines, both.lines)
		}
		slices.Reverse(more)
		inv.Remove(more...)
		for i := range inv.lines {
			if !slices.Equal(inv.lines[i].Steps(), before.lines[i].Steps()) {
				t.Fatalf("%s: %v, want %v", hosts[i].ID, inv.lines[i].Steps(), before.lines[i].Steps())
			}
		}
	})
}

func TestWhatIsAddedForSomeTimeIsThereInThatTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		hosts, bookings, r := drawCalendar(t, 1)
		more := drawBookings(t, hosts)
		whole, part := New(hosts, bookings), New(hosts, bookings)
		whole.Add(more...)
		part.AddDuring(r.From, r.Until, more...)
		for from := r.From; from.Before(r.Until); from = from.Add(30 * time.Minute) {
			for until := from.Add(30 * time.Minute); !until.After(r.Until); until = until.Add(30 * time.Minute) {
				for i, h := range whole.hosts {
					if got, want := part.free(i, calendar.Instant(from), calendar.Instant(until)), whole.free(i, calendar.Instant(from), calendar.Instant(until)); got != want {
						t.Fatalf("%s has %v free from %v until %v, want %v", h.ID, got, from, until, want)
					}
				}
			}
		}
	})
}

func TestManyBookingsAtOnceAreAsOneByOne(t *testing.T) {
	_, bs, _ := randomCalendar(7)
	all, _, _ := randomCalendar(7)
	one := New(all.hosts, nil)
	for _, b := range bs {
		one.Add(b)
	}
	if !reflect.DeepEqual(all.lines, one.lines) {
		t.Error("timelines differ")
	}
	all.Remove(bs...)
	for i, l := range all.lines {
		if len(l.Steps()) != 0 {
			t.Errorf("%s keeps %v", all.hosts[i].ID, l.Steps())
		}
	}
}

func TestACloneAndItsOriginalDoNotShowInEachOther(t *testing.T) {
	inv, bs, r := randomCalendar(3)
	r = alike(r)
	r.Nodes = r.Nodes[:1]
	want, wantErr := inv.Plan(r)
	clone, hosts := inv.Clone(), inv.hosts
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for range 50 {
				p, err := clone.Plan(r)
				if !cmp.Equal(p, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
					t.Errorf("the clone answers %v, %v", p, err)
				}
				_, _, _ = clone.Earliest(r, r.From.Add(time.Hour))
			}
		})
	}
	for i := range 50 {
		inv.Remove(bs[i])
		inv.SetSteps("h3", []Step{{At: calendar.Instant(nine), Amounts: calendar.Amounts{calendar.Cores: 16}}, {At: calendar.Instant(hour(99))}})
		inv.SetHosts(hosts[i%5:])
		inv.Add(bs[i : i+40]...)
	}
	readers.Wait()
	before := slices.Clone(inv.lines)
	other := inv.Clone()
	other.Remove(bs...)
	if !reflect.DeepEqual(inv.lines, before) {
		t.Error("a change of the clone shows in the original")
	}
}

func TestStepsTakenOverAnswerAsBookings(t *testing.T) {
	inv, _, r := randomCalendar(5)
	got := New(inv.hosts, nil)
	got.SetSteps("nowhere", []Step{{At: 1, Amounts: calendar.Amounts{calendar.Cores: 1}}})
	for i, h := range inv.hosts {
		got.SetSteps(h.ID, inv.lines[i].Steps())
	}
	a, _, e1 := inv.Earliest(r, r.From.Add(time.Hour))
	b, _, e2 := got.Earliest(r, r.From.Add(time.Hour))
	if !a.Equal(b) || fmt.Sprint(e1) != fmt.Sprint(e2) {
		t.Errorf("%v, %v; want %v, %v", b, e2, a, e1)
	}
}

func TestIdentifiersAreNeverOverbooked(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pool := rapid.IntRange(0, 3).Draw(t, "pool")
		hosts := append(drawHosts(t), Host{ID: IdentifiersHost, Capacity: calendar.Amounts{calendar.Units: int64(pool), calendar.Cores: 99}, Gateway: true, Compute: true, Storage: true})
		inv := New(hosts, nil)
		held := map[int]int{}
		for range rapid.IntRange(1, 12).Draw(t, "requests") {
			r := drawRequest(t, 2)
			r.Clusters = 1
			at, p, err := inv.Earliest(r, r.From.Add(10*time.Hour))
			if err != nil {
				continue
			}
			checkClasses(t, hosts[:len(hosts)-1], r, p)
			r = moved(r, at)
			inv.Add(p.Bookings(r)...)
			for h := int(r.From.Sub(hour(0)) / time.Hour); hour(h).Before(r.Until); h++ {
				if held[h]++; held[h] > pool {
					t.Fatalf("%d clusters at %v of %d", held[h], hour(h), pool)
				}
			}
		}
	})
}

func TestWithoutAPoolNothingBoundsIdentifiers(t *testing.T) {
	r := request(1, Spread)
	r.Clusters = 1
	inv := New(lab(), []Booking{{Host: IdentifiersHost, From: hour(0), Until: hour(20), Amounts: calendar.Amounts{calendar.Units: 99}}})
	p, err := inv.Plan(r)
	if err != nil {
		t.Fatal(err)
	}
	if b := p.Bookings(r); b[0].Host != IdentifiersHost || b[0].Amounts[calendar.Units] != 1 || b[0].Amounts[calendar.Cores] != 0 {
		t.Errorf("books %+v", b)
	}
}

func TestPinnedNodesGoWhereTheyMustOrSayWhyNot(t *testing.T) {
	hosts := lab()
	hosts[3].Unusable = "cordoned"
	inv := New(hosts, []Booking{{Host: "c2", From: hour(12), Until: hour(13), Amounts: calendar.Amounts{calendar.Cores: 6}}})
	for pin, want := range map[string]string{
		"c1":    "",
		"c2":    "compute: node compute-0 (4 cores, 8 GiB) is bound to host c2, which has 2 cores, 16 GiB free from 2026-12-01T09:00Z to 2026-12-01T17:00Z (short by 2 cores at 2026-12-01T12:00Z)",
		"c3":    "compute: node compute-0 is bound to host c3, which is not usable (cordoned)",
		"g1":    "compute: node compute-0 is bound to host gate, which is no compute host",
		"ghost": "compute: node compute-0 is bound to host ghost, which is not known",
	} {
		r := request(1, Spread)
		r.Nodes[1].Host, r.Nodes[1].Storage = pin, "s1"
		p, err := inv.Plan(r)
		var no *NoFit
		switch {
		case want == "" && (err != nil || p.Nodes[1].Host != pin):
			t.Errorf("%s: %v, %v", pin, p, err)
		case want != "" && (!errors.As(err, &no) || no.Reasons[0] != want):
			t.Errorf("%s: %v, want %s", pin, err, want)
		}
	}
	r := request(1, Spread)
	r.Nodes[1].Host = "c2"
	if at, _, err := inv.Earliest(r, hour(20)); err != nil || !at.Equal(hour(13)) {
		t.Errorf("the pinned node starts at %v, %v", at, err)
	}
	r.Nodes[1].Host, r.Nodes[1].Storage = "", "c1"
	if _, err := inv.Plan(r); err == nil {
		t.Error("a volume is on a host without storage")
	}
}

func TestShortagesNameTheBindingConstraint(t *testing.T) {
	hosts := append(lab(), Host{ID: IdentifiersHost, Name: "VLANs", Capacity: calendar.Amounts{calendar.Units: 2}})
	inv := New(hosts, []Booking{
		{Host: IdentifiersHost, From: hour(10), Until: hour(11), Amounts: calendar.Amounts{calendar.Units: 2}},
		{Host: "c1", From: hour(9), Until: hour(17), Amounts: calendar.Amounts{calendar.Cores: 8}}, {Host: "c3", From: hour(9), Until: hour(17), Amounts: calendar.Amounts{calendar.Cores: 8}},
		{Host: "c2", From: hour(12), Until: hour(13), Amounts: calendar.Amounts{calendar.Cores: 5, calendar.Memory: 9 * gib}}})
	r := request(1, Spread)
	r.Clusters = 1
	_, err := inv.Plan(r)
	var no *NoFit
	if !errors.As(err, &no) {
		t.Fatal(err)
	}
	want := []Shortage{
		{"identifiers", r.From, r.Until, hour(10), calendar.Units.Info(), 1, 1, 1},
		{"compute", r.From, r.Until, hour(12), calendar.Cores.Info(), 1, 1, 1},
	}
	if d := cmp.Diff(want, no.Shortages); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
	if want := "identifiers: all 2 VLANs are taken from 2026-12-01T09:00Z to 2026-12-01T17:00Z (short by 1 at 2026-12-01T10:00Z)"; no.Reasons[0] != want {
		t.Errorf("got %s", no.Reasons[0])
	}
}

func TestQuestionsThatMakeNoSenseAreInvalid(t *testing.T) {
	inv, r := New(lab(), nil), request(1, Spread)
	_, _, early := inv.Earliest(r, r.From.Add(-1))
	_, _, long := inv.Longest(r, 9*time.Hour)
	_, _, none := inv.Longest(r, 0)
	_, _, range_ := inv.Most(r, func(int) Request { return r }, 2, 1)
	two := r
	two.Clusters = 2
	_, many := inv.Plan(two)
	far := r
	far.Until = time.Date(2300, 1, 1, 0, 0, 0, 0, time.UTC)
	_, late := inv.Plan(far)
	for i, err := range []error{early, long, none, range_, many, late} {
		if !errors.Is(err, ErrInvalid) {
			t.Errorf("%d: %v", i, err)
		}
	}
}
