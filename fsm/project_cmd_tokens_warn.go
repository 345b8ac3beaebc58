package fsm

import (
	"fmt"
	"time"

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
		// Viewers read a project's events, and may not read the notes of its tokens.
		t.eventOf(k.Project, "", "", EventTokenExpiring, "%s token %s expires at %s; %s", k.Kind, k.ID, k.Expires.Format(time.RFC3339), k.Shown().HowToReplace())
	}
	return nil
}
