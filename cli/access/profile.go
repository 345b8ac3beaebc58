package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

func WhoamiCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "whoami", Short: "Show who is logged in",
		Long:    "Shows the person who is logged in, with their projects and roles. For any other token it shows that token.",
		Example: app.Examples("Who am I here", "vcnctl whoami", "The subject that a manager needs to add you", "vcnctl whoami -o json | jq -r .subject"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			return a.WithClient(ctx, func(c *client.Client) error {
				if !a.Session {
					t, err := c.OwnToken(ctx)
					if err != nil {
						return err
					}
					return a.Print(t, func() {
						a.Pairs("Token", t.ID+" ("+string(t.Kind)+")", "Role", string(t.Role), "Project", t.Project, "Note", t.Note, "Valid until", a.ClockTime(t.Expires))
					})
				}
				me, err := c.Me(ctx)
				if err != nil {
					return err
				}
				return a.Print(me, func() { showMe(a, me, a.Project) })
			})
		}),
	}
}

func inProject(me api.Me, project string) bool {
	return me.Operator || me.Helpdesk || slices.ContainsFunc(me.Projects, func(m api.Membership) bool { return m.Project == project })
}

// showMe shows a person. chosen is the project of commands that name none.
func showMe(a *app.App, me api.Me, chosen string) {
	chosen = cmp.Or(chosen, me.Session.Project)
	var roles []string
	if me.Operator {
		roles = append(roles, "operator")
	}
	if me.Helpdesk {
		roles = append(roles, string(api.RoleHelpdesk))
	}
	for _, m := range me.Projects {
		roles = append(roles, fmt.Sprintf("%s of %s", m.Role, m.Project))
	}
	a.Pairs("Name", me.Name, "Mail", me.Mail, "Subject", me.Subject, "Issuer", me.Issuer, "ID", me.ID, "Groups", strings.Join(me.Groups, ", "),
		"Roles", strings.Join(roles, ", "), "Project", chosen, "Account", me.Profile.Account, "Logged in until", a.ClockTime(me.Session.Expires))
	if !me.GroupsUntil.IsZero() {
		fmt.Fprintf(a.Stdout, "Your groups count until %s. Each login at the identity provider extends that.\n", a.ClockTime(me.GroupsUntil))
	}
	for _, note := range me.Notes {
		fmt.Fprintln(a.Stdout, app.Printable(note))
	}
	switch {
	case me.Advice != "":
		fmt.Fprintln(a.Stdout, app.Printable(me.Advice))
	case len(me.Projects) > 1 && chosen == "":
		fmt.Fprintln(a.Stdout, "Choose a project with --project, or once for all commands: vcnctl context use CONTEXT --project NAME")
	}
}

func LogoutCommand(a *app.App) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use: "logout", Short: "End your login",
		Long:    "Ends the login of the context in use at the hosts. The context stays, so that vcnctl login needs no URL.",
		Example: app.Examples("On this machine", "vcnctl logout", "After a laptop was lost", "vcnctl logout --all"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			err := a.WithClient(ctx, func(c *client.Client) error {
				if !a.Session {
					return app.Usage("the context has a token, and no login", "End a token with: vcnctl token revoke. Forget it with: vcnctl context remove")
				}
				return c.LogOut(ctx, all)
			})
			// A login that has ended is as good as one that ends now, but it has ended no others.
			if p, _ := errors.AsType[*api.Problem](err); err != nil && (all || p == nil || p.Status != http.StatusUnauthorized) {
				return err
			}
			return a.Print(struct{}{}, func() { fmt.Fprintln(a.Stdout, "Logged out.") })
		}),
	}
	c.Flags().BoolVar(&all, "all", false, "end all your logins, in browsers too")
	return c
}

func ProfileCommand(a *app.App) *cobra.Command {
	c := app.Group("profile", "Show or set your account name and ssh keys",
		"Shows your profile: the name of your account in clusters, and its ssh keys. You give them once.",
		app.Examples("Show it", "vcnctl profile", "Set it, with your usual key", "vcnctl profile set --account ana"), profileSetCommand(a))
	c.RunE = a.Run(func(ctx context.Context, _ []string) error {
		me, err := app.Ask(ctx, a, "the profile", func(c *client.Client) (api.Me, error) { return c.Me(ctx) })
		if err != nil {
			return err
		}
		return showProfile(a, me.Profile)
	})
	return c
}

func showProfile(a *app.App, p api.Profile) error {
	return a.Print(p, func() {
		pairs := []string{"Account", p.Account}
		for _, k := range p.Keys {
			pairs = append(pairs, "Key", k)
		}
		if a.Pairs(pairs...); p.Account == "" || len(p.Keys) == 0 {
			fmt.Fprintln(a.Stdout, "An account in clusters needs a name, and ssh needs a key: vcnctl profile set --account NAME --key FILE")
		}
	})
}

func profileSetCommand(a *app.App) *cobra.Command {
	var account string
	var keys, more []string
	c := &cobra.Command{
		Use: "set", Short: "Set your account name and ssh keys",
		Long: "Sets your account name, which is unique on the site, or your ssh keys. What you do not name stays.\nA profile without keys gets your usual one from ~/.ssh, if there is one.\n" +
			wording.NewAccountName,
		Example: app.Examples("The first time", "vcnctl profile set --account ana", "One more key", "vcnctl profile set --add-key laptop.pub",
			"This key, and no other", "vcnctl profile set --key ~/.ssh/id_ed25519.pub"),
		Args: app.ExactArgs(0, "no arguments"),
	}
	c.RunE = a.Run(func(ctx context.Context, _ []string) error {
		named := c.Flags().Changed("account")
		if !named && len(keys)+len(more) == 0 {
			return app.Usage("nothing is to be set", "Give --account, --key or --add-key")
		}
		if named && account == "" {
			a.Note("--account is empty, which resets the name of your account")
		}
		files := slices.Concat(slices.DeleteFunc(slices.Clone(keys), func(file string) bool { return file == "" }), more)
		read := sync.OnceValues(func() ([]string, error) { return ReadKeys(a, files) }) // a file may be a pipe
		former := ""
		me, err := app.Ask(ctx, a, "the profile", app.Updating(ctx, func(ctx context.Context, c *client.Client) (api.Me, error) {
			me, err := c.Me(ctx)
			if err != nil {
				return me, err
			}
			p := me.Profile
			if former = p.Account; named {
				p.Account = account
			}
			if len(keys) > 0 {
				p.Keys = nil
			}
			if len(files) > 0 || len(keys)+len(p.Keys) == 0 && DefaultKey(a) != "" {
				added, err := read()
				if err != nil {
					return me, err
				}
				for _, k := range added {
					p.Keys = append(slices.DeleteFunc(p.Keys, func(old string) bool { return api.SameKey(old, k) }), k)
				}
			}
			return c.SetProfile(ctx, p)
		}))
		if err != nil {
			return err
		}
		if former != "" && former != me.Profile.Account {
			a.Note("your account name was %s. %s", former, wording.NewAccountName)
		}
		return showProfile(a, me.Profile)
	})
	c.Flags().StringVar(&account, "account", "", "name of your account in clusters; '': none")
	c.Flags().StringArrayVar(&keys, "key", nil, "file with ssh public keys that replace yours; may be repeated; '': none")
	c.Flags().StringArrayVar(&more, "add-key", nil, "file with ssh public keys beside yours; may be repeated")
	return c
}
