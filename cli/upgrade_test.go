package cli

import (
	"strings"
	"testing"

	"vcn/api"
)

// upgraded runs vcnctl upgrade, and returns its exit code, its notes, and which hosts were restarted.
func upgraded(t *testing.T, f *fakeAPI, args ...string) (code int, notes string, restarts string) {
	t.Helper()
	var out, errs safeBuffer
	code = testApp(t, f, &out, &errs).main(t.Context(), append([]string{"upgrade"}, args...))
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.requests {
		if id, ok := strings.CutPrefix(r, "POST "+api.PathHosts+"/"); ok {
			restarts += strings.TrimSuffix(id, "/restart")
		}
	}
	return code, out.String() + errs.String(), restarts
}

func TestUpgradeRestartsOneHostAfterTheOther(t *testing.T) {
	for name, c := range map[string]struct {
		args     []string
		change   func(hosts []api.Host)
		code     int
		restarts string
		says     []string
	}{
		"followers first, the leader last": {nil, nil, ExitOK, "4231", []string{"h4: restarting vcnd, 0.1 → 0.2 (4 to go)", "h1: well again", "on 1 hosts the process that serves disks goes on"}},
		"with targets at the end":          {[]string{"--targets"}, nil, ExitOK, "42312", []string{"h2: restarting vcnd-target"}},
		"a dry run restarts nothing":       {[]string{"--dry-run"}, nil, ExitOK, "", []string{"h1    leader    vcnd      0.1   0.2  vcnctl"}},
		"what is done is not done again":   {nil, func(h []api.Host) { h[1].Newer, h[3].Newer = "", "" }, ExitOK, "31", nil},
		"nothing to do":                    {nil, func(h []api.Host) { h[0].Newer, h[1].Newer, h[2].Newer, h[3].Newer = "", "", "", "" }, ExitOK, "", []string{"nothing to restart"}},
		"a host that is off blocks nobody": {nil, func(h []api.Host) { h[2].Status = "dead" }, ExitOK, "421", []string{"h3 is away; it runs the program"}},
		"it waits for a host that is late": {nil, func(h []api.Host) { h[2].Address = "late" }, ExitOK, "4231", nil},
		"it goes on without a lost host":   {[]string{"--timeout", "3s"}, func(h []api.Host) { h[2].Address = "lost" }, ExitOK, "421", []string{"h3 is away"}},
		"it stops at a host that is not well": {[]string{"--timeout", "100ms"}, func(h []api.Host) { h[1].Address = "broken" }, ExitError, "42",
			[]string{"h2 is not well", "journalctl -u vcnd", "install the old package there", "vcnctl upgrade"}},
		"a wrong time": {[]string{"--timeout", "0s"}, nil, ExitUsage, "", []string{"--timeout"}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFakeAPI(t, "c1")
			f.old = oldHosts()
			if c.change != nil {
				c.change(f.old)
			}
			code, notes, restarts := upgraded(t, f, c.args...)
			if code != c.code || restarts != c.restarts {
				t.Errorf("exit code %d after restarts of %q, want %d and %q\n%s", code, restarts, c.code, c.restarts, notes)
			}
			for _, text := range c.says {
				if !strings.Contains(notes, text) {
					t.Errorf("it does not say %q:\n%s", text, notes)
				}
			}
		})
	}
}

// TestUpgradeFromTheFirstRelease asks a leader that does not say what is installed on hosts.
func TestUpgradeFromTheFirstRelease(t *testing.T) {
	hosts := oldHosts()
	for i := range hosts {
		hosts[i].Newer, hosts[i].NewerForTarget, hosts[i].Started, hosts[i].Ready = "", "", nil, false
	}
	hosts[3].Version = "0.2" // restarted already
	steps := upgradeSteps(hosts, "0.2", false)
	if len(steps) != 3 || steps[0].Host != "h2" || steps[2].Host != "h1" || !steps[0].ByHand {
		t.Fatalf("the steps are %+v", steps)
	}
	if steps[0].well(hosts, 1) {
		t.Error("a host that runs the old program counts as upgraded")
	}
	if hosts[1].Version = "0.2"; !steps[0].well(hosts, 1) {
		t.Error("a host that runs the new program does not count as upgraded")
	}
}
