package project

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

const whoLong = `WHO is a subject at the site's provider, a person's id, or the name or mail address of
one person who has logged in. With --issuer it is a subject of that issuer, and nothing else.`

func MemberCommand(a *app.App) *cobra.Command {
	return app.Group("member", "Add people to a project, and remove them",
		`A viewer looks at a project. A member also books clusters and makes volumes, owns them, and
can be given an account in other clusters. A manager can do what any owner in the project
can, adds and removes members, and makes tokens.`,
		app.Examples("A colleague", "vcnctl member add ana@example.org --project physics", "Who is there?", "vcnctl member list", "She has left", "vcnctl member remove ana@example.org"),
		memberAddCommand(a), memberRemoveCommand(a), memberLeaveCommand(a), memberListCommand(a), memberInviteCommand(a), memberInvitationsCommand(a),
		memberOrphansCommand(a))
}

// askAbout asks about the project that a flag names, or else about the caller's default or only one.
func askAbout[T any](ctx context.Context, a *app.App, project, what string, ask func(c *client.Client, project string) (T, error)) (T, error) {
	return app.Ask(ctx, a, what, func(c *client.Client) (none T, err error) {
		if project = cmp.Or(project, a.Project); project != "" {
			return ask(c, project)
		}
		if own := a.LoggedIn(ctx).Session.Project; own != "" {
			return ask(c, own)
		}
		list, err := c.ListProjects(ctx)
		if err != nil {
			return none, err
		}
		if len(list) != 1 {
			return none, app.Usage("the project is not named", "Add --project NAME; vcnctl project list shows those there are")
		}
		return ask(c, list[0].Name)
	})
}

const projectFlagText = "the project (default: that of the context, or the only one that you see)"

func memberAddCommand(a *app.App) *cobra.Command {
	var project, role string
	var budgets []string
	var req api.MemberRequest
	c := &cobra.Command{
		Use: "add WHO", Short: "Add a person, or change their role or budgets (managers)",
		Long: "Adds a person to a project, also before their first login. Of somebody who is there\nalready, it changes what the flags say.\n\n" + whoLong,
		Example: app.Examples("A colleague", "vcnctl member add ana@example.org --project physics",
			"Who shall manage the project", "vcnctl member add ana@example.org --role manager",
			"A student with a part of the budget", "vcnctl member add s4101 --budget 200h/month"),
		Args: app.ExactArgs(1, "WHO is added"),
	}
	fl := c.Flags()
	fl.StringVar(&project, "project", "", projectFlagText)
	fl.StringVar(&role, "role", "", "viewer, member or manager (default: member, or the role that they have)")
	fl.StringVar(&req.Issuer, "issuer", "", "issuer of the subject (default: the site's provider)")
	fl.StringArrayVar(&budgets, "budget", nil, "what they may spend of the project's budget, such as 200h/month, or unlimited; may be repeated")
	_ = c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions([]string{"viewer", "member", "manager"}, cobra.ShellCompDirectiveNoFileComp))
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		req.Who, req.Role = args[0], api.ProjectRole(role)
		if len(budgets) > 0 {
			limits, err := withFlags(api.Limits{}, api.LimitsText{Budgets: budgets})
			if err != nil {
				return err
			}
			req.Budgets = append([]api.Budget{}, limits.Budgets...)
		}
		m, err := askAbout(ctx, a, project, "the member", func(c *client.Client, project string) (api.ProjectMember, error) {
			return c.SetMember(ctx, project, req)
		})
		if err != nil {
			return err
		}
		if !m.Known {
			a.Note("nobody has logged in under this name yet, so it is taken as a subject of %s", m.Issuer)
		}
		return a.Print(m, func() {
			fmt.Fprintf(a.Stdout, "%s is a %s.\n", personText(m), m.RoleText())
			showRemains(a, m)
		})
	})
	return c
}

// personText names a person. People choose their names, so the subject stands beside it.
func personText(m api.ProjectMember) string {
	if name := cmp.Or(m.Name, m.Mail, m.Subject); name != m.Subject {
		return fmt.Sprintf("%s (%s)", name, m.Subject)
	}
	return m.Subject
}

func memberRemoveCommand(a *app.App) *cobra.Command {
	var project, issuer string
	var yes bool
	c := &cobra.Command{
		Use: "remove WHO", Short: "Remove a person from a project (managers)",
		Long: `Removes a person from a project. Within seconds their accounts in its clusters end, with
their sessions and jobs; their homes stay. The tokens and invitations that they made end,
too, and their runs that have not begun are cancelled. They stop being a co-owner. What they
own stays in vcnctl member orphans until a manager hands it over. The answer lists that, and
the access that vcn cannot end. Only an operator can remove the last manager. At a terminal
the command asks first.

` + whoLong,
		Example: app.Examples("She has left", "vcnctl member remove ana@example.org --project physics"),
		Args:    app.ExactArgs(1, "WHO is removed"),
	}
	c.Flags().StringVar(&project, "project", "", projectFlagText)
	c.Flags().StringVar(&issuer, "issuer", "", "issuer of the subject, where several members have it")
	app.YesFlag(c.Flags(), &yes, "do not ask")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		project, err := askAbout(ctx, a, project, "the project", func(_ *client.Client, project string) (string, error) { return project, nil })
		if err != nil {
			return err
		}
		remove := app.Request[api.ProjectMember](func(ctx context.Context, c *client.Client) (api.ProjectMember, error) {
			return c.RemoveMember(ctx, project, args[0], issuer)
		})
		asks := !yes && a.AtTerminal()
		if asks || client.IsDryRun(ctx) {
			if m, ok := remove.Preview(ctx, a); ok {
				for _, l := range m.Leaves {
					a.Note("%s", app.OneLine(l.Text))
				}
			}
		}
		if asks {
			if err := a.ConfirmChange(ctx, fmt.Sprintf("Remove %s? Their sessions and jobs end now, and their booked runs are cancelled; homes stay.", args[0]), "nobody was removed", remove.Change); err != nil {
				return err
			}
		}
		m, err := remove.Send(ctx, a, "the removal")
		if err != nil {
			return err
		}
		return a.Print(m, func() {
			if m.Role == "" {
				fmt.Fprintf(a.Stdout, "%s is removed.\n", personText(m))
			} else {
				fmt.Fprintf(a.Stdout, "%s is removed from the list, and is still a %s.\n", personText(m), m.RoleText())
			}
			showRemains(a, m)
		})
	})
	return c
}

func showRemains(a *app.App, m api.ProjectMember) {
	if len(m.Leaves) > 0 {
		fmt.Fprintln(a.Stdout, "They leave behind:")
	}
	for _, l := range m.Leaves {
		fmt.Fprintln(a.Stdout, "  "+app.Printable(l.Text))
	}
	if len(m.Remains) > 0 {
		fmt.Fprintln(a.Stdout, "vcn cannot end the following:")
	}
	for _, r := range m.Remains {
		fmt.Fprintln(a.Stdout, "  "+app.Printable(r.Text))
	}
}

func memberLeaveCommand(a *app.App) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "leave PROJECT", Short: "Leave a project",
		Long: `Removes you from a project, as member remove does. Your runs that have not begun are
cancelled. Hand over your clusters, series and data volumes first; --dry-run lists them.
A role that one of your groups gives stays. The last manager cannot leave. At a terminal
the command asks first.`,
		Example: app.Examples("Somebody has added you by mistake", "vcnctl member leave physics"),
		Args:    app.ExactArgs(1, "the PROJECT that you leave"),
	}
	app.YesFlag(c.Flags(), &yes, "do not ask")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		leave := app.Request[api.Me](func(ctx context.Context, c *client.Client) (api.Me, error) { return c.LeaveProject(ctx, args[0]) })
		var own wording.Belongings
		if after, ok := leave.Preview(ctx, a); ok && !isMember(after, args[0]) {
			var err error
			if own, err = belongings(ctx, a, after, args[0]); err != nil {
				return err
			}
		}
		asks := !yes && a.AtTerminal()
		if asks || client.IsDryRun(ctx) {
			a.NoteTexts(own.BeforeLeaving())
		}
		if asks {
			if err := a.ConfirmChange(ctx, fmt.Sprintf("Leave %s? Your accounts and jobs there end now, and your booked runs are cancelled; homes stay.", args[0]), "you have not left", leave.Change); err != nil {
				return err
			}
		}
		me, err := leave.Send(ctx, a, "the removal")
		if err != nil {
			return err
		}
		text := "You have left " + args[0] + "."
		for _, m := range me.Projects {
			if m.Project == args[0] {
				text = fmt.Sprintf("You are removed from the list of %s, and still a %s by one of your groups.", m.Project, m.Role)
			}
		}
		return a.Print(me, func() {
			fmt.Fprintln(a.Stdout, text)
			for _, line := range own.AfterLeaving() {
				fmt.Fprintln(a.Stdout, app.OneLine(line))
			}
		})
	})
	return c
}

// isMember reports whether a person has a role in a project that can own something.
func isMember(me api.Me, project string) bool {
	return slices.ContainsFunc(me.Projects, func(m api.Membership) bool { return m.Project == project && m.Role.Includes(api.RoleMember) })
}

// belongings returns what the caller loses by leaving a project.
func belongings(ctx context.Context, a *app.App, me api.Me, project string) (wording.Belongings, error) {
	return app.Ask(ctx, a, "what you own", func(c *client.Client) (wording.Belongings, error) {
		courses, _, err := c.ListCourses(ctx, client.CourseQuery{Find: client.Find{Project: project, Mine: true}})
		if err != nil {
			return wording.Belongings{}, err
		}
		volumes, err := c.Volumes(ctx, project)
		return wording.BelongingsOf(me, courses, volumes), err
	})
}

func memberListCommand(a *app.App) *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "list", Short: "List the people of a project",
		Long:    "Lists everybody who has a role in a project. People who have it by a group are listed\nfrom their first login on. ACCOUNT and KEYS are those of their profiles.",
		Example: app.Examples("See them", "vcnctl member list --project physics", "With ids and issuers", "vcnctl member list -o json"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			list, err := askAbout(ctx, a, project, "the members", func(c *client.Client, project string) ([]api.ProjectMember, error) { return c.Members(ctx, project) })
			if err != nil {
				return err
			}
			return app.PrintList(a, list, []string{"SUBJECT", "NAME", "MAIL", "ROLE", "ACCOUNT", "KEYS", "BUDGET"}, func(m api.ProjectMember) []string {
				if !m.Known {
					m.Name = "(no login yet)"
				}
				return []string{m.Subject, m.Name, m.Mail, m.RoleText(), m.Account, strconv.Itoa(m.Keys), m.BudgetText()}
			})
		}),
	}
	c.Flags().StringVar(&project, "project", "", projectFlagText)
	return c
}

// memberPairs returns the lines of a project that say who is in it.
func memberPairs(p api.ProjectDetail) (pairs []string) {
	names := map[api.ProjectRole][]string{}
	for _, m := range p.Members {
		names[m.Role] = append(names[m.Role], cmp.Or(m.Name, m.Mail, m.Subject))
	}
	for _, role := range []api.ProjectRole{api.RoleManager, api.RoleMember, api.RoleViewer} {
		if len(names[role]) > 0 {
			pairs = append(pairs, strings.ToUpper(string(role[:1]))+string(role[1:])+"s", app.SomeOf(names[role]))
		}
	}
	for _, rule := range p.Groups {
		pairs = append(pairs, "Group "+rule.Group, string(cmp.Or(rule.Role, api.RoleMember)))
	}
	return pairs
}

// invitationView is an invitation with its whole link.
type invitationView struct {
	api.Invitation
	Link string `json:"link"`
}

func memberInviteCommand(a *app.App) *cobra.Command {
	var req api.InvitationRequest
	var revoke bool
	c := &cobra.Command{
		Use: "invite NAME", Short: "Make a link that lets one person into a project",
		Long: `Writes a link that works once, for seven days. At a site with single sign-on, it makes
a member of whoever logs in. At any other site it logs its holder in, as the person NAME of
the project. vcn sends nothing: pass the link on yourself.

--again lets a person in again whose login has ended or was lost. It ends their other logins.
A person whom a manager's link has let in can be in that one project only. For somebody who
is to be in several, an operator makes the links.`,
		Example: app.Examples("Invite a member", "vcnctl member invite ana@example.org --project physics",
			"A new link for the same person", "vcnctl member invite ana@example.org --project physics --again",
			"End a link that nobody has used", "vcnctl member invite ana@example.org --project physics --revoke"),
		Args: app.ExactArgs(1, "the NAME of a person"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if req.Name = args[0]; revoke && (req.Again || req.Role != "") {
				return app.Usage("--revoke takes neither --role nor --again", "")
			}
			v, err := askAbout(ctx, a, "", "the link", func(c *client.Client, project string) (v invitationView, err error) {
				if revoke {
					return v, c.RevokeInvitation(ctx, project, req.Name)
				}
				v.Invitation, err = c.Invite(ctx, project, req)
				v.Link = strings.TrimSuffix(c.Current(), ":443") + v.Path
				return v, err
			})
			if err != nil {
				return err
			}
			if revoke {
				return a.Print(struct{}{}, func() { fmt.Fprintf(a.Stdout, "The link for %s has ended.\n", req.Name) })
			}
			return a.Print(v, func() {
				a.Note("send this link to %s, and to nobody else; it works once, until %s:", v.Name, a.ClockTime(v.Expires))
				fmt.Fprintln(a.Stdout, v.Link)
			})
		}),
	}
	c.Flags().StringVar((*string)(&req.Role), "role", "", "viewer, member or manager (default member)")
	c.Flags().BoolVar(&req.Again, "again", false, "let the person in again who came by this name")
	c.Flags().BoolVar(&revoke, "revoke", false, "end the unused link for this name")
	return c
}

func memberInvitationsCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "invitations", Short: "List the links that nobody has used", Long: "Lists the unused invitations of a project, without their links.",
		Example: app.Examples("Who has not come yet", "vcnctl member invitations --project physics"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			list, err := askAbout(ctx, a, "", "the list", func(c *client.Client, project string) ([]api.Invitation, error) { return c.Invitations(ctx, project) })
			if err != nil {
				return err
			}
			return app.PrintList(a, list, []string{"NAME", "ROLE", "ENDS", "MADE BY"}, func(i api.Invitation) []string {
				return []string{i.Name, cmp.Or(string(i.Role), "as before"), a.ClockTime(i.Expires), i.By}
			})
		}),
	}
}

func memberOrphansCommand(a *app.App) *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "orphans", Short: "List what former members still own (managers)",
		Long: `Lists the clusters, series and data volumes whose owners are no longer members, in the
projects that you manage. Each stays on the list until it is handed over, or until it ends.`,
		Example: app.Examples("See them", "vcnctl member orphans --project physics",
			"Give them to somebody", "vcnctl hand-over lab --to ben@example.org\n  vcnctl volume hand-over results --to ben@example.org"),
		Args: app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) ([]api.Orphan, error) { return c.Orphans(ctx, project) }
			return app.ShowList(ctx, a, "the list", ask, []string{"KIND", "NAME", "PROJECT", "OWNER", "ID"}, func(o api.Orphan) []string {
				return []string{o.Kind, o.Name, o.Project, cmp.Or(o.OwnerName, o.Owner), o.ID}
			})
		}),
	}
	c.Flags().StringVar(&project, "project", "", "of this project only")
	return c
}
