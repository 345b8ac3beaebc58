//go:build rooted

package e2e

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/daemon/config"
)

const (
	ownerMail   = "alice@example.org"
	tellMax     = 4 * time.Minute
	secretBytes = "the e2e test's own, and nobody else's"
)

// mailsPath is what the hosts' mail command appends to.
func mailsPath() string { return filepath.Join(places.run, "h1", "mails") }

// notifyConfig lets the hosts reach a receiver on this machine, and gives them a
// mail command.
func notifyConfig() (config.Notify, error) {
	secret := filepath.Join(places.slot, "webhook-secret")
	if err := os.WriteFile(secret, []byte(secretBytes), 0o600); err != nil {
		return config.Notify{}, fmt.Errorf("write webhook secret: %w", err)
	}
	return config.Notify{
		MailCommand: []string{"/bin/sh", "-c", `cat >>"$0"`, mailsPath()}, MailFrom: "vcn@example.org",
		WebhookAllow: []string{"198.18.0.0/15"}, SecretFile: secret,
	}, nil
}

// owner is told what happens to a reservation, by webhook and by mail.
type owner struct {
	url string
	key []byte

	mu    sync.Mutex
	kinds []string // of the webhooks, each once, in their order
	seen  map[string]bool
	bad   []string
}

// newOwner listens where the hosts reach it. The key is what the operator gives the project.
func newOwner(t *testing.T, project string) *owner {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), filepath.Join(places.bin, "vcnd"), "webhook-key", project, "--config", filepath.Join(places.run, "h2", "vcnd.yaml")).Output()
	if err != nil {
		t.Fatalf("ask for the key of webhooks: %v", err)
	}
	o := &owner{key: []byte(strings.TrimSpace(string(out))), seen: map[string]bool{}}
	l, err := net.Listen("tcp", net.JoinHostPort(bed.MachineAddress(), "0"))
	if err != nil {
		t.Fatal(err)
	}
	o.url = "http://" + l.Addr().String() + "/told"
	s := &http.Server{Handler: o, ReadHeaderTimeout: tellMax}
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() { _ = s.Close() })
	return o
}

// ServeHTTP checks a webhook as docs/howto/reserve.md says.
func (o *owner) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	mac := hmac.New(sha256.New, o.key)
	fmt.Fprintf(mac, "%s.%s", r.Header.Get("X-Vcn-Timestamp"), body)
	var m struct{ Kind, Name, Project, Text string }
	o.mu.Lock()
	defer o.mu.Unlock()
	switch want := "sha256=" + hex.EncodeToString(mac.Sum(nil)); {
	case err != nil:
		o.bad = append(o.bad, err.Error())
	case r.Header.Get("X-Vcn-Signature") != want:
		o.bad = append(o.bad, fmt.Sprintf("signature %q, want %q", r.Header.Get("X-Vcn-Signature"), want))
	case json.Unmarshal(body, &m) != nil || m.Name == "" || m.Project == "" || m.Text == "":
		o.bad = append(o.bad, "body "+string(body))
	}
	if id := r.Header.Get("X-Vcn-Delivery"); !o.seen[id] {
		o.seen[id] = true
		o.kinds = append(o.kinds, m.Kind)
	}
}

// hooked are the kinds of the webhooks so far, each delivery once, and what was wrong.
func (o *owner) hooked() (kinds, bad []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.kinds), slices.Clone(o.bad)
}

var mailPattern = regexp.MustCompile(`(?m)^X-Vcn-Event: (\S+)\n(?:.+\n)*To: <` + ownerMail + `>$`)

// mailed are the kinds of the mails so far.
func mailed() (kinds []string) {
	b, err := os.ReadFile(mailsPath())
	if err != nil {
		return nil // none yet
	}
	for _, m := range mailPattern.FindAllSubmatch(b, -1) {
		kinds = append(kinds, string(m[1]))
	}
	return kinds
}

// heard waits until the owner was told exactly that, in this order, in both ways.
func (o *owner) heard(t *testing.T, want ...string) {
	t.Helper()
	until(t, tellMax, "the owner to be told", func(context.Context) (bool, string) {
		hooks, bad := o.hooked()
		if len(bad) > 0 {
			t.Fatalf("webhooks: %q", bad)
		}
		return slices.Equal(hooks, want) && slices.Equal(mailed(), want), fmt.Sprintf("webhooks %q, mails %q, want %q", hooks, mailed(), want)
	})
}
