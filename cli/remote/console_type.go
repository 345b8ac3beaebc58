package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/pause"
	"vcn/internal/tame"
)

const (
	// terminalReset undoes what a program on the node may have left: the other screen, colours,
	// a hidden cursor, other keys, reports of the mouse and of pastes.
	terminalReset = "\x1b[?1047l\x1b[0m\x1b(B\x1b[?25h\x1b[?1l\x1b>\x1b[?1000l\x1b[?1002l\x1b[?1003l\x1b[?1006l\x1b[?2004l"
	typedAtOnce   = 4096 // bytes
	openAgainGap  = time.Second
)

// typing is a terminal that belongs to a node's console for a while.
type typing struct {
	a         *app.App
	c         *client.Client
	ref, node string
	out       int         // file descriptor
	keys      chan []byte // typed
	heard     chan heard
	done      chan struct{} // closed: nobody listens any more
	at        *client.Terminal
	was       *api.TerminalState
	tilde     tilde
}

// heard is one message of a host, a seat that was opened, or why there is none any more.
type heard struct {
	at      *client.Terminal
	written []byte
	state   *api.TerminalState
	err     error
}

// consoleType connects this terminal to a node's console until ~. is typed, or the node is gone.
func consoleType(ctx context.Context, a *app.App, ref, node string) error {
	in, ok1 := app.Terminal(a.Stdin)
	out, ok2 := app.Terminal(a.Stdout)
	if !ok1 || !ok2 {
		return app.Usage("--interactive needs a terminal, for input and output", "To read the console in a script: "+fmt.Sprintf("vcnctl node console %s %s", app.OneLine(ref), app.OneLine(node)))
	}
	return a.WithClient(ctx, func(c *client.Client) error {
		waited := a.Patience("the console")
		first, err := c.Terminal(ctx, ref, node)
		waited()
		if err != nil {
			return err
		}
		t := &typing{a: a, c: c, ref: ref, node: node, out: out, keys: make(chan []byte), heard: make(chan heard), done: make(chan struct{}), at: first}
		state, err := term.MakeRaw(in)
		if err != nil {
			first.Close()
			return fmt.Errorf("prepare the terminal: %w", err)
		}
		defer func() {
			io.WriteString(a.Stdout, terminalReset)
			_ = term.Restore(in, state)
			fmt.Fprintf(a.Stdout, "\nLeft the console of %s.\n", node)
		}()
		t.say("Connected to the console of " + node + ". To leave it, type ~. at the start of a line; ~? shows more.")
		ctx, stop := context.WithCancel(ctx)
		ended := make(chan struct{})
		go func() { defer close(ended); t.listen(ctx, first) }()
		defer func() { stop(); <-ended }()
		defer close(t.done)
		go t.readKeys(a.Stdin.(*os.File))
		return t.run(ctx)
	})
}

// say shows a line of vcnctl's own.
func (t *typing) say(text string) {
	fmt.Fprintf(t.a.Stdout, "\r\n[%s]\r\n", strings.ReplaceAll(text, "\n", "\r\n "))
}

// readKeys sends what is typed. Nothing can end a read of a terminal: see screen.readKeys.
func (t *typing) readKeys(in io.Reader) {
	for {
		b := make([]byte, typedAtOnce)
		n, err := in.Read(b)
		if err != nil || n == 0 {
			return
		}
		select {
		case t.keys <- b[:n]:
		case <-t.done:
			return
		}
	}
}

// listen sends what the hosts say, and opens the terminal again when it was lost.
func (t *typing) listen(ctx context.Context, at *client.Terminal) {
	tell := func(h heard) bool {
		select {
		case t.heard <- h:
			return true
		case <-ctx.Done():
			return false
		}
	}
	for {
		written, state, err := at.Next(ctx)
		if err == nil {
			if !tell(heard{written: written, state: state}) {
				break
			}
			continue
		}
		at.Close()
		var end *client.TerminalEnd
		if !errors.As(err, &end) || !end.Again {
			tell(heard{err: err})
			return
		}
		if !tell(heard{err: err}) || !pause.For(ctx, openAgainGap) {
			return
		}
		if at, err = t.c.Terminal(ctx, t.ref, t.node); err != nil {
			tell(heard{err: err})
			return
		}
		if !tell(heard{at: at}) {
			break
		}
	}
	at.Close()
}

func (t *typing) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case b := <-t.keys:
			if left := t.typed(ctx, b); left {
				return nil
			}
		case h := <-t.heard:
			var end *client.TerminalEnd
			switch {
			case errors.As(h.err, &end) && end.Again:
				t.at = nil
				t.say(app.OneLine(end.Why) + "; connecting again")
			case h.err != nil:
				return h.err
			case h.at != nil:
				t.at, t.was = h.at, nil
			case h.state != nil:
				t.news(*h.state)
			default:
				t.a.Stdout.Write(h.written)
			}
		}
	}
}

// typed passes on what somebody types, and does what he orders. It returns true if he leaves.
func (t *typing) typed(ctx context.Context, b []byte) (left bool) {
	for len(b) > 0 {
		out, order, rest := t.tilde.read(b)
		b = rest
		if order == tildeSize {
			width, height := app.ScreenSize(t.out)
			out = fmt.Appendf(out, "stty rows %d cols %d\r", height, width)
		}
		// An error is one of the connection, which listen meets too.
		if t.at != nil && len(out) > 0 {
			_ = t.at.Type(ctx, out)
		}
		switch order {
		case tildeLeave:
			return true
		case tildeHelp:
			t.say(tildeText)
		case tildeType:
			if t.at != nil {
				_ = t.at.TakeOver(ctx)
			}
		}
	}
	return false
}

// news says what has changed since the last state.
func (t *typing) news(now api.TerminalState) {
	was := t.was
	t.was = &now
	if was == nil {
		was = &api.TerminalState{People: []api.TerminalPerson{{You: true, Types: true}}}
		var clean tame.Filter
		io.WriteString(t.a.Stdout, strings.ReplaceAll(clean.Text(now.Before), "\n", "\r\n"))
	}
	typist, before := now.Typist(), was.Typist()
	switch {
	case now.Off && !was.Off:
		t.say(t.node + " is off; this goes on when it runs")
	case was.Off && !now.Off:
		t.say(t.node + " runs")
	case now.Lost:
		t.say(t.node + " takes no input; what was typed last is lost")
	case typist.You && !before.You:
		t.say("you have the keyboard")
	case typist.Name != "" && !typist.You && typist != before:
		t.say(app.OneLine(typist.Name) + " has the keyboard; ~t takes it")
	case len(now.People) > len(was.People):
		t.say(app.OneLine(now.People[len(now.People)-1].Name) + " is here, too")
	}
}

// What a key does after a ~ at the start of a line, as in ssh.
const (
	tildeLeave = '.'
	tildeType  = 't'
	tildeSize  = 's'
	tildeHelp  = '?'
)

const tildeText = `~.  leave; the node goes on
~t  take the keyboard
~s  tell the node the size of this window (types a stty command)
~~  a ~ itself`

// tilde finds the orders to vcnctl in what somebody types to a node.
type tilde struct {
	inLine  bool // the line has begun: a ~ is a ~
	pending bool // a ~ was typed that may begin an order
}

// read returns what goes to the node, up to the first order, the order or 0, and what was typed
// after it.
func (t *tilde) read(typed []byte) (out []byte, order byte, rest []byte) {
	for i, b := range typed {
		switch {
		case t.pending:
			t.pending = false
			switch b {
			case tildeLeave, tildeType, tildeSize, tildeHelp:
				return out, b, typed[i+1:]
			case '~':
			default:
				out = append(out, '~')
			}
			t.inLine = true
		case b == '~' && !t.inLine:
			t.pending = true
			continue
		default:
			t.inLine = true
		}
		if out = append(out, b); b == '\r' || b == '\n' {
			t.inLine = false
		}
	}
	return out, 0, nil
}
