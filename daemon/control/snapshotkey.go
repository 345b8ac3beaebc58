package control

import (
	"context"
	"errors"
	"fmt"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/internal/caller"
)

// SetSnapshotKey has copies of the control state sealed to a public key from now on.
func (c *Control) SetSnapshotKey(ctx context.Context, who caller.Caller, k api.SnapshotKey) error {
	if snapshot.CheckPublic(k.PublicKey) != nil {
		// The value is not repeated: it may be the private half.
		return api.Invalid("one field is wrong", []api.FieldError{{Field: "publicKey", Value: "(not shown)", Want: "the public half of an X25519 key, as 64 small hexadecimal digits"}})
	}
	if present := c.CA().Fingerprint; k.CA != "" && k.CA != present {
		return api.Invalid("one field is wrong", []api.FieldError{{Field: "ca", Value: k.CA, Want: "the fingerprint of the hosts' present CA, " + present}})
	}
	_, err := c.apply(ctx, fsm.SnapshotKeySet{PublicKey: k.PublicKey, Replace: k.Replace, CA: k.CA, By: who.Name})
	if errors.Is(err, fsm.ErrExists) {
		m, _ := c.cfg.State.View().Meta()
		return advise(api.CodeConflict, fmt.Sprintf("snapshots are sealed to another key already, %.16s", m.SnapshotKey),
			wording.See("snapshot seal KEYFILE --replace", "takes a new key"), wording.Do("earlier snapshots still need the old one"))
	}
	return c.problem(err)
}
