package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// A further occurrence of a series gets the accounts of the last one. If the last one is cancelled, an earlier one takes its
// place. That one may have a guest, or a person who was removed from a later date on. So it records what the cancelled
// occurrence lacked, and a further occurrence lacks that too.

// noteWithheld runs after each command, before occurrences are trimmed.
func (t *tx) noteWithheld() {
	var series []string
	latest := map[string]*model.Reservation{} // by series, of the occurrences that the command has ended
	for _, w := range t.writes {
		old, had := w.old.(*model.Reservation)
		r, ok := w.row.(*model.Reservation)
		if !had || !ok || r.Series == "" || !isCurrent(old) || isCurrent(r) {
			continue
		}
		if latest[r.Series] == nil {
			series = append(series, r.Series)
		}
		if latest[r.Series] == nil || r.Start.After(latest[r.Series].Start) {
			latest[r.Series] = r
		}
	}
	for _, id := range series {
		gone, last := latest[id], t.Course(id).Last()
		if !t.isDate(gone) || !last.Start.Before(gone.Start) {
			continue
		}
		withheld := withheldBetween(last.Spec.Users, gone.Withheld.From(gone.Spec.Users))
		if !withheld.Equal(last.Withheld) && t.has(withheldAccounts) {
			r := clone(last)
			r.Withheld = withheld
			t.rewrite(r)
		}
	}
}

// withheldBetween returns the accounts and the sudo that an earlier occurrence has, and a later one lacks.
func withheldBetween(earlier, later []api.User) (w model.Withheld) {
	isAdmin := make(map[model.Holder]bool, len(later))
	for _, u := range later {
		isAdmin[HolderOf(u)] = u.Admin
	}
	for _, u := range earlier {
		switch admin, stays := isAdmin[HolderOf(u)]; {
		case !stays:
			w.Accounts = append(w.Accounts, u.Name)
		case u.Admin && !admin:
			w.Sudo = append(w.Sudo, u.Name)
		}
	}
	slices.Sort(w.Accounts)
	slices.Sort(w.Sudo)
	return w
}
