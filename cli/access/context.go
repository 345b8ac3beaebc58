package access

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/lazyregexp"
)

const contextLong = `A context remembers a cluster of hosts: the addresses of its hosts, the
certificate of its CA, and a token. Contexts are kept in
$XDG_CONFIG_HOME/vcn/config.yaml (mode 0600), or where --config or VCN_CONFIG
says.`

func ContextCommand(a *app.App) *cobra.Command {
	return app.Group("context", "Remember clusters of hosts", contextLong,
		app.Examples("Add one and use it", "vcnctl context add lab --host https://192.0.2.10:7443 --token vcn.project.…"),
		contextAddCommand(a), contextListCommand(a), contextUseCommand(a), contextShowCommand(a), contextRemoveCommand(a))
}

// contextHostsMax bounds the addresses that a context remembers.
const contextHostsMax = 16

var contextName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

func contextAddCommand(a *app.App) *cobra.Command {
	var replace, use bool
	c := &cobra.Command{
		Use:   "add NAME --host https://ADDRESS:PORT --token TOKEN",
		Short: "Remember a cluster of hosts",
		Long: `Remembers a cluster of hosts. The host's CA certificate is fetched and pinned,
if it has the fingerprint that the token carries; a host of another cluster is
refused before the token is sent. The addresses of the other hosts are
remembered too, so that vcnctl goes on when one of them is lost. The first
context added becomes the current one.

A reverse proxy has no certificate of that CA. With --system-roots the context
trusts it by its name, as a browser does.`,
		Example: app.Examples(
			"Add a cluster", "vcnctl context add lab --host https://192.0.2.10:7443 --token vcn.project.…",
			"The token from a file, not seen in the list of processes", "vcnctl context add lab --host https://192.0.2.10:7443 --token - < token",
			"Through the site's reverse proxy", "vcnctl context add lab --host https://vcn.example.org:443 --system-roots --token - < token",
			"A new token for it", "vcnctl context add lab --replace --host https://192.0.2.10:7443 --token vcn.project.…"),
		Args: app.ExactArgs(1, "a NAME"),
		RunE: a.Run(func(ctx context.Context, args []string) error { return contextAdd(ctx, a, args[0], replace, use) }),
	}
	c.Flags().BoolVar(&replace, "replace", false, "replace the context of that name")
	c.Flags().BoolVar(&use, "use", false, "make it the current one")
	return c
}

func contextAdd(ctx context.Context, a *app.App, name string, replace, use bool) error {
	if !contextName.MatchString(name) {
		return app.Usage("invalid name", "", api.FieldError{Field: "NAME", Value: name, Want: "1-63 letters, digits, '.', '_' or '-'"})
	}
	cfg, err := a.LoadConfig()
	if err != nil {
		return err
	}
	if cfg.Find(name) != nil && !replace {
		return app.Usage(fmt.Sprintf("there is a context %q already", name), "Add --replace, or take another name")
	}
	hosts, text, err := contextAddInput(a)
	if err != nil {
		return err
	}
	token, err := api.ParseToken(text)
	if err != nil {
		return app.Usage("the token is not one of vcn: it reads vcn.KIND.….…", "Ask the operator for one, and copy the whole line")
	}
	if token.Kind == api.TokenJoin {
		return app.Usage("a join token is for a new host (vcnd join), not for vcnctl", "Ask the operator for a project token")
	}
	for i := range hosts {
		if hosts[i], err = client.NormalizeHost(hosts[i]); err != nil {
			return err
		}
	}
	a.SystemRoots = a.WantsSystemRoots()
	done := a.Patience("the host's certificate")
	ca, err := a.FetchTokenCA(ctx, hosts, token)
	done()
	if err != nil {
		return err
	}
	text = token.String()
	status, hosts, err := askHost(ctx, a, hosts, ca, text)
	if err != nil {
		return err
	}
	cfg.Contexts = slices.DeleteFunc(cfg.Contexts, func(s app.SavedContext) bool { return s.Name == name })
	cfg.Contexts = append(cfg.Contexts, app.SavedContext{Name: name, Hosts: hosts, CA: string(ca), Token: text, Project: a.Flags.Project, SystemRoots: a.SystemRoots})
	if cfg.Current == "" || use {
		cfg.Current = name
	}
	if err := a.SaveConfig(cfg); err != nil {
		return err
	}
	return a.Print(ViewContext(*cfg.Find(name), cfg.Current), func() {
		fmt.Fprintf(a.Stdout, "Context %s: cluster %s (%s), %d host addresses, token %s (%s).\n",
			name, app.Printable(status.Name), app.Printable(status.ClusterID), len(hosts), token.ID, token.Kind)
		if cfg.Current != name {
			fmt.Fprintf(a.Stdout, "Use it with: vcnctl context use %s\n", name)
		}
	})
}

// contextAddInput takes hosts and token from flags, environment and stdin.
func contextAddInput(a *app.App) (hosts []string, token string, err error) {
	hosts, token = slices.Clone(a.Flags.Hosts), a.Flags.Token
	if len(hosts) == 0 {
		hosts = app.SplitList(a.Getenv("VCN_HOST"))
	}
	if token == "" {
		token = a.Getenv("VCN_TOKEN")
	}
	if token == "-" {
		b, err := io.ReadAll(io.LimitReader(a.Stdin, 4096))
		if err != nil {
			return nil, "", fmt.Errorf("read token: %w", err)
		}
		token = string(b)
	}
	var missing []api.FieldError
	if len(hosts) == 0 {
		missing = append(missing, api.FieldError{Field: "--host", Want: "the API address of a host, such as https://192.0.2.10:7443"})
	}
	if token == "" {
		missing = append(missing, api.FieldError{Field: "--token", Want: "a token from the operator, or - to read it from stdin"})
	}
	if len(missing) > 0 {
		return nil, "", app.Usage("something is missing", "Try: vcnctl context add --help", missing...)
	}
	return hosts, strings.TrimSpace(token), nil
}

// askHost checks the token and learns the other hosts' addresses.
func askHost(ctx context.Context, a *app.App, hosts []string, ca []byte, token string) (api.Status, []string, error) {
	c, err := a.NewClient(hosts, ca, token)
	if err != nil {
		return api.Status{}, nil, err
	}
	defer c.Close()
	defer a.Patience("the cluster's status")()
	status, err := c.Status(ctx, client.StatusQuery{})
	if err != nil {
		return api.Status{}, nil, err
	}
	for _, text := range status.Addresses {
		if addr, err := client.NormalizeHost(text); err == nil && !slices.Contains(hosts, addr) && len(hosts) < contextHostsMax {
			hosts = append(hosts, addr)
		}
	}
	return status, hosts, nil
}

// contextView is a context without its secrets.
type contextView struct {
	Name          string   `json:"name"`
	Current       bool     `json:"current"`
	Hosts         []string `json:"hosts"`
	ClusterID     string   `json:"clusterId"`
	TokenID       string   `json:"tokenId"`
	TokenKind     string   `json:"tokenKind"`
	CAFingerprint string   `json:"caFingerprint"`
	Project       string   `json:"project,omitempty"`
}

func ViewContext(s app.SavedContext, current string) contextView {
	v := contextView{Name: s.Name, Current: s.Name == current, Hosts: s.Hosts, Project: s.Project, CAFingerprint: app.PEMFingerprint([]byte(s.CA))}
	if t, err := api.ParseToken(s.Token); err == nil {
		v.ClusterID, v.TokenID, v.TokenKind = t.ClusterID, t.ID, string(t.Kind)
	}
	return v
}

func contextListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List contexts", Long: "Lists contexts, without their secrets.",
		Example: app.Examples("List them", "vcnctl context list"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(context.Context, []string) error {
			cfg, err := a.KnownContexts()
			if err != nil {
				return err
			}
			var views []contextView
			for _, s := range cfg.Contexts {
				views = append(views, ViewContext(s, cfg.Current))
			}
			return app.PrintList(a, views, []string{"CURRENT", "NAME", "HOSTS", "TOKEN", "KIND"}, func(v contextView) []string {
				mark := ""
				if v.Current {
					mark = "*"
				}
				return []string{mark, v.Name, strings.Join(v.Hosts, " "), v.TokenID, v.TokenKind}
			})
		}),
	}
}

// editContext loads, changes a named context, saves, and shows the context.
func editContext(a *app.App, name string, change func(*app.Config), said string) error {
	cfg, err := a.KnownContexts()
	if err != nil {
		return err
	}
	saved := cfg.Find(name)
	if saved == nil {
		return app.Usage("there is no such context", "", api.FieldError{Field: "NAME", Value: name, Want: cfg.Names()})
	}
	edited := *saved
	change(&cfg)
	if now := cfg.Find(name); now != nil {
		edited = *now
	}
	if err := a.SaveConfig(cfg); err != nil {
		return err
	}
	return a.Print(ViewContext(edited, cfg.Current), func() {
		fmt.Fprintf(a.Stdout, "Context %s %s.\n", name, said)
		if cfg.Current == "" && len(cfg.Contexts) > 0 {
			fmt.Fprintln(a.Stdout, "No context is in use now. Use one with: vcnctl context use NAME")
		}
	})
}

func contextUseCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "use NAME", Short: "Make a context the current one", Long: "Makes a context the one that commands use without --context.\nWith --project it also remembers the project of commands that name none; an empty name forgets it.",
		Example: app.Examples("Use it from now on", "vcnctl context use lab", "For somebody in several projects", "vcnctl context use lab --project physics"),
		Args:    app.ExactArgs(1, "a NAME"),
		RunE: a.Run(func(_ context.Context, args []string) error {
			return editContext(a, args[0], func(c *app.Config) {
				if c.Current = args[0]; a.Flags.ProjectGiven {
					c.Find(args[0]).Project = a.Flags.Project
				}
			}, "is in use")
		}),
	}
}

func contextRemoveCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Forget a context", Long: "Forgets a context. Its token stays valid: see vcnctl token revoke.",
		Example: app.Examples("Forget it", "vcnctl context remove lab"),
		Args:    app.ExactArgs(1, "a NAME"),
		RunE: a.Run(func(_ context.Context, args []string) error {
			return editContext(a, args[0], func(c *app.Config) {
				c.Contexts = slices.DeleteFunc(c.Contexts, func(s app.SavedContext) bool { return s.Name == args[0] })
				if c.Current == args[0] {
					c.Current = ""
				}
			}, "is forgotten")
		}),
	}
}

func contextShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show [NAME]", Short: "Show a context", Long: "Shows a context, the current one by default, without its secrets.",
		Example: app.Examples("What is in use", "vcnctl context show"),
		Args:    app.MaxArgs(1, "at most a NAME"),
		RunE: a.Run(func(_ context.Context, args []string) error {
			if len(args) == 1 {
				a.Flags.Context = args[0]
			}
			saved, err := a.ContextInUse(false)
			if err != nil {
				return err
			}
			cfg, err := a.LoadConfig()
			if err != nil {
				return err
			}
			v := ViewContext(saved, cfg.Current)
			return a.Print(v, func() {
				a.Pairs("Name", v.Name, "Cluster", v.ClusterID, "Hosts", strings.Join(v.Hosts, " "),
					"Token", v.TokenID+" ("+v.TokenKind+")", "Project", v.Project, "CA fingerprint", v.CAFingerprint)
			})
		}),
	}
}
