//go:build rooted && scenarios

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
	"vcn/test/cloudimage"
)

const (
	// ownUserData has a list of its own under keys that vcn might want, too.
	ownUserData = "#cloud-config\nbootcmd: [touch /run/booted]\nruncmd: [hostname >>/etc/greeted]\n"
	ownFrontend = `ls /run/booted; cat /etc/greeted
ssh -o BatchMode=yes compute-0 'cat /etc/greeted; sudo id -un; ip route | grep -c "^default via $(getent hosts frontend | cut -d" " -f1)"' </dev/null
echo kept >/data/file; df --output=target /data | tail -n 1
sudo nft list table inet vcn | grep -o 'tcp dport 8443 accept\|masquerade'
df -BG --output=size / | tail -n 1 | tr -d ' '
`
	ownFrontendSays = "/run/booted\nfrontend\ncompute-0\nroot\n1\n/data\ntcp dport 8443 accept\nmasquerade\n4G\n"
)

// TestOwnImage is a cluster of an image that other tools have made.
func TestOwnImage(t *testing.T) {
	startHosts(t)
	alice, userData := newLogin(t), filepath.Join(t.TempDir(), "user-data")
	if err := os.WriteFile(userData, []byte(ownUserData), 0o600); err != nil {
		t.Fatal(err)
	}
	image := cloudimage.File(t)
	ctl(t, "volume", "create", "own-data", "--project", "e2e", "--size", "1GiB")
	if _, err := bed.Vcnctl(bounded(t, provisionMax), "image", "import", image, "--name", "trixie", "--project", "e2e"); err != nil {
		t.Fatal(err)
	}
	ctl(t, "reserve", "own", "--project", "e2e", "--for", "2h", "--workers", "1", "--user", "alice", "--key", alice.key+".pub",
		"--image", "trixie", "--user-data", userData, "--volume", "own-data:/data", "--expose", "8443")
	releaseLater(t, "own")
	awaitState(t, "own", api.StateActive, provisionMax)
	if got := alice.run(t, convergeMax, "own", api.FrontendName, ownFrontend); got != ownFrontendSays {
		t.Errorf("the frontend says:\n%swant:\n%s", got, ownFrontendSays)
	}
	if out := alice.runAnsible(t, "own", "all", "-m", "ping"); strings.Count(out, `"ping": "pong"`) != 2 {
		t.Errorf("Ansible says:\n%s", out)
	}

	ctl(t, "change", "own", "--expose", "9000")
	if n := nodeOf(t, must[api.Reservation](t, "show", "own"), api.FrontendName); !n.Behind() {
		t.Errorf("before its restart the frontend is %s", n.Config)
	}
	if _, err := bed.Vcnctl(bounded(t, provisionMax), "node", "restart", "own", api.FrontendName, "--wait"); err != nil {
		t.Fatal(err)
	}
	const again, againSays = "cat /etc/greeted /data/file; sudo nft list table inet vcn | grep -o 'dport [0-9]*'", "frontend\nkept\ndport 22\ndport 9000\n"
	if got := alice.run(t, convergeMax, "own", api.FrontendName, again); got != againSays {
		t.Errorf("after its restart the frontend says:\n%swant:\n%s", got, againSays)
	}
	if n := nodeOf(t, must[api.Reservation](t, "show", "own"), api.FrontendName); n.Behind() {
		t.Errorf("after its restart the frontend is %s: %s", n.Config, n.ConfigMessage)
	}
}
