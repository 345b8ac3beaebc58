package cli

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

const whoLong = `WHO is a subject at the site's provider, a person's id, or the name or mail address of
one person who has logged in. With --issuer it is a subject of that issuer, and nothing else.`

func (a *app) memberCommand() *cobra.Command {
	return group("member", "Add people to a project, and remove them",
		`A viewer looks at a project. A member also books and changes its clusters, and can have
an account in them. A manager also adds and removes members, and makes tokens.`,
		examples("A colleague", "vcnctl member add ana@example.org --project physics", "Who is there?", "vcnctl member list", "She has left", "vcnctl member remove ana@example.org"),
		a.memberAddCommand(), a.memberRemoveCommand(), a.memberListCommand(), a.memberInviteCommand(), a.memberInvitationsCommand())
}

// askAbout asks about the project that a flag names, or else about the only one that the caller sees.
func askAbout[T any](ctx context.Context, a *app, project, what string, ask func(c *client.Client, project string) (T, error)) (T, error) {
	return asking(ctx, a, what, func(c *client.Client) (none T, err error) {
		if project = cmp.Or(project, a.project); project != "" {
			return ask(c, project)
		}
		list, err := c.ListProjects(ctx)
		if err != nil {
			return none, err
		}
		if len(list) != 1 {
			return none, usage("the project is not named", "Add --project NAME; vcnctl project list shows those there are")
		}
		return ask(c, list[0].Name)
	})
}

const projectFlagText = "the project (default: that of the context, or the only one that you see)"

func (a *app) memberAddCommand() *cobra.Command {
	var project, role string
	var budgets []string
	var req api.MemberRequest
	c := &cobra.Command{
		Use: "add WHO", Short: "Add a person, or change their role or budgets (managers)",
		Long: "Adds a person to a project, also before their first login. Of somebody who is there\nalready, it changes what the flags say.\n\n" + whoLong,
		Example: examples("A colleague", "vcnctl member add ana@example.org --project physics",
			"Who shall manage the project", "vcnctl member add ana@example.org --role manager",
			"A student with a part of the budget", "vcnctl member add s4101 --budget 200h/month"),
		Args: exactly(1, "WHO is added"),
	}
	fl := c.Flags()
	fl.StringVar(&project, "project", "", projectFlagText)
	fl.StringVar(&role, "role", "", "viewer, member or manager (default: member, or the role that they have)")
	fl.StringVar(&req.Issuer, "issuer", "", "issuer of the subject (default: the site's provider)")
	fl.StringArrayVar(&budgets, "budget", nil, "what they may spend of the project's budget, such as 200h/month, or unlimited; may be repeated")
	_ = c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions([]string{"viewer", "member", "manager"}, cobra.ShellCompDirectiveNoFileComp))
	c.RunE = a.run(func(ctx context.Context, args []string) error {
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
			a.note("nobody has logged in under this name yet, so it is taken as a subject of %s", m.Issuer)
		}
		return a.print(m, func() { fmt.Fprintf(a.stdout, "%s is a %s.\n", personText(m), m.RoleText()) })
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

func (a *app) memberRemoveCommand() *cobra.Command {
	var project, issuer string
	var yes bool
	c := &cobra.Command{
		Use: "remove WHO", Short: "Remove a person from a project (managers)",
		Long: `Removes a person from a project. Within seconds their accounts in its clusters end, with
their sessions and jobs; their homes stay. The tokens that they made end, too. The
clusters that they booked stay with the project. At a terminal that is asked about first.

` + whoLong,
		Example: examples("She has left", "vcnctl member remove ana@example.org --project physics"),
		Args:    exactly(1, "WHO is removed"),
	}
	c.Flags().StringVar(&project, "project", "", projectFlagText)
	c.Flags().StringVar(&issuer, "issuer", "", "issuer of the subject, where several members have it")
	c.Flags().BoolVar(&yes, "yes", false, "do not ask")
	c.RunE = a.run(func(ctx context.Context, args []string) error {
		if !yes && a.hasTerminal() {
			if err := a.confirm(ctx, fmt.Sprintf("Remove %s? Their sessions and jobs end now; homes stay.", args[0]), "nobody was removed"); err != nil {
				return err
			}
		}
		m, err := askAbout(ctx, a, project, "the removal", func(c *client.Client, project string) (api.ProjectMember, error) {
			return c.RemoveMember(ctx, project, args[0], issuer)
		})
		if err != nil {
			return err
		}
		return a.print(m, func() {
			if m.Role == "" {
				fmt.Fprintf(a.stdout, "%s is removed.\n", personText(m))
			} else {
				fmt.Fprintf(a.stdout, "%s is removed from the list, and is still a %s.\n", personText(m), m.RoleText())
			}
		})
	})
	return c
}

func (a *app) memberListCommand() *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "list", Short: "List the people of a project",
		Long:    "Lists everybody who has a role in a project. People who have it by a group are listed\nfrom their first login on. ACCOUNT and KEYS are those of their profiles.",
		Example: examples("See them", "vcnctl member list --project physics", "With ids and issuers", "vcnctl member list -o json"),
		Args:    exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			list, err := askAbout(ctx, a, project, "the members", func(c *client.Client, project string) ([]api.ProjectMember, error) { return c.Members(ctx, project) })
			if err != nil {
				return err
			}
			return printList(a, list, []string{"SUBJECT", "NAME", "MAIL", "ROLE", "ACCOUNT", "KEYS", "BUDGET"}, func(m api.ProjectMember) []string {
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
			pairs = append(pairs, strings.ToUpper(string(role[:1]))+string(role[1:])+"s", someOf(names[role]))
		}
	}
	for _, rule := range p.Groups {
		pairs = append(pairs, "Group "+rule.Group, string(cmp.Or(rule.Role, api.RoleMember)))
	}
	return pairs
}
