package fsm

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
)

func TestBudgetReadsTheProjectsLineWithoutItsHolds(t *testing.T) {
	w := formed(t)
	w.quota(api.Quota{Cores: new(100)})
	w.bigHold("h", 1, 2)
	w.must(w.trio("later", 48*time.Hour, time.Hour))
	p := &purse{reader: w.f.View().reader, project: "studio", budgets: []api.Budget{{Hours: 10, Per: api.PerMonth}}}
	if !p.followsProjectLine() {
		t.Fatal("the purse sums the rows of a project that has a quota")
	}
	want := p.sumRows(p.project, p.pays)
	if got := p.booked().Line.Steps(); len(got) == 0 || !slices.Equal(got, want.Line.Steps()) {
		t.Errorf("the purse has booked %v, and its rows say %v", got, want.Line.Steps())
	}
}
