package app

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"
)

// HasTerminal tells whether somebody can be asked: a script goes on without a question.
func (a *App) HasTerminal() bool {
	_, reads := Terminal(a.Stdin)
	_, sees := Terminal(a.Stderr)
	return reads && sees
}

// Confirm asks at the terminal. Only the answers y and yes let the command go on; all
// others end it with declined.
func (a *App) Confirm(ctx context.Context, question, declined string) error {
	fmt.Fprintf(a.Stderr, "%s\n[y/N] ", Printable(question))
	line, _ := Interruptible(ctx, func() (string, error) { return bufio.NewReader(a.Stdin).ReadString('\n') })
	if ctx.Err() != nil {
		fmt.Fprintln(a.Stderr)
		return context.Cause(ctx)
	}
	if text := strings.ToLower(strings.TrimSpace(line)); text == "y" || text == "yes" {
		return nil
	}
	return Interrupted(declined, "Nothing has changed.")
}

// Terminal returns w's file descriptor if it is a terminal.
func Terminal(w any) (fd int, ok bool) {
	f, isFile := w.(*os.File)
	if !isFile || !term.IsTerminal(int(f.Fd())) {
		return 0, false
	}
	return int(f.Fd()), true
}

// ScreenSize returns the size of a terminal, or that of a usual one if it does not say.
func ScreenSize(fd int) (width, height int) {
	width, height, err := term.GetSize(fd)
	if err != nil || width < 20 || height < 5 {
		return 80, 24
	}
	return width, height
}

// Interruptible returns what read returns, or returns at once when the context ends. Reading a
// terminal or a pipe cannot be interrupted: it ends with the process.
func Interruptible[T any](ctx context.Context, read func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := read()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		return *new(T), context.Cause(ctx)
	}
}
