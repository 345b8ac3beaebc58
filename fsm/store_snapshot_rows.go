package fsm

import (
	"encoding/json/v2"
	"fmt"
	"iter"

	"vcn/fsm/model"
)

// snapshotFormatSharedAccounts is the first snapshot format in which a reservation can refer to the accounts of another.
const snapshotFormatSharedAccounts = 9

// storedReservation is a reservation in a snapshot.
type storedReservation struct {
	model.Reservation
	// AccountsOf is the id of an earlier row with the same accounts. If it is set, this row leaves its accounts out.
	AccountsOf string `json:",omitempty"`
}

// storedRows yields the rows of a table as a snapshot of the given format has them.
func (v *View) storedRows(table *tableInfo, format int) iter.Seq[any] {
	return func(yield func(any) bool) {
		holders := accountHolders{}
		v.db.table(table.name).trees[0].Scan(func(e entry) bool {
			r, isReservation := e.row.(*model.Reservation)
			if isReservation && format >= snapshotFormatSharedAccounts {
				if holder := holders.add(r); holder != nil {
					return yield(&storedReservation{*withoutAccounts(r), holder.ID})
				}
			}
			return yield(e.row)
		})
	}
}

// rowReader returns a function that decodes the lines of a table in a snapshot. The caller adds each row to the table
// before it decodes the next.
func rowReader(table *rows) func(line []byte) (any, error) {
	if table.name != tabReservations.name() {
		return table.read
	}
	holders := accountHolders{}
	return func(line []byte) (any, error) {
		var stored storedReservation
		if err := json.Unmarshal(line, &stored, jsonOptions, json.RejectUnknownMembers(true)); err != nil {
			return nil, err
		}
		r := &stored.Reservation
		if stored.AccountsOf != "" {
			holder, ok := table.trees[0].Get(entry{key: key(stored.AccountsOf)})
			if !ok {
				return nil, fmt.Errorf("%s has the accounts of %s, which is no earlier row", r.ID, stored.AccountsOf)
			}
			accountSetOf(holder.row.(*model.Reservation)).assignTo(r)
		} else if holder := holders.add(r); holder != nil { // older formats repeat the accounts
			accountSetOf(holder).assignTo(r)
		}
		return r, nil
	}
}
