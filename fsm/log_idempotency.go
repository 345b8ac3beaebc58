package fsm

import (
	"bytes"
	"fmt"

	"vcn/fsm/model"
)

// sameRequest refuses a key that came before with a request of another hash.
func sameRequest(q model.Requested, hash []byte) error {
	if !bytes.Equal(hash, q.RequestHash) {
		return fmt.Errorf("key %q: %w", q.Key, ErrKeyReused)
	}
	return nil
}

// repeated returns the reservation that the same request has made or changed
// before; nil if there was none. The error wraps ErrKeyReused if the key came
// with another one, and ErrNotFound if that reservation is forgotten.
func (t *tx) repeated(project string, q model.Requested) (*model.Reservation, error) {
	if q.Key == "" {
		return nil, nil
	}
	k, ok := first[keyRow](t.reader, tabKeys, "id", key(project, q.Key))
	if !ok || !k.Expires.After(t.now) {
		return nil, nil
	}
	if err := sameRequest(q, k.Hash); err != nil {
		return nil, err
	}
	return t.reservation(k.Reservation)
}

// remember keeps the request for KeyLife. Only what was carried out is remembered.
func (t *tx) remember(project string, q model.Requested, reservation string) {
	if q.Key == "" {
		return
	}
	t.put(tabKeys, &keyRow{Project: project, Key: q.Key, Hash: q.RequestHash, Reservation: reservation, Expires: t.now.Add(model.KeyLife)})
}

// KeyOf returns what an idempotency key has made: the reservation's id and the
// hash of the request. False for a key never used, or forgotten (KeyLife).
func (v *View) KeyOf(project, idempotencyKey string) (reservation string, hash []byte, ok bool) {
	row, ok := first[keyRow](v.reader, tabKeys, "id", key(project, idempotencyKey))
	if !ok || !row.Expires.After(v.st.Clock) {
		return "", nil, false
	}
	return row.Reservation, row.Hash, true
}
