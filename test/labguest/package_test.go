//go:build labguest

package labguest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// purge removes the package from both hosts, as apt-get purge does.
func (b *bed) purge(t *testing.T) {
	t.Helper()
	b.sh(t, b.b, "mkdir -p /var/lib/vcn/volumes && touch /var/lib/vcn/volumes/somebodys")
	if out := b.sh(t, b.b, "dpkg --purge vcn 2>&1 && echo all gone || true"); !strings.Contains(out, "holds disks of clusters") || strings.Contains(out, "all gone") {
		t.Errorf("a purge with a disk of a cluster on the host says %q", out)
	}
	b.sh(t, b.b, "test -e /var/lib/vcn/identity.json && rm /var/lib/vcn/volumes/somebodys")
	for _, m := range []*host{b.a, b.b} {
		b.sh(t, m, "systemctl stop vcnd-target || true; dpkg --purge vcn") // on one host the package is removed already
		if left := b.sh(t, m, `ls -d /etc/vcn /etc/needrestart/conf.d/vcn.conf /var/lib/vcn /usr/share/vcn /usr/bin/vcn* /lib/systemd/system/vcn* /lib/systemd/system/*/vcn* /etc/systemd/system/*/vcn* 2>/dev/null || true
			ip -o link | grep 'alias vcn:' || true`); left != "" {
			t.Errorf("a purge leaves on %s: %s", m.Name(), left)
		}
	}
	b.say("the package is purged from both hosts")
}

// checkRepository has apt read a repository with the package that was just made, and trust it.
func checkRepository(t *testing.T) {
	t.Helper()
	dir, err := os.MkdirTemp("", "vcnrepo") // gpg's sockets have short paths
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	script := `set -e
export GNUPGHOME=$1/gnupg
mkdir -m 700 "$GNUPGHOME"
trap 'gpgconf --kill gpg-agent' EXIT
gpg --batch --quiet --passphrase '' --quick-generate-key 'Test <test@example.org>' default sign 1d
deploy/repository "$1/repo" test@example.org
mkdir -p "$1/lists/partial" "$1/cache/archives/partial"
echo "deb [signed-by=$1/repo/vcn.gpg] copy:$1/repo stable main" >"$1/sources.list"
set -- -oDir::State::lists="$1/lists" -oDir::Cache="$1/cache" -oDir::Etc::SourceList="$1/sources.list" -oDir::Etc::SourceParts=/dev/null -oAPT::Sandbox::User=root
apt-get "$@" -oAPT::Update::Error-Mode=any update
apt-cache "$@" policy vcn
`
	cmd := exec.CommandContext(bounded(t, askMax), "bash", "-c", script, "bash", dir)
	cmd.Dir = root()
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "stable/main") {
		t.Errorf("apt does not take the package from its repository: %v: %s", err, out)
	}
}

// hostPackages returns what the package depends on.
func hostPackages(t *testing.T) []string {
	t.Helper()
	depends, err := exec.CommandContext(t.Context(), filepath.Join(root(), "deploy", "install-deps"), "list", "host").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(depends))
}
