package plan

import (
	"encoding/json"
	"fmt"
	"sync/atomic"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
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

// accountMeter is accountBytes that remembers its last list, because a change of a series measures the same one for each date.
type accountMeter struct {
	last atomic.Pointer[measuredAccounts]
}

type measuredAccounts struct {
	users []api.User
	bytes int
}

func (m *accountMeter) bytes(users []api.User) int {
	last := m.last.Load()
	if last == nil || !fsm.SameAccounts(last.users, users) {
		last = &measuredAccounts{users, accountBytes(users)}
		m.last.Store(last)
	}
	return last.bytes
}

// accountsFit refuses accounts that are too large for so many dates.
func accountsFit(users []api.User, dates int) error {
	return accountsOfSizeFit(users, accountBytes(users), dates)
}

func accountsOfSizeFit(users []api.User, size, dates int) error {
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
	if len(w.ch.Users) == 0 {
		return nil
	}
	if before, after := fsm.DifferingAccounts(had, users); len(after) <= len(before) && accountBytes(after) <= accountBytes(before) {
		return nil
	}
	dates := 1
	if s, ok := w.v.Series(w.r.Series); ok && s.Spec.Slot.Repeat != "" {
		dates = 0
		for _, r := range w.v.Course(s.ID).Dates {
			if r.Live() {
				dates++
			}
		}
	}
	return accountsOfSizeFit(users, w.accountSizes.bytes(users), dates)
}
