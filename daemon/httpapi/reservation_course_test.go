package httpapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// begunSeries books three daily dates, of which the first runs.
func begunSeries(t *testing.T, w *world) (ask func(method, path string, body any, header ...string) answer, s *api.Series) {
	token := w.token(api.TokenProject, "studio").Secret
	ask = func(method, path string, body any, header ...string) answer {
		return w.ask(controltest.HostID(0), token, method, path, body, header...)
	}
	spec := controltest.Spec("drill", 1)
	spec.Title = "Numerik Übung"
	spec.Slot = api.Slot{Start: time.Now().UTC().Add(time.Hour).Format("2006-01-02T15:04"), For: "4h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=3"}
	s = decode[api.SeriesResult](t, ask("POST", api.PathReservations, spec), 201).Series
	slices.SortFunc(s.Reservations, func(a, b api.Reservation) int { return a.Start.Compare(b.Start) })
	decode[api.Reservation](t, ask("PATCH", api.PathReservations+"/"+s.Reservations[0].ID, `{"start":"asap"}`), 200)
	if _, err := w.rig.Control.Step(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.rig.Settle()
	return ask, s
}

func TestASeriesIsOneCourse(t *testing.T) {
	ask, s := begunSeries(t, newWorld(t, controltest.Options{}, 1))
	alone := decode[api.Reservation](t, ask("POST", api.PathReservations, controltest.Spec("render", 1)), 201)
	list := decode[api.List[api.Course]](t, ask("GET", api.PathCourses+"?limit=1", nil), 200)
	if list.Total != 2 || len(list.Items) != 1 {
		t.Fatalf("%d of %d courses are listed, want 1 of 2", len(list.Items), list.Total)
	}
	c := decode[api.List[api.Course]](t, ask("GET", api.PathCourses+"?search=%C3%BCbung", nil), 200).Items[0]
	if c.ID != s.ID || c.Current.ID != s.Reservations[0].ID || c.Left != 3 || c.People != 1 || c.Account != "alice" || len(c.Current.Spec.Users)+len(c.Users) > 0 {
		t.Errorf("the list shows %+v", c)
	}
	for ref, want := range map[string]string{"drill": s.ID, s.Reservations[2].ID: s.ID, "render": alone.ID} {
		if c := decode[api.Course](t, ask("GET", api.PathCourses+"/"+ref, nil), 200); c.ID != want || len(c.Users) != 1 || len(c.Dates) != c.Total {
			t.Errorf("%s is %+v", ref, c)
		}
	}
}

func TestAChangeFromADateOnReachesAllOrNone(t *testing.T) {
	w := newWorld(t, controltest.Options{Hosts: 1, CPUs: 8}, 1)
	ask, s := begunSeries(t, w)
	from := func(date string) string { return api.PathSeries + "/drill?from=" + date }
	accounts := func(want string) {
		t.Helper()
		got := ""
		for _, d := range decode[api.Course](t, ask("GET", api.PathCourses+"/drill", nil), 200).Dates {
			got += fmt.Sprint(d.Accounts)
		}
		if got != want {
			t.Errorf("the dates have %s accounts, want %s", got, want)
		}
	}
	add, remove := api.Change{Users: []api.User{{Name: "ben", Keys: []string{controltest.Key}}}}, `{"removeUsers":["ben"]}`
	decode[api.SeriesResult](t, ask("PATCH", from(s.Reservations[2].Start.UTC().Format(time.DateOnly)), add), 200)
	accounts("112")
	decode[api.SeriesResult](t, ask("PATCH", from("now"), add), 200)
	accounts("222")
	decode[api.SeriesResult](t, ask("PATCH", from(s.Reservations[1].Name), remove), 200)
	accounts("211")
	for range 2 { // the second time no date has the account, and the key says why
		decode[api.SeriesResult](t, ask("PATCH", from("now"), remove, api.HeaderIdempotencyKey, "k"), 200)
	}
	accounts("111")

	other := controltest.Spec("other", 5)
	other.Slot = api.Slot{Start: s.Reservations[2].Start.Format(time.RFC3339), For: "1h"}
	decode[api.Reservation](t, ask("POST", api.PathReservations, other), 201)
	w.unchanged(func() {
		const grow = `{"workers":{"compute":4}}`
		if dry := decode[api.SeriesResult](t, ask("PATCH", from("now")+"&dryRun=true", grow), 200); len(dry.Booked) != 2 || len(dry.Missing) != 1 {
			t.Errorf("a dry run says %+v, want two dates that fit and one that does not", dry)
		}
		for _, c := range []struct{ from, body, want string }{
			{"now", grow, "1 of 3 dates cannot take this change"},
			{"now", `{"start":"23:59"}`, "its start is over"},
			{"now", remove, "an account of one of these dates"},
			{"soon", grow, "a day such as"},
			{"2200-01-01", grow, "has no date left"},
		} {
			if p := ask("PATCH", from(c.from), c.body).problem(t); !strings.Contains(p.Error(), c.want) {
				t.Errorf("%s from %s: %v, want %q", c.body, c.from, p.Error(), c.want)
			}
		}
	})
}
