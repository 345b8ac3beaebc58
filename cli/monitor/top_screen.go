package monitor

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/pause"
)

// keyInterrupt is Ctrl-C, as a terminal in raw mode sends it.
const keyInterrupt = '\x03'

// screen is a terminal that belongs to one view for a while. What was on it comes back
// afterwards.
type screen struct {
	out   io.Writer
	fd    int
	keys  chan byte
	done  chan struct{}
	reset func()
}

func openScreen(a *app.App, fd int) *screen {
	s := &screen{out: a.Stdout, fd: fd, keys: make(chan byte), done: make(chan struct{}), reset: func() {}}
	if in, ok := app.Terminal(a.Stdin); ok {
		if state, err := term.MakeRaw(in); err == nil {
			s.reset = func() { _ = term.Restore(in, state) }
			go s.readKeys(a.Stdin.(*os.File))
		}
	}
	io.WriteString(s.out, "\x1b[?1049h\x1b[?25l") // the other screen, no cursor
	return s
}

func (s *screen) close() {
	io.WriteString(s.out, "\x1b[?25h\x1b[?1049l")
	s.reset()
	close(s.done)
}

// readKeys sends what is typed. Nothing can end a read of a terminal: the last one ends with
// the next key, or with the process.
func (s *screen) readKeys(in io.Reader) {
	b := make([]byte, 1)
	for {
		if n, err := in.Read(b); err != nil || n == 0 {
			return
		}
		select {
		case s.keys <- b[0]:
		case <-s.done:
			return
		}
	}
}

// draw replaces the whole text at once, without an empty screen in between.
func (s *screen) draw(lines []string) {
	width, height := app.ScreenSize(s.fd)
	if len(lines) > height-1 {
		hidden := len(lines) - height + 2
		lines = append(lines[:height-2:height-2], fmt.Sprintf("and %d more", hidden))
	}
	var b strings.Builder
	b.WriteString("\x1b[H")
	for _, l := range lines {
		b.WriteString(app.Cut(l, width-1) + "\x1b[K\r\n")
	}
	b.WriteString("\x1b[J")
	io.WriteString(s.out, b.String())
}

// looked is one answer for vcnctl top.
type looked struct {
	api.Usage
	err error
}

// topLive renews the view until q or Ctrl-C, or until the cluster no longer runs.
func topLive(ctx context.Context, a *app.App, c *client.Client, m *topMeter, view topView, f topFlags) error {
	fd, _ := app.Terminal(a.Stdout)
	s := openScreen(a, fd)
	defer s.close()
	polling, stop := context.WithCancel(ctx)
	looks, ended := make(chan looked), make(chan struct{})
	go func() {
		defer close(ended)
		look(polling, c, view.ID, time.Duration(f.every), looks)
	}()
	defer func() { stop(); <-ended }()

	sized := time.NewTicker(500 * time.Millisecond) // a terminal may change its size
	defer sized.Stop()
	width, height := app.ScreenSize(fd)
	at, trouble := a.Now(), ""
	for changed := true; ; {
		if changed {
			view.sort(f.sort)
			head := fmt.Sprintf("%s  %s  by %s  (q ends, < > sort by another column)%s", view.Name, at.In(a.Zone).Format("15:04:05"), f.sort, trouble)
			s.draw(slices.Concat([]string{app.OneLine(head)}, view.warnings(), view.lines(width-1)))
		}
		changed = true
		select {
		case <-ctx.Done():
			return nil
		case key := <-s.keys:
			if key == 'q' || key == 'Q' || key == keyInterrupt {
				return nil
			}
			f.sort = sortAfter(f.sort, key)
		case <-sized.C:
			w, h := app.ScreenSize(fd)
			changed, width, height = w != width || h != height, w, h
		case u := <-looks:
			switch {
			case u.err == nil:
				view, at, trouble = m.take(u.Usage), a.Now(), ""
			case app.IsUnavailable(u.err):
				trouble = "  no host answers now"
			default:
				return u.err
			}
		}
	}
}

// sortAfter returns the column to sort by after a key was typed.
func sortAfter(by string, key byte) string {
	i := topColumnOf(by)
	switch key {
	case '<':
		i += len(topColumns) - 1
	case '>':
		i++
	}
	return topColumns[i%len(topColumns)].sort
}

// look asks again and again until ctx ends. It asks the second time as soon as there can be
// rates.
func look(ctx context.Context, c *client.Client, id string, every time.Duration, looks chan<- looked) {
	for wait := topEveryMin; pause.For(ctx, wait); wait = every {
		u, err := c.Usage(ctx, id, client.UsageQuery{})
		select {
		case looks <- looked{u, err}:
		case <-ctx.Done():
			return
		}
	}
}
