package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

var (
	annaAdler = api.User{Name: "anna", Link: true, Person: api.Identity{Name: "Anna Adler", Mail: "adler@example.org"}}
	annaAmsel = api.User{Name: "anna", Link: true, Person: api.Identity{Name: "Anna Amsel", Mail: "amsel@example.org"}}
	linkedBen = api.User{Name: "ben", Link: true}
)

// newLinks returns a new code for each account.
func (w *world) newLinks(accounts ...string) (out []NewLink) {
	for _, a := range accounts {
		w.serial++
		out = append(out, NewLink{a, fmt.Sprintf("%020d", w.serial)})
	}
	return out
}

// links gives a date accounts, or does something with the links of its course.
func (h *history) links(*rapid.T) {
	r, ok := h.pick("linked", any1)
	if !ok {
		return
	}
	name := rapid.SampledFrom([]string{"anna", "ben"}).Draw(h.rt, "account")
	l, _ := h.f.View().Link(r.Course(), name)
	switch deed := rapid.IntRange(0, 8).Draw(h.rt, "deed"); {
	case deed == 0 || !r.HasAccount(name):
		c := unchanged(&r)
		c.Spec.Users = rapid.SampledFrom([][]api.User{{annaAdler, linkedBen}, {annaAmsel}, {linkedBen}}).Draw(h.rt, "users")
		h.do(c)
		h.do(LinksChange{Course: r.Course(), Make: h.newLinks(name), Mail: []string{name}})
	case deed == 1:
		h.do(LinksChange{Course: r.Course(), Replace: h.newLinks(name)})
	case deed == 2:
		h.do(LinksChange{Course: r.Course(), Revoke: []string{name}})
	case deed == 3:
		h.do(LinksChange{Course: r.Course(), Make: h.newLinks(name), Mail: []string{name}, Again: true})
	case deed == 4:
		h.do(LinkUsed{r.Course(), name, l.Created})
	case deed == 5:
		h.do(LinkMailed{r.Course(), name, l.Mail.Asked, rapid.SampledFrom([]string{"", "why"}).Draw(h.rt, "why"), rapid.Bool().Draw(h.rt, "later")})
	case deed == 8:
		u, _ := r.Account(name)
		person := rapid.SampledFrom([]api.Identity{annaAdler.Person, annaAmsel.Person, {}}).Draw(h.rt, "person")
		h.do(PeopleEdit{Course: r.Course(), People: []NewIdentity{{HolderOf(u), person, h.newLinks(name)[0].Code}}})
	default:
		u, _ := r.Account(name)
		h.do(AccountKeysSet{Course: r.Course(), Holder: HolderOf(u), Keys: []string{fmt.Sprint("k", deed)}})
	}
}

// linkedCourse books the series s with the dates d0, d1 and d2, and makes the links of anna and ben. d0 runs.
func linkedCourse(t *testing.T) *world {
	w := formed(t)
	c := w.lab("lab")
	first := c.Reservations[0]
	first.Spec.Users = []api.User{annaAdler, linkedBen}
	first.Users = Accounts(first.Spec)
	c.Series, c.Reservations, c.Bind = &model.Series{ID: "s", Name: "lab", Project: first.Project, Spec: first.Spec}, nil, nil
	for i := range 3 {
		r, by := first, time.Duration(i)*7*24*time.Hour
		r.ID, r.Name, r.Series = fmt.Sprint("d", i), fmt.Sprint("lab-", i), "s"
		r.Start, r.End, r.Provision = r.Start.Add(by), r.End.Add(by), r.Provision.Add(by)
		c.Reservations = append(c.Reservations, r)
	}
	w.must(c)
	w.bind()
	w.work(3, abc...)
	w.state("d0", api.StateActive)
	w.must(LinksChange{Course: "s", Make: w.newLinks("anna", "ben")})
	return w
}

func (w *world) link(account string) model.Link {
	l, _ := w.f.View().Link("s", account)
	return l
}

func (w *world) setUsers(date string, users ...api.User) {
	r := w.get(date)
	c := unchanged(&r)
	c.Spec.Users = users
	w.must(c)
}

func TestLinkLastsWhileADateHasItsAccount(t *testing.T) {
	w := linkedCourse(t)
	code := w.link("anna").Code
	opens := func(when string, want bool) {
		t.Helper()
		if _, ok := w.f.View().LinkByCode(code); ok != want {
			t.Fatalf("%s the link works: %t", when, ok)
		}
	}
	w.must(ReservationRelease{ID: "d1"})
	w.setUsers("d2", linkedBen)
	w.must(ReservationPark{ID: "d0", For: 24 * time.Hour})
	w.work(4, abc...)
	w.state("d0", api.StateParked)
	opens("while her only date is parked", true)
	w.must(ReservationRelease{ID: "d0"})
	w.work(4, abc...)
	opens("after her last date", false)
	if w.link("ben").Code == "" {
		t.Error("the link of ben has ended with the first date")
	}
	w.setUsers("d2", annaAdler, linkedBen)
	opens("after she has come back", false)
}

func TestNamesakeNeverInheritsALink(t *testing.T) {
	w := linkedCourse(t)
	w.setUsers("d0", annaAmsel)
	if a := w.f.View().CourseAccounts("s")["anna"]; a.Person != annaAdler.Person || a.Dates != 2 || a.Link == nil {
		t.Errorf("beside a namesake the course has %+v", a)
	}
	w.setUsers("d1", annaAmsel)
	w.setUsers("d2", annaAmsel)
	if a := w.f.View().CourseAccounts("s")["anna"]; a.Person != annaAmsel.Person || a.Link != nil {
		t.Errorf("in place of her namesake the course has %+v", a)
	}
}

func TestOnlyReplacingChangesALinkOrBringsARevokedOneBack(t *testing.T) {
	w := linkedCourse(t)
	anna := w.link("anna")
	w.must(LinksChange{Course: "s", Revoke: []string{"ben"}})
	w.must(LinksChange{Course: "s", Make: w.newLinks("anna", "ben")})
	if ben := w.link("ben"); w.link("anna") != anna || ben.State() != api.LinkRevoked {
		t.Errorf("made again: %+v and %+v", w.link("anna"), ben)
	}
	w.refusedWith(ErrInvalid, LinksChange{Course: "s", Replace: []NewLink{{"ben", anna.Code}}})
	w.refusedWith(ErrInvalid, LinksChange{Course: "s", Replace: []NewLink{{"ben", "short"}}})
	w.refusedWith(ErrNotFound, LinksChange{Course: "s", Replace: w.newLinks("anna", "nobody")})
	w.refusedWith(ErrState, LinksChange{Course: "d0", Make: w.newLinks("anna")})
	w.must(LinksChange{Course: "s", Replace: w.newLinks("anna", "ben")})
	w.refusedWith(ErrChanged, LinkUsed{"s", "anna", anna.Created})
	if _, ok := w.f.View().LinkByCode(anna.Code); ok || w.link("ben").Code == "" {
		t.Errorf("replaced: the old link works: %t; ben has %+v", ok, w.link("ben"))
	}
	for _, e := range w.f.View().Events(0, 1000, "") {
		if strings.Contains(e.Message(), anna.Code) {
			t.Errorf("an event has a code: %s", e.Message())
		}
	}
}

func TestMailsOfAProjectAreBoundedForADay(t *testing.T) {
	w := linkedCourse(t)
	w.check = false
	again := LinksChange{Course: "s", Mail: []string{"anna", "ben"}, Again: true} // ben has no address
	for range LinkMailsMax {
		w.must(again)
		w.must(LinkMailed{Course: "s", Account: "anna", Asked: w.link("anna").Mail.Asked})
	}
	w.refusedWith(ErrMails, again)
	w.now = w.now.Add(25 * time.Hour)
	w.must(again)
}

func TestKeysChangeOnAllDatesOfTheirPersonOrOnNone(t *testing.T) {
	w := linkedCourse(t)
	w.setUsers("d2", annaAmsel, api.User{Name: "ben", Keys: []string{"old"}})
	w.must(AccountKeysSet{Course: "s", Holder: HolderOf(annaAdler), Keys: []string{"k"}})
	for date, want := range map[string][]string{"d0": {"k"}, "d1": {"k"}, "d2": nil} {
		if r := w.get(date); !slices.Equal(r.Spec.Users[0].Keys, want) || !slices.Equal(r.Users[0].Keys, want) {
			t.Errorf("on %s anna has %+v, want the keys %v", date, r.Users[0], want)
		}
	}
	if lag := w.get("d0").Nodes[0].Lag; lag.State != api.ConfigUpdating {
		t.Errorf("the frontend is not told: %+v", lag)
	}
	w.refusedWith(ErrInvalid, AccountKeysSet{Course: "s", Holder: HolderOf(linkedBen)})
	w.refusedWith(ErrNotFound, AccountKeysSet{Course: "s", Holder: model.Holder{Account: "anna"}, Keys: []string{"k"}})
	w.refusedWith(ErrTooLarge, AccountKeysSet{Course: "s", Holder: HolderOf(linkedBen), Keys: []string{strings.Repeat("k", keysBytesMax)}})
}

func TestALinkFollowsAnEditedPersonUnlessTheAddressIsLost(t *testing.T) {
	for name, c := range map[string]struct {
		person   api.Identity
		revoked  bool
		replaced bool
	}{
		"another name":                     {person: api.Identity{Name: "Anna Falk", Mail: "adler@example.org"}},
		"the address in capitals":          {person: api.Identity{Name: "Anna Adler", Mail: "Adler@example.org"}},
		"another address":                  {person: api.Identity{Name: "Anna Adler", Mail: "anna@example.org"}, replaced: true},
		"no address":                       {person: api.Identity{Name: "Anna Adler"}, replaced: true},
		"another address of a revoked one": {person: api.Identity{Mail: "anna@example.org"}, revoked: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := linkedCourse(t)
			w.setUsers("d2", annaAmsel, linkedBen)
			if c.revoked {
				w.must(LinksChange{Course: "s", Revoke: []string{"anna"}})
			}
			old, fresh := w.link("anna").Code, w.newLinks("anna")[0].Code
			edit := PeopleEdit{Course: "s", People: []NewIdentity{{HolderOf(annaAdler), c.person, fresh}}}
			w.must(edit)
			for date, want := range map[string]api.Identity{"d0": c.person, "d1": c.person, "d2": annaAmsel.Person} {
				if got := w.get(date).Spec.Users[0].Person; got != want {
					t.Errorf("on %s anna is %+v, want %+v", date, got, want)
				}
			}
			want := old
			if c.replaced {
				want = fresh
			}
			if l := w.link("anna"); l.Code != want || l.Person != c.person {
				t.Errorf("the link is %+v, want the code %q", l, want)
			}
			w.refusedWith(ErrChanged, edit)
		})
	}
}
