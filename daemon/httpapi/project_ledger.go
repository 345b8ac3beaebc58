package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/plaintext"
	"vcn/internal/spelling"
)

type wasteRoutes group[wasteControl]

type wasteControl interface {
	HasRepository() bool
	Waste(weeks int) api.Waste
	SetPrices(ctx context.Context, who caller.Caller, change api.PriceList) error
}

func (s wasteRoutes) registerLedger() {
	s.registerPrices()
	add(s, operation("getLedger", http.MethodGet, api.PathLedger, "What was booked, ran and is refunded",
		fmt.Sprintf("Of the caller's projects, with what runs now, in at most %d rows. Days are in UTC. "+
			"Days and clusters are kept for this month and the %d before, and older months as sums.", api.LedgerRowsMax, model.LedgerDayMonths), 200, caller.Read),
		func(ctx context.Context, in *LedgerIn) (*oneOf[api.LedgerReport], error) {
			v := s.cfg.State.View()
			report, err := ledgerReport(v, callerOf(ctx), api.LedgerRequest(*in), false)
			return &oneOf[api.LedgerReport]{at(v.Index()), report}, err
		})
	export := operation("exportLedger", http.MethodGet, api.PathLedgerExport, "The same report as a file",
		"In hours. The file begins with a byte-order mark. A text that a spreadsheet would take for a formula begins with an apostrophe.", 200, caller.Read)
	export.Responses["200"].Content = map[string]*huma.MediaType{"text/csv": {Schema: &huma.Schema{Type: huma.TypeString}}}
	add(s, export, s.exportLedger)
	add(s, operation("getWaste", http.MethodGet, api.PathWaste, "What was booked, used and refused",
		"Of all projects, by week and resource. Weeks begin on Monday, in UTC.", 200, caller.ReadHosts),
		func(_ context.Context, in *wasteIn) (*oneOf[api.Waste], error) {
			return answerOf(s, s.control.Waste(in.Weeks), nil)
		})
}

type wasteIn struct {
	Weeks int `query:"weeks" minimum:"1" maximum:"13" default:"4" doc:"how many weeks, with the present one"`
}

// LedgerIn is api.LedgerRequest as a query.
type LedgerIn struct {
	From    string `query:"from" maxLength:"40" doc:"the first day, as 2026-11-05, or month, as 2026-11, or days or weeks before today, as -7d or -4w; default: the first day of the month of until"`
	Until   string `query:"until" maxLength:"40" doc:"the last day or month; default: today"`
	By      string `query:"by" maxLength:"100" doc:"project, person, owner, cluster, day, week or month, or several with commas; default: project. person divides clusters by the jobs of each account, and owner is who booked"`
	Project string `query:"project" maxLength:"100" doc:"only this project's; for operators also those of removed projects of this name"`
}

func ledgerReport(v *fsm.View, who caller.Caller, q api.LedgerRequest, byPrices bool) (report api.LedgerReport, err error) {
	if err := checkListed(who, q.Project); err != nil {
		return report, err
	}
	now := present.Now(v)
	from, until, by, wrong := q.Resolve(now)
	if len(wrong) > 0 {
		return report, api.Invalid("the report cannot be made", wrong)
	}
	report = api.LedgerReport{From: from.Format(time.DateOnly), Until: until.AddDate(0, 0, -1).Format(time.DateOnly), By: by}
	days, owners := fsm.LedgerDetail(now)
	summed := "before " + days.Format(time.DateOnly) + " the ledger has sums of months"
	isBy := func(names ...string) bool {
		return slices.ContainsFunc(by, func(name string) bool { return slices.Contains(names, name) })
	}
	switch {
	case from.Before(days) && from.Day() != 1:
		return report, oneWrong("from", q.From, "a whole month, such as "+from.Format("2006-01")+": "+summed)
	case until.Before(days) && until.Day() != 1:
		return report, oneWrong("until", q.Until, "a whole month, such as "+until.Format("2006-01")+": "+summed)
	case from.Before(owners) && isBy(api.LedgerByPerson, api.LedgerByOwner):
		report.Note = summed + ", and before " + owners.Format(time.DateOnly) + " these name no person"
	case from.Before(days) && isBy(api.LedgerByDay, api.LedgerByWeek, api.LedgerByCluster):
		report.Note = summed + ", without days and clusters"
	}
	projects := slices.DeleteFunc(v.LedgerProjects(), func(p string) bool {
		return !who.Reaches(p) || !slices.Contains([]string{"", p, fsm.ProjectName(p)}, q.Project)
	})
	if len(projects) == 0 && q.Project != "" {
		report.Note = cmp.Or(unknownProjectNote(v, who, q.Project), report.Note)
	}
	if !present.FillLedger(&report, v, who, projects, from, until, now, byPrices) {
		return report, newProblem(http.StatusUnprocessableEntity, api.CodeInvalid, "the report would be too long", "ask for fewer days, or for one project")
	}
	return report, nil
}

// unknownProjectNote says that the empty report of a project is empty because there is no such project. It is "" if there is.
func unknownProjectNote(v *fsm.View, who caller.Caller, name string) string {
	var names []string
	for _, p := range v.Projects() {
		if who.Reaches(p.Name) {
			names = append(names, p.Name)
		}
	}
	if slices.Contains(names, name) {
		return ""
	}
	note := fmt.Sprintf("there is no project %q, and the ledger has nothing of that name", name)
	if near := spelling.Nearest(name, names); near != "" {
		return note + "; did you mean " + near + "?"
	}
	return note
}

type exportLedgerIn struct {
	LedgerIn
	Format string `query:"format" enum:"csv,focus" default:"csv" doc:"focus has the columns of FinOps FOCUS 1.2. Its rows are always by project and month, and by default by cluster"`
}

type fileAnswer struct {
	Indexed
	ContentType string `header:"Content-Type"`
	Body        []byte
}

// streamedFile is a fileAnswer that is made while it is written.
type streamedFile struct {
	Indexed
	ContentType string `header:"Content-Type"`
	Body        func(huma.Context)
}

func (s wasteRoutes) exportLedger(ctx context.Context, in *exportLedgerIn) (*streamedFile, error) {
	v, q := s.cfg.State.View(), api.LedgerRequest(in.LedgerIn)
	if _, _, _, wrong := q.Resolve(present.Now(v)); in.Format == api.LedgerFOCUS && len(wrong) == 0 {
		q.By = cmp.Or(q.By, api.LedgerByCluster) + "," + api.LedgerByProject + "," + api.LedgerByMonth
	}
	report, err := ledgerReport(v, callerOf(ctx), q, in.Format == api.LedgerFOCUS)
	if err != nil {
		return nil, err
	}
	lines := present.LedgerCSV(report)
	if in.Format == api.LedgerFOCUS {
		site, _ := v.Meta()
		lines = present.LedgerFOCUS(report, site.Name, v.Prices())
	}
	return &streamedFile{at(v.Index()), "text/csv; charset=utf-8", func(c huma.Context) {
		_ = plaintext.CSV{}.Write(c.BodyWriter(), lines) // the client has gone
	}}, nil
}
