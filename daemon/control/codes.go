package control

import (
	"cmp"
	"context"
	"fmt"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cluster/pki"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// CreateCodes makes one-time codes, with which people set the keys of accounts that a cluster does
// not have yet. A new code for an account replaces its old one.
func (c *Control) CreateCodes(ctx context.Context, who caller.Caller, id string, req api.CodesRequest) ([]api.KeyCode, error) {
	if err := c.checkCluster(who, caller.Invite, id); err != nil {
		return nil, err
	}
	v := c.cfg.State.View()
	r, ok := v.Reservation(id)
	if !ok {
		return nil, problem(plan.NoReservation(id))
	}
	if !r.TakesCodes() {
		return nil, refuse(api.CodeConflict, fmt.Sprintf("%s is %s and gets no new accounts", r.Name, r.State), "only what has not ended can have codes")
	}
	errs := req.Validate()
	for i, a := range req.Accounts {
		if r.HasAccount(a.Name) {
			errs = append(errs, api.FieldError{Field: fmt.Sprintf("accounts[%d].name", i), Value: a.Name, Want: "an account that " + r.Name + " does not have yet"})
		}
	}
	sum := len(r.Spec.Users) + len(withCodes(&r, req))
	if len(errs) == 0 && sum > api.AccountsMax {
		errs = []api.FieldError{{Field: "accounts", Value: fmt.Sprintf("%d accounts", len(req.Accounts)),
			Want: fmt.Sprintf("fewer: %s would have %d accounts and codes, and may have %d", r.Name, sum, api.AccountsMax)}}
	}
	if len(errs) > 0 {
		return nil, api.Invalid("", errs)
	}
	meta, ok := v.Meta()
	if !ok {
		return nil, fmt.Errorf("create codes: %w", fsm.ErrNotInitialized)
	}
	cmd := fsm.CodesChange{ID: r.ID, By: who.Name}
	var out []api.KeyCode
	caFingerprint := pki.Fingerprint(meta.CACert)
	for _, a := range req.Accounts {
		text, err := tokenText(meta.ClusterID, caFingerprint, api.TokenKey, api.CodeID(r.ID, a.Name))
		if err != nil {
			return nil, err
		}
		old, _ := r.CodeOf(a.Name)
		a.Person = cmp.Or(a.Person, old.Person) // a lost code is made anew by its account alone
		cmd.New = append(cmd.New, model.Code{Account: a.Name, Admin: a.Admin, Person: a.Person, Hash: api.HashToken(text)})
		out = append(out, api.KeyCode{Account: a.Name, Admin: a.Admin, Person: a.Person, Code: text, Expires: r.CodesEnd()})
	}
	if _, err := c.apply(ctx, cmd); err != nil {
		return nil, problem(err)
	}
	c.cfg.Log.Info("one-time codes created", "reservation", r.ID, "count", len(out), "by", who.Name)
	return out, nil
}

// withCodes returns the accounts that have a code after a request.
func withCodes(r *model.Reservation, req api.CodesRequest) map[string]bool {
	out := map[string]bool{}
	for _, k := range r.Codes {
		out[k.Account] = true
	}
	for _, a := range req.Accounts {
		out[a.Name] = true
	}
	return out
}

// RevokeCode ends the code of an account that nobody has set a key for.
func (c *Control) RevokeCode(ctx context.Context, who caller.Caller, id, account string) error {
	if err := c.checkCluster(who, caller.Invite, id); err != nil {
		return err
	}
	r, _ := c.cfg.State.View().Reservation(id)
	if _, ok := r.CodeOf(account); !ok {
		return advise(api.CodeNotFound, "there is no one-time code for the account "+account, wording.Listed("user list"))
	}
	_, err := c.apply(ctx, fsm.CodesChange{ID: id, End: []string{account}, By: who.Name})
	return problem(err)
}

// SetKey adds the account that a code is for, with the keys of its owner. code is the id of the
// code, whose secret was checked. The state ends it together with that. If the cluster is a date of
// a series, the later dates get the account, too.
func (c *Control) SetKey(ctx context.Context, code string, req api.KeyRequest) (*model.Reservation, string, error) {
	if errs := req.Validate(); len(errs) > 0 {
		return nil, "", api.Invalid("", errs)
	}
	id, account := api.SplitCodeID(code)
	r, _ := c.cfg.State.View().Reservation(id)
	k, ok := r.CodeOf(account)
	if !ok {
		return nil, "", refuse(api.CodeConflict, "this one-time code was used just now", "log in; or ask the owner of the cluster for a new one")
	}
	u := api.User{Name: account, Keys: req.Keys, Admin: k.Admin, Person: k.Person}
	made, err := c.addByCode(ctx, id, u)
	if err == nil {
		c.addToLaterDates(ctx, made, u)
	}
	return made, account, err
}

// addByCode adds an account that its reservation does not have yet.
func (c *Control) addByCode(ctx context.Context, id string, u api.User) (*model.Reservation, error) {
	return c.commitAsk(ctx, request{}, &plan.Change{ID: id, NewAccounts: true, By: "the code of " + u.Name,
		Change: api.Change{Users: []api.User{u}}, Sees: func(string) bool { return false }})
}

// addToLaterDates adds an account to the dates of a series that follow one. A date that has an
// account of this name keeps it as it is. If a date refuses, its owner can still add the account.
func (c *Control) addToLaterDates(ctx context.Context, date *model.Reservation, u api.User) {
	v := c.cfg.State.View()
	s, ok := v.Series(date.Series)
	if !ok || s.Spec.Slot.Repeat == "" {
		return
	}
	for _, r := range v.OfSeries(s.ID) {
		if !r.Start.After(date.Start) || !r.TakesCodes() || r.HasAccount(u.Name) {
			continue
		}
		if _, err := c.addByCode(ctx, r.ID, u); err != nil {
			c.cfg.Log.Warn("a later date does not get the account of a one-time code", "reservation", r.ID, "account", u.Name, "err", err)
		}
	}
}
