package webui

import (
	"context"
	"net/http"
	"slices"

	"vcn/api"
)

// changeInvitee asks, and then edits or removes one person, replaces or revokes their link, or ends their programs.
func (s *Server) changeInvitee(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	all, _, err := inviteesOf(r, v, c)
	if err != nil {
		return err
	}
	account := r.PathValue("account")
	i := slices.IndexFunc(all, func(p invitee) bool { return p.Account == account })
	if i < 0 { // also after Back, or a second click
		leadBack(w, r, "nobody", c.table(r))
		return nil
	}
	p, q := all[i], courseQuestion{Back: c.table(r)}
	const stays = "The account, its files and its ssh keys stay."
	switch r.PathValue("do") {
	case "replace":
		q.Title, q.Button = "Give "+p.Label()+" a new link?", "Create new link"
		q.Follows = []string{"The old link stops working now, and what was opened with it closes.", stays, "Hand the new link out afterwards: it is not mailed by itself."}
		return s.askOrDo(w, r, v, q, "replaced", func(ctx context.Context) error {
			_, err := v.MakeLinks(ctx, c.ID, api.LinksRequest{Accounts: []string{account}, Replace: true})
			return err
		})
	case "revoke":
		q.Title, q.Button = "Revoke the link of "+p.Label()+"?", "Revoke the link"
		q.Follows = []string{"The link stops working now, and what was opened with it closes.", stays, "You can make a new link later."}
		return s.askOrDo(w, r, v, q, "revoked", func(ctx context.Context) error { return v.RevokeLink(ctx, c.ID, account) })
	case "edit":
		return s.editInvitee(w, r, v, c, p)
	case "end":
		return s.endPrograms(w, r, v, c, p)
	case "remove":
		return s.removeInvitee(w, r, v, c, p)
	}
	return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "There is no such action."}
}

func (s *Server) removeInvitee(w http.ResponseWriter, r *http.Request, v *visit, c courseAt, p invitee) error {
	q := courseQuestion{Title: "Remove " + p.Label() + " from " + c.Label() + "?", Button: "Remove " + p.Account, Back: c.table(r),
		Command: command("vcnctl", "user", "remove", c.Cluster.Name, p.Account)}
	if p.Code {
		q.Follows = []string{"The one-time code stops working."}
		return s.askOrDo(w, r, v, q, "removed", func(ctx context.Context) error { return v.RevokeCode(ctx, c.Cluster.ID, p.Account) })
	}
	if i := slices.IndexFunc(c.Dates, func(d api.CourseDate) bool { return d.Left() && d.Account == p.Account }); i >= 0 {
		http.Redirect(w, r, "/courses/"+c.ID+"/cancel?date="+c.Dates[i].ID, http.StatusSeeOther) // the cluster is this person's
		return nil
	}
	if !p.Absent {
		q.Which = c.Which
		q.Which.Following = true
	}
	if c.Several() {
		q.Command = command("vcnctl", "user", "remove", c.Name, p.Account, "--from", c.from())
	}
	switch {
	case c.from() != api.FromNow && !c.Each:
		q.Follows = []string{"The account " + p.Account + " stays on the dates before " + c.Day + "."}
		q.Wider = "/courses/" + c.ID + "/people/" + p.Account + "/remove"
	case c.Now.Left > 0:
		q.Follows = []string{"The terminals, notebooks and jobs of " + p.Account + " end now."}
	}
	if p.Path != "" {
		q.Follows = append(q.Follows, "The personal link stops working when no date has the account any more.")
	}
	q.Follows = append(q.Follows, "Removing deletes no files. As long as the home is kept, this person gets it back when you add them again.")
	removal := api.Change{RemoveUsers: []string{p.Account}}
	if q.Which.This != "" {
		q.onlyThis = func(ctx context.Context) error {
			_, err := v.Change(ctx, c.Cluster.ID, removal, "")
			return err
		}
	}
	return s.askOrDo(w, r, v, q, "removed", func(ctx context.Context) error {
		_, err := c.changePeople(r.WithContext(ctx), v, removal)
		return err
	})
}

// from names the first date that a change of people reaches. From the current date on, parked dates
// are among them: a person who has left must not come back with one of those.
func (c courseAt) from() string {
	if c.Cluster.ID == c.Current.ID {
		return api.FromNow
	}
	return c.Cluster.Name
}

// changePeople changes the accounts of the date and of all that follow, unless the form says otherwise.
// It reports whether an account was added or removed, or the rule for all members was switched.
func (c courseAt) changePeople(r *http.Request, v *visit, ch api.Change) (changed bool, err error) {
	if !c.Several() || r.PostFormValue(datesField) == datesThis {
		after, err := v.Change(r.Context(), c.Cluster.ID, ch, "")
		return len(after.Spec.Users) != len(c.Cluster.Spec.Users) || after.Spec.AllMembers != c.Cluster.Spec.AllMembers, err
	}
	result, err := v.ChangeSeries(r.Context(), c.ID, c.from(), ch, false)
	return result.Changed() > 0, err
}
