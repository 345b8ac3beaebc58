//go:build programs

package cli

import (
	"context"
	"io"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/api"
)

// hiddenCluster returns a cluster whose frontend only the host reaches.
func hiddenCluster(t *testing.T) *sshCluster {
	c := newSSHCluster(t)
	c.edit.Store(new(func(r *api.Reservation) { r.Frontend.Address = "127.0.0.3" }))
	return c
}

func (c *sshCluster) askedForRelay() bool {
	return slices.ContainsFunc(c.asked(), func(line string) bool { return strings.Contains(line, "/ssh") })
}

func TestLoginsAndCopiesGoThroughAHostWhereTheyMust(t *testing.T) {
	t.Setenv("SHELL", "/usr/sbin/nologin")
	c := hiddenCluster(t)
	for to, at := range map[string]string{"mine": "127.0.0.1\n", "mine/compute-0": "127.0.0.2\n"} {
		if out, _ := c.run(t, 0, "ssh", to, "-i", c.key, "-F", c.conf, "echo $AT"); out != at {
			t.Errorf("%s is at %q, want %q", to, out, at)
		}
	}
	text, there := strings.Repeat("data", 1<<20), filepath.Join(t.TempDir(), "copy")
	if _, stderr := c.run(t, 0, "cp", "-i", c.key, "-F", c.conf, c.file(t, "data", text), "mine:"+there); read(t, there) != text || strings.Contains(stderr, "lost") {
		t.Errorf("the copy is wrong: %s", stderr)
	}
	c.run(t, 255, "ssh", "mine", "-i", c.key, "-F", c.conf, "--via", "direct", "true")
	c.run(t, 2, "ssh", "mine", "--via", "air")
}

func TestLoginsThatHaveAWayAskForNoRelay(t *testing.T) {
	c := newSSHCluster(t)
	c.run(t, 0, "ssh", "mine", "-i", c.key, "-F", c.conf, "true")
	own := c.file(t, "own", read(t, c.conf)+"ProxyCommand sh -c 'echo my own way >&2; exit'\n")
	for _, to := range []string{"mine", "mine/compute-0"} {
		if _, stderr := c.run(t, 255, "ssh", to, "-i", c.key, "-F", own, "true"); !strings.Contains(stderr, "my own way") {
			t.Errorf("%s: the user's settings do not count: %s", to, stderr)
		}
	}
	if c.askedForRelay() {
		t.Error("a host was asked")
	}
	if c.run(t, 0, "ssh", "mine", "-i", c.key, "-F", own, "--via", "host", "true"); !c.askedForRelay() {
		t.Error("--via host has asked none")
	}
}

func TestWrittenSettingsGoThroughAHostWithTheirContext(t *testing.T) {
	c := hiddenCluster(t)
	contexts := filepath.Join(c.home, "100% my contexts")
	c.run(t, 0, "context", "add", "site", "--config", contexts, "--host", c.url, "--token", c.studioToken())
	written := func(command string) string {
		t.Helper()
		code, out, stderr := c.runAs(t.Context(), "", command, "mine", "-i", c.key, "--config", contexts)
		if code != 0 || strings.Contains(out, c.studioToken()) {
			t.Fatalf("%s fails, or shows the token: %s%s", command, out, stderr)
		}
		return out
	}
	settings := c.file(t, "settings", written("ssh-config")+read(t, c.conf))
	if out, err := exec.CommandContext(t.Context(), "ssh", "-F", settings, "compute-0.mine", "echo $AT").Output(); string(out) != "127.0.0.2\n" {
		t.Errorf("ssh says %q: %v", out, err)
	}
	if out, err := c.ansible(t, "ansible", "-i", c.file(t, "hosts.yaml", written("inventory")), "all", "-m", "raw", "-a", "true"); err != nil {
		t.Errorf("Ansible says (%v):\n%s", err, out)
	}
	if out, stderr := c.run(t, 0, "ssh-config", "mine"); strings.Contains(out, c.studioToken()) || !strings.Contains(stderr, "needs VCN_TOKEN") {
		t.Errorf("without a context it says: %s%s", out, stderr)
	}
}

func TestRelayDoesNotWaitForAFirewallThatDrops(t *testing.T) {
	c := newSSHCluster(t)
	var ended error
	c.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != deadAddress {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
		<-ctx.Done()
		ended = ctx.Err()
		return nil, ended
	}
	if c.run(t, 0, "relay", "mine", "--direct", deadAddress); ended != context.Canceled {
		t.Errorf("the direct attempt has ended with %v", ended)
	}
}

func TestRelayNamesWhatIsInItsWay(t *testing.T) {
	c := newSSHCluster(t)
	c.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		r.Header.Del("Upgrade")
		next.ServeHTTP(w, r)
	}))
	var stderr safeBuffer
	code := run(t.Context(), c.app(io.Discard, &stderr), []string{"relay", "mine", "--direct", deadAddress})
	if got := stderr.String(); code == 0 || !strings.Contains(got, "lets no websockets through") || !strings.Contains(got, "connection refused") {
		t.Errorf("exit code %d with %q, want both reasons", code, got)
	}
}
