package reservation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

// userRemoval is what vcnctl user remove changes.
type userRemoval struct {
	userFlags
	ref      string   // a cluster or a series
	codes    []string // names that have a one-time code and no account yet
	accounts []string // all other names
}

func removeUsers(ctx context.Context, a *app.App, f userFlags, ref string, names []string) error {
	r := userRemoval{userFlags: f, ref: ref, accounts: names}
	if len(names) > 0 && !f.series {
		if err := a.WithClient(ctx, func(c *client.Client) error { r.findCodes(ctx, c); return nil }); err != nil {
			return err
		}
	}
	const declined = "nobody was removed"
	question := fmt.Sprintf("Remove %s from %s? Open sessions and jobs end now; homes stay.", strings.Join(names, ", "), ref)
	var err error
	switch {
	case f.dryRun && !r.changesAccounts(): // there is no plan to show
		return app.Consent{DryRun: true}.Obtain(ctx, a, r.change(), question, declined, r.revokeCodes)
	case len(names) > 0 && !f.yes && !f.dryRun && a.AtTerminal():
		err = a.ConfirmChange(ctx, question, declined, r.revokeCodes, r.removeAccounts)
	case len(r.codes) > 0: // no code may end if the rest is refused
		err = a.Precheck(ctx, r.revokeCodes, r.removeAccounts)
	}
	if err == nil {
		err = r.endCodes(ctx, a)
	}
	if err != nil || !r.changesAccounts() {
		return err
	}
	return changeUsers(ctx, a, f, ref, func([]api.User) (api.Change, error) { return r.change(), nil })
}

// findCodes moves the names that have only a one-time code from accounts to codes.
func (r *userRemoval) findCodes(ctx context.Context, c *client.Client) {
	waiting, _ := c.Codes(ctx, r.ref) // if this fails, the change says what is wrong
	names := r.accounts
	r.accounts = nil
	for _, name := range names {
		if slices.ContainsFunc(waiting, func(k api.KeyCode) bool { return k.Account == name }) {
			r.codes = append(r.codes, name)
		} else {
			r.accounts = append(r.accounts, name)
		}
	}
}

func (r userRemoval) changesAccounts() bool { return len(r.accounts) > 0 || r.members.all }

func (r userRemoval) change() api.Change {
	ch := api.Change{RemoveUsers: r.accounts}
	if r.members.all {
		ch.AllMembers = new(false)
	}
	return ch
}

// endCodes revokes the codes, and tells the user. A dry run only tells.
func (r userRemoval) endCodes(ctx context.Context, a *app.App) error {
	for _, name := range r.codes {
		if r.dryRun {
			a.Note("%s has set no key yet, and the code for it would end", name)
			continue
		}
		if err := a.WithClient(ctx, func(c *client.Client) error { return c.RevokeCode(ctx, r.ref, name) }); err != nil {
			return err
		}
		a.Note("%s had set no key yet, and the code for it has ended", name)
	}
	return nil
}

// revokeCodes is the request of endCodes, for the leader to try.
func (r userRemoval) revokeCodes(ctx context.Context, c *client.Client) error {
	return client.Each(r.codes, func(name string) error { return c.RevokeCode(ctx, r.ref, name) })
}

// removeAccounts is the request of changeUsers, for the leader to try.
func (r userRemoval) removeAccounts(ctx context.Context, c *client.Client) error {
	if !r.changesAccounts() {
		return nil
	}
	if !r.series {
		_, err := c.Change(ctx, r.ref, r.change(), "")
		return err
	}
	s, err := c.BriefSeries(ctx, r.ref)
	if err != nil {
		return seriesGone(err)
	}
	_, err = c.ChangeSeriesBriefly(ctx, s.ID, r.from, r.change(), false)
	return err
}
