package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/caller"
)

func (s *Server) registerLedger() {
	add(s, operation("getLedger", http.MethodGet, api.PathLedger, "What was booked, ran and is refunded",
		fmt.Sprintf("Of the caller's projects, with what runs now, in at most %d rows. Days are in UTC. "+
			"Days and clusters are kept for this month and the %d before, and older months as sums.", api.LedgerRowsMax, model.LedgerDayMonths), 200, caller.Read),
		func(ctx context.Context, in *LedgerIn) (*oneOf[api.LedgerReport], error) {
			v := s.cfg.State.View()
			report, err := ledgerReport(v, callerOf(ctx), api.LedgerRequest(*in))
			return &oneOf[api.LedgerReport]{at(v.Index()), report}, err
		})
	export := operation("exportLedger", http.MethodGet, api.PathLedgerExport, "The same report as a file",
		"In hours. A text that a spreadsheet would take for a formula begins with an apostrophe.", 200, caller.Read)
	export.Responses["200"].Content = map[string]*huma.MediaType{"text/csv": {Schema: &huma.Schema{Type: huma.TypeString}}}
	add(s, export, s.exportLedger)
	add(s, operation("getWaste", http.MethodGet, api.PathWaste, "What was booked, used and refused",
		"Of all projects, by week and resource. Weeks begin on Monday, in UTC.", 200, caller.ReadHosts),
		func(_ context.Context, in *wasteIn) (*oneOf[api.Waste], error) {
			return &oneOf[api.Waste]{at(s.cfg.State.View().Index()), s.cfg.Control.Waste(in.Weeks)}, nil
		})
}

type wasteIn struct {
	Weeks int `query:"weeks" minimum:"1" maximum:"13" default:"4" doc:"how many weeks, with the present one"`
}

// LedgerIn is api.LedgerRequest as a query.
type LedgerIn struct {
	From    string `query:"from" maxLength:"40" doc:"the first day, as 2026-11-05, or month, as 2026-11; default: the first day of the month of until"`
	Until   string `query:"until" maxLength:"40" doc:"the last day or month; default: today"`
	By      string `query:"by" maxLength:"100" doc:"project, person, cluster, day or month, or several with commas; default: project"`
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
}

// ledgerNow returns the time up to which what runs is counted. The state's clock stands still between commands.
func ledgerNow(v *fsm.View) time.Time {
	return slices.MaxFunc([]time.Time{time.Now(), v.Clock()}, time.Time.Compare)
}

// ledgerKey says which row of a report something belongs to.
type ledgerKey struct {
	fsm.Account
	month, day time.Time
}

func ledgerReport(v *fsm.View, who caller.Caller, q api.LedgerRequest) (report api.LedgerReport, err error) {
	if err := checkListed(who, q.Project); err != nil {
		return report, err
	}
	now := ledgerNow(v)
	from, until, by, wrong := q.Resolve(now)
	if len(wrong) > 0 {
		return report, api.Invalid("the report cannot be made", wrong)
	}
	report = api.LedgerReport{From: from.Format(time.DateOnly), Until: until.AddDate(0, 0, -1).Format(time.DateOnly), By: by}
	days, owners := fsm.LedgerDetail(now)
	summed := "before " + days.Format(time.DateOnly) + " the ledger has sums of months"
	switch {
	case from.Before(days) && from.Day() != 1:
		return report, oneWrong("from", q.From, "a whole month, such as "+from.Format("2006-01")+": "+summed)
	case until.Before(days) && until.Day() != 1:
		return report, oneWrong("until", q.Until, "a whole month, such as "+until.Format("2006-01")+": "+summed)
	case from.Before(owners) && slices.Contains(by, api.LedgerByPerson):
		report.Note = summed + ", and before " + owners.Format(time.DateOnly) + " these name no person"
	case from.Before(days) && (slices.Contains(by, api.LedgerByDay) || slices.Contains(by, api.LedgerByCluster)):
		report.Note = summed + ", without days and clusters"
	}
	projects := []string{q.Project}
	if q.Project == "" {
		projects = slices.DeleteFunc(v.LedgerProjects(), func(p string) bool { return !who.Reaches(p) })
	}
	sums := newLedgerSums(by)
	for _, project := range projects {
		for account, span := range v.Ledger(project, from, until, now) {
			if sums.add(account, span); len(sums.rows) > api.LedgerRowsMax {
				return report, tooLongReport()
			}
		}
	}
	report.Rows, report.Total = sums.sorted(v, who), ledgerTally(sums.total)
	return report, nil
}

func tooLongReport() error {
	return newProblem(http.StatusUnprocessableEntity, api.CodeInvalid, "the report would be too long", "ask for fewer days, or for one project")
}

// ledgerSums collects the rows of a report.
type ledgerSums struct {
	project, person, cluster, day, month bool // what it is summed by

	rows  map[ledgerKey]tallies
	names map[string]string // the latest of each cluster and volume
	total tallies
}

// tallies has a tally for each fsm.Account.Pool.
type tallies map[string]fsm.Tally

func newLedgerSums(by []string) *ledgerSums {
	has := func(name string) bool { return slices.Contains(by, name) }
	return &ledgerSums{project: has(api.LedgerByProject), person: has(api.LedgerByPerson), cluster: has(api.LedgerByCluster),
		day: has(api.LedgerByDay), month: has(api.LedgerByMonth), rows: map[ledgerKey]tallies{}, total: tallies{}, names: map[string]string{}}
}

func (l *ledgerSums) add(a fsm.Account, s fsm.Span) {
	l.total[a.Pool] = l.total[a.Pool].Plus(s.Tally)
	var k ledgerKey
	if l.project || l.cluster {
		k.Project = a.Project
	}
	if l.person || l.cluster {
		k.Owner = a.Owner
	}
	if l.cluster {
		k.ID, k.Volume, l.names[a.ID] = a.ID, a.Volume, a.Name
	}
	if !l.day && !l.month {
		l.addTo(k, a.Pool, s.Tally)
		return
	}
	for day, tally := range s.Days() {
		k.month = day.AddDate(0, 0, 1-day.Day())
		if l.day && a.ID != "" {
			k.day = day
		}
		l.addTo(k, a.Pool, tally)
	}
}

func (l *ledgerSums) addTo(k ledgerKey, pool string, t fsm.Tally) {
	if l.rows[k] == nil {
		l.rows[k] = tallies{}
	}
	l.rows[k][pool] = l.rows[k][pool].Plus(t)
}

func (l *ledgerSums) sorted(v *fsm.View, who caller.Caller) []api.LedgerRow {
	rows := make([]api.LedgerRow, 0, len(l.rows))
	for k, tally := range l.rows {
		row := api.LedgerRow{Project: k.Project, Owner: k.Owner, ID: k.ID, Name: l.names[k.ID], LedgerTally: ledgerTally(tally)}
		row.OwnerName, row.Token = ledgerOwner(v, who, k.Owner)
		if !k.month.IsZero() {
			row.Month = k.month.Format("2006-01")
		}
		if !k.day.IsZero() {
			row.Day = k.day.Format(time.DateOnly)
		}
		if k.Volume {
			row.Kind = "volume"
		} else if k.ID != "" {
			row.Kind = "cluster"
		}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b api.LedgerRow) int {
		return cmp.Or(cmp.Compare(a.Month, b.Month), cmp.Compare(a.Day, b.Day), cmp.Compare(b.Booked.CPUSeconds, a.Booked.CPUSeconds),
			cmp.Compare(a.Project, b.Project), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.ID, b.ID))
	})
	return rows
}

// ledgerOwner returns what people call an owner. An operator's token keeps its note to operators.
func ledgerOwner(v *fsm.View, who caller.Caller, id string) (name string, token bool) {
	if p, ok := v.Person(id); ok {
		return cmp.Or(p.Name, p.Account), false
	}
	if t, ok := v.TokenByID(id); ok && who.Reaches(t.Project) {
		return t.Note, true
	}
	return "", id != "" && !strings.HasPrefix(id, "p-") // see fsm.PersonID
}

func ledgerTally(all tallies) api.LedgerTally {
	sum := func(of func(fsm.Tally) fsm.Sum) api.LedgerSum {
		s := of(all[""])
		out := api.LedgerSum{NodeSeconds: s[fsm.SumNodes], CPUSeconds: s[fsm.SumCores], MemoryMiBSeconds: s[fsm.SumMemory], DiskMiBSeconds: s[fsm.SumStorage]}
		for pool, t := range all {
			if pool == "" {
				continue
			} else if out.DeviceSeconds == nil {
				out.DeviceSeconds = map[string]int64{}
			}
			out.DeviceSeconds[pool] = of(t).Of(calendar.Units)
		}
		return out
	}
	return api.LedgerTally{Booked: sum(func(t fsm.Tally) fsm.Sum { return t.Booked }), Ran: sum(func(t fsm.Tally) fsm.Sum { return t.Ran }),
		Refunded: sum(func(t fsm.Tally) fsm.Sum { return t.Refunded }), Charged: sum(fsm.Tally.Charged)}
}

// ranEver returns what has run for a project, as far back as the ledger goes.
func ranEver(v *fsm.View, project string) (nodeSeconds, cpuSeconds int64) {
	for _, s := range v.Ledger(project, time.Time{}, fsm.Forever, ledgerNow(v)) {
		nodeSeconds, cpuSeconds = nodeSeconds+s.Ran[fsm.SumNodes], cpuSeconds+s.Ran[fsm.SumCores]
	}
	return nodeSeconds, cpuSeconds
}
