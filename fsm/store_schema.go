package fsm

import (
	"cmp"
	"encoding/json/v2"
	"fmt"
	"iter"
	"slices"
)

// table names a table whose rows are *T. Rows are constants once stored: copy, change, write.
type table[T any] string

// anyTable is a table of any row type.
type anyTable interface{ name() string }

func (t table[T]) name() string { return string(t) }

// schema is all that versions, snapshots, watchers and invariants need to know of a table.
type schema[T any] struct {
	// place is the table's position in snapshots, from 1. Places are append-only.
	place int
	// since is the first snapshot format that has the table. A state with rows in it is written in
	// that format or a later one, which older programs refuse.
	since int
	// derived tables are in no snapshot, and have neither place nor since. Booking fills them.
	derived bool
	// id returns the key of the index "id", which has every row.
	id      func(*T) string
	indexes []index[T]
	// books returns what a row holds of hosts. Restore books it anew, and CheckInvariants compares it
	// with what commands have booked.
	books func(*T) []*Booking
	// checks are the table's part of CheckInvariants.
	checks []func(*View) error
	// watched says that callers may wait for the change of a row: see FSM.watch.
	watched bool
	// restless says that the table changes while nothing happens that anybody would miss, as when
	// hosts report or time passes. View.Digest leaves it out.
	restless bool
}

// index orders rows by a key. Keys are unique: one that is not by nature ends in the row's id. A row
// whose key is empty is not in the index.
type index[T any] struct {
	name string
	key  func(*T) string
}

// tableInfo is a registered schema, without the type of its rows.
type tableInfo struct {
	name                       string
	place, since               int
	derived, watched, restless bool
	indexes                    []anyIndex // "id" is the first
	read                       func(line []byte) (any, error)
	books                      func(row any) []*Booking // nil if rows hold nothing
	checks                     []func(*View) error
}

type anyIndex struct {
	name string
	key  func(row any) string
}

// tables has all tables by place, the derived ones first.
var tables []*tableInfo

// registerTable is called once per table, beside the table's name. It returns a value only so that it
// can stand in a package-level var.
func registerTable[T any](name table[T], s schema[T]) bool {
	info := &tableInfo{name: string(name), place: s.place, since: s.since, derived: s.derived, watched: s.watched, restless: s.restless, checks: s.checks}
	for _, ix := range append([]index[T]{{"id", s.id}}, s.indexes...) {
		info.indexes = append(info.indexes, anyIndex{ix.name, func(row any) string { return ix.key(row.(*T)) }})
	}
	info.read = func(line []byte) (any, error) {
		row := new(T)
		// A field of a newer program would be lost.
		return row, json.Unmarshal(line, row, jsonOptions, json.RejectUnknownMembers(true))
	}
	if s.books != nil {
		info.books = func(row any) []*Booking { return s.books(row.(*T)) }
	}
	if slices.ContainsFunc(tables, func(o *tableInfo) bool { return o.name == info.name }) {
		panic(fmt.Sprintf("fsm: table %s is registered twice", name))
	}
	tables = append(tables, info)
	slices.SortFunc(tables, func(a, b *tableInfo) int { return cmp.Or(cmp.Compare(a.place, b.place), cmp.Compare(a.name, b.name)) })
	return true
}

// tablesOf returns the tables that a snapshot of a format has, in their order.
func tablesOf(format int) []*tableInfo {
	return slices.DeleteFunc(slices.Clone(tables), func(t *tableInfo) bool { return t.derived || t.since > format })
}

// snapshotFormatMax returns the newest format of snapshots.
func snapshotFormatMax() int { return max(tables[len(tables)-1].since, snapshotFormatSharedAccounts) }

// rowBookings yields what the rows of all tables hold of hosts. The caller may book meanwhile.
func (r reader) rowBookings() iter.Seq[*Booking] {
	return func(yield func(*Booking) bool) {
		for _, t := range tables {
			if t.books == nil {
				continue
			}
			for _, e := range r.db.table(t.name).trees[0].Items() {
				for _, b := range t.books(e.row) {
					if !yield(b) {
						return
					}
				}
			}
		}
	}
}
