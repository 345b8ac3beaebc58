package fsm

import (
	"fmt"

	"vcn/api/event"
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
	t.emit("", "", event.TokenRevoked{Token: eventToken(k), By: actorOf(c.By)})
	return nil
}
