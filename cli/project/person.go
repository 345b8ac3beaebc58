package project

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

const personLong = "PERSON is an id, a subject, an account name, a mail address or a name."

func PersonCommand(a *app.App) *cobra.Command {
	return app.Group("person", "Show people, and remove them from the site",
		"Shows what a person has in all projects, and takes all access from somebody who leaves.\nFor one project, see vcnctl member.",
		app.Examples("What she has", "vcnctl person show ana@example.org", "She has left", "vcnctl person remove ana@example.org"),
		personListCommand(a), personShowCommand(a), personRemoveCommand(a), personAdmitCommand(a))
}

func personListCommand(a *app.App) *cobra.Command {
	return app.ListOf(a, "List the people of the site (operators, helpdesk)",
		"Lists everybody who has logged in, was added to a project, or was removed. A login is one\nat the identity provider or by an invitation; ssh and tokens do not count.",
		app.Examples("See them", "vcnctl person list", "With ids and times", "vcnctl person list -o json"),
		func(ctx context.Context, c *client.Client) ([]api.Person, error) { return c.People(ctx) },
		[]string{"SUBJECT", "NAME", "MAIL", "ACCOUNT", "LAST LOGIN", "ROLES"}, func(p api.Person) []string {
			roles := app.SomeOf(p.Roles())
			if !p.Removed.IsZero() {
				roles = "removed"
			} else if !p.Lapsed.IsZero() {
				roles = "lapsed: " + roles
			}
			return []string{cmp.Or(p.Subject, p.ID), p.Name, p.Mail, p.Account, lastLoginText(a, p), roles}
		})
}

func lastLoginText(a *app.App, p api.Person) string {
	if p.LastLogin.IsZero() {
		return "unknown"
	}
	return a.ClockTime(p.LastLogin)
}

func completePerson(a *app.App) cobra.CompletionFunc {
	return app.Complete(a, (*client.Client).People, func(p api.Person) string { return cmp.Or(p.Account, p.Subject, p.ID) })
}

func personShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show [PERSON]", Short: "Show all that a person has (operators, helpdesk, or oneself)",
		Long:    "Shows a person's roles, logins, clusters, series and runs, homes with their use and snapshots,\naccounts, tokens, invitations and last refusals. Without PERSON it shows you.\n\n" + personLong,
		Example: app.Examples("What she has", "vcnctl person show ana@example.org", "What you have", "vcnctl person show"),
		Args:    app.MaxArgs(1, "one PERSON"), ValidArgsFunction: completePerson(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return app.Show(ctx, a, "the person", func(c *client.Client) (api.PersonDetail, error) {
				switch {
				case len(args) == 0 && !a.Session:
					return api.PersonDetail{}, app.Usage("a token is no person", "Name one: vcnctl person show PERSON")
				case len(args) == 0 || namesOnlySelf(a.LoggedIn(ctx), args[0]):
					return c.OwnPerson(ctx)
				}
				return c.Person(ctx, args[0])
			}, func(p api.PersonDetail) { showPerson(a, p) })
		}),
	}
}

// namesOnlySelf reports whether a text names the person who is logged in, and who may see nobody else.
func namesOnlySelf(me api.Me, text string) bool {
	isText := func(name string) bool { return name != "" && strings.EqualFold(name, text) }
	return !me.Operator && !me.Helpdesk && slices.ContainsFunc([]string{me.ID, me.Subject, me.Profile.Account, me.Mail, me.Name}, isText)
}

func showPerson(a *app.App, p api.PersonDetail) {
	pairs := []string{"Name", p.Name, "Mail", p.Mail, "Subject", p.Subject, "Issuer", p.Issuer, "ID", p.ID, "Account", p.Account,
		"Groups", strings.Join(p.Groups, ", "), "Roles", cmp.Or(strings.Join(p.Roles(), ", "), "none"),
		"Last login", lastLoginText(a, p.Person), "Open logins", strconv.Itoa(p.Sessions)}
	switch {
	case !p.Removed.IsZero():
		pairs = append(pairs, "Removed", a.ClockTime(p.Removed)+"; to let them log in again: vcnctl person admit "+p.ID)
	case !p.Lapsed.IsZero():
		pairs = append(pairs, "Roles lapsed", a.ClockTime(p.Lapsed)+"; they count again from the next login")
	case !p.RolesUntil.IsZero():
		pairs = append(pairs, "Roles lapse", a.ClockTime(p.RolesUntil)+", without a login")
	}
	a.Pairs(pairs...)
	showSection(a.Stdout, "Clusters, series and runs", p.Bookings, func(b api.PersonBooking) string { return bookingText(a, b) })
	showSection(a.Stdout, "Clusters with an account of the person, and past ones", otherClusters(p), func(c api.PersonCluster) string { return clusterText(a, c) })
	showSection(a.Stdout, "Homes", p.Homes, func(h api.PersonHome) string { return homeText(a, h) })
	showSection(a.Stdout, "Other disks with a home directory", p.OtherHomes, func(h api.PersonHome) string { return homeText(a, h) })
	showSection(a.Stdout, "Deleted homes", p.Deleted, func(h api.DeletedHome) string {
		return fmt.Sprintf("%s of project %s, can be taken back until %s", h.Name, h.Project, a.ClockTime(h.Expires))
	})
	showSection(a.Stdout, "Accounts", p.Accounts, api.PersonAccount.String)
	showSection(a.Stdout, "Other accounts with a key of this person", p.KeysIn, api.PersonAccount.String)
	showSection(a.Stdout, "Tokens", p.Tokens, func(k api.Token) string { return k.Summary() + ", until " + a.ClockTime(k.Expires) })
	showSection(a.Stdout, "Invitations", p.Invitations, func(i api.Invitation) string {
		return fmt.Sprintf("%s to project %s, until %s", i.Name, i.Project, a.ClockTime(i.Expires))
	})
	showSection(a.Stdout, "Links that were made for the person", p.Invited, func(i api.PersonInvitation) string { return invitedText(a, i) })
	showSection(a.Stdout, "Logins", p.Logins, func(l api.PersonLogin) string { return loginText(a, l) })
	showSection(a.Stdout, "Last refusals", p.Refusals, func(r api.PersonRefusal) string { return refusalText(a, r) })
}

func bookingText(a *app.App, b api.PersonBooking) string {
	facts := string(b.State)
	if b.Series != "" {
		facts = wording.Count(b.Dates, "date")
	}
	if !b.End.IsZero() {
		facts += ", " + a.ClockTime(b.Start) + " to " + a.ClockTime(b.End)
	}
	return fmt.Sprintf("%s %s of project %s: %s", b.Kind(), b.Name, b.Project, facts)
}

// showSection writes a line for each item under a heading, or nothing.
func showSection[T any](w io.Writer, heading string, items []T, text func(T) string) {
	if len(items) > 0 {
		fmt.Fprintf(w, "\n%s:\n", heading)
	}
	for _, item := range items {
		fmt.Fprintln(w, "  "+app.OneLine(text(item)))
	}
}

func personRemoveCommand(a *app.App) *cobra.Command {
	var yes, dryRun bool
	c := &cobra.Command{
		Use: "remove PERSON", Short: "Take all access at the site from a person (operators)",
		Long: `Ends a person's roles, also those by a group, their logins, their accounts and personal links
in all clusters and courses, and the tokens and invitations that they made. Their sessions and
jobs end within seconds. They cannot log in until vcnctl person admit.

It cancels their runs that have not begun. It deletes no data, and ends no other booking.
It lists what is left, each with its command.
It shows all this first, and asks. A script needs --yes.

` + personLong,
		Example: app.Examples("See what would end, and what would be left", "vcnctl person remove ana@example.org --dry-run", "She has left", "vcnctl person remove ana@example.org"),
		Args:    app.ExactArgs(1, "the PERSON who leaves"), ValidArgsFunction: completePerson(a),
		RunE: a.Run(func(ctx context.Context, args []string) error { return removePerson(ctx, a, args[0], yes, dryRun) }),
	}
	app.YesFlag(c.Flags(), &yes, "do not ask")
	c.Flags().BoolVar(&dryRun, "dry-run", false, "say what would end and what would be left, and change nothing")
	return c
}

func removePerson(ctx context.Context, a *app.App, who string, yes, dryRun bool) error {
	remove := func(dryRun bool) (api.PersonRemoval, error) {
		return app.Ask(ctx, a, "the removal", func(c *client.Client) (api.PersonRemoval, error) { return c.RemovePerson(ctx, who, dryRun) })
	}
	if !yes && !dryRun {
		if !a.AtTerminal() {
			return app.Usage("there is nobody to ask", "See what would end with --dry-run, and repeat with --yes")
		}
		planned, err := remove(true)
		if err != nil {
			return err
		}
		var question strings.Builder
		showRemoval(&question, planned)
		fmt.Fprintf(&question, "\nRemove %s from the site?", planned.Person.Shown())
		if err := a.Confirm(ctx, question.String(), "nobody was removed"); err != nil {
			return err
		}
		who = planned.Person.ID // a name may be somebody else's by now
	}
	done, err := remove(dryRun)
	if err != nil {
		return err
	}
	return a.Print(done, func() { showRemoval(a.Stdout, done) })
}

func showRemoval(w io.Writer, r api.PersonRemoval) {
	first, ends, left := "%s is removed from the site, and cannot log in. No data is deleted.\n", "Ended", "Left"
	if r.DryRun {
		first, ends, left = "%s would be removed from the site, and could not log in. No data would be deleted.\n", "Would end", "Would be left"
	}
	fmt.Fprintf(w, first, app.OneLine(r.Person.Shown()))
	showSection(w, ends, r.Ends(), func(line string) string { return line })
	showSection(w, left, r.Leaves, func(l api.Leftover) string { return l.Text })
}

func personAdmitCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "admit PERSON", Short: "Let a removed person log in again (operators)",
		Long:    "Lets a removed person log in again. The next login brings the roles of their groups. Other\nroles, accounts and tokens do not come back.\n\n" + personLong,
		Example: app.Examples("She is back", "vcnctl person admit ana@example.org"),
		Args:    app.ExactArgs(1, "the PERSON who is back"), ValidArgsFunction: completePerson(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return app.Show(ctx, a, "the person", func(c *client.Client) (api.Person, error) { return c.AdmitPerson(ctx, args[0]) }, func(p api.Person) {
				fmt.Fprintf(a.Stdout, "%s may log in. To give them a role: vcnctl member add WHO --project PROJECT\n", app.OneLine(p.Shown()))
			})
		}),
	}
}
