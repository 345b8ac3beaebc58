package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

func roundTrip(t rapid.TB, c Command) (Command, string) {
	t.Helper()
	entry, err := Encode(c, epoch)
	if err != nil {
		t.Fatal(err)
	}
	back, _, err := decode(entry)
	if err != nil {
		t.Fatal(err)
	}
	return back, string(entry[entryHeaderBytes:])
}

// laidOut is what control books of a specification.
func laidOut(spec api.Spec) model.Reservation {
	r := model.Reservation{ID: "r", Name: spec.Name, Project: "p", Spec: spec, Nodes: LayOut(spec), Users: Accounts(spec)}
	for i := range r.Nodes {
		r.Nodes[i].Host, r.Nodes[i].Storage = fmt.Sprint("h", i), fmt.Sprint("s", i)
	}
	return r
}

// TestWhatASpecificationMeansInTheLogStaysAsItIs pins what voters make of an entry
// that has seats only. If this changes, those of two versions come to different states.
func TestWhatASpecificationMeansInTheLogStaysAsItIs(t *testing.T) {
	shape := api.NodeShape{CPUs: 2, Memory: 1 << 30, Disk: 4 << 30}
	spec := api.Spec{Name: "lab", Frontend: shape, Home: 1 << 30,
		Workers: []api.WorkerGroup{{Name: "compute", Count: 1, NodeShape: shape, Appliance: "worker"}},
		Users:   []api.User{{Name: "alice", Keys: []string{"k"}, Admin: true}, {Name: "bob"}}}
	want := laidOut(spec)
	back, text := roundTrip(t, ReservationBook{Reservations: []model.Reservation{want}})
	if strings.Contains(text, "Nodes") || strings.Contains(text, "UID") || !strings.HasSuffix(text, `"Seats":[[{"Host":"h0","Storage":"s0"},{"Host":"h1","Storage":"s1"}]]}`) {
		t.Errorf("the entry is %s, want seats and neither nodes nor users", text)
	}
	got := back.(ReservationBook).Reservations[0]
	if d := cmp.Diff([]model.Node{
		{Name: "frontend", Role: "frontend", Appliance: "frontend", CPUs: 2, MemoryBytes: 1 << 30, DiskBytes: 5 << 30, Host: "h0", Storage: "s0", Generation: 1},
		{Name: "compute-0", Role: "worker", Group: "compute", Appliance: "worker", CPUs: 2, MemoryBytes: 1 << 30, DiskBytes: 4 << 30, Host: "h1", Storage: "s1", Generation: 1},
	}, got.Nodes); d != "" {
		t.Errorf("nodes (-want +got):\n%s", d)
	}
	if d := cmp.Diff([]model.User{{Name: "alice", UID: 2001, Keys: []string{"k"}, Admin: true}, {Name: "bob", UID: 2002}}, got.Users); d != "" {
		t.Errorf("users (-want +got):\n%s", d)
	}
	WithOverhead(want.Nodes)
	back, text = roundTrip(t, ReservationBook{Reservations: []model.Reservation{want}})
	if n := back.(ReservationBook).Reservations[0].Nodes[1]; strings.Contains(text, "Nodes") || n.OverheadBytes != 148<<20 {
		t.Errorf("the entry is %s, and a node has an overhead of %d bytes", text, n.OverheadBytes)
	}
}

// TestBookingsComeOutOfTheLogAsTheyWentIn also where a reservation is not what its
// specification says, beside others that are.
func TestBookingsComeOutOfTheLogAsTheyWentIn(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var c ReservationBook
		for range rapid.IntRange(1, 3).Draw(t, "reservations") {
			shape := api.NodeShape{CPUs: rapid.IntRange(1, 99).Draw(t, "cpus"), Memory: api.Quantity(rapid.Int64Range(1, 1<<40).Draw(t, "memory")), Disk: 1<<30 + 1}
			spec := api.Spec{Name: "lab", Frontend: shape, Home: api.Quantity(rapid.Int64Range(0, 1<<40).Draw(t, "home"))}
			for g := range rapid.IntRange(0, 2).Draw(t, "groups") {
				spec.Workers = append(spec.Workers, api.WorkerGroup{Name: fmt.Sprint("g", g), Count: rapid.IntRange(0, 3).Draw(t, "count"), NodeShape: shape})
			}
			if rapid.Bool().Draw(t, "users") {
				spec.Users = []api.User{{Name: "alice", Keys: []string{"k"}}, {Name: "bob", Admin: true}}
			}
			r := laidOut(spec)
			if rapid.Bool().Draw(t, "overhead") {
				WithOverhead(r.Nodes)
			}
			last := &r.Nodes[len(r.Nodes)-1]
			switch rapid.IntRange(0, 6).Draw(t, "otherwise") {
			case 0:
				last.Since = epoch.Add(time.Hour)
			case 1:
				last.CPUs++
			case 2:
				r.Nodes = r.Nodes[:len(r.Nodes)-1]
			case 3:
				r.Users = append(r.Users, model.User{Name: "carol", UID: 7})
			case 4:
				last.Host, last.Storage = "", ""
			}
			c.Reservations = append(c.Reservations, r)
		}
		back, text := roundTrip(t, c)
		if d := cmp.Diff(c.Reservations, back.(ReservationBook).Reservations, cmp.Comparer(func(a, b []model.Node) bool {
			return len(a) == 0 && len(b) == 0 || cmp.Equal(a, b)
		}), cmp.Comparer(func(a, b []model.User) bool { return len(a) == 0 && len(b) == 0 || cmp.Equal(a, b) })); d != "" {
			t.Fatalf("%s\n(-in +out):\n%s", text, d)
		}
	})
}

func TestAccountsKeepTheirNumbers(t *testing.T) {
	spec := func(names ...string) (s api.Spec) {
		for _, n := range names {
			s.Users = append(s.Users, api.User{Name: n, Keys: []string{n}})
		}
		return s
	}
	users := Accounts(spec("alice", "bob"))
	users = accountsAfter(users, spec("bob", "carol"))
	users = accountsAfter(users, spec("dave", "alice"))
	want := []model.User{{Name: "alice", UID: firstUID, Keys: []string{"alice"}}, {Name: "bob", UID: firstUID + 1, Keys: []string{"bob"}, Gone: true},
		{Name: "carol", UID: firstUID + 2, Keys: []string{"carol"}, Gone: true}, {Name: "dave", UID: firstUID + 3, Keys: []string{"dave"}}}
	if d := cmp.Diff(want, users); d != "" {
		t.Errorf("accounts after two changes (-want +got):\n%s", d)
	}
}
