package webui_test

import (
	"context"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// busyWeek books what a small centre has in a week.
func (s *stage) busyWeek() {
	s.t.Helper()
	soon := time.Now().UTC().Truncate(time.Hour).Add(6 * time.Hour) // at any time of day the same is free
	for _, x := range []struct {
		name, project, length string
		from                  time.Duration // after soon
		workers, cpus         int
	}{
		{"render-titles", "studio", "60h", -1, 24, 2}, {"thesis-anna", "physics", "6d", -1, 4, 4}, {"cfd-wing", "engineering", "40h", 8 * time.Hour, 40, 2},
		{"course-linux", "school", "4h", 9 * time.Hour, 12, 1}, {"course-mpi", "school", "3h", 33 * time.Hour, 16, 2}, {"nightly-build", "studio", "8h", 20 * time.Hour, 8, 2},
		{"genome-7", "biology", "50h", 56 * time.Hour, 30, 4}, {"course-linux-2", "school", "4h", 57 * time.Hour, 12, 1}, {"render-final", "studio", "30h", 110 * time.Hour, 60, 2},
		{"weather-test", "physics", "20h", 60 * time.Hour, 10, 2}, {"nightly-build-2", "studio", "8h", 68 * time.Hour, 8, 2},
	} {
		spec := controltest.Spec(x.name, x.workers)
		spec.Project, spec.Workers[0].CPUs = x.project, x.cpus
		spec.Slot = api.Slot{Start: api.StartAsap, For: x.length}
		if x.from >= 0 {
			spec.Slot.Start = soon.Add(x.from).Format(time.RFC3339)
		}
		s.reserve(spec)
	}
	s.Settle()
}

func TestCalendarShowsWhatIsBookedAndWhatIsFree(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 12})
	s.busyWeek()
	v := s.visitor(s.Operator)
	for _, path := range []string{"/calendar", "/calendar?span=hour", "/calendar?span=timetable", "/calendar?span=day", "/calendar?span=month", "/calendar?span=year", "/calendar?by=host", "/calendar?from=nonsense&skip=-4&span=x"} {
		v.get(path).wants(t, "render-titles", " free now", "Later")
	}
	page := v.get("/calendar")
	page.wants(t, "Compute hosts", "Gateway hosts", "Storage hosts", "/reserve?start=")
	v.get("/calendar?by=host").wants(t, "h11")
	mine := s.visitor(s.token("physics")).get("/calendar")
	mine.wants(t, "thesis-anna")
	for _, foreign := range []string{"render-titles", "studio", "engineering"} {
		if mine.has(foreign) {
			t.Errorf("a project sees %s", foreign)
		}
	}
	for _, part := range [][2]string{{`id="free-now">`, "<"}, {`<path class="mean" d="`, `"`}} {
		if own, all := mine.between(part[0], part[1]), page.between(part[0], part[1]); own != all || own == "" {
			t.Errorf("after %s a project has %q, and the operator %q", part[0], own, all)
		}
	}
}

func TestBookingsAreStackedBySizeAndColouredByProject(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 5, CPUs: 20})
	day := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 3)
	for _, x := range []struct {
		name, project, length string
		workers               int
	}{{"short", "biology", "12h", 9}, {"long", "studio", "2d", 19}} {
		spec := controltest.Spec(x.name, x.workers)
		spec.Project, spec.Slot = x.project, api.Slot{Start: day.Format(time.RFC3339), For: x.length}
		s.reserve(spec)
	}
	week := "/calendar?span=week&from=" + day.Format("2006-01-02T15:04")
	// With their frontends they have 20 and 10 of 100 cores. A day has 144 columns, and the box is 1000 high.
	const long, short = `d="M0 800H288V1000H0Z"`, `d="M0 700H72V800H0Z"`
	operator := s.visitor(s.Operator)
	operator.get(week).wants(t, `class="colour-1" `+long, `class="colour-0" `+short, "long (studio): 20 cores", "<strong>studio</strong> long")
	operator.get(week+"&project=studio").wants(t, `class="colour-1" `+long, "Show all projects")
	operator.get(week+"&of=disk").wants(t, " GiB of disk space, ", "long (studio): ")
	s.visitor(s.token("biology")).get(week).wants(t, `class="colour-0" d="M0 900H72V1000H0Z"`)
}

func TestRowsOfBookingsAreFewAndTheTableHasAll(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 12})
	s.busyWeek()
	page := s.visitor(s.Operator).get("/calendar")
	rows, listed := strings.Count(page.text, `<div class="lane`+`"`), strings.Count(page.between(`id="booking-table"`, "</table>"), `scope="row"`)
	if page.wants(t, "5 more bookings"); rows != 6 || listed != 11 {
		t.Errorf("of 11 bookings %d have a row, and the table has %d", rows, listed)
	}
}

func TestACourseHasOneRowAndOffersAreDrawn(t *testing.T) {
	s := newStage(t, controltest.Options{})
	dates := s.dailyCourse()
	wanted := controltest.Spec("maybe", 1)
	wanted.Slot = api.Slot{Start: dates[0].Start.Format(time.RFC3339), For: "1h"}
	if _, err := s.api.Offers(t.Context(), api.OfferRequest{Spec: wanted}); err != nil {
		t.Fatal(err)
	}
	v := s.visitor(s.token("studio"))
	for _, span := range []string{"week", "month", "year"} {
		page := v.get("/calendar?span=" + span)
		page.wants(t, `">Numerik Übung</a> <span class="hint">4 dates, next `, "offer, held until")
		if n := strings.Count(page.text, `</a> <span class="hint">`); n != 2 {
			t.Errorf("the %s has %d rows of bookings, want 2", span, n)
		}
	}
	// On the first day the course and the offer share a column of the timetable.
	v.get("/calendar").wants(t, `y="84" width="7.14%" height="42"`, `y="84" width="7.14%" height="84"`, `y="84" width="14.29%" height="84"`)
}

func TestReservationsMoveAfterAPreview(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("render", 2)
	start := time.Now().UTC().Truncate(time.Hour).Add(48 * time.Hour)
	spec.Slot = api.Slot{Start: start.Format(time.RFC3339), For: "8h"}
	r := s.reserve(spec)
	v := s.visitor(s.token("studio"))
	page := v.get("/calendar/" + r.ID + "?start=" + start.Add(time.Hour).Format("2006-01-02T15:04"))
	page.wants(t, "This fits", "vcnctl change render --start "+start.Add(time.Hour).Format(time.RFC3339))
	if now, _, err := s.api.Reservation(context.Background(), r.ID, 0, 0); err != nil || !now.Start.Equal(start) {
		t.Fatalf("the preview has moved it to %s: %v", now.Start, err)
	}
	at := func(n time.Duration) string { return start.Add(n * time.Hour).Format("2006-01-02T15:04") }
	page.wants(t, `name="end" type="datetime-local" required value="`+at(9)+`"`) // a start alone keeps the length
	// The button takes the fields as they are, whatever the last preview was.
	for _, x := range [][2]time.Duration{{4, 6}, {2, 6}, {2, 9}} {
		v.post("/calendar/"+r.ID, url.Values{"start": {at(x[0])}, "end": {at(x[1])}, "back": {"/calendar"}}).wants(t, "The booking has its new time.", "Your bookings")
		if now := s.now(r.ID); !now.Start.Equal(start.Add(x[0]*time.Hour)) || !now.End.Equal(start.Add(x[1]*time.Hour)) {
			t.Errorf("it is from %s to %s, want %s to %s", now.Start, now.End, at(x[0]), at(x[1]))
		}
	}
	page = v.get("/calendar/" + r.ID + "?end=2001-01-01T00:00")
	if page.status < 400 || page.status >= 500 {
		t.Errorf("an end that is past is answered with %d", page.status)
	}
	page.wants(t, "2001-01-01")
	if page = v.get("/calendar/nothing"); page.status != http.StatusNotFound {
		t.Errorf("a reservation that is not there is answered with %d", page.status)
	}
}

func TestTheCalendarProposesRoundStarts(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	for _, span := range []string{"day", "week", "month"} {
		from := time.Date(time.Now().Year()+1, time.February, 1, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		starts := regexp.MustCompile(`start=[0-9-]+T[0-9]+%3[Aa]([0-9]+)`).FindAllStringSubmatch(v.get("/calendar?span="+span+"&from="+from).text, -1)
		if len(starts) < 24 || slices.ContainsFunc(starts, func(m []string) bool { return m[1] != "00" }) {
			t.Errorf("a %s proposes %q", span, starts)
		}
	}
}
