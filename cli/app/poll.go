package app

import (
	"context"
	"fmt"
	"iter"
	"time"

	"vcn/internal/pause"
)

// PollWait is how long the server is asked to hold an answer.
const PollWait = 30 * time.Second

// Poll yields the rounds of a wait for something that has no long poll: one at once, and one after each
// pause. It yields false in the first round and true in the others. It stops only when ctx ends.
func Poll(ctx context.Context, every time.Duration) iter.Seq[bool] {
	return func(yield func(again bool) bool) {
		for again := false; yield(again) && pause.For(ctx, every); {
			again = true
		}
	}
}

// NoteChanges returns a Note for the rounds of a wait. It leaves out a text that it has just said.
func (a *App) NoteChanges() func(format string, args ...any) {
	said := ""
	return func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); text != said {
			said = text
			a.Note("%s", Printable(text))
		}
	}
}
