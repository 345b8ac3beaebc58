package place

import (
	"errors"
	"strings"
	"testing"
)

func TestJudgeTellsAHostFromItsCopy(t *testing.T) {
	home := Place{Claim{"a:1", 3}, "dir", "system", "board", []string{"one", "two"}}
	known := Heard{Known: home.Claim}
	for _, c := range []struct {
		name     string
		unmarked bool
		change   func(p *Place)
		heard    Heard
		want     uint64
		refusal  string
		replaced bool
	}{
		{name: "a restart", heard: known, want: 3},
		{name: "a restart alone", want: 3},
		{name: "a new address", change: func(p *Place) { p.Address = "b:1" }, heard: known, want: 4},
		{name: "a restored backup", change: func(p *Place) { p.Directory = "new" }, heard: known, want: 3},
		{name: "a new board beside an old card", change: func(p *Place) { p.Board, p.Cards = "new", []string{"two", "three"} }, want: 3},
		{name: "marks that cannot be read", change: func(p *Place) { p.Address, p.Board, p.Cards = "b:1", "", nil }, want: 4},
		{name: "a copy while the host is down", change: func(p *Place) { p.Address, p.Directory = "b:1", "new" }, refusal: "the address and the directory are not"},
		{name: "a cloned disk at the same address", change: func(p *Place) { p.Board, p.Cards = "new", []string{"three"} }, refusal: "the mainboard and the network cards"},
		{name: "a perfect clone beside the host", change: func(p *Place) { p.Address = "b:1" }, heard: Heard{Running: "a:1"}, refusal: "is running at a:1"},
		{name: "the old machine comes back", heard: Heard{Known: Claim{"b:1", 4}, Running: "b:1"}, refusal: "gone on at b:1", replaced: true},
		{name: "an upgrade", unmarked: true, heard: Heard{Known: Claim{"a:1", 0}}, want: 1},
		{name: "an upgrade with a new address", unmarked: true, heard: Heard{Known: Claim{"b:1", 0}}, want: 2},
		{name: "a backup from before the upgrade", unmarked: true, heard: known, want: 3},
		{name: "a copy from before the upgrade", unmarked: true, change: func(p *Place) { p.Address = "b:1" }, heard: known, refusal: "gone on at a:1"},
	} {
		was, here := home, home
		if here.Incarnation = 0; c.change != nil {
			c.change(&here)
		}
		if c.unmarked {
			was = Place{}
		}
		got, err := Judge(was, here, c.heard)
		r, refused := errors.AsType[*Refusal](err)
		if refused != (c.refusal != "") || refused && (!strings.Contains(r.Why, c.refusal) || r.Replaced != c.replaced) || !refused && got.Incarnation != c.want {
			t.Errorf("%s: incarnation %d, %#v", c.name, got.Incarnation, err)
		}
	}
}

func TestAnAdoptedCopyOutdatesTheOldMachine(t *testing.T) {
	old := Place{Claim: Claim{"a:1", 3}, Board: "old"}
	if _, err := Adopt(old, Place{}, Heard{Running: "a:1"}); err == nil {
		t.Error("a host that runs is adopted")
	}
	now, err := Adopt(Place{Claim: Claim{"a:1", 2}}, Place{Claim: Claim{Address: "a:1"}, Board: "new"}, Heard{Known: old.Claim})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Judge(old, old, Heard{Known: now.Claim}); err == nil {
		t.Error("the old machine starts")
	}
}
