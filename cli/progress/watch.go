package progress

import (
	"context"
	"fmt"
	"io"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/internal/pause"
)

// Settled: there is nothing to wait for.
func Settled(r api.Reservation) bool {
	switch r.State {
	case api.StateReady, api.StateActive, api.StateParked, api.StateEnded, api.StateFailed, api.StateCancelled:
		return true
	}
	return false
}

// Outcome is the error of a reservation that failed, and, if it was to be used,
// of one that cannot be used.
func Outcome(r api.Reservation, toUse bool) error {
	if r.State != api.StateFailed && !(toUse && app.IsOver(r.State)) {
		return nil
	}
	detail := fmt.Sprintf("%s is %s and cannot be used", r.Name, r.State)
	if r.State == api.StateFailed {
		detail = r.Name + " failed"
	}
	return &api.Problem{Status: 500, Code: api.CodeInternal, Detail: detail + app.Dash(r.Message),
		Next: fmt.Sprintf("See what happened: vcnctl events %s", r.ID)}
}

// update is one answer of the long poll.
type update struct {
	r   api.Reservation
	err error
}

// Watch shows a reservation until it is as done wants, and returns what it is last,
// which it also does when ctx ends or an error ends it, and the state that was
// seen first.
func Watch(ctx context.Context, a *app.App, c *client.Client, ref string, out io.Writer, done func(api.Reservation) bool) (last api.Reservation, first api.State, err error) {
	return watchIn(ctx, a, c, ref, NewView(a, out), done)
}

// watchIn is Watch with the caller's view.
func watchIn(ctx context.Context, a *app.App, c *client.Client, ref string, view View, done func(api.Reservation) bool) (last api.Reservation, first api.State, err error) {
	polling, stop := context.WithCancel(ctx)
	updates := make(chan update)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		pollReservation(polling, c, ref, updates, done)
	}()
	defer func() { stop(); <-ended }()

	beat := time.NewTicker(view.every())
	defer beat.Stop()
	for {
		select {
		case <-ctx.Done():
			view.close(last, a.Now())
			return last, first, context.Cause(ctx)
		case <-beat.C:
			view.tick(last, a.Now())
		case u := <-updates:
			if u.err != nil {
				view.close(last, a.Now())
				return last, first, u.err
			}
			last = u.r
			if first == "" {
				first = last.State
			}
			view.update(last, a.Now())
			beat.Reset(view.every())
			if done(last) {
				view.close(last, a.Now())
				return last, first, nil
			}
		}
	}
}

// pollReservation sends each change until ctx ends or a host says no. It rides
// out a time in which no host answers, of pollPatience.
func pollReservation(ctx context.Context, c *client.Client, ref string, updates chan<- update, done func(api.Reservation) bool) {
	var index uint64
	var failing time.Time
	for first := true; ; first = false {
		wait := app.PollWait
		if first {
			wait = 0
		}
		r, next, err := c.Reservation(ctx, ref, index, wait)
		if ctx.Err() != nil {
			return
		}
		if err != nil && !first && app.IsUnavailable(err) {
			if failing.IsZero() {
				failing = time.Now()
			}
			if time.Since(failing) < pollPatience {
				continue
			}
		}
		changed := first || err != nil || next == 0 || next != index
		if err == nil {
			failing, index, ref = time.Time{}, next, r.ID
		}
		if !changed {
			// Held for nothing, or a server that does not hold: do not spin.
			if !pause.For(ctx, 200*time.Millisecond) {
				return
			}
			continue
		}
		select {
		case updates <- update{r, err}:
		case <-ctx.Done():
			return
		}
		if err != nil || done(r) {
			return
		}
		rest := time.Duration(len(r.Nodes)) * pollRestPerNode
		if next == 0 { // a server without indexes
			rest += time.Second
		}
		if !pause.For(ctx, rest) {
			return
		}
	}
}

// pollRestPerNode slows the following of large clusters. Each node makes changes, and each answer has all nodes.
const pollRestPerNode = 2 * time.Millisecond

// pollPatience bounds how long following goes on while no host answers.
const pollPatience = 2 * time.Minute

// View shows a reservation's progress.
type View interface {
	every() time.Duration // between ticks
	update(r api.Reservation, now time.Time)
	tick(r api.Reservation, now time.Time)
	close(r api.Reservation, now time.Time)
}

// PartView passes each reservation through shown before it shows it, for example to
// leave out nodes.
type PartView struct {
	View
	Shown func(api.Reservation) api.Reservation
}

func (v PartView) update(r api.Reservation, now time.Time) { v.View.update(v.Shown(r), now) }
func (v PartView) tick(r api.Reservation, now time.Time)   { v.View.tick(v.Shown(r), now) }
func (v PartView) close(r api.Reservation, now time.Time)  { v.View.close(v.Shown(r), now) }

func NewView(a *app.App, out io.Writer) View {
	if a.Flags.Output != app.OutputTable {
		if out == a.Stdout {
			return &documentView{a}
		}
		return &plainView{a: a, out: out}
	}
	if fd, ok := app.Terminal(out); ok {
		return &liveView{a: a, out: out, fd: fd}
	}
	return &plainView{a: a, out: out}
}

// documentView writes one document per change.
type documentView struct{ a *app.App }

func (v *documentView) every() time.Duration                  { return time.Hour }
func (v *documentView) tick(api.Reservation, time.Time)       {}
func (v *documentView) close(api.Reservation, time.Time)      {}
func (v *documentView) update(r api.Reservation, _ time.Time) { v.a.PrintNext(r) }

// WaitUntil follows a reservation until it is what done wants; that is called
// what in messages. Ctrl-C and waitMax, if it is not 0, end the waiting, and
// nothing else.
func WaitUntil(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, waitMax time.Duration, done func(api.Reservation) bool, what string) (api.Reservation, error) {
	return WaitIn(ctx, a, c, r, waitMax, NewView(a, a.Stderr), done, what)
}

// WaitIn is WaitUntil with the caller's view.
func WaitIn(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, waitMax time.Duration, view View, done func(api.Reservation) bool, what string) (api.Reservation, error) {
	waiting, cancel := ctx, context.CancelFunc(func() {})
	if waitMax > 0 {
		waiting, cancel = context.WithTimeout(ctx, waitMax)
	}
	defer cancel()
	last, _, err := watchIn(waiting, a, c, r.ID, view, done)
	if last.ID == "" { // not seen even once
		last = r
	}
	switch {
	case waiting.Err() != nil && last.State == api.StateEnding:
		return last, stillEnding(ctx, last, waitMax)
	case ctx.Err() != nil:
		return last, app.Interrupted(fmt.Sprintf("interrupted; the reservation %s goes on", last.Name), goesOn(last.Name))
	case waiting.Err() != nil:
		return last, &api.Problem{Status: 504, Code: api.CodeInternal,
			Detail: fmt.Sprintf("%s is not %s after %s; it is %s, and the reservation goes on", last.Name, what, wording.Elapsed(waitMax), last.State), Next: goesOn(last.Name)}
	}
	return last, err
}

// stillEnding is the error of a wait that was interrupted, or took too long, while a reservation ends.
func stillEnding(ctx context.Context, r api.Reservation, waitMax time.Duration) error {
	next := "Watch it: vcnctl watch " + r.Name
	if ctx.Err() != nil {
		return app.Interrupted(fmt.Sprintf("interrupted; %s is still ending", r.Name), next)
	}
	return &api.Problem{Status: 504, Code: api.CodeInternal, Detail: fmt.Sprintf("%s is still ending after %s", r.Name, wording.Elapsed(waitMax)), Next: next}
}

func goesOn(name string) string {
	return fmt.Sprintf("  watch it:   vcnctl watch %s\n  release it: vcnctl release %s", name, name)
}
