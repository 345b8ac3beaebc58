package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// JobsNote replaces the record of a cluster's jobs. It may come after the cluster's end, because a host repeats it until
// a leader answers. The record goes with its reservation, and the jobs of an account with that account.
type JobsNote struct {
	Host   string // that sends it
	Record model.JobRecord
}

var _ = register[JobsNote](TypeJobsNote)

const tabJobRecords table[model.JobRecord] = "jobrecords"

var _ = registerTable(tabJobRecords, schema[model.JobRecord]{
	place: 44, since: 8, restless: true,
	id:     func(r *model.JobRecord) string { return key(r.Reservation) },
	checks: []func(*View) error{(*View).checkJobRecords},
})

// JobRecord returns the last jobs of a reservation.
func (r reader) JobRecord(reservation string) (model.JobRecord, bool) {
	return get(r, tabJobRecords, key(reservation))
}

func (c JobsNote) apply(t *tx) error {
	if size := len(c.Record.Jobs); size > model.JobRecordBytesMax {
		return invalid("a record of jobs of %d bytes: at most %d", size, model.JobRecordBytesMax)
	}
	r, err := t.withFrontendOn(c.Record.Reservation, c.Host)
	if err != nil {
		return err
	}
	t.putJobRecord(c.Record, r)
	t.boundJobRecords()
	return nil
}

// withFrontendOn returns a reservation whose frontend is or was last on a host. No other host may speak for its jobs.
func (x reader) withFrontendOn(id, host string) (*model.Reservation, error) {
	r, known := first(x, tabReservations, "id", key(id))
	if !known {
		return nil, fmt.Errorf("reservation %.100q: %w", id, ErrNotFound)
	}
	if len(r.Nodes) == 0 || host == "" || r.Nodes[0].Host != host {
		return nil, fmt.Errorf("host %.100q does not have the frontend of %s: %w", host, r.Name, ErrState)
	}
	return r, nil
}

// putJobRecord stores the jobs of the accounts that a reservation has.
func (t *tx) putJobRecord(record model.JobRecord, r *model.Reservation) {
	accounts := map[string]bool{}
	for _, u := range r.Spec.Users {
		accounts[u.Name] = true
	}
	t.put(tabJobRecords, new(record.OfAccounts(func(name string) bool { return accounts[name] })))
}

// boundJobRecords removes records while all together are too large. The project that has most loses its oldest.
func (t *tx) boundJobRecords() {
	total := 0
	for record := range scan(t.reader, tabJobRecords, "id", "") {
		total += len(record.Jobs)
	}
	if total <= model.JobRecordsBytesMax {
		return
	}
	records := all(scan(t.reader, tabJobRecords, "id", ""))
	projects, sizes := map[*model.JobRecord]string{}, map[string]int{}
	for _, record := range records {
		r, _ := first(t.reader, tabReservations, "id", key(record.Reservation))
		projects[record] = r.Project
		sizes[r.Project] += len(record.Jobs)
	}
	for total > model.JobRecordsBytesMax {
		oldest := slices.MinFunc(records, func(a, b *model.JobRecord) int {
			return cmp.Or(sizes[projects[b]]-sizes[projects[a]], a.Taken.Compare(b.Taken))
		})
		t.del(tabJobRecords, oldest)
		records = slices.DeleteFunc(records, func(r *model.JobRecord) bool { return r == oldest })
		total -= len(oldest.Jobs)
		sizes[projects[oldest]] -= len(oldest.Jobs)
	}
}

// reconcileJobRecords runs after each command. It removes the jobs of the reservations and accounts that have gone.
func (t *tx) reconcileJobRecords() {
	for _, w := range t.writes {
		old, isReservation := w.old.(*model.Reservation)
		if !isReservation {
			continue
		}
		record, has := first(t.reader, tabJobRecords, "id", key(old.ID))
		if !has {
			continue
		}
		switch r, stays := first(t.reader, tabReservations, "id", key(old.ID)); {
		case !stays:
			t.del(tabJobRecords, record)
		case !slices.EqualFunc(old.Spec.Users, r.Spec.Users, func(a, b api.User) bool { return a.Name == b.Name }):
			t.putJobRecord(*record, r)
		}
	}
}

func (v *View) checkJobRecords() error {
	for record := range scan(v.reader, tabJobRecords, "id", "") {
		r, known := v.Reservation(record.Reservation)
		if !known {
			return fmt.Errorf("there are jobs of the unknown reservation %s", record.Reservation)
		}
		if record.OfAccounts(r.HasAccount) != *record {
			return fmt.Errorf("there are jobs of an account that %s does not have", r.Name)
		}
	}
	return nil
}
