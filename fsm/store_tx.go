package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/plaintext"
)

// tx is one command's part of a transaction, with its time and index.
type tx struct {
	reader
	ruleSet   // of the entry's format
	index     uint64
	now       time.Time
	before    time.Time // the state's clock before this command
	state     stateRow  // written with the batch
	previous  uint64    // the index before this command
	writes    []write
	requester string // id of the person or token that asked for the command, if any
	sub       int    // events so far
	eventsMax int
	result    *model.Reservation
	asks      bool  // the command has asked hosts for room, so limits may refuse it: see enforce
	approved  bool  // an operator has exempted it from the limits
	illegal   error // see setState
	moved     []hostChange
	eased     []string               // hosts of which less is booked than before
	reclaimed []string               // hosts whose room a node has taken back without asking
	hosts     map[string]*model.Host // looked up already; nil again when one is written
}

// write is one change of a table, with what is needed to take it back.
type write struct {
	table    *rows
	old, row any // before and after; nil: not there
}

func (t *tx) put(tab anyTable, row any) {
	table := t.db.table(tab.name())
	t.writes = append(t.writes, write{table, table.put(row), row})
	if tab == tabHosts {
		t.state.HostsIndex, t.hosts = t.index, nil
	}
}

func (t *tx) del(tab anyTable, row any) {
	table := t.db.table(tab.name())
	if old := table.del(row); old != nil {
		t.writes = append(t.writes, write{table, old, nil})
	}
}

// undo takes back all writes, the last one first: a version has many commands in
// it, and none of them could be thrown away alone.
func (t *tx) undo() { t.undoTo(0) }

// undoTo takes back all but the first writes.
func (t *tx) undoTo(writes int) {
	for _, w := range slices.Backward(t.writes[writes:]) {
		if w.old == nil {
			w.table.del(w.row)
		} else {
			w.table.put(w.old)
		}
	}
	t.writes = t.writes[:writes]
}

// watched adds the rows written of which a change may be waited for.
func (t *tx) watched(out []rowKey) []rowKey {
	for _, w := range t.writes {
		if w.table.watched {
			out = append(out, rowKey{w.table.name, w.table.indexes[0].key(cmp.Or(w.row, w.old))})
		}
	}
	return out
}

// all collects a scan, so that the table may be written while looping.
func all[T any](seq func(func(*T) bool)) []*T {
	var rows []*T
	for row := range seq {
		rows = append(rows, row)
	}
	return rows
}

// exists reports whether a scan yields a row.
func exists[T any](seq func(func(*T) bool)) bool {
	for range seq {
		return true
	}
	return false
}

func (r reader) meta() (*Meta, error) {
	m, ok := first[Meta](r, tabMeta, "id", theOne)
	if !ok {
		return nil, ErrNotInitialized
	}
	return m, nil
}

func (r reader) host(id string) (*model.Host, error) {
	h, ok := first[model.Host](r, tabHosts, "id", key(id))
	if !ok {
		return nil, fmt.Errorf("%w %q", ErrUnknownHost, id)
	}
	return h, nil
}

// host is asked for the same few hosts again and again by one command.
func (t *tx) host(id string) (*model.Host, error) {
	if h := t.hosts[id]; h != nil {
		return h, nil
	}
	h, err := t.reader.host(id)
	if err == nil {
		if t.hosts == nil {
			t.hosts = map[string]*model.Host{}
		}
		t.hosts[id] = h
	}
	return h, err
}

// hostName is for messages.
func (r reader) hostName(id string) string {
	if h, err := r.host(id); err == nil {
		return h.Name
	}
	if h, ok := first[model.Forgotten](r, tabForgotten, "id", key(id)); ok {
		return h.Name
	}
	return id
}

func (r reader) reservation(id string) (*model.Reservation, error) {
	v, ok := first[model.Reservation](r, tabReservations, "id", key(id))
	if !ok {
		return nil, fmt.Errorf("reservation %q: %w", id, ErrNotFound)
	}
	return v, nil
}

// touch says that the host's assignment may have changed.
func (t *tx) touch(host string) {
	if row, ok := first[touchedRow](t.reader, tabTouched, "id", key(host)); ok && row.Index == t.index {
		return
	}
	t.put(tabTouched, &touchedRow{Host: host, Index: t.index})
}

// touchAll touches every host that has a part in the reservation, or a data volume of it.
func (t *tx) touchAll(reservation string) {
	for _, h := range t.involved(reservation) {
		t.touch(h)
	}
	for _, v := range all(scan[model.DataVolume](t.reader, tabDataVolumes, "reservation", key(reservation))) {
		t.touchDisk(v.Location())
	}
}

// concerned returns the reservations that a booking's owner stands for: itself, or those that name
// a data volume.
func (t *tx) concerned(owner string) []string {
	v, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(owner))
	if !ok {
		return []string{owner}
	}
	var out []string
	for _, r := range t.usersOf(v) {
		out = append(out, r.ID)
	}
	return out
}

// involved returns the hosts that hold a share of the reservation, in order.
func (r reader) involved(reservation string) []string {
	var hosts []string
	for b := range scan[Booking](r, tabBookings, "id", key(reservation)) {
		if _, kind := calendar.HolderOf(b.Host); kind == "" && b.Host != Identifiers && (len(hosts) == 0 || hosts[len(hosts)-1] != b.Host) {
			hosts = append(hosts, b.Host)
		}
	}
	return hosts
}

// clip bounds a text from outside. What is not UTF-8, or is cut to pieces here,
// goes: a snapshot would write it otherwise than it was.
func clip(s string) string {
	return plaintext.Clip(s, model.MessageBytesMax, "")
}
