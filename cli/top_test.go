package cli

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"vcn/api"
	"vcn/fsm/model"
)

// typist is a person at a terminal who runs vcnctl top.
type typist struct {
	t      *testing.T
	master *os.File
	slave  *os.File
	copied chan struct{} // closed when all is seen
	seen   safeBuffer
	code   chan int
	usual  unix.Termios // modes of the terminal before
}

func runTop(t *testing.T, rows, cols uint16, args ...string) *typist {
	t.Helper()
	h := hostWithCluster(t)
	h.ReportNodes(func(o *model.Object) {
		if o.Node == api.FrontendName {
			o.Measured, o.Full = true, "the disk at /data is nearly full"
		}
	})
	master, slave := openPTY(t, rows, cols)
	p := &typist{t: t, master: master, slave: slave, code: make(chan int, 1), copied: make(chan struct{})}
	p.usual = p.modes()
	go func() {
		defer close(p.copied)
		io.Copy(&p.seen, master) // ends with EIO when the slave is closed
	}()
	a := h.app(slave, io.Discard)
	a.Stdin = slave
	go func() { p.code <- run(t.Context(), a, append([]string{"top", "mine", "--every", "1s"}, args...)) }()
	return p
}

func (p *typist) sees(text string) {
	p.t.Helper()
	for range 6000 {
		if strings.Contains(p.seen.String(), text) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	p.t.Fatalf("%q never came: %q", text, p.seen.String())
}

func (p *typist) types(keys string) {
	p.t.Helper()
	if _, err := p.master.WriteString(keys); err != nil {
		p.t.Fatal(err)
	}
}

// ended waits for the exit code, and checks that the terminal is as it was.
func (p *typist) ended() {
	p.t.Helper()
	if code := <-p.code; code != 0 {
		p.t.Errorf("exit code %d", code)
	}
	p.sees("\x1b[?25h\x1b[?1049l")
	if now := p.modes(); now != p.usual {
		p.t.Errorf("the terminal's modes are %+v, and were %+v", now, p.usual)
	}
	p.types("\n") // ends the read that was left
	if err := p.slave.Close(); err != nil {
		p.t.Error(err)
	}
	<-p.copied
}

func (p *typist) modes() unix.Termios {
	p.t.Helper()
	m, err := unix.IoctlGetTermios(int(p.master.Fd()), unix.TCGETS)
	if err != nil {
		p.t.Fatal(err)
	}
	return *m
}

func TestTopIsRenewedSortedAndEndedByKeys(t *testing.T) {
	for _, end := range []string{"q", "\x03"} {
		p := runTop(t, 24, 80)
		p.sees("by cpu")
		p.sees("50.0") // after the second look
		p.types(">")
		p.sees("by wait")
		p.types("<<")
		p.sees("by host")
		p.types("x" + end)
		p.ended()
		for _, frame := range strings.Split(p.seen.String(), "\x1b[H")[1:] {
			for line := range strings.SplitSeq(strings.ReplaceAll(frame, "\x1b[K", ""), "\r\n") {
				if n := utf8.RuneCountInString(line); n > 80 && !strings.Contains(line, "\x1b") {
					t.Errorf("a line of %d characters: %q", n, line)
				}
			}
		}
		if strings.Contains(p.seen.String(), "\x1b[2J") {
			t.Error("the screen is emptied between two views: it flickers")
		}
	}
}

func TestTopFitsIntoSmallTerminals(t *testing.T) {
	p := runTop(t, 7, 45)
	p.sees("the disk at /data is nearly full")
	p.sees("and 2 more")
	p.types("q")
	p.ended()
	if s := p.seen.String(); strings.Contains(s, "WRITES/s") || strings.Contains(s, "HOST") || !strings.Contains(s, "CPU%") {
		t.Errorf("it shows %q", s)
	}
}
