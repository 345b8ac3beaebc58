package fsm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"vcn/fsm/model"
)

// JobUseNote records what the jobs of a cluster have held. Each figure only rises, so a note may be repeated or late.
// It may also come after the cluster's end. The figures only divide the ledger's sums; see project_ledger_division.go.
type JobUseNote struct {
	Host string // that sends it
	Use  model.JobUse
}

var _ = register[JobUseNote](TypeJobUseNote)

// Submitter says whose jobs some are. A member has only Person, so that the ledger keeps no name of theirs. Any other
// account has only Account. The zero value stands for people who are not named.
type Submitter struct {
	Person, Account string `json:",omitempty"`
}

// jobUseRow has the figures of one cluster, day and meter.
type jobUseRow struct {
	Project, ID string
	Day         int
	Meter       int64
	Accounts    []accountUse // by uid
}

type accountUse struct {
	UID int
	Submitter
	model.JobSeconds
}

const tabJobUse table[jobUseRow] = "jobuse"

var _ = registerTable(tabJobUse, schema[jobUseRow]{
	place: 47, since: 9, restless: true,
	id: (*jobUseRow).id,
	indexes: []index[jobUseRow]{
		{"cluster", func(r *jobUseRow) string { return key(r.ID, r.Day, uint64(r.Meter), r.Project) }},
		{"day", func(r *jobUseRow) string { return key(r.Day) + r.id() }},
	},
})

func (r *jobUseRow) id() string { return key(r.Project, r.Day, r.ID, uint64(r.Meter)) }

func dayOf(t time.Time) int { return int(t.Unix() / daySeconds) }

func beginOfDay(day int) time.Time { return time.Unix(int64(day)*daySeconds, 0).UTC() }

func (c JobUseNote) apply(t *tx) error {
	rows, _, err := t.raiseJobUse(c, t.now)
	for _, row := range rows {
		t.put(tabJobUse, row)
	}
	return err
}

// NewsOf returns a note with only the figures that would change the state. The error is that of applying it.
func (v *View) NewsOf(c JobUseNote, now time.Time) (JobUseNote, error) {
	_, news, err := v.raiseJobUse(c, now)
	c.Use.Figures = news
	return c, err
}

// raiseJobUse returns the rows that a note changes, and the figures that change them.
func (x reader) raiseJobUse(c JobUseNote, now time.Time) (rows []*jobUseRow, news []model.JobFigure, err error) {
	if count := len(c.Use.Figures); count > model.JobUseFiguresMax {
		return nil, nil, invalid("%d figures of jobs: at most %d", count, model.JobUseFiguresMax)
	}
	r, err := x.withFrontendOn(c.Use.Reservation, c.Host)
	if err != nil {
		return nil, nil, err
	}
	e := jobUseEdit{reader: x, r: r, meter: c.Use.Meter, submitters: submittersOf(r), pools: poolsOf(r), rows: map[int]*jobUseRow{}, counts: map[month]int{}}
	firstDay := max(dayOf(r.Created), dayOf(now)-model.JobUseDays)
	changed := map[int]bool{}
	for _, f := range c.Use.Figures {
		if f.JobSeconds = e.bounded(f.JobSeconds); f.Day >= firstDay && f.Day <= dayOf(now) && e.raise(f) {
			news, changed[f.Day] = append(news, f), true
		}
	}
	for _, day := range slices.Sorted(maps.Keys(changed)) {
		rows = append(rows, e.rows[day])
	}
	return rows, news, nil
}

// submittersOf returns whose each uid of a cluster is, also those of removed accounts.
func submittersOf(r *model.Reservation) map[int]Submitter {
	members, byUID := membersByAccount(r), map[int]Submitter{}
	for _, u := range r.Users {
		if member := members[u.Name]; member != "" {
			byUID[u.UID] = Submitter{Person: member}
		} else {
			byUID[u.UID] = Submitter{Account: u.Name}
		}
	}
	return byUID
}

// poolsOf returns the pools from which the workers of a cluster get devices.
func poolsOf(r *model.Reservation) (pools []string) {
	for _, g := range r.Spec.Workers {
		for pool := range g.Devices.All() {
			pools = append(pools, pool)
		}
	}
	return pools
}

// jobUseEdit has copies of the rows of one cluster and meter.
type jobUseEdit struct {
	reader
	r          *model.Reservation
	meter      int64
	submitters map[int]Submitter
	pools      []string
	rows       map[int]*jobUseRow // by day; nil for a day that has too many meters
	counts     map[month]int      // of the project's figures
}

// bounded returns a figure's amounts within their bounds, and without foreign pools.
func (e *jobUseEdit) bounded(s model.JobSeconds) model.JobSeconds {
	clamp := func(n int64) int64 { return min(max(n, 0), model.JobSecondsMax) }
	out := model.JobSeconds{Cores: clamp(s.Cores), MemoryMiB: clamp(s.MemoryMiB)}
	for _, pool := range e.pools {
		if seconds := clamp(s.Devices[pool]); seconds > 0 {
			out.Devices = withSeconds(out.Devices, pool, seconds)
		}
	}
	return out
}

// withSeconds returns a copy of devices in which a pool has some seconds.
func withSeconds(devices map[string]int64, pool string, seconds int64) map[string]int64 {
	out := map[string]int64{}
	maps.Copy(out, devices)
	out[pool] = seconds
	return out
}

// raise takes each amount of a figure that is higher than the stored one. It reports whether there was any.
func (e *jobUseEdit) raise(f model.JobFigure) bool {
	submitter, isAccount := e.submitters[f.UID]
	row := e.row(f.Day)
	if !isAccount || row == nil || f.Cores == 0 { // each job holds a core
		return false
	}
	i, exists := slices.BinarySearchFunc(row.Accounts, f.UID, func(a accountUse, uid int) int { return cmp.Compare(a.UID, uid) })
	if !exists {
		if !e.countFigure(monthOf(beginOfDay(f.Day))) {
			return false
		}
		row.Accounts = slices.Insert(row.Accounts, i, accountUse{UID: f.UID, Submitter: submitter})
	}
	stored := &row.Accounts[i]
	raised := f.Cores > stored.Cores || f.MemoryMiB > stored.MemoryMiB
	stored.Cores, stored.MemoryMiB = max(stored.Cores, f.Cores), max(stored.MemoryMiB, f.MemoryMiB)
	for _, pool := range e.pools {
		if f.Devices[pool] > stored.Devices[pool] {
			stored.Devices, raised = withSeconds(stored.Devices, pool, f.Devices[pool]), true
		}
	}
	return raised
}

func (e *jobUseEdit) row(day int) *jobUseRow {
	if row, seen := e.rows[day]; seen {
		return row
	}
	row := &jobUseRow{Project: e.r.Project, ID: e.r.ID, Day: day, Meter: e.meter}
	if old, ok := first(e.reader, tabJobUse, "id", row.id()); ok {
		row.Accounts = slices.Clone(old.Accounts)
	} else if len(all(scan(e.reader, tabJobUse, "cluster", key(row.ID, day)))) >= model.JobUseMetersMax {
		row = nil
	}
	e.rows[day] = row
	return row
}

// countFigure counts a new figure of a month. It reports false if the project has too many.
func (e *jobUseEdit) countFigure(m month) bool {
	if _, counted := e.counts[m]; !counted {
		for row := range e.jobUseOfMonth(e.r.Project, m) {
			e.counts[m] += len(row.Accounts)
		}
	}
	e.counts[m]++
	return e.counts[m] <= model.JobUseMonthMax
}

func (x reader) jobUseOfMonth(project string, m month) func(func(*jobUseRow) bool) {
	next := dayOf(m.plus(1))
	return upTo(from(x, tabJobUse, "id", key(project, dayOf(m.plus(0)))), func(r *jobUseRow) bool { return r.Project == project && r.Day < next })
}
