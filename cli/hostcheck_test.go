package cli

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/cli/app"
)

func TestHostCheckTellsItsResultsAndTheDoctorRepeatsThem(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.checks.Lead(t)
		says := func(line string, wantCode int, want string) {
			t.Helper()
			code, stdout, stderr := h.vcnctl(t.Context(), argsOf(line)...)
			if code != wantCode || !regexp.MustCompile("(?s)"+want).MatchString(stderr+stdout) {
				t.Errorf("%s: exit %d, want %d and %s:\n%s%s", line, code, wantCode, want, stderr, stdout)
			}
		}
		says("host check", app.ExitUsage, "either a HOST or --all")
		says("host check h1 --all", app.ExitUsage, "either a HOST or --all")
		says("host check h1 --cpus 3 --dedicated", app.ExitUsage, ` cpus: "3": want an even number`)
		says("host check h1 --rolls nope", app.ExitUsage, "nope")
		says("host check h1 --quick --cpus 2", app.ExitUsage, "starts no worker")
		says("host check h9", app.ExitNotFound, "there is no host h9")
		says("host check --cancel", 0, "no check is running")

		h.checks.Hosts["h1"].Blocked.Store(137)
		says("host check --all", 1, "FAILED +VXLAN 137 does not pass between h1 and h0 or h2: let UDP.*Failed: h1\nIncomplete: h0, h2\n$")
		says("doctor", 1, "h1: its last check has failed.*VXLAN 137.*then run vcnctl host check h1")
		h.checks.Hosts["h1"].Blocked.Store(0)
		says("host check h1", 0, `nodes are ready.*h1: passed.*network to h0, MiB/s +50 +100 +0.50\n`+
			` +latency to a worker on h2, µs +10000.0 +5000.0 +2.00\n +1 stream to a worker on h2, MiB/s +50 +100 +0.50\n.*Passed: h1\n$`)
		says("doctor", 0, "All is well")

		if code, _, stderr := h.vcnctl(ctrlC(t), "host", "check", "--all"); code == 0 || !strings.Contains(stderr, "the check is stopped") || h.FSM.View().ReservationCount() > 0 {
			t.Errorf("after Ctrl-C: exit %d, %d reservations: %s", code, h.FSM.View().ReservationCount(), stderr)
		}
		time.AfterFunc(stepEvery/2, func() { h.checks.Stop(h.checks.Checks()[0].ID) })
		says("host check --all", app.ExitError, "ended without a result")
		says("host check h1 -o json", 0, `"state": "passed".*"kind": "processor".*"link".*"latencyNanoseconds": 10000000`)
	})
}
