package cli

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"vcn/cli/app"
)

// shows waits until a terminal has shown a text, and returns all since the last call.
func shows(t *testing.T, master *os.File, want string) string {
	t.Helper()
	got := ""
	for b := make([]byte, 1024); !strings.Contains(got, want); {
		n, err := master.Read(b)
		if got += string(b[:n]); err != nil {
			t.Fatalf("the terminal shows %q, and no %q: %v", got, want, err)
		}
	}
	return got
}

func modes(t *testing.T, f *os.File) unix.Termios {
	t.Helper()
	m, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	if err != nil {
		t.Fatal(err)
	}
	return *m
}

// atConsole is somebody at a terminal, who runs vcnctl node console -i.
type atConsole struct {
	t             *testing.T
	master, slave *os.File
	before        unix.Termios
	code          chan int
}

func typesAtConsole(ctx context.Context, t *testing.T, h *realHost) *atConsole {
	t.Helper()
	p := &atConsole{t: t, code: make(chan int, 1)}
	p.master, p.slave = openPTY(t, 40, 120)
	p.before = modes(t, p.slave)
	a := h.app(p.slave, p.slave)
	a.Stdin = p.slave
	go func() { p.code <- run(ctx, a, []string{"node", "console", "mine", "compute-1", "-i"}) }()
	return p
}

func (p *atConsole) types(text string) {
	p.t.Helper()
	if _, err := p.master.WriteString(text); err != nil {
		p.t.Fatal(err)
	}
}

// ends waits for the end, and checks that the terminal is as it was.
func (p *atConsole) ends(want int) {
	p.t.Helper()
	shows(p.t, p.master, "Left the console of compute-1")
	select {
	case got := <-p.code:
		if got != want {
			p.t.Errorf("exit code %d, want %d", got, want)
		}
	case <-time.After(time.Minute):
		p.t.Fatal("it does not end")
	}
	if now := modes(p.t, p.slave); now != p.before {
		p.t.Errorf("the terminal was %+v, and is %+v", p.before, now)
	}
	p.slave.Close()
}

func TestConsoleIsTypedAtUntilItIsLeft(t *testing.T) {
	h := hostWithCluster(t)
	p := typesAtConsole(t.Context(), t, h)
	first := shows(t, p.master, "project forge has the keyboard; ~t takes it")
	if !strings.Contains(first, "type ~. at the start of a line") || !strings.Contains(first, "before\r\n") {
		t.Errorf("it begins with %q", first)
	}
	p.types("~t")
	shows(t, p.master, "you have the keyboard")
	p.types("\x03")
	shows(t, p.master, "echo \x03")
	p.types("\r~s")
	shows(t, p.master, "stty rows 40 cols 120\r")
	p.types("cut")
	shows(t, p.master, "vcnd stops; connecting again")
	shows(t, p.master, "project forge has the keyboard")
	p.types("\r~.")
	p.ends(app.ExitOK)
}

func TestConsoleThatIsTypedAtEndsWithTheNodeOrTheCommand(t *testing.T) {
	h := hostWithCluster(t)
	p := typesAtConsole(t.Context(), t, h)
	shows(t, p.master, "project forge")
	p.types("gone")
	p.ends(app.ExitError)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p = typesAtConsole(ctx, t, h)
	shows(t, p.master, "project forge")
	cancel()
	p.ends(app.ExitInterrupted)
}

func TestConsoleIsTypedAtOnlyFromATerminal(t *testing.T) {
	h := hostWithCluster(t)
	var out, errs safeBuffer
	if code := run(t.Context(), h.app(&out, &errs), []string{"node", "console", "mine", "compute-1", "-i"}); code != app.ExitUsage || !strings.Contains(errs.String(), "needs a terminal") {
		t.Errorf("exit code %d: %s", code, errs.String())
	}
}
