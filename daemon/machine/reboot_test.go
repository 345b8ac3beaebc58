package machine

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestOnlyTheInstalledServiceHasADefaultRebootCommand(t *testing.T) {
	for _, c := range []struct {
		group  string
		parent int
		want   string
	}{
		{"/system.slice/vcnd.service", 1, "systemctl reboot"},
		{"/system.slice/vcnd.service", 700, ""},
		{"/system.slice/ci-runner.service", 1, ""},
		{"/user.slice/user-0.slice/session-1.scope", 1, ""},
		{"/", 1, ""},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte("0::" + c.group + "\n")}}
		if got := strings.Join(rebootCommand(nil, root, c.parent), " "); got != c.want {
			t.Errorf("in %s below process %d: %q, want %q", c.group, c.parent, got, c.want)
		}
	}
}

func TestFailedRebootCommandSaysWhatItPrinted(t *testing.T) {
	m := &Machine{rebootCommand: []string{"sh", "-c", "echo inhibited >&2; exit 3"}}
	if err := m.Reboot(t.Context()); err == nil || !strings.HasSuffix(err.Error(), "exit status 3: inhibited") {
		t.Errorf("the error is %v", err)
	}
}
