package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"vcn/cli/app"
)

func TestFrontendGoesOffOnlyOnceItIsConfirmedAtATerminal(t *testing.T) {
	h := hostWithCluster(t)
	for name, c := range map[string]struct {
		args   []string
		answer string
		code   int
		asked  bool
	}{
		"yes":                {[]string{"node", "restart", "mine", "frontend"}, "y\n", app.ExitOK, true},
		"no":                 {[]string{"node", "restart", "mine", "frontend"}, "n\n", app.ExitInterrupted, true},
		"nothing":            {[]string{"node", "stop", "mine", "compute-0", "frontend"}, "\n", app.ExitInterrupted, true},
		"not asked":          {[]string{"node", "stop", "mine", "frontend", "--yes"}, "", app.ExitOK, false},
		"a worker":           {[]string{"node", "restart", "mine", "compute-0"}, "", app.ExitOK, false},
		"the frontend comes": {[]string{"node", "start", "mine", "frontend"}, "", app.ExitOK, false},
	} {
		t.Run(name, func(t *testing.T) {
			h.prepare(t, "node start mine frontend compute-0")
			h.Settle()
			before := len(h.asked())
			master, slave := openPTY(t, 24, 80)
			screen := make(chan string)
			go func() {
				b, _ := io.ReadAll(master) // ends with EIO when the slave is closed
				screen <- string(b)
			}()
			var out safeBuffer
			a := h.app(&out, slave)
			a.Stdin = slave
			io.WriteString(master, c.answer)
			code := run(t.Context(), a, c.args)
			slave.Close()
			shown := <-screen
			if code != c.code || strings.Contains(shown, "[y/N]") != c.asked {
				t.Errorf("exit code %d, and the terminal shows\n%s\nwant %d, asked: %v", code, shown, c.code, c.asked)
			}
			if done := strings.Contains(strings.Join(h.asked()[before:], " "), "/power {"); done != (c.code == app.ExitOK) {
				t.Errorf("the host was asked for it: %v", done)
			}
		})
	}
}

func TestNodesAreCompletedByTheirCluster(t *testing.T) {
	h := hostWithCluster(t)
	var out, errs safeBuffer
	a := h.app(&out, &errs)
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	for _, c := range []struct {
		most int
		args []string
		want string
	}{
		{0, nil, "mine"},
		{0, []string{"mine"}, "frontend compute-0 compute-1"},
		{0, []string{"mine", "compute-0"}, "frontend compute-1"},
		{1, []string{"mine", "compute-0"}, ""},
		{1, []string{"nosuch"}, ""},
	} {
		if got, _ := a.CompleteNode(c.most)(cmd, c.args, ""); strings.Join(got, " ") != c.want {
			t.Errorf("after %v: %v, want %s", c.args, got, c.want)
		}
	}
}

func TestConsoleOnATerminalIsHarmlessAndEndsItsLine(t *testing.T) {
	h := hostWithCluster(t)
	master, slave := openPTY(t, 24, 80)
	screen := make(chan string)
	go func() {
		b, _ := io.ReadAll(master)
		screen <- string(b)
	}()
	var errs safeBuffer
	if code := run(t.Context(), h.app(slave, &errs), []string{"node", "console", "mine", "compute-1"}); code != 0 {
		t.Fatal(errs.String())
	}
	slave.Close()
	want := "[    0.000000] Linux version 6.1\r\n[  OK  ] Started slurmd\r\nmine login: \r\n"
	if got := <-screen; got != want {
		t.Errorf("the terminal shows %q, want %q", got, want)
	}
}
