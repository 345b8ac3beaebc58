package fsm

import (
	"fmt"
	"regexp"

	"vcn/api/event"
)

// SnapshotKeySet names the public key that copies of the control state are sealed to from now on.
type SnapshotKeySet struct {
	PublicKey string
	Replace   bool // of another key
	By        string
	// CA is the fingerprint of the CA that the key's file names. Empty keeps what is known of the same key.
	CA string `json:",omitempty"`
}

var _ = register[SnapshotKeySet](TypeSnapshotKeySet)

var publicKeyPattern = regexp.MustCompile(`^[0-9a-f]{64}$`)

func (c SnapshotKeySet) apply(t *tx) error {
	if !publicKeyPattern.MatchString(c.PublicKey) {
		return invalid("publicKey: want 64 hexadecimal digits")
	}
	old, err := t.meta()
	if err != nil {
		return err
	}
	m := *old
	m.SnapshotKey, m.SnapshotKeyCA = c.PublicKey, clip(c.CA)
	if old.SnapshotKey == c.PublicKey {
		if c.CA != "" {
			t.put(tabMeta, &m)
		}
		return nil
	}
	if old.SnapshotKey != "" && !c.Replace {
		return fmt.Errorf("snapshots are sealed to key %.16s already: %w", old.SnapshotKey, ErrExists)
	}
	t.put(tabMeta, &m)
	t.emit("", "", event.SnapshotsSealed{Key: c.PublicKey, By: actorOf(c.By)})
	return nil
}
