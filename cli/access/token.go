package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/spelling"
)

func TokenCommand(a *app.App) *cobra.Command {
	return app.Group("token", "Make, list and revoke tokens",
		`A token lets its bearer in: an operator token may do everything, a project token
acts in its project with a role, a join token lets new hosts join. Managers make, list
and revoke the tokens of their own project.`,
		app.Examples("For a project", "vcnctl token create --kind project --project studio --for 90d"),
		tokenCreateCommand(a), tokenListCommand(a), tokenRevokeCommand(a))
}

func tokenCreateCommand(a *app.App) *cobra.Command {
	var req api.TokenRequest
	var kind, role string
	c := &cobra.Command{
		Use: "create --kind KIND", Short: "Make a token",
		Long: `Makes a token and writes its text to stdout, this once: the hosts keep only a hash of it.

A project's token has a role. A viewer looks. A member also books, and changes what
the project's tokens have made. A manager also changes what people own, adds members and
makes tokens. With the role metrics a token reads only /metrics: a project's token those
of its nodes, an operator's those of the whole site.
An operator's token with the role helpdesk reads the site's state and enlarges homes.

If the project does not exist, an operator's first token for it creates it, and says so.

A token that a person makes ends when that person is no manager of the project any more.

--replaces makes the successor of a token, with its rights, its note and as long a
life. The old token works until it expires or is revoked.`,
		Example: app.Examples("For a project", "vcnctl token create --kind project --project studio --for 90d --note 'render farm'",
			"For a dashboard", "vcnctl token create --kind project --project studio --role viewer",
			"For Prometheus", "vcnctl token create --kind operator --role metrics",
			"For those who answer users' mail", "vcnctl token create --kind operator --role helpdesk",
			"Instead of one that expires soon", "vcnctl token create --replaces ID",
			"For a new host", "vcnctl token create --kind join --for 1h > join.token"),
		Args: app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			req.Kind, req.Role = api.TokenKind(kind), api.ProjectRole(role)
			if req.Replaces != "" {
				old, err := app.Ask(ctx, a, "the old token", func(c *client.Client) (api.Token, error) { return replacedToken(ctx, c, req.Replaces) })
				if err != nil {
					return err
				}
				req = old.Successor(req)
			}
			if errs := req.Defaults().Validate(); len(errs) > 0 {
				for i := range errs {
					errs[i].Field = "--" + errs[i].Field
				}
				return app.Usage("invalid token", "Try: vcnctl token create --help", errs...)
			}
			ask := func(c *client.Client) (api.Token, error) { return createToken(ctx, a, c, req) }
			return app.Show(ctx, a, "the token", ask, func(t api.Token) {
				a.Note("token %s (%s), until %s; its text is shown this once:", t.ID, t.Kind, a.ClockTime(t.Expires))
				fmt.Fprintln(a.Stdout, t.Secret)
			})
		}),
	}
	c.Flags().StringVar(&kind, "kind", "", "operator, project or join")
	c.Flags().StringVar(&req.Project, "project", "", "project of a project token")
	c.Flags().StringVar(&role, "role", "", "viewer, member, manager, metrics or helpdesk (default member for a project token)")
	c.Flags().StringVar(&req.Note, "note", "", "what it is for")
	c.Flags().StringVar(&req.Replaces, "replaces", "", "ID of the token whose successor it is; the other flags default to that token's")
	app.LengthVar(c.Flags(), &req.For, "for", "", "its life, 1m-10y (default 1h for join, 90d for project, 1y for operator)")
	_ = c.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions([]string{"operator", "project", "join"}, cobra.ShellCompDirectiveNoFileComp))
	_ = c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions([]string{"viewer", "member", "manager", "metrics", "helpdesk"}, cobra.ShellCompDirectiveNoFileComp))
	return c
}

// createToken makes a token. If the token creates its project, createToken says so, because the name may be mistyped.
func createToken(ctx context.Context, a *app.App, c *client.Client, req api.TokenRequest) (api.Token, error) {
	isNew := false
	if req.Kind == api.TokenProject && req.Project != "" {
		_, err := c.Project(ctx, req.Project)
		if app.IsUnavailable(err) {
			return api.Token{}, err
		}
		isNew = app.IsNotFound(err)
	}
	t, err := c.CreateToken(ctx, req)
	switch {
	case !isNew:
	case err == nil:
		a.Note("created the new project %q, because no project had this name.%s", req.Project, similarProject(ctx, c, req.Project))
		a.Note("if that was a mistake, remove the project and its token: vcnctl project remove %s", req.Project)
	case errors.Is(err, client.ErrWouldChange):
		a.Note("this would create the new project %q, because no project has this name.%s", req.Project, similarProject(ctx, c, req.Project))
	}
	return t, err
}

// similarProject returns a question that suggests another project with a similar name, or "".
func similarProject(ctx context.Context, c *client.Client, name string) string {
	projects, _ := c.ListProjects(ctx) // the note is useful without a suggestion
	tokens, _ := c.ListTokens(ctx)     // a project that has only tokens is not listed
	var names []string
	for _, p := range projects {
		names = append(names, p.Name)
	}
	for _, t := range tokens {
		names = append(names, t.Project)
	}
	near := spelling.Nearest(name, slices.DeleteFunc(names, func(other string) bool { return other == name }))
	if near == "" {
		return ""
	}
	return fmt.Sprintf(" Did you mean %q?", near)
}

// replacedToken returns the token that --replaces names.
func replacedToken(ctx context.Context, c *client.Client, ref string) (api.Token, error) {
	id, err := tokenID(ctx, c, ref)
	if err != nil {
		return api.Token{}, err
	}
	list, err := c.ListTokens(ctx)
	if err != nil {
		return api.Token{}, err
	}
	i := slices.IndexFunc(list, func(t api.Token) bool { return t.ID == id })
	switch {
	case i < 0:
		return api.Token{}, app.Usage("invalid token", "Try: vcnctl token list", api.FieldError{Field: "--replaces", Value: ref, Want: "the ID of a token that you may list"})
	case list[i].Kind == api.TokenFeed:
		return api.Token{}, app.Usage(ref+" is the key of a calendar feed", "Try: "+list[i].ReplaceCommand())
	}
	return list[i], nil
}

// expiryText says when a token expires, and whether anybody has to act.
func expiryText(a *app.App, t api.Token) string {
	switch at := a.ClockTime(t.Expires); {
	case t.ReplacedBy != "" && t.Expires.After(a.Now()):
		return at + " (replaced)"
	case t.ExpiresSoon:
		return at + " (soon)"
	case !t.Expires.IsZero() && t.Expires.Before(a.Now()):
		return at + " (expired)"
	default:
		return at
	}
}

func tokenListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List tokens", Long: "Lists tokens, without their secrets. It marks those that expire soon, and says how to replace them.",
		Example: app.Examples("List them", "vcnctl token list"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) ([]api.Token, error) { return c.ListTokens(ctx) }
			var soon []api.Token
			err := app.ShowList(ctx, a, "the list", ask, []string{"ID", "KIND", "PROJECT", "ROLE", "EXPIRES", "NOTE"}, func(t api.Token) []string {
				if t.ExpiresSoon {
					soon = append(soon, t)
				}
				return []string{t.ID, string(t.Kind), t.Project, string(t.Role), expiryText(a, t), t.Note}
			})
			for _, t := range soon {
				a.Note("the %s expires soon; to replace it: %s", app.OneLine(t.Summary()), t.ReplaceCommand())
			}
			return err
		}),
	}
}

func tokenRevokeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "revoke ID", Short: "Revoke a token",
		Long: fmt.Sprintf(`Makes a token worthless at once. Reservations made with it stay. Of the ID, the
first %d characters or more are enough where no other token's begins like that.
With the ID of a person, an operator ends all logins of that person.`, tokenPrefixMin),
		Example: app.Examples("Revoke it", "vcnctl token revoke ID"),
		Args:    app.ExactArgs(1, "the ID of a token"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			id, err := app.Ask(ctx, a, "the revocation", func(c *client.Client) (string, error) {
				id, err := tokenID(ctx, c, args[0])
				if err != nil {
					return "", err
				}
				return id, c.RevokeToken(ctx, id)
			})
			if err != nil {
				return err
			}
			return a.Print(struct {
				Revoked string `json:"revoked"`
			}{id}, func() { fmt.Fprintf(a.Stdout, "Revoked %s.\n", id) })
		}),
	}
}

const (
	// tokenPrefixMin is how many characters of a token's id are enough to look
	// for it, so that a slip of the hand does not find one.
	tokenPrefixMin = 6
	tokenIDLength  = 36 // a UUID's
)

// tokenID is the id that begins with ref, if it is one token's. Where there is
// none it is ref, for the hosts to refuse.
func tokenID(ctx context.Context, c *client.Client, ref string) (string, error) {
	if len(ref) < tokenPrefixMin || len(ref) >= tokenIDLength {
		return ref, nil
	}
	list, err := c.ListTokens(ctx)
	if err != nil {
		return "", err
	}
	var found []api.Token
	for _, t := range list {
		if t.ID == ref {
			return ref, nil
		}
		if strings.HasPrefix(t.ID, strings.ToLower(ref)) {
			found = append(found, t)
		}
	}
	switch len(found) {
	case 0:
		return ref, nil
	case 1:
		return found[0].ID, nil
	}
	p := &api.Problem{Title: "Usage", Status: 400, Code: api.CodeInvalid, Detail: fmt.Sprintf("%d tokens begin with %s", len(found), ref),
		Next: "Nothing was changed. Give more of the id."}
	for _, t := range found {
		p.Reasons = append(p.Reasons, strings.Join(strings.Fields(fmt.Sprintf("%s %s %s %s", t.ID, t.Kind, t.Project, t.Note)), " "))
	}
	return "", p
}
