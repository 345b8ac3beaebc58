package fsm

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/internal/caller"
)

// originMember begins the body of an entry that says who asked for its command. No command has such a
// field and every release skips unknown fields, so entries of any format may carry it.
const originMember = `{"@origin":`

// WithOrigin returns an encoded command with its origin. The origin changes nothing in the state but Event.By.
func WithOrigin(entry []byte, o caller.Origin) ([]byte, error) {
	origin, err := json.Marshal(o, jsonOptions)
	if err != nil {
		return nil, err
	}
	members := entry[entryHeaderBytes+len("{"):]
	if members[0] != '}' {
		origin = append(origin, ',')
	}
	return slices.Concat(entry[:entryHeaderBytes], []byte(originMember), origin, members), nil
}

// originOf returns the origin of an entry that decode has read; zero if it has none.
func originOf(entry []byte) (o caller.Origin) {
	rest, ok := bytes.CutPrefix(entry[entryHeaderBytes:], []byte(originMember))
	if ok && json.UnmarshalDecode(jsontext.NewDecoder(bytes.NewBuffer(rest)), &o, jsonOptions) != nil {
		o.Who = "(unreadable)"
	}
	return o
}

// routine lists the commands that a witness is not told of, unless a request has caused them. They
// record what hosts see and that time passes. Events tell what follows from them.
var routine = []Type{TypeHostReport, TypeClockAdvance, TypeNotifyDone, TypeSessionsUse, TypeJobsNote, TypeJobUseNote}

// requesterOf returns the id of the person or token that asked for a command, or "". A routine command has none,
// even if a request set it off.
func requesterOf(cmd Command, entry []byte) string {
	if slices.Contains(routine, typeOf(cmd)) {
		return ""
	}
	o := originOf(entry)
	return cmp.Or(o.Person, o.Token)
}

// sideTables are written by the way, and tell a witness nothing about a command.
var sideTables = []string{tabReports.name(), tabObjects.name(), tabTouched.name(), tabKeys.name(), tabEvents.name(), tabLedger.name(), tabMailCounts.name(), tabReviews.name(), tabUIDs.name(),
	tabImageUpdates.name(), tabInventories.name(), tabJobRecords.name(), tabJobUse.name(), tabShares.name()}

// Applied is a command that the state has accepted.
type Applied struct {
	Index uint64
	// Time is the state's clock. It is later for each command, and the same on all peers.
	Time    time.Time
	Type    Type
	Command string
	Origin  caller.Origin
	// Reservation is the one that the command made or changed, as in Result.
	Reservation *model.Reservation
	writes      []tableChange
}

type tableChange struct {
	table *tableInfo
	RowChange
}

// RowChange is a row before and after a command. Both are pointers to constants of the table's row
// type, and one may be nil. They hold secrets.
type RowChange struct{ Before, After any }

// Rows returns each row that the command wrote, in the order of the first writes. It leaves out the
// derived tables and those in sideTables.
func (a Applied) Rows() []RowChange {
	var out []RowChange
	at := map[rowKey]int{}
	for _, w := range a.writes {
		k := rowKey{w.table.name, w.table.indexes[0].key(cmp.Or(w.After, w.Before))}
		if i, again := at[k]; again {
			out[i].After = w.After
			continue
		}
		at[k], out = len(out), append(out, w.RowChange)
	}
	return slices.DeleteFunc(out, func(c RowChange) bool { return c.Before == nil && c.After == nil })
}

// SetWitness has a function called with each accepted command, in the order of the log, before the
// command is answered. It is called again for entries that a restart replays, and not for those that a
// snapshot replaces. It must not block. SetWitness is called before the first entry is applied.
func (f *FSM) SetWitness(witness func(Applied)) { f.witness = witness }

// applied adds what a witness is told of a command that t has applied.
func (t *tx) applied(out []Applied, cmd Command, entry []byte) []Applied {
	a := Applied{Index: t.index, Time: t.now, Type: typeOf(cmd), Command: registry[typeOf(cmd)].name, Origin: originOf(entry), Reservation: t.result}
	isRoutine := a.Origin == (caller.Origin{}) && slices.Contains(routine, a.Type)
	if isRoutine && !t.hasLapsedRoles() { // a restore must be able to repeat a lapse
		return out
	}
	for _, w := range t.writes {
		if !w.table.derived && !slices.Contains(sideTables, w.table.name) {
			a.writes = append(a.writes, tableChange{w.table.tableInfo, RowChange{w.old, w.row}})
		}
	}
	return append(out, a)
}
