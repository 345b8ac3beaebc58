//go:build rooted && scenarios

package stress

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
)

const pathDryRun = api.PathReservations + "?dryRun=true"

// sendAliases sends small YAML bodies that stand for up to 65 GB, with and without a token.
func (s heavySite) sendAliases() {
	token := s.addProject(api.ProjectSpec{Name: "heavy"})
	for _, size := range []struct{ text, aliases int }{
		{1_000, 300}, {9_000, 3_000}, {15_000, 5_000}, {500_000, 1_000}, {100_000, 30_000}, {500_000, 130_000},
	} {
		list := "[&a " + strings.Repeat("x", size.text) + strings.Repeat(", *a", size.aliases) + "]"
		for _, r := range []request{
			{path: "/v1/login/invitation", body: []byte("code: " + list)},
			{path: pathDryRun, body: []byte("packages: " + list), token: token},
		} {
			r.method, r.contentType = http.MethodPost, "application/yaml"
			must(s.t, s.wantInvalid(s.follower, r)) // it passes the request on, and would serve it if the leader died
		}
	}
}

// sendEmptyGroups sends bodies of nearly 1 MiB that are all groups of workers.
func (s heavySite) sendEmptyGroups() {
	r := request{
		method: http.MethodPost, path: pathDryRun, token: s.addProject(api.ProjectSpec{Name: "heavy"}),
		body: []byte(`{"workers":[{}` + strings.Repeat(",{}", 340_000-1) + "]}"),
	}
	must(s.t, atOnce(burst, func(i int) error { return s.wantInvalid(s.Hosts[i%hostCount], r) }))
}

// cancelSeries lets a project with a small quota book and cancel a large series again and again, and then list all of it.
func (s heavySite) cancelSeries() {
	const rounds, occurrences, accounts = 30, 100, 1100
	ctx := s.t.Context()
	c := s.as(s.addProject(api.ProjectSpec{
		Name: "heavy", Quota: &api.Quota{Cores: new(2), Clusters: new(1)}, Budgets: []api.Budget{{Hours: 10, Per: "month"}},
	}), s.follower)
	spec := s.seriesSpec(occurrences, "1m")
	for i := 1; i < accounts; i++ {
		spec.Users = append(spec.Users, s.account(fmt.Sprint("student", i)))
	}
	for n := range rounds {
		spec.Name = fmt.Sprint("course", n)
		made, err := c.ReserveSeries(ctx, spec, false, "")
		must(s.t, err)
		_, err = c.CancelSeries(ctx, made.Series.ID)
		must(s.t, err)
	}
	must(s.t, atOnce(burst, func(int) error {
		all, err := c.Reservations(ctx, "", true)
		if err == nil && (len(all) < occurrences || len(all) > rounds*occurrences/2) {
			return fmt.Errorf("the project keeps %d cancelled reservations, want only the latest", len(all))
		}
		return err
	}))
}

// isRecordLimit reports whether a request was refused because the project's records are too large.
func isRecordLimit(err error) bool {
	p, ok := errors.AsType[*api.Problem](err)
	return ok && p.Code == api.CodeConflict && strings.Contains(p.Detail, "the records of project")
}

// seriesSpec returns a daily series with one worker that starts at firstDay.
func (s heavySite) seriesSpec(occurrences int, length string) api.Spec {
	spec := s.clusterSpec("course", s.firstDay().Format(time.RFC3339), 1)
	spec.Slot.For, spec.Slot.Zone, spec.Slot.Repeat = length, "UTC", fmt.Sprint("FREQ=DAILY;COUNT=", occurrences)
	return spec
}

// firstDay returns a midnight that is at least a day away.
func (s heavySite) firstDay() time.Time { return s.began.UTC().Truncate(24*time.Hour).AddDate(0, 0, 2) }

// wantCount returns err, or an error if a list has the wrong length.
func wantCount(what string, got, want int, err error) error {
	if err == nil && got != want {
		return fmt.Errorf("got %d %s, want %d", got, what, want)
	}
	return err
}

// askCutOffVoter cuts a follower off, revokes an operator's token at the leader, and asks that follower for a snapshot.
func (s heavySite) askCutOffVoter() {
	token, voter := s.addToken(api.TokenRequest{Kind: api.TokenOperator}), s.Hosts[s.spare]
	snapshot := request{method: http.MethodGet, path: api.PathSnapshot, token: token.Secret}
	if a := s.send(voter, snapshot, answerTimeMax); !a.acknowledged() {
		s.t.Fatalf("the valid token gets no snapshot: %v", a)
	}
	time.Sleep(2 * time.Second) // a follower learns of a commit up to 1.2 s late, and would not know the token
	must(s.t, s.Cut(s.t.Context(), s.spare))
	must(s.t, s.as(s.operator, s.leader).RevokeToken(s.t.Context(), token.ID))
	// The voter first waits for its lost leader, and later knows that it has none.
	for end := s.now() + 40*time.Second; s.now() < end; time.Sleep(time.Second) {
		if a := s.send(voter, snapshot, waitMax); a.Status != http.StatusServiceUnavailable {
			s.t.Fatalf("the revoked token asks for a snapshot: got %v, want 503", a)
		}
	}
}

// useFullCalendar lists 400 volumes beside 3 000 bookings, and plans a change of a series for which bookings must move.
func (s heavySite) useFullCalendar() {
	const volumes, bookings, occurrences = 400, 3000, 80
	ctx := s.t.Context()
	c := s.as(s.addProject(api.ProjectSpec{Name: "heavy", Quota: &api.Quota{}}), s.leader)
	for i := range volumes {
		_, err := c.CreateVolume(ctx, api.VolumeRequest{Name: fmt.Sprint("v", i), Size: 256 << 20}, "")
		must(s.t, err)
	}
	// The worker of the series takes a whole host.
	spec := s.seriesSpec(occurrences, "3h30m")
	spec.Workers[0].CPUs = hostCores
	series, err := c.ReserveSeries(ctx, spec, false, "")
	must(s.t, err)
	// Two short bookings start in each hour, and spread over the other hosts. So eight of them have to move for a
	// second worker of an occurrence, which is the most that the planner moves.
	for i := range bookings {
		day, ofDay := i%occurrences, time.Duration(i/occurrences)
		start := s.firstDay().AddDate(0, 0, day).Add(ofDay/2*time.Hour + ofDay%2*5*time.Minute)
		short := s.clusterSpec(fmt.Sprint("short", i), start.Format(time.RFC3339), 2)
		short.Slot.For = "20m"
		_, err := c.Reserve(ctx, short, "")
		must(s.t, err)
	}
	s.t.Logf("the calendar is full after %v", s.now().Round(time.Second))

	must(s.t, atOnce(burst, func(int) error {
		all, err := c.Volumes(ctx, "")
		return wantCount("volumes", len(all), volumes, err)
	}))
	growth := api.Change{Workers: map[string]int{firstGroup: 2}}
	for range 3 {
		must(s.t, atOnce(burst, func(int) error {
			plan, err := c.ChangeSeries(ctx, series.Series.ID, "", growth, true)
			return wantCount("occurrences that can grow", len(plan.Booked), occurrences, err)
		}))
	}

	// The dry runs were expensive only if the change really moves other bookings.
	before := s.placesOf(c, "short0")
	_, err = c.Change(ctx, series.Series.Reservations[0].ID, growth, "")
	must(s.t, err)
	if slices.Equal(before, s.placesOf(c, "short0")) {
		s.t.Errorf("the change has moved no other booking: its nodes are still on %v", before)
	}
}

// placesOf returns the host of each node of a reservation.
func (s heavySite) placesOf(c *client.Client, name string) (hosts []string) {
	r, _, err := c.Reservation(s.t.Context(), name, 0, 0)
	must(s.t, err)
	for _, n := range r.Nodes {
		hosts = append(hosts, n.Host)
	}
	return hosts
}

// fillRecords lets a project book small series until its records reach the default limit. Small bookings take the
// most memory for their size. The project then cancels them all, and can book again.
func (s heavySite) fillRecords() {
	const occurrences = 100
	ctx := s.t.Context()
	c := s.as(s.addProject(api.ProjectSpec{Name: "heavy", Quota: &api.Quota{Cores: new(2), Clusters: new(1)}}), s.follower)
	book := func(n int) (api.SeriesResult, error) {
		spec, start := s.seriesSpec(occurrences, "1m"), s.firstDay().AddDate(0, 0, n/24*occurrences).Add(time.Duration(n%24)*time.Hour)
		spec.Name, spec.Slot.Start = fmt.Sprint("course", n), start.Format(time.RFC3339)
		return c.ReserveSeries(ctx, spec, false, "")
	}
	var booked []string
	for {
		made, err := book(len(booked))
		if isRecordLimit(err) {
			s.t.Logf("series %d is refused after %v: %v", len(booked)+1, s.now().Round(time.Second), err)
			break
		}
		must(s.t, err)
		booked = append(booked, made.Series.ID)
	}
	must(s.t, atOnce(burst, func(int) error {
		all, err := c.Reservations(ctx, "", true)
		return wantCount("reservations", len(all), len(booked)*occurrences, err)
	}))
	if a := s.send(s.follower, request{method: http.MethodGet, path: api.PathSnapshot, token: s.operator}, waitMax); !a.acknowledged() {
		s.t.Errorf("the operator gets no snapshot: %v", a)
	}
	for _, id := range booked {
		_, err := c.CancelSeries(ctx, id)
		must(s.t, err)
	}
	_, err := book(0)
	must(s.t, err)
}
