package fsm

import (
	"encoding/json/v2"
	"maps"
	"sync"

	"vcn/fsm/model"
)

// This file measures how much of the state belongs to each project. The leader refuses requests by that size; see
// daemon/control/records.go. Apply never reads it, because the size of a row differs between releases.

// RecordKind is a kind of row that the members of a project can add to the state.
type RecordKind int

// The kinds of records.
const (
	RecordReservations       RecordKind = iota // that are live; also series, offers and personal links
	RecordClosedReservations                   // that have ended, failed or were cancelled
	RecordVolumes                              // data volumes and their transfers
	RecordUsage                                // the ledger
	RecordAccess                               // tokens, invitations and uids
	RecordIdempotencyKeys                      // of the last model.KeyLife
)

// RecordSizes has the bytes that a project's records take in an uncompressed snapshot.
type RecordSizes map[RecordKind]int64

// Total returns the size of all kinds together.
func (s RecordSizes) Total() (bytes int64) {
	for _, n := range s {
		bytes += n
	}
	return bytes
}

// recordOf returns the project and the kind of a row. The project is empty if the row belongs to the site, or if its table has
// a small bound of its own.
func recordOf(row any) (project string, kind RecordKind) {
	switch row := row.(type) {
	case *model.Reservation:
		if !row.Live() {
			return row.Project, RecordClosedReservations
		}
		return row.Project, RecordReservations
	case *model.Series:
		return row.Project, RecordReservations
	case *model.Hold:
		return row.Project, RecordReservations
	case *model.Link:
		return row.Project, RecordReservations
	case *model.DataVolume:
		return row.Project, RecordVolumes
	case *model.Transfer:
		return row.Project, RecordVolumes
	case *ledgerRow:
		return row.Project, RecordUsage
	case *jobUseRow:
		return row.Project, RecordUsage
	case *sharesRow:
		return row.Project, RecordUsage
	case *model.Token:
		return row.Project, RecordAccess
	case *model.Invitation:
		return row.Project, RecordAccess
	case *accountUID:
		return row.Project, RecordAccess
	case *keyRow:
		return row.Project, RecordIdempotencyKeys
	}
	return "", 0
}

// RecordSizes returns the present size of a project's records. It encodes only the project's rows that have changed
// since the last call, and does not hold up Apply meanwhile.
func (f *FSM) RecordSizes(project string) RecordSizes {
	f.mu.Lock()
	meter := f.meter
	f.mu.Unlock()
	return meter.measure(project)
}

// recordMeter keeps the sizes of all projects. Apply only notes which rows came and went.
type recordMeter struct {
	mu       sync.Mutex // guards projects, and their field unmeasured
	projects map[string]*projectRecords
}

type projectRecords struct {
	// unmeasured maps each row that was added since the last measurement to 1, and each that was removed to -1.
	// A row that came and went in between is not in it.
	unmeasured map[any]int

	measuring sync.Mutex // guards the fields below
	sizes     RecordSizes
	sharers   map[sharedAccountsOf]int // how many measured reservations have these accounts
}

// sharedAccountsOf identifies accounts that reservations of one kind share.
type sharedAccountsOf struct {
	kind     RecordKind
	accounts accountsRef
}

// newRecordMeter returns a meter for which all rows of db are new.
func newRecordMeter(db *store) *recordMeter {
	m := &recordMeter{projects: map[string]*projectRecords{}}
	for i := range db.tables {
		db.tables[i].trees[0].Scan(func(e entry) bool {
			m.count(e.row, 1)
			return true
		})
	}
	return m
}

// note takes the writes of accepted commands. The meter of a dry run is nil, and ignores them.
func (m *recordMeter) note(writes []write) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, w := range writes {
		m.count(w.old, -1)
		m.count(w.row, 1)
	}
}

func (m *recordMeter) count(row any, delta int) {
	name, _ := recordOf(row)
	if name == "" {
		return
	}
	p := m.projects[name]
	if p == nil {
		p = &projectRecords{unmeasured: map[any]int{}, sizes: RecordSizes{}, sharers: map[sharedAccountsOf]int{}}
		m.projects[name] = p
	}
	if p.unmeasured[row] += delta; p.unmeasured[row] == 0 {
		delete(p.unmeasured, row)
	}
}

func (m *recordMeter) measure(project string) RecordSizes {
	m.mu.Lock()
	p := m.projects[project]
	m.mu.Unlock()
	if p == nil {
		return nil
	}

	p.measuring.Lock()
	defer p.measuring.Unlock()
	m.mu.Lock()
	changes := p.unmeasured
	p.unmeasured = map[any]int{}
	m.mu.Unlock()

	for row, delta := range changes {
		p.add(row, delta)
	}
	return maps.Clone(p.sizes)
}

// add adds the size of a row if delta is 1, and subtracts it if delta is -1. Shared accounts count once for each kind.
func (p *projectRecords) add(row any, delta int) {
	_, kind := recordOf(row)
	if r, ok := row.(*model.Reservation); ok {
		shared := accountSetOf(r)
		ref := sharedAccountsOf{kind, shared.ref()}
		before := p.sharers[ref]
		after := before + delta
		if p.sharers[ref] = after; after == 0 {
			delete(p.sharers, ref)
		}
		if before == 0 || after == 0 {
			p.sizes[kind] += int64(delta) * encodedSize(shared)
		}
		row = withoutAccounts(r)
	}
	p.sizes[kind] += int64(delta) * encodedSize(row)
}

// encodedSize returns the length of a value as JSON.
func encodedSize(v any) int64 {
	var n byteCounter
	_ = json.MarshalWrite(&n, v, jsonOptions) // each row can be encoded, and the counter never fails
	return int64(n)
}

type byteCounter int64

func (n *byteCounter) Write(p []byte) (int, error) {
	*n += byteCounter(len(p))
	return len(p), nil
}
