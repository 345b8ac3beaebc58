package fsm

import (
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// holderOf returns the subject of the person whose link has a code, or "".
func (w *world) holderOf(code string) string {
	p, _, _ := w.f.View().HolderOfLink(api.HashToken(code))
	return p.Subject
}

func TestALinkThatNoLongerWorksTellsWhoseItWas(t *testing.T) {
	w := formed(t)
	w.must(w.onlyMembers("physics"))
	w.invite("used", func(*model.Invitation) {})
	expired, _ := w.invitation("expired", func(i *model.Invitation) { i.Name = "ben" })
	w.must(expired)
	w.now = w.now.Add(day)
	later, _ := w.invitation("open", func(i *model.Invitation) { i.Name = "cem" })
	w.must(later)
	for code, want := range map[string]string{"used": "physics/ana", "expired": "physics/ben", "open": "physics/cem", "guessed": ""} {
		if got := w.holderOf(code); got != want {
			t.Errorf("the link %q is of %q, want %q", code, got, want)
		}
	}
}

func TestAPersonKeepsFewUsedLinksAndANamesakeNone(t *testing.T) {
	w := formed(t)
	w.must(w.onlyMembers("physics"))
	w.invite("0", func(*model.Invitation) {})
	for n := 1; n <= usedLinksMax; n++ {
		w.invite(fmt.Sprint(n), func(i *model.Invitation) { i.Again = true })
	}
	if w.holderOf("0") != "" || w.holderOf("1") == "" {
		t.Errorf("of %d links, the first is of %q and the second of %q", usedLinksMax+1, w.holderOf("0"), w.holderOf("1"))
	}
	w.must(w.onlyMembers("physics"))
	w.invite("namesake", func(*model.Invitation) {})
	if p, _ := w.f.View().Person(invitedAna); len(p.UsedLinks) != 1 {
		t.Errorf("a new person of the same name has the links %+v", p.UsedLinks)
	}
}

func TestExpiredInvitationsGiveWayToNewOnes(t *testing.T) {
	w := formed(t)
	w.must(w.onlyMembers("physics"))
	w.check = false
	invite := func(name string) InvitationSet {
		set, _ := w.invitation(name, func(i *model.Invitation) { i.Name = name })
		return set
	}
	for n := range InvitationsMax {
		w.must(invite(fmt.Sprint("p", n)))
	}
	w.refusedWith(ErrTooLarge, invite("late"))
	w.now = w.now.Add(day)
	w.must(invite("late"))
	if n := len(w.f.View().Invitations("physics")); n != 1 {
		t.Errorf("the project has %d invitations", n)
	}
}

func TestTheLastUseOfASessionOnlyMovesForwardAndNeverPassesTheClock(t *testing.T) {
	w := formed(t)
	w.logIn("ana", "1")
	id, began := api.SessionPrefix+"1", w.now
	w.now = w.now.Add(10 * time.Minute)
	useAt := func(at time.Time) time.Time {
		w.must(SessionsUse{Uses: []SessionUse{{ID: "ended", Time: at}, {ID: id, Time: at}}})
		s, _ := w.f.View().Session(id)
		return s.LastUse
	}
	want := began.Add(time.Minute)
	if first, second := useAt(want), useAt(began); !first.Equal(want) || !second.Equal(want) {
		t.Errorf("the last use is %s and then %s, want %s", first, second, want)
	}
	if got := useAt(w.now.Add(day)); !got.Equal(w.f.View().Clock()) {
		t.Errorf("a use tomorrow is recorded at %s", got)
	}
}
