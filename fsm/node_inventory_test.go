package fsm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// answers has the host of compute-0 report an inventory that it began to take for an ask.
func (w *world) answers(i model.Inventory, asked uint64) {
	w.t.Helper()
	n := w.get("r1").Nodes[1]
	rep := w.obedient(n.Host)
	for k := range rep.Objects {
		if o := &rep.Objects[k]; o.Kind == model.KindNode && o.Node == n.Name {
			o.Inventory = i.Report(asked)
		}
	}
	w.must(rep)
}

func (w *world) updates() api.NodeUpdates     { return w.f.View().Updates(&w.get("r1").Nodes[1]) }
func (w *world) additions() api.NodeAdditions { return w.f.View().Additions(&w.get("r1").Nodes[1]) }

var (
	firstUpdate  = time.Date(2026, 12, 2, 0, 0, 0, 0, time.UTC)
	secondUpdate = firstUpdate.AddDate(0, 1, 0)
)

// behind returns a cluster whose workers lack two versions of ssh, and a kernel.
func behind(t *testing.T) *world {
	w, _ := running(t)
	later := w.edition("2027-01-02")
	w.work(2, abc...)
	w.must(ImageUpdatesNote{model.ImageUpdates{Recipe: "rec-w", Digest: "dig-rec-w", Against: "dig-" + later, Checked: secondUpdate, Packages: []model.UpdatedPackage{
		{Name: "linux", From: "6.1", Kernel: true, Steps: []model.UpdateStep{{Version: "6.2", Since: secondUpdate}}},
		{Name: "ssh", From: "8", Steps: []model.UpdateStep{{Version: "9", Since: firstUpdate}, {Version: "10", Since: secondUpdate}}},
	}}})
	return w
}

func TestUpdatesInPlaceCountButNotForTheKernel(t *testing.T) {
	w := behind(t)
	for _, c := range []struct {
		installed map[string]string
		lacks     string
		since     time.Time
	}{
		{nil, "linux 6.1 6.2, ssh 8 10", firstUpdate},
		{map[string]string{"ssh": "9"}, "linux 6.1 6.2, ssh 9 10", secondUpdate},
		{map[string]string{"ssh": "11", "linux": "6.2"}, "linux 6.1 6.2", secondUpdate},
		{map[string]string{"ssh": ""}, "linux 6.1 6.2", secondUpdate},
	} {
		w.answers(model.Inventory{Versions: c.installed}, 0)
		u := w.updates()
		var lacks []string
		for _, p := range u.Packages {
			lacks = append(lacks, p.Name+" "+p.From+" "+p.To)
		}
		if got := strings.Join(lacks, ", "); got != c.lacks || !u.Since.Equal(c.since) {
			t.Errorf("with %v it lacks %s since %s, want %s since %s", c.installed, got, u.Since, c.lacks, c.since)
		}
		if !u.Kernel {
			t.Errorf("with %v its kernel counts as new", c.installed)
		}
	}
}

func TestANodeIsNotCheckedByAnEditionThatItWasNotComparedWith(t *testing.T) {
	w, _ := running(t)
	built := w.updates().Built
	w.pass(time.Minute)
	later := w.edition("2026-12-02")
	if u := w.updates(); u.Uncompared || !u.Checked.Equal(built) {
		t.Errorf("while the edition is being built: %+v", u)
	}
	w.work(2, abc...)
	if u := w.updates(); !u.Uncompared || !u.Checked.Equal(built) {
		t.Errorf("once it is built: %+v", u)
	}
	w.edition("2026-12-03")
	w.work(2, abc...)
	if res := w.do(ImageUpdatesNote{model.ImageUpdates{Recipe: "rec-w", Digest: "dig-rec-w", Against: "dig-" + later}}); !errors.Is(res.Err, ErrChanged) {
		t.Errorf("a comparison with an edition that is no longer the latest: %v", res.Err)
	}
}

func TestANewDiskLacksNoUpdatesAndHasNoAdditions(t *testing.T) {
	w := behind(t)
	w.answers(model.Inventory{Additions: []api.Addition{{Kind: api.AdditionPackage, Name: "htop"}}}, 0)
	w.work(1, abc...)
	if a := w.additions(); !a.Known || a.Summary(5) != "package htop" {
		t.Fatalf("after its host has stopped repeating the answer: %+v", a)
	}
	w.must(reinstall("compute-0"))
	w.work(6, abc...)
	if u, a := w.updates(), w.additions(); u.Count() > 0 || a.Known || a.Count() > 0 {
		t.Errorf("the new disk has %+v and %+v", u, a)
	}
}

func TestOnlyAnAnswerThatBeganAfterTheAskIsFresh(t *testing.T) {
	w, _ := running(t)
	asked := w.must(InventoryAsk{Reservation: "r1", Nodes: []string{"compute-0"}}).Index
	w.answers(model.Inventory{}, 0)
	if a := w.additions(); !a.Pending {
		t.Errorf("after an earlier answer: %+v", a)
	}
	work := w.f.View().AssignmentFor(w.get("r1").Nodes[1].Host).Nodes
	if !slices.ContainsFunc(work, func(n model.NodeWork) bool { return n.Node == "compute-0" && n.Inventory.Asked == asked }) {
		t.Errorf("its host is not told to ask: %+v", work)
	}
	w.answers(model.Inventory{}, asked)
	if a := w.additions(); a.Pending || !a.Known {
		t.Errorf("after the same answer to the ask: %+v", a)
	}
}

func TestAFailedAnswerKeepsTheAdditionsButMakesThemUnknown(t *testing.T) {
	w, _ := running(t)
	w.answers(model.Inventory{Additions: []api.Addition{{Kind: api.AdditionEdited, Name: "/etc/motd"}}}, 0)
	w.answers(model.Inventory{Failure: "no such program"}, 0)
	if a := w.additions(); a.Known || a.Summary(5) != "/etc/motd (edited)" {
		t.Errorf("%+v", a)
	}
}

func TestAnUpgradeByHandIsNoAdditionOnceTheLatestEditionHasIt(t *testing.T) {
	w := behind(t)
	for version, dropped := range map[string]int{"7": 1, "9": 0, "10": 0, "11": 1} {
		w.answers(model.Inventory{Additions: []api.Addition{{Kind: api.AdditionPackage, Name: "ssh", Version: version}}}, 0)
		if got := w.additions().Count(); got != dropped {
			t.Errorf("version %s makes %d additions, want %d", version, got, dropped)
		}
	}
}

func TestAdditionsBeyondTheBoundAreCounted(t *testing.T) {
	w, _ := running(t)
	many := model.Inventory{More: 5}
	for i := range 1000 {
		many.Additions = append(many.Additions, api.Addition{Kind: api.AdditionAdded, Name: fmt.Sprint("/etc/", i, strings.Repeat("x", 4000))})
	}
	w.answers(many, 0)
	if a := w.additions(); len(a.Items) != model.InventoryAdditionsMax || a.Count() != 1005 {
		t.Errorf("%d are listed, of %d", len(a.Items), a.Count())
	}
}
