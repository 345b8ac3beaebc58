package api

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// What a report of the ledger may be summed by.
const (
	LedgerByProject = "project"
	LedgerByPerson  = "person" // divides each cluster by the jobs of its accounts
	LedgerByOwner   = "owner"  // who booked
	LedgerByCluster = "cluster"
	LedgerByDay     = "day"
	LedgerByWeek    = "week"
	LedgerByMonth   = "month"
)

// LedgerGroupings returns all LedgerBy constants.
func LedgerGroupings() []string {
	return []string{LedgerByProject, LedgerByPerson, LedgerByOwner, LedgerByCluster, LedgerByDay, LedgerByWeek, LedgerByMonth}
}

// LedgerPart says which part of a cluster a row of a report by person has. It is empty for what is not divided.
type LedgerPart string

// The parts of a cluster whose frontend reports its jobs.
const (
	LedgerJobs LedgerPart = "jobs" // what the jobs of one person have held
	LedgerIdle LedgerPart = "idle" // all else: the frontend, disks, and what no job has held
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
	From, Until string // the first and the last day in UTC, as 2026-11-05 or -7d; a month, as 2026-11, stands for its days
	By          string // one or more of the LedgerBy constants, joined by commas
	Project     string
}

// Resolve returns the days that are asked for as [from, until), and what they are summed by.
func (q LedgerRequest) Resolve(now time.Time) (from, until time.Time, by []string, wrong []FieldError) {
	days := func(field, text string) (first, after time.Time) {
		if day, err := time.Parse(time.DateOnly, text); err == nil && day.Year() >= 1970 {
			return day, day.AddDate(0, 0, 1)
		}
		if ago, ok := daysAgo(text); ok {
			day := now.UTC().Truncate(24*time.Hour).AddDate(0, 0, -ago)
			return day, day.AddDate(0, 0, 1)
		}
		month, err := time.Parse("2006-01", text)
		if err != nil || month.Year() < 1970 {
			wrong = append(wrong, FieldError{Field: field, Value: text, Want: "a day such as 2026-11-05, a month such as 2026-11, or days or weeks before today such as -7d or -4w"})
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
		if !slices.Contains(LedgerGroupings(), name) {
			return from, until, nil, append(wrong, FieldError{Field: "by", Value: q.By, Want: "project, person, owner, cluster, day, week or month; or several, such as project,day"})
		}
		if !slices.Contains(by, name) {
			by = append(by, name)
		}
	}
	if slices.Contains(by, LedgerByPerson) && slices.Contains(by, LedgerByOwner) {
		wrong = append(wrong, FieldError{Field: "by", Value: q.By, Want: "either person or owner"})
	}
	return from, until, by, wrong
}

// daysAgo parses a number of days or weeks before today, such as -7d or -4w. It takes up to 20 years.
func daysAgo(text string) (days int, ok bool) {
	text, isPast := strings.CutPrefix(text, "-")
	digits := strings.TrimRight(text, "dw")
	count, err := strconv.ParseUint(digits, 10, 16)
	unit := map[string]int{"d": 1, "w": 7}[text[len(digits):]]
	days = int(count) * unit
	return days, isPast && err == nil && unit > 0 && days <= 20*366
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
	Week      string `json:"week,omitempty" doc:"its Monday, such as 2026-11-02; none in a month that is summed"`
	Day       string `json:"day,omitempty" doc:"such as 2026-11-05; none in a month that is summed"`
	Project   string `json:"project,omitempty"`
	Owner     string `json:"owner,omitempty" doc:"id of the person or token that the row counts for: the member who ran the jobs of the part jobs, and else who booked; none in a year that is summed"`
	OwnerName string `json:"ownerName,omitempty" doc:"the person's name, the token's note, or the account"`
	Token     bool   `json:"token,omitempty" doc:"the owner is a token"`
	Kind      string `json:"kind,omitempty" doc:"cluster or volume; none in a month that is summed"`
	ID        string `json:"id,omitempty" doc:"of the reservation or data volume"`
	Name      string `json:"name,omitempty"`

	Part    LedgerPart `json:"part,omitempty" enum:"jobs,idle" doc:"only by person. jobs: what one person's jobs have held; with neither owner nor account, those of people whom the report does not name. idle: the rest of such clusters, with their frontends and disks. None: data volumes, and clusters that report no jobs"`
	Account string     `json:"account,omitempty" doc:"with the part jobs: the account in the project's clusters, if it is no member's"`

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
		case LedgerByPerson, LedgerByOwner:
			add(by, row.whose())
		case LedgerByCluster:
			add(LedgerByProject, row.Project)
			if row.Kind == "volume" {
				row.Name += " (volume)"
			}
			add(by, row.Name)
			add("id", row.ID)
		case LedgerByDay:
			add(by, cmp.Or(row.Day, row.Month))
		case LedgerByWeek:
			add(by, cmp.Or(row.Week, row.Month))
		case LedgerByMonth:
			add(by, row.Month)
		}
	}
	return heads, texts
}

// whose returns the label of the person that a row counts for, and of its part.
func (row LedgerRow) whose() string {
	name := cmp.Or(row.OwnerName, row.Owner)
	if row.Token {
		name += " (token)"
	}
	switch {
	case row.Part == LedgerIdle:
		return "frontend and idle, booked by " + name
	case row.Account != "":
		return name + " (jobs in " + row.Project + ")"
	case row.Part == LedgerJobs:
		return cmp.Or(name, "others") + " (jobs)"
	}
	return name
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
