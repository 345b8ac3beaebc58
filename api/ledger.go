package api

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// What a report of the ledger may be summed by.
const (
	LedgerByProject = "project"
	LedgerByPerson  = "person"
	LedgerByCluster = "cluster"
	LedgerByDay     = "day"
	LedgerByMonth   = "month"
)

// The formats in which a report is exported.
const (
	LedgerCSV   = "csv"
	LedgerFOCUS = "focus" // CSV with the columns of FinOps FOCUS 1.2
)

// LedgerRowsMax bounds the rows of one report.
const LedgerRowsMax = 50_000

// LedgerRequest asks what was booked and used. Its zero value means this month, by project.
type LedgerRequest struct {
	From, Until string // the first and the last day in UTC, as 2026-11-05; a month, as 2026-11, stands for its days
	By          string // one or more of the LedgerBy constants, joined by commas
	Project     string
}

// Resolve returns the days that are asked for as [from, until), and what they are summed by.
func (q LedgerRequest) Resolve(now time.Time) (from, until time.Time, by []string, wrong []FieldError) {
	days := func(field, text string) (first, after time.Time) {
		if day, err := time.Parse(time.DateOnly, text); err == nil && day.Year() >= 1970 {
			return day, day.AddDate(0, 0, 1)
		}
		month, err := time.Parse("2006-01", text)
		if err != nil || month.Year() < 1970 {
			wrong = append(wrong, FieldError{Field: field, Value: text, Want: "a day such as 2026-11-05, or a month such as 2026-11"})
		}
		return month, month.AddDate(0, 1, 0)
	}
	last, until := days("until", cmp.Or(q.Until, now.UTC().Format(time.DateOnly)))
	from = last.AddDate(0, 0, 1-last.Day())
	if q.From != "" {
		from, _ = days("from", q.From)
	}
	if len(wrong) == 0 && !from.Before(until) {
		wrong = append(wrong, FieldError{Field: "from", Value: q.From, Want: "a day up to " + until.AddDate(0, 0, -1).Format(time.DateOnly)})
	}
	for name := range strings.SplitSeq(cmp.Or(q.By, LedgerByProject), ",") {
		if !slices.Contains([]string{LedgerByProject, LedgerByPerson, LedgerByCluster, LedgerByDay, LedgerByMonth}, name) {
			return from, until, nil, append(wrong, FieldError{Field: "by", Value: q.By, Want: "project, person, cluster, day or month; or several, such as project,day"})
		}
		if !slices.Contains(by, name) {
			by = append(by, name)
		}
	}
	return from, until, by, wrong
}

// LedgerReport is what was booked and used in some days.
type LedgerReport struct {
	From  string      `json:"from" doc:"the first day, in UTC"`
	Until string      `json:"until" doc:"the last day"`
	By    []string    `json:"by"`
	Rows  []LedgerRow `json:"rows" doc:"in the order of time, then those that booked the most core time first"`
	Total LedgerTally `json:"total"`
	Note  string      `json:"note,omitempty" doc:"says which of these days the ledger has only in sums, or that there is no such project"`

	Currencies []string `json:"currencies,omitempty" doc:"of all the site's prices, the earliest first"`
}

// LedgerRow is one sum of a report. It names only what the report is summed by; a cluster has its
// project and its owner, too.
type LedgerRow struct {
	Month     string `json:"month,omitempty" doc:"such as 2026-11"`
	Day       string `json:"day,omitempty" doc:"such as 2026-11-05; none in a month that is summed"`
	Project   string `json:"project,omitempty"`
	Owner     string `json:"owner,omitempty" doc:"id of the person or token that booked; none in a year that is summed"`
	OwnerName string `json:"ownerName,omitempty" doc:"the person's name, or the token's note"`
	Token     bool   `json:"token,omitempty" doc:"the owner is a token"`
	Kind      string `json:"kind,omitempty" doc:"cluster or volume; none in a month that is summed"`
	ID        string `json:"id,omitempty" doc:"of the reservation or data volume"`
	Name      string `json:"name,omitempty"`
	LedgerTally

	PricesFrom int64 `json:"-"` // the Unix time of the row's PriceList, while a FOCUS file is made
}

// LedgerTally has the three sums that the ledger keeps, and what follows from them.
type LedgerTally struct {
	Booked   LedgerSum `json:"booked" doc:"the slots as far as they have passed, until an early release; parked disks; data volumes"`
	Ran      LedgerSum `json:"ran" doc:"the periods in which clusters ran; parked disks; data volumes"`
	Refunded LedgerSum `json:"refunded" doc:"the part of booked in which nodes were not ready by vcn's fault"`
	Charged  LedgerSum `json:"charged" doc:"booked less refunded; budgets count this"`
	Cost     Money     `json:"cost,omitempty" doc:"what is charged, each second at the price of its time: decimal amounts by currency"`
}

// LedgerSum is resources multiplied by time.
type LedgerSum struct {
	NodeSeconds      int64 `json:"nodeSeconds"`
	CPUSeconds       int64 `json:"cpuSeconds"`
	MemoryMiBSeconds int64 `json:"memoryMiBSeconds"`
	DiskMiBSeconds   int64 `json:"diskMiBSeconds"`

	ClusterSeconds int64            `json:"clusterSeconds,omitempty"`
	DeviceSeconds  map[string]int64 `json:"deviceSeconds,omitempty" doc:"by pool"`
}

// Hours returns the sum in hours of nodes, of cores, and of GiB.
func (s LedgerSum) Hours() (nodes, cores, memoryGiB, diskGiB float64) {
	return float64(s.NodeSeconds) / 3600, float64(s.CPUSeconds) / 3600, float64(s.MemoryMiBSeconds) / 3600 / 1024, float64(s.DiskMiBSeconds) / 3600 / 1024
}

// Labels returns for people the heads of the columns that say whose a row is, and a row's texts in them.
func (r LedgerReport) Labels(row LedgerRow) (heads, texts []string) {
	add := func(head, text string) {
		if !slices.Contains(heads, head) {
			heads, texts = append(heads, head), append(texts, text)
		}
	}
	for _, by := range r.By {
		switch by {
		case LedgerByProject:
			add(by, row.Project)
		case LedgerByPerson:
			name := cmp.Or(row.OwnerName, row.Owner)
			if row.Token {
				name += " (token)"
			}
			add(by, name)
		case LedgerByCluster:
			add(LedgerByProject, row.Project)
			if row.Kind == "volume" {
				row.Name += " (volume)"
			}
			add(by, row.Name)
			add("id", row.ID)
		case LedgerByDay:
			add(by, cmp.Or(row.Day, row.Month))
		case LedgerByMonth:
			add(by, row.Month)
		}
	}
	return heads, texts
}

// Pools returns the pools of which the report has hours, sorted.
func (r LedgerReport) Pools() []string { return slices.Sorted(maps.Keys(r.Total.Booked.DeviceSeconds)) }

// DeviceHours returns the hours of a pool's devices.
func (s LedgerSum) DeviceHours(pool string) float64 { return float64(s.DeviceSeconds[pool]) / 3600 }

// DeviceFigures returns for people the hours of each pool, booked and ran.
func (t LedgerTally) DeviceFigures(pools []string) (out []string) {
	for _, pool := range pools {
		out = append(out, fmt.Sprintf("%.1f", t.Booked.DeviceHours(pool)), fmt.Sprintf("%.1f", t.Ran.DeviceHours(pool)))
	}
	return out
}

// Figures returns hours for people: of cores booked, ran and refunded; then of nodes, of GiB of memory
// and of GiB of disks, each booked and ran.
func (t LedgerTally) Figures() []string {
	nodes, cores, memory, disks := t.Booked.Hours()
	ranNodes, ranCores, ranMemory, ranDisks := t.Ran.Hours()
	_, refunded, _, _ := t.Refunded.Hours()
	var out []string
	for _, hours := range []float64{cores, ranCores, refunded, nodes, ranNodes, memory, ranMemory, disks, ranDisks} {
		out = append(out, fmt.Sprintf("%.1f", hours))
	}
	return out
}
