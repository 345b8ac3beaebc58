package site

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/access"
	"vcn/cli/app"
	"vcn/internal/durable"
)

// caView is the certificate of a cluster of hosts.
type caView struct {
	Certificate string    `json:"certificate"` // PEM
	Fingerprint string    `json:"fingerprint"`
	Expires     time.Time `json:"expires"`
	File        string    `json:"file,omitempty"`
}

func CACommand(a *app.App) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use: "ca", Short: "Write out the certificate that browsers and phones must trust, or replace it",
		Long: `Writes out the CA certificate of the cluster of hosts, as PEM. Browsers, phones and
calendar programs that trust it open the API, its documentation and the calendar feed
without a warning. It holds no secret. Its SHA-256 fingerprint goes to stderr, to
compare with what the other device shows.`,
		Example: app.Examples("To a file, to import elsewhere", "vcnctl ca --out vcn-ca.crt", "For curl", "vcnctl ca --out ca.crt && curl --cacert ca.crt https://192.0.2.10:7443/healthz"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE:    a.Run(func(ctx context.Context, _ []string) error { return ca(ctx, a, out) }),
	}
	c.Flags().StringVar(&out, "out", "", "file to write to instead of stdout")
	c.AddCommand(caSubcommands(a)...)
	return c
}

func ca(ctx context.Context, a *app.App, out string) error {
	x, err := a.Access(ctx)
	if err != nil {
		return err
	}
	block, _ := pem.Decode(shownCA(ctx, a, x))
	if block == nil {
		return fmt.Errorf("read the CA certificate of context %q: it is not PEM", x.Context)
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return fmt.Errorf("read the CA certificate: %w", err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})
	if out != "" {
		if err := durable.WriteFile(out, text, 0o644); err != nil {
			return err
		}
	}
	v := caView{Certificate: string(text), Fingerprint: client.Fingerprint(cert), Expires: cert.NotAfter, File: out}
	return a.Print(v, func() {
		if out == "" {
			fmt.Fprintf(a.Stdout, "%s", text)
		}
		a.Note("SHA-256 fingerprint: %s", colons(v.Fingerprint))
	})
}

// shownCA returns the CA that hosts show now, because that of a context may be retired. It returns the latter if no
// host answers.
func shownCA(ctx context.Context, a *app.App, x app.Access) []byte {
	done := a.Patience("the host's certificate")
	ca, err := a.FetchAnyCA(ctx, x.Hosts, app.PEMFingerprint(x.CA))
	done()
	if err != nil {
		a.Note("this is the saved CA, and no host has confirmed that it is still in use: %s", app.Printable(err.Error()))
		return x.CA
	}
	if app.PEMFingerprint(ca) != app.PEMFingerprint(x.CA) {
		a.Note("the context still trusts a retired CA, too: vcnctl ca update")
	}
	return ca
}

// colons writes a fingerprint as browsers show it.
func colons(hex string) string {
	var pairs []string
	for i := 0; i+2 <= len(hex); i += 2 {
		pairs = append(pairs, strings.ToUpper(hex[i:i+2]))
	}
	return strings.Join(pairs, ":")
}

// caLookEvery is how often vcnctl asks how far a rotation is.
const caLookEvery = 300 * time.Millisecond

func caSubcommands(a *app.App) []*cobra.Command {
	return []*cobra.Command{
		caWaitCommand(a, (*client.Client).CA, &cobra.Command{
			Use: "status", Short: "Show the CA, and how far its replacement is",
			Long:    "Shows the CA of the hosts, the one that clients are shown, and for which hosts a rotation waits.",
			Example: app.Examples("Follow a rotation to its end", "vcnctl ca status --wait", "The newest CA, for a browser", "vcnctl ca status -o json | jq -r .certificate > vcn-ca.crt"),
		}),
		caWaitCommand(a, (*client.Client).RotateCA, &cobra.Command{
			Use: "rotate", Short: "Replace the CA and the key of the gossip (operators)",
			Long: `Replaces the CA by which hosts know each other, and the key of their gossip. Nothing stops.
A host that is off gets the new keys when it is back. So forget a stolen host first.
Clients notice nothing: they are shown the old CA until vcnctl ca retire.`,
			Example: app.Examples("Once a year", "vcnctl ca rotate --wait", "Host h3 was stolen",
				"vcnctl host forget h3 --reason stolen --yes && vcnctl ca rotate --wait && vcnctl ca retire --wait"),
		}),
		caWaitCommand(a, (*client.Client).RetireCA, &cobra.Command{
			Use: "retire", Short: "Show clients the new CA instead of the old one (operators)",
			Long: `After a rotation, has hosts show clients the new CA. New tokens name it. Old tokens and
contexts go on working with vcnctl. Browsers, curl and Prometheus need the new CA's
certificate, which vcnctl ca status gives.`,
			Example: app.Examples("All have the new CA", "vcnctl ca retire --wait"),
		}),
		{
			Use: "update", Short: "Make the context trust the new CA, and no longer the old one",
			Long: `After the operator has retired a CA, replaces it in the context. The token stays. If the old
CA's key was stolen, compare the fingerprint with the one that the operator gives you.`,
			Example: app.Examples("The operator has asked for it", "vcnctl ca update"),
			Args:    app.ExactArgs(0, "no arguments"),
			RunE:    a.Run(func(ctx context.Context, _ []string) error { return caUpdate(ctx, a) }),
		},
	}
}

// caWaitCommand completes a command that makes one call, and may then wait until no phase is under way.
func caWaitCommand(a *app.App, call func(*client.Client, context.Context) (api.CA, error), c *cobra.Command) *cobra.Command {
	var wait bool
	c.Args = app.ExactArgs(0, "no arguments")
	c.Flags().BoolVar(&wait, "wait", false, "wait until all living hosts are done; Ctrl-C ends only the waiting")
	c.RunE = a.Run(func(ctx context.Context, _ []string) error {
		return app.Show(ctx, a, "the hosts", func(c *client.Client) (api.CA, error) {
			ask, note := call, a.NoteChanges()
			for range app.Poll(ctx, caLookEvery) {
				ca, err := ask(c, ctx)
				if err != nil || !wait || ca.Phase == "" {
					return ca, err
				}
				note("%s", ca.Progress())
				ask = (*client.Client).CA
			}
			return api.CA{}, context.Cause(ctx)
		}, func(ca api.CA) { showCA(a, ca) })
	})
	return c
}

func showCA(a *app.App, ca api.CA) {
	about := []string{"CA of hosts", colons(ca.Fingerprint), "CA for clients", colons(ca.ClientFingerprint)}
	if ca.Since != nil {
		about = append(about, "Last step", a.ClockTime(*ca.Since))
	}
	if text := ca.Progress(); text != "" {
		about = append(about, "Rotation", text)
	}
	if len(ca.Off) > 0 {
		about = append(about, "Off", strings.Join(ca.Off, ", "))
	}
	a.Pairs(about...)
}

// caUpdate pins the context to the CA that hosts show now. The context's CA must have handed over to it.
func caUpdate(ctx context.Context, a *app.App) error {
	saved, err := a.ContextInUse(false)
	if err != nil {
		return err
	}
	was := app.PEMFingerprint([]byte(saved.CA))
	done := a.Patience("the host's certificate")
	ca, err := a.FetchAnyCA(ctx, saved.Hosts, was)
	done()
	if err != nil {
		return err
	}
	cfg, err := a.LoadConfig()
	if err != nil {
		return err
	}
	own := cfg.Find(saved.Name)
	if own == nil {
		return fmt.Errorf("context %q was removed meanwhile", saved.Name)
	}
	own.CA = string(ca)
	if err := a.SaveConfig(cfg); err != nil {
		return err
	}
	return a.Print(access.ViewContext(*own, cfg.Current), func() {
		text := "now trusts only the CA"
		if app.PEMFingerprint(ca) == was {
			text = "already trusts the CA that hosts show,"
		}
		fmt.Fprintf(a.Stdout, "Context %s %s with the SHA-256 fingerprint %s.\n", own.Name, text, colons(app.PEMFingerprint(ca)))
	})
}
