package fsm

import (
	"iter"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// The state remembers the requests for which hosts had no room, so that operators see what more hosts would serve.
// A request that comes again under its name within a day replaces its row, and one that is booked removes it.

const (
	refusalLife   = (api.WasteWeeksMax + 1) * 7 * 24 * time.Hour
	refusalRepeat = 24 * time.Hour
	// refusalsMax bounds all rows, and refusalsDailyMax those of one project and day.
	refusalsMax      = 10_000
	refusalsDailyMax = 20
)

const tabRefusals table[api.RefusedRequest] = "refusals"

var _ = registerTable(tabRefusals, schema[api.RefusedRequest]{
	place: 34, since: 6,
	id: func(r *api.RefusedRequest) string { return key(r.Project, r.Time, r.Name) },
	indexes: []index[api.RefusedRequest]{
		{"due", func(r *api.RefusedRequest) string { return key(r.Time, r.Project, r.Name) }},
	},
})

// Refusals yields the refused requests, the newest first. Callers must not change them.
func (v *View) Refusals() iter.Seq[*api.RefusedRequest] {
	return back[api.RefusedRequest](v.reader, tabRefusals, "due", "")
}

// lateRefusals returns the number of a project's refusals of the last day, and the one with a name or nil.
func (r reader) lateRefusals(project, name string, now time.Time) (count int, named *api.RefusedRequest) {
	for row := range back[api.RefusedRequest](r, tabRefusals, "id", key(project, now.Add(refusalLife))) {
		if row.Project != project || now.Sub(row.Time) >= refusalRepeat {
			break
		}
		if count++; row.Name == name {
			named = row
		}
	}
	return count, named
}

// TakesRefusal reports whether a RefusalNote is worth a log entry. So a program that asks again and again makes few.
func (v *View) TakesRefusal(project, name string, now time.Time) bool {
	count, named := v.lateRefusals(project, name, now)
	if named == nil {
		return count < refusalsDailyMax
	}
	return now.Sub(named.Time) >= time.Minute
}

// RefusalNote records a request for which hosts had no room.
type RefusalNote struct{ Request api.RefusedRequest }

var _ = register[RefusalNote](TypeRefusalNote)

func (c RefusalNote) apply(t *tx) error {
	q := c.Request
	if !validID(q.Project) || !validID(q.Name) || q.Seconds < 1 || q.Seconds > int64(model.SlotMax/time.Second) || len(q.Workers) > api.WorkerGroupsMax {
		return invalid("refusal of %q of project %q: %d seconds, %d groups", q.Name, q.Project, q.Seconds, len(q.Workers))
	}
	t.noteRefusal(q)
	return nil
}

func (t *tx) noteRefusal(q api.RefusedRequest) {
	t.forgetRefusal(q.Project, q.Name)
	if count, _ := t.lateRefusals(q.Project, q.Name, t.now); count >= refusalsDailyMax {
		return
	}
	q.Time, q.Start = t.now, q.Start.UTC()
	if t.put(tabRefusals, &q); t.count(tabRefusals) > refusalsMax {
		oldest, _ := first[api.RefusedRequest](t.reader, tabRefusals, "due", "")
		t.del(tabRefusals, oldest)
	}
}

// noteWaited records a reservation that has waited in vain.
func (t *tx) noteWaited(r *model.Reservation) {
	if t.has(refusalRecords) {
		t.noteRefusal(api.RefusedRequest{Project: r.Project, Name: r.Name, Start: r.Wait.Earliest, Seconds: int64(r.Wait.Length / time.Second),
			Frontend: r.Spec.Frontend, Workers: r.Spec.Workers, Waited: true})
	}
}

func (t *tx) forgetRefusal(project, name string) {
	if _, named := t.lateRefusals(project, name, t.now); named != nil {
		t.del(tabRefusals, named)
	}
}

func (t *tx) ageRefusals() {
	sweep(t, tabRefusals, func(r *api.RefusedRequest) time.Time { return r.Time.Add(refusalLife) })
}
