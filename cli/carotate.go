package cli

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
	"vcn/internal/pause"
)

// caLookEvery is how often vcnctl asks how far a rotation is.
const caLookEvery = 300 * time.Millisecond

func (a *app) caSubcommands() []*cobra.Command {
	return []*cobra.Command{
		a.caFollowCommand((*client.Client).CA, &cobra.Command{
			Use: "status", Short: "Show the CA, and how far its replacement is",
			Long:    "Shows the CA of the hosts, the one that clients are shown, and for which hosts a rotation waits.",
			Example: examples("Follow a rotation to its end", "vcnctl ca status --wait", "The newest CA, for a browser", "vcnctl ca status -o json | jq -r .certificate > vcn-ca.crt"),
		}),
		a.caFollowCommand((*client.Client).RotateCA, &cobra.Command{
			Use: "rotate", Short: "Replace the CA and the key of the gossip (operators)",
			Long: `Replaces the CA by which hosts know each other, and the key of their gossip. Nothing stops.
A host that is off gets the new keys when it is back. So forget a stolen host first.
Clients notice nothing: they are shown the old CA until vcnctl ca retire.`,
			Example: examples("Once a year", "vcnctl ca rotate --wait", "Host h3 was stolen",
				"vcnctl host forget h3 --reason stolen --yes && vcnctl ca rotate --wait && vcnctl ca retire --wait"),
		}),
		a.caFollowCommand((*client.Client).RetireCA, &cobra.Command{
			Use: "retire", Short: "Show clients the new CA instead of the old one (operators)",
			Long: `After a rotation, has hosts show clients the new CA. New tokens name it. Old tokens and
contexts go on working with this version of vcnctl. An older vcnctl needs a new token, and
browsers, curl and Prometheus need the new CA's certificate, which vcnctl ca status gives.`,
			Example: examples("All have the new CA", "vcnctl ca retire --wait"),
		}),
		{
			Use: "update", Short: "Make the context trust the new CA, and no longer the old one",
			Long: `After the operator has retired a CA, replaces it in the context. The token stays. If the old
CA's key was stolen, compare the fingerprint with the one that the operator gives you.`,
			Example: examples("The operator has asked for it", "vcnctl ca update"),
			Args:    exactly(0, "no arguments"),
			RunE:    a.run(func(ctx context.Context, _ []string) error { return a.caUpdate(ctx) }),
		},
	}
}

// caFollowCommand completes a command that makes one call, and may then wait until no phase is under way.
func (a *app) caFollowCommand(call func(*client.Client, context.Context) (api.CA, error), c *cobra.Command) *cobra.Command {
	var wait bool
	c.Args = exactly(0, "no arguments")
	c.Flags().BoolVar(&wait, "wait", false, "wait until all living hosts are done; Ctrl-C ends only the waiting")
	c.RunE = a.run(func(ctx context.Context, _ []string) error {
		ca, err := asking(ctx, a, "the hosts", func(c *client.Client) (api.CA, error) {
			ca, err := call(c, ctx)
			for told := ""; err == nil && wait && ca.Phase != ""; ca, err = c.CA(ctx) {
				if text := ca.Progress(); text != told {
					told = text
					a.note("%s", printable(text))
				}
				pause.For(ctx, caLookEvery)
			}
			return ca, err
		})
		if err != nil {
			return err
		}
		return a.print(ca, func() { a.showCA(ca) })
	})
	return c
}

func (a *app) showCA(ca api.CA) {
	about := []string{"CA of hosts", colons(ca.Fingerprint), "CA for clients", colons(ca.ClientFingerprint)}
	if ca.Since != nil {
		about = append(about, "Last step", a.clockTime(*ca.Since))
	}
	if text := ca.Progress(); text != "" {
		about = append(about, "Rotation", text)
	}
	if len(ca.Off) > 0 {
		about = append(about, "Off", strings.Join(ca.Off, ", "))
	}
	a.pairs(about...)
}

// caUpdate pins the context to the CA that hosts show now. The context's CA must have handed over to it.
func (a *app) caUpdate(ctx context.Context) error {
	saved, err := a.contextInUse(false)
	if err != nil {
		return err
	}
	was := pemFingerprint([]byte(saved.CA))
	done := a.patience("the host's certificate")
	ca, err := a.fetchAnyCA(ctx, saved.Hosts, was)
	done()
	if err != nil {
		return err
	}
	cfg, err := a.loadConfig()
	if err != nil {
		return err
	}
	own := cfg.find(saved.Name)
	if own == nil {
		return fmt.Errorf("context %q was removed meanwhile", saved.Name)
	}
	own.CA = string(ca)
	if err := a.saveConfig(cfg); err != nil {
		return err
	}
	return a.print(viewContext(*own, cfg.Current), func() {
		text := "now trusts only the CA"
		if pemFingerprint(ca) == was {
			text = "already trusts the CA that hosts show,"
		}
		fmt.Fprintf(a.stdout, "Context %s %s with the SHA-256 fingerprint %s.\n", own.Name, text, colons(pemFingerprint(ca)))
	})
}

// isCAOf reports whether a CA in PEM is one that a token's cluster of hosts has or had.
func isCAOf(ca []byte, token api.TokenText) bool {
	block, _ := pem.Decode(ca)
	if block == nil {
		return false
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	return err == nil && (client.Fingerprint(cert) == token.CAFingerprint || len(cert.URIs) == 1 && cert.URIs[0].Host == token.ClusterID)
}
