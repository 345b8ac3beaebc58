package fsm

import (
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// bookAhead books a cluster, or a run, that begins far ahead. It returns its id.
func (w *world) bookAhead(owner, name string, isRun bool) string {
	w.t.Helper()
	c := w.create(want{name: name, front: "a", disks: []string{"a"}, in: 200*day + time.Duration(w.serial)*day, so: time.Hour})
	r := &c.Reservations[0]
	if r.Owner = owner; isRun {
		r.Spec.Run = &api.Run{Command: []string{"make"}}
	}
	w.must(c)
	return r.ID
}

// newsOfLeaver returns the texts of the events that say that a reservation stays without its person.
func (w *world) newsOfLeaver(id string) (texts []string) {
	for _, e := range w.f.View().Events(0, 1000, id) {
		if e.Kind == "reservation.person_left" {
			texts = append(texts, e.Text().String())
		}
	}
	return texts
}

func TestRunsAreCancelledOnlyIfTheRoleOfTheirOwnerIsTakenAway(t *testing.T) {
	staff := []api.GroupRule{{Group: "staff"}}
	setRole := func(role api.ProjectRole) func(*world) {
		return func(w *world) { w.must(MemberSet{Member: model.Member{Project: "studio", Person: annID, Role: role}}) }
	}
	lapse := func(w *world) {
		w.lapseAfter(30 * day)
		w.pass(20 * day)
		w.pass(20 * day)
	}
	const left, lapsed = "is no longer a member", "has not logged in"
	for name, c := range map[string]struct {
		byGroup   bool
		happens   func(*world)
		cancelled bool
		news      []string
	}{
		"removed":               {false, setRole(""), true, []string{left}},
		"made a viewer":         {false, setRole(api.RoleViewer), true, []string{left}},
		"left out of the list":  {false, func(w *world) { w.staff("studio", nil) }, true, []string{left}},
		"removed from the site": {false, func(w *world) { w.must(PersonRemove{Person: annID}) }, true, []string{left}},
		"the rule is removed":   {true, func(w *world) { w.staff("studio", nil) }, true, []string{left}},
		"removed after a lapse": {false, func(w *world) { lapse(w); setRole("")(w) }, true, []string{lapsed, left}},

		"lapsed":                  {false, lapse, false, []string{lapsed}},
		"listed after a lapse":    {false, func(w *world) { lapse(w); w.staff("studio", nil, model.Member{Person: annID}) }, false, []string{lapsed}},
		"a login lacks the group": {true, func(w *world) { w.comesWith("ann"); w.comesWith("ann", "other") }, false, []string{left}},
		"the groups expire":       {true, func(w *world) { w.pass(groupsLife + day) }, false, []string{left}},

		"made a manager":        {false, setRole(api.RoleManager), false, nil},
		"a rule gives the role": {false, func(w *world) { w.staff("studio", staff) }, false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := formed(t)
			w.comesWith("ann", "staff")
			if c.byGroup {
				w.staff("studio", staff)
			} else {
				w.staff("studio", nil, model.Member{Person: annID})
			}
			run, cluster, ofToken := w.bookAhead(annID, "nightly", true), w.bookAhead(annID, "lab", false), w.bookAhead("t-1", "ci", true)
			c.happens(w)

			w.state(cluster, api.StateBooked)
			w.state(ofToken, api.StateBooked)
			if !c.cancelled {
				w.state(run, api.StateBooked)
			} else if r := w.state(run, api.StateCancelled); !strings.Contains(r.Message, "its owner is no longer a member") {
				t.Errorf("the reason is %q", r.Message)
			}
			news := w.newsOfLeaver(cluster)
			if len(news) != len(c.news) {
				t.Fatalf("managers are told %q, want %q", news, c.news)
			}
			for i, text := range news {
				if !strings.Contains(text, c.news[i]) || !strings.Contains(text, "vcnctl hand-over lab") {
					t.Errorf("managers are told %q, want %q and the hand-over", text, c.news[i])
				}
			}
		})
	}
}

func TestARunIsCancelledIfItsAccountLeavesWhoeverOwnsIt(t *testing.T) {
	for name, leave := range map[string]func(person string) Command{
		"the project": func(person string) Command { return MemberSet{Member: model.Member{Project: "studio", Person: person}} },
		"the site":    func(person string) Command { return PersonRemove{Person: person} },
	} {
		t.Run(name, func(t *testing.T) {
			w := teamIn(t, 0)
			run := func(name, owner, account string, in time.Duration) string {
				c := w.booking(name, owner, in)
				r := &c.Reservations[0]
				r.Spec.Users = []api.User{{Name: "anna", Member: w.anna}, {Name: "ben", Member: w.ben}}
				r.Users, r.Spec.Run = Accounts(r.Spec), &api.Run{Command: []string{"make"}, User: account}
				return w.book(c)
			}
			asAnna := []string{run("bens", w.ben, "anna", day), run("ours", api.OwnerProject, "anna", 2*day)}
			asBen := run("other", w.ben, "ben", 3*day)
			w.must(leave(w.anna))
			w.state(asBen, api.StateBooked)
			for _, id := range asAnna {
				if r := w.state(id, api.StateCancelled); !strings.HasPrefix(r.Message, "it needs the account anna") || len(w.newsOfLeaver(id)) > 0 {
					t.Errorf("the reason is %q, and the owners are told %q", r.Message, w.newsOfLeaver(id))
				}
			}
		})
	}
}

func TestOfTwoManagersWhoLeaveAtOnceOneStays(t *testing.T) {
	w, benID := formed(t), PersonID(testIssuer, "ben")
	w.comesWith("ann")
	w.comesWith("ben")
	w.staff("studio", nil, model.Member{Person: annID, Role: api.RoleManager}, model.Member{Person: benID, Role: api.RoleManager})
	w.must(MemberSet{Member: model.Member{Project: "studio", Person: annID}, KeepManager: true})
	for _, role := range []api.ProjectRole{"", api.RoleMember} {
		if res := w.do(MemberSet{Member: model.Member{Project: "studio", Person: benID, Role: role}, KeepManager: true}); !errors.Is(res.Err, ErrLastManager) {
			t.Errorf("to give the last manager the role %q: %v", role, res.Err)
		}
	}
	w.must(MemberSet{Member: model.Member{Project: "studio", Person: benID}})
}
