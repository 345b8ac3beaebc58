package fsm

import (
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func tokenByReplaced(k *model.Token) string {
	if k.Replaces == "" {
		return ""
	}
	return key(k.Replaces, k.ID)
}

// Replacement returns the id of the token that was made to replace one, and outlives it. It is empty if there is none.
func (r reader) Replacement(k *model.Token) string {
	for o := range scan(r, tabTokens, "replaces", key(k.ID)) {
		if o.Expires.After(k.Expires) {
			return o.ID
		}
	}
	return ""
}

// NeedsReplacing reports whether a token expires soon, or has expired after its warning, and nobody has replaced it.
func (v *View) NeedsReplacing(k *model.Token, now time.Time) bool {
	missed := k.WarnedIndex != 0 && !k.Expires.After(now)
	return (k.ExpiresSoon(now) || missed) && v.Replacement(k) == ""
}

// ShowToken returns a token as the API lists it.
func (v *View) ShowToken(k *model.Token, now time.Time) api.Token {
	shown := k.Shown()
	shown.ExpiresSoon, shown.ReplacedBy = k.Expires.After(now) && v.NeedsReplacing(k, now), v.Replacement(k)
	return shown
}
