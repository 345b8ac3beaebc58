package fsm

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Rows name their project by a key that no two projects share. The key of a present project is its name. The n-th
// removed project of a name has the key NAME~n, which is no valid name, so nobody has a role in it. A removal gives
// that key to all that the project leaves behind. So no reader has to tell a project from its predecessors.

const formerMark = "~"

// ProjectName returns the name that the project with a key has or had.
func ProjectName(key string) string {
	name, _, _ := strings.Cut(key, formerMark)
	return name
}

// removal is the end of one project.
type removal struct {
	key string
	at  time.Time
}

// removals has some removals of each name, the earliest first.
type removals map[string][]removal

// owner returns the key of the project that had a name at a time, and whether that is one of the removed ones.
func (all removals) owner(name string, at time.Time) (string, bool) {
	for _, r := range all[name] {
		if !at.After(r.at) {
			return r.key, true
		}
	}
	return name, false
}

// freeName notes that the project of a name has ended at a time, and returns its key.
func (t *tx) freeName(name string, at time.Time) string {
	row, _ := get(t.reader, tabProjectNames, key(name))
	t.put(tabProjectNames, &projectName{Name: name, Since: at.Add(time.Nanosecond), Removed: row.Removed + 1})
	return name + formerMark + strconv.Itoa(row.Removed+1)
}

// rekeyEarlierRemovals catches up on the removals of older log formats. Their events are the only record of
// them, and have a text that is as frozen as those formats.
func (t *tx) rekeyEarlierRemovals() {
	gone := removals{}
	for e := range scan(t.reader, tabEvents, "id", "") {
		if e.Kind == eventProjectRemoved {
			name := strings.Fields(e.StoredText)[1]
			gone[name] = append(gone[name], removal{t.freeName(name, e.Time), e.Time})
		}
	}
	t.rekey(gone)
}

// rekey gives the rows of removed projects their keys, and ends their requests and the people whom they invited.
func (t *tx) rekey(gone removals) {
	rekeyRows(t, gone, tabLedger, func(r *ledgerRow) (*string, time.Time) { return &r.Project, t.ledgerTime(r) })
	rekeyRows(t, gone, tabJobUse, func(r *jobUseRow) (*string, time.Time) { return &r.Project, beginOfDay(r.Day) })
	rekeyRows(t, gone, tabShares, func(r *sharesRow) (*string, time.Time) { return &r.Project, r.Month.plus(0) })
	rekeyRows(t, gone, tabReservations, func(r *model.Reservation) (*string, time.Time) { r.Modified = t.index; return &r.Project, r.Created })
	rekeyRows(t, gone, tabSeries, func(s *model.Series) (*string, time.Time) { return &s.Project, s.Created })
	rekeyRows(t, gone, tabEvents, func(e *model.Event) (*string, time.Time) { return &e.Project, e.Time })
	rekeyRows(t, gone, tabTransfers, func(x *model.Transfer) (*string, time.Time) { return &x.Project, x.Began })
	rekeyRows(t, gone, tabGoneVolumes, func(g *model.GoneVolume) (*string, time.Time) { return &g.Project, g.Removed })
	rekeyRows(t, gone, tabPrunes, func(p *model.PendingPrune) (*string, time.Time) { return &p.Project, p.Asked })
	rekeyRows(t, gone, tabRefusals, func(r *api.RefusedRequest) (*string, time.Time) { return &r.Project, r.Time })
	rekeyRows(t, gone, tabKeys, func(k *keyRow) (*string, time.Time) { return &k.Project, k.Expires.Add(-model.KeyLife) })
	rekeyRows(t, gone, tabMailCounts, func(m *MailCount) (*string, time.Time) { return &m.Project, m.Expires.Add(-24 * time.Hour) })
	for _, v := range rekeyRows(t, gone, tabDataVolumes, func(v *model.DataVolume) (*string, time.Time) { return &v.Project, v.Created }) {
		t.touchDisk(v.Location()) // its label names the project
	}
	for _, a := range rekeyRows(t, gone, tabApprovals, func(a *model.Approval) (*string, time.Time) { return &a.Project, a.Created }) {
		if h, pending := first(t.reader, tabHolds, "id", key(a.ID)); pending {
			t.endHold(h)
		}
	}
	for _, img := range list(scan(t.reader, tabImages, "id", "")) {
		tried := slices.Clone(img.TriedBy)
		for i, name := range tried {
			tried[i], _ = gone.owner(name, img.Wanted)
		}
		if !slices.Equal(tried, img.TriedBy) {
			img.TriedBy = slices.Sorted(slices.Values(tried))
			t.put(tabImages, &img)
		}
	}
	for _, p := range all(scan(t.reader, tabPeople, "id", "")) {
		name, _, _ := strings.Cut(p.Subject, "/") // see Invitation.Subject
		if _, removed := gone.owner(name, p.Created); removed && p.Issuer == api.IssuerInvited && !t.hasRole(p) {
			t.erasePerson(p)
		}
	}
}

// rekeyRows rekeys one table, and returns the new rows. of gets a copy of each row. It returns the field with the
// project, and a time at which the row was that project's.
func rekeyRows[T any](t *tx, gone removals, tab table[T], of func(*T) (*string, time.Time)) (rows []*T) {
	var row T
	for _, old := range all(scan(t.reader, tab, "id", "")) {
		row = *old
		project, at := of(&row)
		if former, removed := gone.owner(*project, at); removed {
			*project = former
			rows = append(rows, new(row))
			if id := t.db.table(tab.name()).indexes[0].key; id(old) != id(&row) {
				t.del(tab, old)
			}
			t.put(tab, rows[len(rows)-1])
		}
	}
	return rows
}

// ledgerTime returns when the cluster or volume of a row was made. If that is forgotten, it returns the row's last day.
func (r reader) ledgerTime(row *ledgerRow) time.Time {
	if res, ok := first(r, tabReservations, "id", key(row.ID)); ok {
		return res.Created
	}
	if v, ok := first(r, tabDataVolumes, "id", key(row.ID)); ok {
		return v.Created
	}
	last := 0
	for _, run := range row.Runs {
		last = run.Day + run.More
	}
	return row.Month.plus(0).AddDate(0, 0, last)
}
