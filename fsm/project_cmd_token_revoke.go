package fsm

import (
	"fmt"

	"vcn/fsm/model"
)

// TokenRevoke removes one. Unknown ids are ErrNotFound.
type TokenRevoke struct {
	ID string
	By string `json:",omitempty"` // for people
}

var _ = register[TokenRevoke](TypeTokenRevoke)

func (c TokenRevoke) apply(t *tx) error {
	k, ok := first[model.Token](t.reader, tabTokens, "id", key(c.ID))
	if !ok {
		return fmt.Errorf("token %q: %w", c.ID, ErrNotFound)
	}
	t.del(tabTokens, k)
	t.event("", "", "token.revoked", "%s", by(fmt.Sprintf("%s token %s is revoked", k.Kind, k.ID), c.By))
	return nil
}
