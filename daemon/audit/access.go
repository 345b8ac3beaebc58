package audit

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// storedEntry is an entry with what only the leader reads of it, after a restore.
type storedEntry struct {
	api.AuditEntry
	// Access is a list of model.AccessChange. Unlike Changes it is never cut.
	Access json.RawMessage `json:"access,omitempty"`
	// Bookings is a model.AuditedBookings.
	Bookings json.RawMessage `json:"bookings,omitempty"`
	// MAC shows that a Raft peer has written both. After a restore any host may hand in entries, and none
	// must be able to choose the key that snapshots are sealed to.
	MAC []byte `json:"mac,omitempty"`
}

// CommandOf returns what the trail keeps of a command. It reports false if the command gets no entry.
func CommandOf(a fsm.Applied, v *fsm.View) (model.AuditedCommand, bool) {
	e, ok := entryOf(a, v)
	c := model.AuditedCommand{Entry: e, Requested: e.Who != whoItself, Bookings: bookingsOf(a)}
	if !a.RepeatsLostChanges() {
		c.Access = a.AccessChanges()
	}
	return c, ok
}

func storedCommand(c model.AuditedCommand, keys model.SiteKeys) storedEntry {
	e := storedEntry{AuditEntry: c.Entry}
	if len(c.Access) > 0 {
		e.Access, _ = json.Marshal(c.Access) // of strings, numbers and a time after 1970: it cannot fail
	}
	if c.Bookings != nil {
		e.Bookings, _ = json.Marshal(c.Bookings) // of the same kinds of values
	}
	e.MAC = e.macBy(keys)
	return e
}

func (e *storedEntry) macBy(keys model.SiteKeys) []byte {
	mac := hmac.New(sha256.New, keys.CAKey)
	fmt.Fprintf(mac, "vcn audit %d %d %s%s", e.Index, e.Time.UnixNano(), e.Access, e.Bookings)
	return mac.Sum(nil)[:16]
}

func (e *storedEntry) signedBy(keys model.SiteKeys) bool {
	return len(keys.CAKey) > 0 && hmac.Equal(e.MAC, e.macBy(keys))
}

// command is the inverse of storedCommand.
func (e *storedEntry) command(keys model.Keyring) model.AuditedCommand {
	c := model.AuditedCommand{Entry: e.AuditEntry, Requested: e.Who != whoItself}
	signed := e.signedBy(keys.Used) || e.signedBy(keys.Other)
	if signed && json.Unmarshal(e.Bookings, &c.Bookings) != nil {
		c.Bookings = nil // most entries have none
	}
	if signed && (e.Access == nil || json.Unmarshal(e.Access, &c.Access) == nil) {
		return c
	}
	c.Partial = true
	c.Access = endedCredentials(e.Changes)
	return c
}

// endedCredentials returns the tokens and sessions that an entry shows as removed. Of other grants the shown
// fields say too little.
func endedCredentials(changes []api.AuditChange) (ended []model.AccessChange) {
	kinds := map[string]model.GrantKind{"token": model.GrantToken, "session": model.GrantSession}
	for _, c := range changes {
		if kind, ok := kinds[c.Kind]; ok && c.Effect == removed {
			ended = append(ended, model.AccessChange{Grant: model.Grant{Kind: kind, Object: c.ID}, Narrows: true})
		}
	}
	return ended
}

// entry is the inverse of newRecord.
func (r record) entry() (e storedEntry, err error) {
	_, text, _ := bytes.Cut(r.Value, []byte{0})
	if err := json.Unmarshal(text, &e); err != nil {
		return e, fmt.Errorf("read entry %x: %w", r.Key, err)
	}
	return e, nil
}
