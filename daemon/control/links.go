package control

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Links returns the accounts of a course with their personal links.
func (c *Control) Links(course string) api.Links {
	out := api.Links{Items: []api.Link{}, Site: c.cfg.Site, Mails: c.mailsLinks()}
	v := c.cfg.State.View()
	accounts, ownCluster := v.CourseAccounts(course), map[string]bool{}
	series, _ := v.Series(course)
	for _, date := range v.Dates(course) {
		ownCluster[date.Name] = len(series.Spec.Each) > 0
	}
	for _, name := range slices.Sorted(maps.Keys(accounts)) {
		a := accounts[name]
		l := api.Link{Account: name, Admin: a.Admin, Person: a.Person, Keys: len(a.Keys), Dates: a.Dates, State: api.LinkNone}
		l.Staff = a.Admin && (a.Dates > 1 || !ownCluster[series.Spec.EachName(name)])
		if a.Link != nil {
			if l.State, l.Message = a.Link.State(), a.Link.Mail.Why; a.Link.Code != "" {
				l.Path = api.PathPersonal + a.Link.Code
			}
		}
		out.Items = append(out.Items, l)
	}
	return out
}

// MakeLinks makes, replaces and mails the personal links of a course. A request that asks for nothing
// new commits nothing.
func (c *Control) MakeLinks(ctx context.Context, who caller.Caller, course string, req api.LinksRequest) error {
	if err := c.checkCourse(who, caller.ManageLinks, course); err != nil {
		return err
	}
	accounts, err := c.courseAccounts(course)
	if err != nil {
		return err
	}
	if errs := checkLinksRequest(req, accounts); len(errs) > 0 {
		return api.Invalid("", api.Short(errs))
	}
	if req.Mail && !c.mailsLinks() {
		return advise(api.CodeConflict, noLinkMail,
			api.Step("send the links yourself, or ask the operator to set up mail%s", api.Hint("notify.mailCommand and pages.url in vcnd.yaml")))
	}
	names, named := slices.Compact(slices.Sorted(slices.Values(req.Accounts))), len(req.Accounts) > 0
	if !named {
		names = slices.Sorted(maps.Keys(accounts))
	}
	cmd := fsm.LinksChange{Course: course, Again: named && req.Mail, By: who.Name}
	for _, name := range names {
		a, fresh := accounts[name], true
		switch {
		case a.Link == nil:
			cmd.Make = append(cmd.Make, newLink(name))
		case req.Replace || named && a.Link.State() == api.LinkRevoked:
			cmd.Replace = append(cmd.Replace, newLink(name))
		default:
			fresh = false
		}
		if req.Mail && (fresh || a.Mailable(cmd.Again)) {
			cmd.Mail = append(cmd.Mail, name)
		}
	}
	if len(cmd.Make)+len(cmd.Replace)+len(cmd.Mail) == 0 {
		return nil
	}
	_, err = c.apply(ctx, cmd)
	if errors.Is(err, fsm.ErrMails) {
		return advise(api.CodeConflict, reasonOf(err), wording.Do("nothing was changed"), wording.Do("mail them later, or send the links yourself"))
	}
	return problem(err)
}

func newLink(account string) fsm.NewLink {
	return fsm.NewLink{Account: account, Code: strings.ToLower(rand.Text()[:api.LinkCodeSize])}
}

// courseAccounts returns the accounts of a course that is not over.
func (c *Control) courseAccounts(course string) (map[string]*fsm.CourseAccount, error) {
	v := c.cfg.State.View()
	if len(v.Dates(course)) == 0 {
		return nil, refuse(api.CodeConflict, "all dates of this course are over, and its links have ended", "book another one")
	}
	return v.CourseAccounts(course), nil
}

func checkLinksRequest(req api.LinksRequest, accounts map[string]*fsm.CourseAccount) (errs []api.FieldError) {
	if req.Replace && len(req.Accounts) == 0 {
		return []api.FieldError{{Field: "accounts", Want: "the accounts whose links are to be replaced: their old links end"}}
	}
	for i, name := range req.Accounts {
		if accounts[name] == nil {
			errs = append(errs, api.FieldError{Field: fmt.Sprintf("accounts[%d]", i), Value: api.Hide(name), Want: "an account of this course"})
		}
	}
	return errs
}

// RevokeLink ends the personal link of an account.
func (c *Control) RevokeLink(ctx context.Context, who caller.Caller, course, account string) error {
	if err := c.checkCourse(who, caller.ManageLinks, course); err != nil {
		return err
	}
	accounts, err := c.courseAccounts(course)
	if err != nil {
		return err
	}
	if accounts[account] == nil {
		return advise(api.CodeNotFound, "this course has no account "+api.Hide(account), wording.Listed("user links"))
	}
	_, err = c.apply(ctx, fsm.LinksChange{Course: course, Revoke: []string{account}, By: who.Name})
	return problem(err)
}

// NoteLinkUsed records the first use of a link. If that fails, the next use tries again.
func (c *Control) NoteLinkUsed(ctx context.Context, course, account string) {
	l, ok := c.cfg.State.View().Link(course, account)
	if !ok || l.Used {
		return
	}
	if _, err := c.apply(ctx, fsm.LinkUsed{Course: course, Account: account, Created: l.Created}); err != nil && !errors.Is(err, fsm.ErrChanged) {
		c.cfg.Log.Warn("cannot note that a link was used", "course", course, "account", account, "err", err)
	}
}

// SetAccountKeys gives an account other ssh keys on all dates of a course.
func (c *Control) SetAccountKeys(ctx context.Context, who caller.Caller, course string, holder model.Holder, keys []string) error {
	changes := false
	for _, date := range c.cfg.State.View().Dates(course) {
		switch u, _ := date.Account(holder.Account); {
		case fsm.HolderOf(u) != holder:
		case u.HasProfileKeys():
			return refuse(api.CodeConflict, "this account has the keys of its member's profile", "change the keys in the profile")
		case slices.Equal(u.Keys, keys):
		case len(keys) == 0 && !u.Link:
			return api.Invalid("this account needs at least one ssh key", []api.FieldError{{Field: "keys", Want: "at least one ssh public key"}})
		case plan.HasFixedAccounts(date):
			return refuse(api.CodeConflict, "the nodes of "+date.Name+" are too old to take other keys", "ask whoever has booked the cluster")
		default:
			changes = true
		}
	}
	if !changes {
		return nil
	}
	_, err := c.apply(ctx, fsm.AccountKeysSet{Course: course, Holder: holder, Keys: keys, By: who.Name})
	if errors.Is(err, fsm.ErrTooLarge) {
		return refuse(api.CodeConflict, "this course has no room for more ssh keys", "use fewer keys, or one of the type ed25519, which is short")
	}
	return problem(err)
}
