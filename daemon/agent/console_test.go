package agent

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/hostops"
)

// console writes what the fake host does not.
func (r *rig) console(name, text string) {
	r.t.Helper()
	dir := filepath.Join(r.dir, "nodes", "res-1", "frontend")
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = f.WriteString(text)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) reads(after string, lines int, wait time.Duration) api.Console {
	r.t.Helper()
	c, err := r.agent.Console(r.t.Context(), "res-1", "frontend", after, lines, wait)
	if err != nil {
		r.t.Fatal(err)
	}
	return c
}

func TestConsoleIsReadFromItsEndAndOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		r.console("console.log", "one\ntwo\nthree\nlogin: ")
		for lines, want := range map[int]string{1: "login: ", 2: "three\nlogin: ", 100: "one\ntwo\nthree\nlogin: "} {
			if got := r.reads("", lines, 0).Text; got != want {
				t.Errorf("the last %d lines are %q, want %q", lines, got, want)
			}
		}
		last := r.reads("", 1, 0)
		began := time.Now()
		if next := r.reads(last.Position, 0, 10*time.Second); next.Text != "" || next.Position != last.Position || time.Since(began) < 10*time.Second {
			t.Errorf("after %v nothing follows, and it is %+v", time.Since(began), next)
		}
		go func() {
			time.Sleep(3 * time.Second)
			r.console("console.log", "gr\xc3") // the half of a character
			time.Sleep(time.Second)
			r.console("console.log", "\xb6\xff\n")
		}()
		began = time.Now()
		next := r.reads(last.Position, 0, time.Minute)
		if next.Text != "gr" || time.Since(began) > 4*time.Second {
			t.Errorf("after %v %q follows", time.Since(began), next.Text)
		}
		if next = r.reads(next.Position, 0, time.Minute); next.Text != "ö\uFFFD\n" {
			t.Errorf("%q follows", next.Text)
		}
	})
}

func TestConsoleThatIsRenamedWhenItIsLongLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		r.console("console.log", "one\n")
		at := r.reads("", 1, 0)
		r.console("console.log", "two\n")
		dir := filepath.Join(r.dir, "nodes", "res-1", "frontend")
		if err := os.Rename(filepath.Join(dir, "console.log"), filepath.Join(dir, "console.log.0")); err != nil {
			t.Fatal(err)
		}
		r.console("console.log", "three\n")
		if got := r.reads("", 2, 0).Text; got != "two\nthree\n" {
			t.Errorf("the last two lines are %q", got)
		}
		got := ""
		for range 2 {
			at = r.reads(at.Position, 0, time.Second)
			got += at.Text
		}
		if got != "two\nthree\n" {
			t.Errorf("%q follows", got)
		}
	})
}

func TestConsoleIsRefusedClearly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		ask := func(reservation, node, after string) error {
			_, err := r.agent.Console(t.Context(), reservation, node, after, 1, 0)
			return err
		}
		if err := ask("res-1", "frontend", ""); !errors.Is(err, hostops.ErrNotFound) {
			t.Errorf("nothing was written yet: %v", err)
		}
		r.console("console.log", "one\n")
		for _, after := range []string{"x", "1", "1-", "1--1", "-1-1", strings.Repeat("9", 30) + "-1"} {
			if err := ask("res-1", "frontend", after); !errors.Is(err, hostops.ErrInvalid) {
				t.Errorf("after %q: %v", after, err)
			}
		}
		for _, node := range []string{"..", "../frontend", "a/b", "", "Frontend"} {
			if err := ask("res-1", node, ""); !errors.Is(err, hostops.ErrInvalid) {
				t.Errorf("node %q: %v", node, err)
			}
		}
		if err := ask("res-1", "compute-1", ""); !errors.Is(err, hostops.ErrNotFound) {
			t.Errorf("a node of others: %v", err)
		}
		at := r.reads("", 1, 0).Position
		for range consoleReadersMax {
			go r.agent.Console(t.Context(), "res-1", "frontend", at, 0, time.Minute)
		}
		synctest.Wait()
		if err := ask("res-1", "frontend", ""); !errors.Is(err, hostops.ErrBusy) {
			t.Errorf("with all readers busy: %v", err)
		}
		time.Sleep(2 * time.Minute)
		if err := ask("res-1", "frontend", ""); err != nil {
			t.Errorf("later: %v", err)
		}
	})
}

func TestTerminalBeginsWithTheLogAndReachesTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		if _, err := r.agent.Terminal(t.Context(), "res-1", "compute-9", "alice"); !errors.Is(err, hostops.ErrNotFound) {
			t.Errorf("a node of others: %v", err)
		}
		r.console("console.log", strings.Repeat("x", terminalBeforeMax)+"\nlogin: ")
		seat, err := r.agent.Terminal(t.Context(), "res-1", "frontend", "alice")
		if err != nil {
			t.Fatal(err)
		}
		defer seat.Leave()
		_, first, err := seat.Next(t.Context())
		if err != nil || len(first.Before) != terminalBeforeMax || !strings.HasSuffix(first.Before, "x\nlogin: ") || !first.Typist().You {
			t.Errorf("it begins with %+v, %v", first, err)
		}
		seat.Type([]byte("hostname\r"))
		const want = "hostname\r\nfrontend\r\nroot@frontend:~# "
		for got := ""; got != want; {
			b, _, err := seat.Next(t.Context())
			if got += string(b); err != nil || !strings.HasPrefix(want, got) {
				t.Fatalf("it answers %q, %v", got, err)
			}
		}
	})
}

func TestNodeSaysWhatItWaitsFor(t *testing.T) {
	path := filepath.Join(t.TempDir(), consoleName)
	if got := waitsFor(path); got != "" {
		t.Errorf("without a console: %q", got)
	}
	const waits = "[    5.1] vcn: phase users\r\n[    6.2] vcn: waiting for volume homes at /home: there is \x1b[1m xfs on /dev/vdb\r\n"
	for text, want := range map[string]string{
		"": "", "login: ": "", "[ 1.0] vcn: phase systemd\r\n": "",
		waits:                                                        "waiting for volume homes at /home: there is [1m xfs on /dev/vdb",
		waits + "[    7.0] EXT4-fs: mounted\r\n":                     "waiting for volume homes at /home: there is [1m xfs on /dev/vdb",
		waits + "[    7.0] vcn: rea":                                 "waiting for volume homes at /home: there is [1m xfs on /dev/vdb",
		waits + "[    7.0] vcn: phase home\r\n":                      "",
		waits + "[    1.0] vcn-init: seed unchanged\r\n":             "",
		waits + strings.Repeat("x", consoleWaitBytes) + "\r\n":       "",
		"[ 1.0] vcn: waiting for " + strings.Repeat("y", 999) + "\n": "waiting for " + strings.Repeat("y", wordsMax-12),
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := waitsFor(path); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
