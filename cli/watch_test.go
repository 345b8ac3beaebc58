package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"vcn/api"
	"vcn/cli/app"
	"vcn/internal/version"
)

// safeBuffer may be written and read at once.
type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *safeBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}
func (s *safeBuffer) String() string { s.mu.Lock(); defer s.mu.Unlock(); return s.b.String() }

func TestCtrlCWhileWaitingLeavesTheReservation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		got, stdout, stderr := h.asMember(ctrlC(t), reserveMine+" --wait")
		if got != app.ExitInterrupted {
			t.Errorf("exit code %d", got)
		}
		for _, want := range []string{"interrupted; the reservation mine goes on", "vcnctl watch mine", "vcnctl release mine"} {
			if !strings.Contains(stderr, want) {
				t.Errorf("%q is missing in\n%s", want, stderr)
			}
		}
		if stdout != "" {
			t.Errorf("stdout: %q", stdout)
		}
		if state := h.mine().State; state != api.StateProvisioning {
			t.Error("the reservation was touched:", state)
		}
	})
}

// TestCtrlCIsSaidInTheFormAskedFor: what a program reads is what it asked for,
// when it is interrupted too.
func TestCtrlCIsSaidInTheFormAskedFor(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		for _, c := range []struct {
			line, want string
		}{
			{reserveMine + " --wait -o yaml", "code: interrupted\ndetail: interrupted; the reservation mine goes on\n"},
			{"watch mine -o json", "{\n  \"status\": 499,\n  \"detail\": \"interrupted\",\n  \"code\": \"interrupted\"\n}\n"},
			{"watch mine -o yaml", "code: interrupted\ndetail: interrupted\nstatus: 499\n"},
		} {
			if got, _, stderr := h.asMember(ctrlC(t), c.line); got != app.ExitInterrupted || !strings.Contains(stderr, c.want) {
				t.Errorf("%v: exit code %d and\n%s\nwant\n%s", c.line, got, stderr, c.want)
			}
		}
	})
}

func TestCtrlCWhileWatching(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine)
		if got, _, stderr := h.asMember(ctrlC(t), "watch mine"); got != app.ExitInterrupted || !strings.Contains(stderr, "vcnctl: interrupted") {
			t.Errorf("exit code %d, %s", got, stderr)
		}
	})
}

func TestWaitTimeoutLeavesTheReservation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		code, _, stderr := h.asMember(t.Context(), reserveMine+" --wait --wait-timeout 1s")
		if code != app.ExitError || !strings.Contains(stderr, "mine is not ready after 1.0s; it is provisioning, and the reservation goes on") {
			t.Errorf("%d %s", code, stderr)
		}
	})
}

func TestSlowAnswersAreSaidToBe(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		var stdout, stderr safeBuffer
		a := h.app(&stdout, &stderr)
		a.BeatEvery = 5 * time.Millisecond
		if run(ctrlC(t), a, argsOf(reserveMine+" --wait")); !strings.Contains(stderr.String(), "nodes: 3 waiting") {
			t.Fatal("no sign of life:", stderr.String())
		}

		var out safeBuffer
		a = h.app(io.Discard, &out)
		a.PatienceAfter = time.Millisecond
		stop := a.Patience("the plan")
		if time.Sleep(2 * a.PatienceAfter); !strings.Contains(out.String(), "waiting for the plan") {
			t.Error("patience said nothing")
		}
		stop()
		stop()
	})
}

// openPTY makes a pseudo-terminal of a size.
func openPTY(t *testing.T, rows, cols uint16) (master, slave *os.File) {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { master.Close() })
	fd := int(master.Fd())
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if slave, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: rows, Col: cols}); err != nil {
		t.Fatal(err)
	}
	return master, slave
}

func TestTerminalIsRedrawnInPlace(t *testing.T) {
	master, slave := openPTY(t, 24, 80)
	read := make(chan string)
	go func() {
		var b bytes.Buffer
		io.Copy(&b, master) // ends with EIO when the slave is closed
		read <- b.String()
	}()
	var id string
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		for _, line := range []string{reserveMine, "watch mine"} {
			var stderr safeBuffer
			if code := run(t.Context(), h.app(slave, &stderr), argsOf(line)); code != 0 {
				t.Fatal(stderr.String())
			}
		}
		id = h.mine().ID
	})
	slave.Close()
	screen := strings.ReplaceAll(replay(<-read), id, "r1")
	want := `Reserved mine (r1): 2026-11-23T08:04Z to 2026-11-23T16:04Z, provisioning. Usable in about 4m15s.
Watch it come up: vcnctl watch mine
mine is active
  ✓ images     since 08:00:00      2.0s
  ✓ networks   since 08:00:00      2.0s
  ✓ volumes    since 08:00:01      1.0s
  ✓ boot       since 08:00:03      1.0s
  ✓ ready      since 08:00:04      0.0s
  ✓ frontend   ready     on h0 for 0.0s
  ✓ compute-0  ready     on h1 for 0.0s
  ✓ compute-1  ready     on h2 for 0.0s
mine: provisioned in 4.0s, ready 4m11s before its start
  images         2.0s
  networks       2.0s
  volumes        1.0s
  boot           1.0s
  ready          0.0s
Log in: vcnctl ssh mine (as alice)
`
	if screen != want {
		t.Errorf("the terminal shows\n%s\nwant\n%s", screen, want)
	}
}

// replay is what a terminal shows after the sequences that the live view uses.
func replay(s string) string {
	var lines []string
	row := 0
	for s != "" {
		var n int
		switch {
		case strings.HasPrefix(s, "\x1b[K"):
			s = s[3:]
		case strings.HasPrefix(s, "\x1b[J"):
			lines = lines[:min(row, len(lines))]
			s = s[3:]
		case strings.HasPrefix(s, "\x1b["):
			if k, _ := fmt.Sscanf(s, "\x1b[%dA", &n); k != 1 {
				return "unknown sequence in " + s
			}
			row -= n
			s = s[strings.IndexByte(s, 'A')+1:]
		default:
			end := strings.IndexByte(s, '\n')
			if end < 0 {
				return "an unfinished line: " + s
			}
			line := strings.TrimRight(strings.ReplaceAll(s[:end], "\x1b[K", ""), "\r ")
			if row < len(lines) {
				lines[row] = line
			} else {
				lines = append(lines, line)
			}
			row++
			s = s[end+1:]
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

func TestFollowingRidesOutAnOutage(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine)
		h.unavailable(1)
		if code, stdout, stderr := h.asMember(t.Context(), "watch mine"); code != 0 || !strings.Contains(stdout, "mine is active") {
			t.Errorf("%d %s %s", code, stdout, stderr)
		}
	})
}

func TestMainRuns(t *testing.T) {
	var out, errs bytes.Buffer
	if code := Main(t.Context(), []string{"version", "-o", "yaml"}, nil, &out, &errs, func(string) string { return "" }); code != 0 || !strings.Contains(out.String(), `version: "`+version.Number+`"`) {
		t.Errorf("%d %s %s", code, out.String(), errs.String())
	}
}
