package control_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// term is a course of one date, which its students may open. It is Saturday, midnight, and the date is at 06:00.
type term struct {
	*watched
	series model.Series
}

var teacher = caller.Caller{Name: "teacher", Project: "studio"}

func inTerm(t *testing.T, o controltest.Options, f func(*testing.T, term)) {
	lead(t, o, func(t *testing.T, r *controltest.Rig) {
		s := term{watched: &watched{Rig: r, t: t}}
		_, err := r.Control.CreateVolume(t.Context(), teacher, api.VolumeRequest{Name: "homes", Project: "studio", Size: api.GiB, For: "1d"})
		s.must(err)
		spec := wantsMail("num")
		spec.Slot = api.Slot{Start: "2000-01-01T06:00", For: "1h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=1"}
		spec.Volumes, spec.Users = []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}}, append(spec.Users, api.User{Name: "mara", Link: true})
		_, series, err := r.Control.ReserveSeries(t.Context(), teacher, spec, false, false)
		s.must(err)
		s.series = *series
		s.must(r.Control.MakeLinks(t.Context(), teacher, series.ID, api.LinksRequest{}))
		s.allow("20h", "5w")
		r.Settle()
		f(t, s)
		s.must(fsm.CheckInvariants(r.FSM.View()))
	})
}

func (s term) must(err error) {
	if s.t.Helper(); err != nil {
		s.t.Fatal(err)
	}
}

func (s term) course() fsm.Course { return s.FSM.View().Course(s.series.ID) }

func (s term) allow(weekly, after string) {
	s.must(s.Control.SetAccess(s.t.Context(), teacher, s.series.ID, api.AccessChange{Weekly: weekly, After: after}))
}

func (s term) open(staff bool) {
	s.t.Helper()
	r, err := s.Control.Open(s.t.Context(), s.series.ID, staff)
	s.must(err)
	s.id = r.ID
	s.after(10*time.Second, api.StateActive)
}

func (s term) after(d time.Duration, want api.State) {
	s.t.Helper()
	if s.pass(d); s.now().State != want {
		s.t.Fatalf("at %s it is %s until %s, want %s: %s", time.Now(), s.now().State, s.now().End, want, s.now().Message)
	}
}

func (s term) refuses(next string) {
	s.t.Helper()
	_, err := s.Control.Open(s.t.Context(), s.series.ID, false)
	if p, ok := errors.AsType[*api.Problem](err); !ok || p.Kind != api.CauseClosed || !strings.Contains(p.Next, next) {
		s.t.Fatalf("got %#v, want the advice %q", p, next)
	}
}

func (s term) linked(account string) bool {
	_, ok := s.FSM.View().Link(s.series.ID, account)
	return ok
}

// finish ends the course, whose homes were used.
func (s term) finish() {
	time.Sleep(6 * time.Hour)
	s.pass(80 * time.Minute)
}

func TestThirtyStudentsStartOneFrontendAcrossAChangeOfLeader(t *testing.T) {
	m := newMailbox()
	inTerm(t, controltest.Options{Notifier: m}, func(t *testing.T, s term) {
		next, err := control.New(control.Config{Applier: s.Applier, State: s.FSM, Members: s.Gossip, Catalog: s.Catalog})
		s.must(err)
		s.pass(5 * time.Minute)
		var wg sync.WaitGroup
		ids, mails := make([]string, 30), len(m.kinds())
		s.Applier.SetHook(func([]byte) error { time.Sleep(time.Millisecond); return nil }) // both leaders plan before either has committed
		for i := range ids {
			wg.Go(func() {
				if r, err := []*control.Control{s.Control, next}[i%2].Open(t.Context(), s.series.ID, false); err == nil {
					ids[i] = r.ID
				}
			})
		}
		wg.Wait()
		s.id = ids[0]
		c := s.course()
		if len(c.Openings) != 1 || len(slices.Compact(ids)) != 1 {
			t.Fatalf("%d openings, and the answers %q", len(c.Openings), ids)
		}
		if s.after(time.Minute, api.StateActive); len(s.now().Nodes) != 1 || len(c.Dates) != 1 || len(m.kinds()) != mails {
			t.Errorf("%d nodes, %d dates, and the mails %v", len(s.now().Nodes), len(c.Dates), m.kinds())
		}
		if s.now().Recipes[api.FrontendName] != c.Last().Recipes[api.FrontendName] {
			t.Error("the opening needs another image than the date")
		}
	})
}

func TestAnOpeningLastsWhileItIsUsed(t *testing.T) {
	inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
		s.open(false)
		s.after(90*time.Minute, api.StateActive)
		s.quiet = true
		for range 8 { // a notebook
			s.Control.NoteUse(new(s.now()))
			s.after(10*time.Minute, api.StateActive)
		}
		s.after(15*time.Minute, api.StateEnded)
	})
}

func TestAnOpeningDelaysNoDate(t *testing.T) {
	move := func(start string) func(term) (*model.Reservation, error) {
		return func(s term) (*model.Reservation, error) {
			ch, end := api.Change{Start: &start}, s.now().End
			if _, err := s.Control.PlanChange(s.t.Context(), teacher, s.course().Last().ID, ch, ""); err != nil || !s.now().End.Equal(end) {
				s.t.Fatalf("a dry run: %v; the opening ends at %s", err, s.now().End)
			}
			return s.Control.Change(s.t.Context(), teacher, s.course().Last().ID, ch, "")
		}
	}
	add := func(start string) func(term) (*model.Reservation, error) {
		return func(s term) (*model.Reservation, error) {
			return s.Control.AddDate(s.t.Context(), teacher, s.series, api.DateRequest{Start: start})
		}
	}
	for name, book := range map[string]func(term) (*model.Reservation, error){
		"later": move("2000-01-01T02:00"), "moved": move("2000-01-01T00:40"), "moved to now": move("asap"), "added": add("2000-01-01T00:40"), "added now": add("asap"),
	} {
		t.Run(name, func(t *testing.T) {
			inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
				s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Quota: api.Quota{Clusters: new(1)}}})
				s.open(false)
				s.pass(10 * time.Minute)
				date, err := book(s)
				if s.must(err); !date.Asap {
					s.after(time.Until(date.Provision)-6*time.Minute, api.StateActive)
					s.after(6*time.Minute-time.Second, api.StateEnded)
					s.refuses("the next date begins")
				}
				s.pass(10 * time.Second)
				if got := get(t, s.Rig, date.ID); got.ReadyAt.IsZero() || s.course().Homes.Reservation != date.ID || s.now().State != api.StateEnded {
					t.Errorf("the date is %s, and the opening %s", got.State, s.now().State)
				}
			})
		})
	}
}

func TestTheHoursOfAWeekBindOnlyStudents(t *testing.T) {
	inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
		s.finish()
		s.allow("0s", "")
		s.refuses("ask your teacher")
		s.allow("90m", "")
		s.open(false)
		s.after(85*time.Minute, api.StateActive)
		s.after(20*time.Minute, api.StateEnded)
		s.refuses("try again at 2000-01-03T00:00")
		s.open(true)
		s.after(2*time.Hour, api.StateActive)
	})
}

func TestOpeningsKeepToTheLimitsOfTheProject(t *testing.T) {
	inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
		s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Quota: api.Quota{Clusters: new(1)}}})
		reserve(t, s.Rig, specAt("other", 1, at(0, "20m")))
		s.refuses("try again at 2000-01-01T00:")
		s.pass(30 * time.Minute)
		thrifty{s.Rig, t}.set("4h/day")
		s.open(false)
		s.after(2*time.Hour, api.StateEnded)
		s.refuses("the next date begins")
	})
}

func TestAnOpeningHasThePeopleOfItsCourse(t *testing.T) {
	for _, over := range []bool{false, true} {
		inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
			if over {
				s.finish()
			}
			s.open(false)
			ch := api.Change{Users: []api.User{{Name: "ben", Link: true}}, RemoveUsers: []string{"mara"}}
			if _, err := s.Control.Change(t.Context(), teacher, s.id, ch, ""); err == nil {
				t.Error("the opening takes accounts of its own")
			}
			_, err := s.Control.ChangeSeriesFrom(t.Context(), teacher, s.series.ID, api.FromNow, ch, false)
			s.must(errors.Join(err, s.Control.MakeLinks(t.Context(), teacher, s.series.ID, api.LinksRequest{})))
			s.must(s.Control.SetAccountKeys(t.Context(), teacher, s.series.ID, model.Holder{Account: "ben"}, []string{controltest.Key}))
			s.pass(5 * time.Second)
			if r := s.now(); r.HasAccount("mara") || s.linked("mara") || !s.linked("ben") || len(s.Control.AccountKey(r, "ben")) == 0 || len(r.Spec.Users[1].Keys) != 1 {
				t.Errorf("over %v: it has %+v", over, r.Spec.Users)
			}
		})
	}
}

func TestACourseLastsForItsWeeksAndThenGoes(t *testing.T) {
	inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
		s.finish()
		skip := func(days time.Duration) {
			entry, err := fsm.EncodeAs(fsm.ClockAdvance{}, time.Now().Add(days*24*time.Hour), fsm.FormatReads)
			s.must(err)
			_, _, err = s.Applier.Apply(t.Context(), entry)
			s.must(err)
			synctest.Wait()
		}
		if skip(34); !s.linked("mara") || s.course().Homes == nil {
			t.Fatal("links or homes are gone after 34 days")
		}
		skip(36)
		if _, kept := s.FSM.View().DataVolumeByName("studio", "homes"); kept || s.linked("mara") || len(s.FSM.View().AllSeries()) > 0 {
			t.Error("homes, links or series are left after 36 days")
		}
	})
}

func TestADateAfterTheLastHasTheSameLinks(t *testing.T) {
	inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
		s.finish()
		for range 2 {
			_, err := s.Control.AddDate(t.Context(), teacher.WithKey("k"), s.series, api.DateRequest{Start: "2000-03-01T09:00"})
			s.must(err)
		}
		if c := s.course(); len(c.Dates) != 2 || !s.linked("mara") || !c.Until().Equal(in2000("04-05T10")) {
			t.Errorf("%d dates, until %s", len(c.Dates), c.Until())
		}
	})
}

func TestACourseEndsWithItsHomesAndOpensNoNamesake(t *testing.T) {
	inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
		s.finish()
		s.must(s.Control.DeleteVolume(t.Context(), teacher, s.course().Homes.ID))
		_, err := s.Control.CreateVolume(t.Context(), teacher, api.VolumeRequest{Name: "homes", Project: "studio", Size: api.GiB})
		s.must(err)
		if _, err := s.Control.Open(t.Context(), s.series.ID, true); err == nil || s.linked("mara") {
			t.Errorf("it opens, or has links: %v", err)
		}
	})
}

func TestASingleClusterWithTheRollsOfAnEarlierReleaseOpens(t *testing.T) {
	inTerm(t, controltest.Options{}, func(t *testing.T, s term) {
		spec := specAt("old", 1, at(3*time.Hour, "1h"))
		spec.Rolls, spec.Volumes = []string{"slurm@1.2", "home@1.1"}, s.series.Spec.Volumes
		s.series.ID = reserve(t, s.Rig, spec).ID
		s.allow("1h", "")
		if s.open(true); slices.Contains(s.now().Rolls, "slurm@1.2") {
			t.Errorf("it has %v, which need workers", s.now().Rolls)
		}
	})
}

func TestASeriesBeginsWithADateThatHasBegun(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		time.Sleep(time.Hour)
		spec := specAt("late", 1, api.Slot{Start: "2000-01-01T00:30", For: "2h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=2"})
		got, _, err := r.Control.ReserveSeries(t.Context(), teacher, spec, false, false)
		if err != nil || got.Booked[0].Start.Before(time.Now()) || time.Until(got.Booked[0].End) != 90*time.Minute || got.Booked[1].Start.Minute() != 30 {
			t.Errorf("%+v, %v", got, err)
		}
	})
}
