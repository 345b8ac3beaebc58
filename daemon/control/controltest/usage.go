package controltest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"vcn/fsm"
	"vcn/fsm/fsmtest"
)

// FillUsage gives each project 20 people, and usage in this month and so many before: one cluster and
// one data volume that are always there, and six clusters of two days each month. The state must have
// a project. It sums old months itself. With -short it fills this month alone in more than ten projects.
func (r *Rig) FillUsage(projects []string, months int) {
	r.tb.Helper()
	if testing.Short() && len(projects) > 10 {
		months = 0
	}
	const peopleEach, shortEach = 20, 6
	rng, now := rand.New(rand.NewPCG(1, 2)), r.Gossip.now().UTC()
	run := func(day, days int, seconds int64) string {
		nodes := 2 + rng.Int64N(30)
		sum := func(s int64) string {
			return fmt.Sprintf("[%d,%d,%d,%d,%d]", s, s*nodes, s*nodes*4, s*nodes*8192, s*nodes*20480)
		}
		late, refund := rng.Int64N(2)*rng.Int64N(60), ""
		if late > 0 {
			refund = `,"Refunded":` + sum(late*int64(days))
		}
		return fmt.Sprintf(`{"Day":%d,"More":%d,"Booked":%s,"Ran":%s%s}`, day, days-1, sum(seconds*int64(days)), sum((seconds-late)*int64(days)), refund)
	}
	var people, ledger []string
	for p, project := range projects {
		person := func(i int) string {
			return fsm.PersonID("https://login.example.org", fmt.Sprint(p*peopleEach+i%peopleEach))
		}
		for i := range peopleEach {
			people = append(people, fmt.Sprintf(`{"ID":%q,"Issuer":"https://login.example.org","Subject":"%d","Name":"Person %[2]d","Mail":"person%[2]d@example.org","Keys":[%q]}`,
				person(i), p*peopleEach+i, Key))
		}
		for back := range months + 1 {
			month := time.Date(now.Year(), now.Month()-time.Month(back), 1, 0, 0, 0, 0, time.UTC)
			row := func(owner int, id, name string, runs ...string) {
				ledger = append(ledger, fmt.Sprintf(`{"Project":%q,"Owner":%q,"ID":%q,"Name":%q,"Volume":%t,"Month":%s,"Runs":[%s]}`,
					project, person(owner), id, name, name == "data", month.Format("200601"), strings.Join(runs, ",")))
			}
			days := month.AddDate(0, 1, -1).Day()
			row(0, fmt.Sprintf("s%035d", p), "standing", run(0, days, 86400))
			row(0, fmt.Sprintf("d%035d", p), "data", run(0, days, 86400))
			for k := range shortEach {
				day := rng.IntN(days - 1)
				row(back*shortEach+k, fmt.Sprintf("%036x", rng.Uint64()), fmt.Sprint("course-", k), run(day, 1, 3600+rng.Int64N(80000)), run(day+1, 1, 3600+rng.Int64N(80000)))
			}
		}
	}
	r.must(fsmtest.EditTable(r.FSM, "people", func(rows []string) []string { return append(rows, people...) }))
	r.must(fsmtest.EditTable(r.FSM, "ledger", func(rows []string) []string { return append(rows, ledger...) }))
	r.Apply(fsm.ClockAdvance{})
	// No real state sums years at once. A new copy holds none of the memory that this has left in the trees.
	r.must(fsmtest.EditTable(r.FSM, "ledger", func(rows []string) []string { return rows }))
}
