package access

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

// confirmWaitMax is how long vcnctl login waits for a person to confirm its code.
const confirmWaitMax = 10 * time.Minute

// loginView is a link that lets a browser in.
type loginView struct {
	Link    string    `json:"link"`
	Expires time.Time `json:"expires"`
}

func LoginCommand(a *app.App) *cobra.Command {
	var web bool
	var fingerprint string
	c := &cobra.Command{
		Use: "login [URL]", Short: "Log in as a person, or let a browser in",
		Long: `Logs vcnctl in at a site. It shows a short code, which you confirm in a browser on any
device, where you log in with the site's account or by an invitation. Then it writes a
context and uses it. Without a URL it renews the login of the context in use.

The site's certificate must be one that this machine trusts, or else of the hosts' CA with
the --fingerprint that the page of your profile shows.

With --web it writes a link that logs a browser in to the web interface, with the token of
the context in use. The link works once, for one minute, at the host that it names. Whoever
logs in with it can do what the token may do, until they log out or close the browser.
If the pages have no certificate of their own, browsers warn until they trust the CA of the
hosts: see vcnctl ca.`,
		Example: app.Examples("Log in", "vcnctl login https://vcn.example.org",
			"With a project for commands that name none", "vcnctl login https://vcn.example.org --project physics",
			"Open the pages in a browser", "xdg-open \"$(vcnctl login --web)\""),
		Args: app.MaxArgs(1, "at most a URL"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if !web {
				return login(ctx, a, args, strings.ToLower(strings.ReplaceAll(fingerprint, ":", "")))
			}
			if len(args) > 0 || fingerprint != "" {
				return app.Usage("--web takes neither a URL nor --fingerprint", "It makes a link with the context in use")
			}
			return app.Show(ctx, a, "the link", func(c *client.Client) (v loginView, err error) {
				v.Link, v.Expires, err = c.LoginLink(ctx)
				return v, err
			}, func(v loginView) { fmt.Fprintln(a.Stdout, v.Link) })
		}),
	}
	c.Flags().BoolVar(&web, "web", false, "write a link for a browser")
	c.Flags().StringVar(&fingerprint, "fingerprint", "", "SHA-256 of the hosts' CA, from the page of your profile or from vcnctl ca")
	return c
}

func login(ctx context.Context, a *app.App, args []string, fingerprint string) error {
	saved, err := loginContext(a, args)
	if err != nil {
		return err
	}
	site, err := trustSite(ctx, a, &saved, fingerprint)
	if err != nil {
		return err
	}
	if saved.Token, err = awaitConfirmation(ctx, a, saved); err != nil {
		return err
	}
	c, err := a.NewClient(saved.Hosts, []byte(saved.CA), saved.Token)
	if err != nil {
		return err
	}
	defer c.Close()
	me, err := c.Me(ctx)
	if err != nil {
		return err
	}
	// A person without a role is not told the other hosts. The login holds without them.
	if _, hosts, err := askHost(ctx, a, saved.Hosts, []byte(saved.CA), saved.Token); err == nil {
		saved.Hosts = hosts
	}
	if saved.Project = cmp.Or(a.Flags.Project, saved.Project); saved.Project != "" && !inProject(me, saved.Project) {
		a.Note("you are not in project %s, so the context does not name it", saved.Project)
		saved.Project = ""
	}
	if saved.Name, err = saveLogin(a, saved, site.Name); err != nil {
		return err
	}
	return a.Print(me, func() {
		fmt.Fprintf(a.Stdout, "Logged in. Context %s is in use.\n", saved.Name)
		showMe(a, me, saved.Project)
	})
}

// loginContext returns the context that a login renews or makes. A new one has no name unless --context gives it.
func loginContext(a *app.App, args []string) (app.SavedContext, error) {
	if len(args) == 0 {
		saved, err := a.ContextInUse(false)
		if err != nil || !saved.IsLogin() {
			return saved, app.Usage("vcnctl login wants the URL of the site", "Try: vcnctl login https://vcn.example.org. For the web interface: vcnctl login --web")
		}
		return saved, nil
	}
	host, err := siteAddress(args[0])
	if err != nil {
		return app.SavedContext{}, err
	}
	cfg, err := a.LoadConfig()
	if err != nil {
		return app.SavedContext{}, err
	}
	fresh := app.SavedContext{Name: a.Flags.Context, Hosts: []string{host}}
	for _, s := range cfg.Contexts {
		if !slices.Contains(s.Hosts, host) {
			continue
		}
		if s.IsLogin() && (fresh.Name == "" || fresh.Name == s.Name) {
			s.Hosts = fresh.Hosts // the code's page is to have the name that was given
			return s, nil
		}
		fresh.CA, fresh.SystemRoots = s.CA, s.SystemRoots
	}
	switch {
	case cfg.Find(fresh.Name) != nil:
		return fresh, app.Usage(fmt.Sprintf("there is a context %q already, which is no login at this site", fresh.Name), "Give another name with --context")
	case fresh.Name != "" && !contextName.MatchString(fresh.Name):
		return fresh, app.Usage("invalid name", "", api.FieldError{Field: "--context", Value: fresh.Name, Want: "1-63 letters, digits, '.', '_' or '-'"})
	}
	return fresh, nil
}

// siteAddress reads an address as browsers have it: without a port it has that of HTTPS.
func siteAddress(text string) (string, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err == nil && u.Path == api.PageInvitation {
		return "", app.Usage("this is the link of an invitation", "Open it in a browser. Then: vcnctl login https://"+u.Host)
	}
	if err == nil && u.Port() == "" {
		u.Host += ":443"
		text = u.String()
	}
	return client.NormalizeHost(text)
}

// trustSite finds a way to trust the site, and notes it in the context: the CA that the context has,
// the system's roots, or a fingerprint.
func trustSite(ctx context.Context, a *app.App, s *app.SavedContext, fingerprint string) (api.LoginSite, error) {
	defer a.Patience("the site")()
	ask := func() (api.LoginSite, error) {
		a.SystemRoots = s.SystemRoots
		c, err := a.NewClient(s.Hosts, []byte(s.CA), "")
		if err != nil {
			return api.LoginSite{}, err
		}
		defer c.Close()
		return c.LoginSite(ctx)
	}
	s.SystemRoots = s.SystemRoots || s.CA == ""
	site, err := ask()
	switch untrusted := errors.Is(err, client.ErrWrongCluster); {
	case untrusted && fingerprint == "":
		return site, app.Usage("this machine does not trust the certificate of "+s.Hosts[0],
			"Add --fingerprint with that of the hosts' CA. The page of your profile shows the whole command, and the operator has it from: vcnctl ca")
	case untrusted:
		var ca []byte
		if ca, err = a.FetchAnyCA(ctx, s.Hosts, fingerprint); err == nil {
			s.CA, s.SystemRoots = string(ca), false
			site, err = ask()
		}
	case err == nil && fingerprint != "" && fingerprint != app.PEMFingerprint([]byte(site.CA)):
		return site, app.Usage("the hosts of "+s.Hosts[0]+" have a CA with another fingerprint", "Check the address and --fingerprint")
	}
	s.CA = site.CA
	return site, err
}

// awaitConfirmation shows a code, and returns the token once a person has confirmed it.
func awaitConfirmation(ctx context.Context, a *app.App, s app.SavedContext) (string, error) {
	c, err := a.NewClient(s.Hosts, []byte(s.CA), "")
	if err != nil {
		return "", err
	}
	defer c.Close()
	var secret [32]byte
	rand.Read(secret[:])        // never fails: crypto/rand
	machine, _ := os.Hostname() // it is only shown
	req := api.DeviceRequest{Secret: hex.EncodeToString(secret[:]),
		Client: app.OneLine(fmt.Sprintf("vcnctl of %.60s on %.100s", cmp.Or(a.Getenv("USER"), a.Getenv("USERNAME"), "somebody"), machine))}
	note, ends := a.NoteChanges(), a.Now().Add(confirmWaitMax)
	for range app.Poll(ctx, a.PollEvery) {
		if !a.Now().Before(ends) {
			return "", &api.Problem{Status: http.StatusConflict, Code: api.CodeExpired, Detail: "nobody has confirmed the code within " + wording.Elapsed(confirmWaitMax), Next: "Run vcnctl login again"}
		}
		answer, err := c.PollDevice(ctx, req)
		switch p, _ := errors.AsType[*api.Problem](err); {
		case p != nil && p.Status == http.StatusTooManyRequests: // a whole class behind one address
		case err != nil:
			return "", err
		case answer.Token != nil:
			return answer.Token.Secret, nil
		default:
			code := api.DeviceCode(req.Secret)
			note("confirm the code %s in a browser:\n  %s%s?code=%s", code, strings.TrimSuffix(c.Current(), ":443"), api.PageDevice, code)
		}
	}
	return "", ctx.Err()
}

// saveLogin writes a context, makes it the current one, and returns its name. A new one is named after the site.
func saveLogin(a *app.App, s app.SavedContext, site string) (string, error) {
	cfg, err := a.LoadConfig()
	if err != nil {
		return "", err
	}
	if !contextName.MatchString(site) {
		site = "site"
	}
	for n, name := 2, site; s.Name == ""; n, name = n+1, fmt.Sprintf("%.50s-%d", site, n) {
		if cfg.Find(name) == nil {
			s.Name = name
		}
	}
	cfg.Contexts = append(slices.DeleteFunc(cfg.Contexts, func(o app.SavedContext) bool { return o.Name == s.Name }), s)
	cfg.Current = s.Name
	return s.Name, a.SaveConfig(cfg)
}
