package plan

import (
	"encoding/json"
	"fmt"

	"vcn/api"
	"vcn/api/wording"
)

const (
	// accountBytesMax bounds the accounts of one cluster as JSON, so that they fit into a command beside
	// their secrets.
	accountBytesMax = 2 << 20
	// seriesAccountBytesMax bounds the accounts of all occurrences of a series together. The state has them once,
	// but an answer with the whole series repeats them for each occurrence.
	seriesAccountBytesMax = 32 << 20
)

// accountBytes returns the size of accounts in an answer of the API.
func accountBytes(users []api.User) int {
	text, _ := json.Marshal(users) // plain data
	return len(text)
}

// accountsFit refuses accounts that are too large for so many dates.
func accountsFit(users []api.User, dates int) error {
	size := accountBytes(users)
	wrong := api.FieldError{Field: "users", Value: wording.Count(len(users), "account")}
	switch {
	case size > accountBytesMax:
		wrong.Want = fmt.Sprintf("at most %s of names and keys on one cluster, and these have %s: use fewer keys, or ed25519 keys, which are short",
			api.Quantity(accountBytesMax), api.Quantity(size).Short())
	case size*dates > seriesAccountBytesMax:
		wrong.Want = fmt.Sprintf("fewer accounts or fewer dates: a series with these accounts has at most %d dates, and this one has %d. Book a series for each term",
			seriesAccountBytesMax/size, dates)
	default:
		return nil
	}
	return invalid("", []api.FieldError{wrong})
}

// accountsFit does the same for a change. Access can always be taken away.
func (w *changePlan) accountsFit() error {
	had, users := w.r.Spec.Users, w.cmd.Spec.Users
	if len(w.ch.Users) == 0 || len(users) <= len(had) && accountBytes(users) <= accountBytes(had) {
		return nil
	}
	dates := 1
	if s, ok := w.v.Series(w.r.Series); ok && s.Spec.Slot.Repeat != "" {
		dates = 0
		for _, r := range w.v.OfSeries(s.ID) {
			if r.Live() {
				dates++
			}
		}
	}
	return accountsFit(users, dates)
}
