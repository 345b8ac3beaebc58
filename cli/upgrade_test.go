package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/internal/version"
)

// upgraded runs vcnctl upgrade on four hosts that run one build and have another installed. h0 leads, and h3 does not vote.
// It returns the exit code, the notes, and which hosts were restarted. change sees the hosts before the
// first restart and after each.
func upgraded(t *testing.T, change func(m *machines, restarts string), args ...string) (code int, notes, restarts string) {
	inVirtualTimeWith(t, controltest.Options{Hosts: 4}, network{}, func(t *testing.T, h *realHost) {
		for i := range h.members {
			h.members[i].Program = httpapi.Program{Version: "old", Newer: "new", Started: time.Now().Add(-time.Hour)}
		}
		h.members[1].Program.NewerTarget, h.members[3].Raft = "new", "follower"
		change(h.machines, "")
		h.locked(func() {
			for _, m := range h.members {
				if m.Raft == "voter" {
					h.Gossip.Set(m.HostID, m.Status)
				}
			}
		})
		h.restart = func(i int, target bool) {
			if m := &h.members[i]; target {
				m.Program.NewerTarget = ""
			} else {
				m.Program.Version, m.Program.Newer, m.Program.Started = "new", "", time.Now()
				if m.Raft == "leader" {
					m.Raft, h.members[i+1].Raft = "voter", "leader"
				}
			}
			restarts += fmt.Sprint(i)
			change(h.machines, restarts)
		}
		var stdout, stderr string
		code, stdout, stderr = h.vcnctl(t.Context(), append([]string{"upgrade"}, args...)...)
		notes = stdout + stderr
	})
	return code, notes, restarts
}

func TestUpgradeRestartsOneHostAfterTheOther(t *testing.T) {
	done := func(hosts ...int) func(*machines, string) {
		return func(m *machines, _ string) {
			for _, i := range hosts {
				m.members[i].Program.Newer = ""
			}
		}
	}
	away := func(host int, raft, status, after string) func(*machines, string) {
		return func(m *machines, restarts string) {
			if m.members[host].Raft = raft; restarts == after {
				m.members[host].Status = status
			}
		}
	}
	late := func(m *machines, restarts string) {
		if restarts == "31" {
			m.members[2].Status = "unknown"
			time.AfterFunc(3500*time.Millisecond, func() { m.locked(func() { m.members[2].Status = "alive" }) })
		}
	}
	for name, c := range map[string]struct {
		args     []string
		change   func(*machines, string)
		code     int
		restarts string
		says     []string
	}{
		"followers first, the leader last": {nil, done(), app.ExitOK, "3120", []string{"h3: restarting vcnd, old → new (4 to go)", "h0: well again", "on 1 host the process that serves disks goes on"}},
		"with targets at the end":          {[]string{"--targets"}, done(), app.ExitOK, "31201", []string{"h1: restarting vcnd-target"}},
		"a dry run restarts nothing":       {[]string{"--dry-run"}, done(), app.ExitOK, "", []string{"h0    leader    vcnd      old   new  vcnctl"}},
		"what is done is not done again":   {nil, done(1, 3), app.ExitOK, "20", nil},
		"nothing to do":                    {nil, done(0, 1, 2, 3), app.ExitOK, "", []string{"nothing to restart"}},
		"a host that is off blocks nobody": {nil, away(2, "spare", "dead", ""), app.ExitOK, "310", []string{"h2 is away; it runs the program"}},
		"unless the majority needs it":     {[]string{"--timeout", "3500ms"}, away(2, "voter", "dead", ""), app.ExitError, "3", []string{"only 1 of 3 voters would be left"}},
		"it waits for a host that is late": {nil, late, app.ExitOK, "3120", nil},
		"it goes on without a lost host":   {[]string{"--timeout", "3500ms"}, away(2, "spare", "unknown", "3"), app.ExitOK, "310", []string{"h2 is away"}},
		"it stops at a host that is not well": {[]string{"--timeout", "3500ms"}, away(1, "voter", "dead", "31"), app.ExitError, "31",
			[]string{"h1 is not well", "journalctl -u vcnd", "install the old package there", "vcnctl upgrade"}},
		"a wrong time": {[]string{"--timeout", "0s"}, done(), app.ExitUsage, "", []string{"--timeout"}},
	} {
		t.Run(name, func(t *testing.T) {
			code, notes, restarts := upgraded(t, c.change, c.args...)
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

func TestUpgradeWaitsUntilHostsNoticeThePackage(t *testing.T) {
	const never = time.Hour
	old := version.Commits[version.Previous][:8]
	for name, c := range map[string]struct {
		runs           string
		leader, others time.Duration // when they notice it
		restarts, says string
	}{
		"no host has noticed it yet":        {old, 5 * time.Second, 5 * time.Second, "3120", "h3: restarting vcnd, 0.6 → "},
		"the leader is still the last":      {old, 0, 5 * time.Second, "3120", "waiting for the hosts"},
		"another build of the same version": {Version, 5 * time.Second, 7 * time.Second, "3120", "h0: well again"},
		"adverts are lost":                  {old, 0, 37 * time.Second, "3120", "h0: well again"},
		"a host did not get the package":    {old, never, 0, "312", "another version is installed on h0 (0.6)"},
	} {
		t.Run(name, func(t *testing.T) {
			code, notes, restarts := upgraded(t, func(m *machines, restarts string) {
				if restarts != "" {
					return
				}
				for i, after := range []time.Duration{c.leader, c.others, c.others, c.others} {
					program := &m.members[i].Program
					installed := program.Newer
					program.Version, program.Newer = c.runs, ""
					time.AfterFunc(after, func() { m.locked(func() { program.Newer = installed }) })
				}
			})
			if code != app.ExitOK || restarts != c.restarts || !strings.Contains(notes, c.says) {
				t.Errorf("exit code %d after restarts of %q, want 0, %q and the note %q\n%s", code, restarts, c.restarts, c.says, notes)
			}
		})
	}
}

func TestUpgradeShowsTheNewDefaultsBeforehandAndEndsWithTheStepsLeft(t *testing.T) {
	inVirtualTimeWith(t, controltest.Options{Format: fsm.FormatPrevious}, network{}, func(t *testing.T, h *realHost) {
		for i := range h.members {
			h.members[i].Program = httpapi.Program{Version: version.Previous + "+1a2b3c4d", Newer: Version, Started: time.Now().Add(-time.Hour)}
		}
		h.restart = func(i int, _ bool) {
			h.members[i].Program = httpapi.Program{Version: Version, Started: time.Now()}
			h.Gossip.SetReads(h.members[i].HostID, fsm.FormatReads)
		}
		h.says(t, "policy set --patch-within 7d", app.ExitOK)
		h.says(t, "policy set --patch-within 0s", app.ExitOK)

		_, _, notes := h.vcnctl(t.Context(), "upgrade", "--dry-run")
		for _, undo := range []string{"--keep-deleted 0s", "--backups never", "--lapse-after 0s", "--os debian-12", "--keep-free 0%"} {
			if !strings.Contains(notes, "(to undo: vcnctl policy set "+undo+")") {
				t.Errorf("the dry run does not name %s:\n%s", undo, notes)
			}
		}
		if strings.Contains(notes, "patch-within") || strings.Contains(notes, "%!") {
			t.Errorf("the dry run names a setting that the operator has chosen, or is garbled:\n%s", notes)
		}

		code, _, notes := h.vcnctl(t.Context(), "upgrade")
		if code != app.ExitOK || !strings.Contains(notes, "1. follow the upgrade steps of each release after 0.6") {
			t.Errorf("exit code %d:\n%s", code, notes)
		}
		h.says(t, "events --kind policy.set", app.ExitOK, "The upgrade has applied the default policy")
		want := api.DefaultPolicy()
		if want.PatchWithin = "0s"; h.Control.Policy() != want {
			t.Errorf("the policy is %+v, want %+v", h.Control.Policy(), want)
		}
	})
}

func TestUpgradeOfAnOlderSiteAsksForAJointRestart(t *testing.T) {
	for name, c := range map[string]struct {
		restarted int // hosts that the operator restarts
		code      int
		says      string
	}{
		"all are restarted": {3, app.ExitOK, "each release after 0.5"},
		"one is forgotten":  {2, app.ExitError, "not back with the new program: h2"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTimeWith(t, controltest.Options{}, network{}, func(t *testing.T, h *realHost) {
				for i := range h.members {
					h.members[i].Program = httpapi.Program{Version: "0.5+1a2b3c4d", Newer: Version, Started: time.Now().Add(-time.Hour)}
				}
				h.restart = func(i int, _ bool) { t.Errorf("vcnctl has restarted h%d alone", i) }
				time.AfterFunc(time.Minute, func() {
					h.locked(func() {
						for i := range c.restarted {
							h.members[i].Program = httpapi.Program{Version: Version, Started: time.Now()}
						}
					})
				})
				code, _, notes := h.vcnctl(t.Context(), "upgrade")
				if code != c.code || !strings.Contains(notes, c.says) || !strings.Contains(notes, "run on h0, h1, h2 at the same time: systemctl restart vcnd") {
					t.Errorf("exit code %d, want %d and %q:\n%s", code, c.code, c.says, notes)
				}
			})
		})
	}
}

func TestHostThatIsTooOldIsListedAsDeadAndNamed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.locked(func() {
			h.members[2].Reads = fsm.FormatPrevious - 1
			h.members[2].Program = httpapi.Program{Version: "0.5+1a2b3c4d", Started: time.Now()}
		})
		h.says(t, "host list", app.ExitOK, `^h2 +\S+ +dead`)
		h.says(t, "doctor", app.ExitError, `h2: it runs vcnd 0\.5\S*, which is too old`)
		h.says(t, "upgrade", app.ExitOK, `h2 has last run 0\.5, and is away or refused`)
	})
}
