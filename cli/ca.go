package cli

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api/client"
	"vcn/internal/durable"
)

// caView is the certificate of a cluster of hosts.
type caView struct {
	Certificate string    `json:"certificate"` // PEM
	Fingerprint string    `json:"fingerprint"`
	Expires     time.Time `json:"expires"`
	File        string    `json:"file,omitempty"`
}

func (a *app) caCommand() *cobra.Command {
	var out string
	c := &cobra.Command{
		Use: "ca", Short: "Write out the certificate that browsers and phones must trust, or replace it",
		Long: `Writes out the CA certificate of the cluster of hosts, as PEM. Browsers, phones and
calendar programs that trust it open the API, its documentation and the calendar feed
without a warning. It holds no secret. Its SHA-256 fingerprint goes to stderr, to
compare with what the other device shows.`,
		Example: examples("To a file, to import elsewhere", "vcnctl ca --out vcn-ca.crt", "For curl", "vcnctl ca --out ca.crt && curl --cacert ca.crt https://192.0.2.10:7443/healthz"),
		Args:    exactly(0, "no arguments"),
		RunE:    a.run(func(ctx context.Context, _ []string) error { return a.ca(ctx, out) }),
	}
	c.Flags().StringVar(&out, "out", "", "file to write to instead of stdout")
	c.AddCommand(a.caSubcommands()...)
	return c
}

func (a *app) ca(ctx context.Context, out string) error {
	x, err := a.access(ctx)
	if err != nil {
		return err
	}
	block, _ := pem.Decode(a.shownCA(ctx, x))
	if block == nil {
		return fmt.Errorf("read the CA certificate of context %q: it is not PEM", x.context)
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
	return a.print(v, func() {
		if out == "" {
			fmt.Fprintf(a.stdout, "%s", text)
		}
		a.note("SHA-256 fingerprint: %s", colons(v.Fingerprint))
	})
}

// shownCA returns the CA that hosts show now, because that of a context may be retired. It returns the latter if no
// host answers.
func (a *app) shownCA(ctx context.Context, x access) []byte {
	done := a.patience("the host's certificate")
	ca, err := a.fetchAnyCA(ctx, x.hosts, pemFingerprint(x.ca))
	done()
	if err != nil {
		a.note("this is the saved CA, and no host has confirmed that it is still in use: %s", printable(err.Error()))
		return x.ca
	}
	if pemFingerprint(ca) != pemFingerprint(x.ca) {
		a.note("the context still trusts a retired CA, too: vcnctl ca update")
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
