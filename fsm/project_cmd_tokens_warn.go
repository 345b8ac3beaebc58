package fsm

import (
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// EventTokenExpiring is the kind of the one warning that a token gets.
const EventTokenExpiring = "token.expires_soon"

// TokensWarn records that the holders of some tokens are warned of their expiry: all, or none.
type TokensWarn struct{ IDs []string }

var _ = register[TokensWarn](TypeTokensWarn)

func (c TokensWarn) apply(t *tx) error {
	if len(c.IDs) == 0 {
		return invalid("no token is named")
	}
	for _, id := range c.IDs {
		k, ok := get[model.Token](t.reader, tabTokens, key(id))
		if !ok || k.WarnedIndex != 0 || t.Replacement(&k) != "" {
			return fmt.Errorf("token %q is revoked, replaced or has its warning: %w", id, ErrChanged)
		}
		k.WarnedIndex = t.index
		t.put(tabTokens, &k)
		t.emitForProject(k.Project, event.TokenExpiring{Token: eventToken(&k), Project: k.Project, Expires: k.Expires})
	}
	return nil
}
