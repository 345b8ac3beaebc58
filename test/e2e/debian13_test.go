//go:build rooted && scenarios

package e2e

import (
	"os"
	"strings"
	"testing"

	"vcn/api"
)

// TestDebian13 repeats on Debian 13 some steps that TestLife takes on Debian 12.
func TestDebian13(t *testing.T) {
	l := &life{login: newLogin(t)}
	l.shared = connections
	file := l.spec(t, "alpha", "{start: asap, for: 2h}", 1)
	spec, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(string(spec), "rolls:", "os: debian-13\nrolls:", 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	r := must[api.Reservation](t, "reserve", "-f", file)
	releaseLater(t, r.ID)
	l.alpha = awaitState(t, r.ID, api.StateActive, 2*provisionMax) // with the build of its images
	if got := l.run(t, convergeMax, "alpha", api.FrontendName, "srun sh -c '. /etc/os-release; echo $VERSION_ID'\n"); got != "13\n" {
		t.Fatalf("a job runs on Debian %q", got)
	}
	l.fixedAddresses(t)
	t.Run("people's habits work, and a full home does not stop the scheduler", l.habits)
	t.Run("a quota holds on workers", l.homeQuota)
	t.Run("a package comes under a job, and jobs and homes stay", l.newSoftware)
}
