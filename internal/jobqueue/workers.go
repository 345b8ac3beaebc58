package jobqueue

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"vcn/internal/hostlist"
	"vcn/internal/plaintext"
)

const (
	// UntilStep is the finest step to which the ends of jobs are rounded up.
	UntilStep = 10 * time.Minute
	// groupsMax bounds the different ends of jobs, and the different reasons, in the text of Workers.
	groupsMax      = 16
	reasonBytesMax = 120
	noticeBytesMax = 400
	unixMax        = 1 << 33
)

// A Cause is a way in which a worker takes no jobs.
type Cause string

// The causes, as they are written.
const (
	Drained Cause = "drained" // it works, and is given no jobs
	Down    Cause = "down"    // the scheduler has given it up, or does not hear from it
	// Leftover is a drain with vcn's own reason.
	Leftover Cause = "leftover"
)

// Closure says why a worker takes no jobs.
type Closure struct {
	Cause  Cause
	Reason string
}

// Text describes the closure to people.
func (c Closure) Text() string {
	text := "drained in its scheduler"
	if c.Cause == Down {
		text = "down in its scheduler"
	}
	if c.Reason == "" {
		return text
	}
	return text + " (" + c.Reason + ")"
}

// Workers is what a scheduler says of its workers. An idle cluster in good order has the zero value.
type Workers struct {
	Until  map[string]time.Time // the latest time limit of each worker's running jobs
	Closed map[string]Closure
	Silent bool   // the scheduler does not answer
	Notice string // what the owner should know of its settings
}

// ParseWorkers reads these lines, and takes the latest of several times:
//
//	until UNIX-TIME NAMES
//	drained|down|leftover NAMES REASON
//	silent
//	notice TEXT
func ParseWorkers(text string) Workers {
	var w Workers
	budget := 8 * namesMax // names in all lines together, since jobs share workers
	expand := func(list string) []string {
		names, _ := hostlist.Expand(list, min(budget, namesMax)) // a list that is not understood names nobody
		budget -= len(names)
		return names
	}
	for line := range strings.Lines(text) {
		if len(line) > lineBytesMax {
			continue
		}
		switch f := strings.Fields(line); {
		case len(f) == 1 && f[0] == "silent":
			w.Silent = true
		case len(f) > 1 && f[0] == "notice":
			w.Notice = printable(strings.Join(f[1:], " "), noticeBytesMax)
		case len(f) == 3 && f[0] == "until":
			if unix, err := strconv.ParseUint(f[1], 10, 64); err == nil {
				w.prolong(expand(f[2]), time.Unix(int64(min(unix, unixMax)), 0).UTC())
			}
		case len(f) >= 2 && slices.Contains([]Cause{Drained, Down, Leftover}, Cause(f[0])):
			w.close(expand(f[1]), Closure{Cause(f[0]), printable(strings.Join(f[2:], " "), reasonBytesMax)})
		}
	}
	return w
}

func (w *Workers) prolong(names []string, until time.Time) {
	for _, name := range names {
		if w.Until == nil {
			w.Until = map[string]time.Time{}
		}
		if until.After(w.Until[name]) {
			w.Until[name] = until
		}
	}
}

func (w *Workers) close(names []string, c Closure) {
	for _, name := range names {
		if w.Closed == nil {
			w.Closed = map[string]Closure{}
		}
		w.Closed[name] = c
	}
}

func printable(reason string, bytesMax int) string {
	reason = strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) || r == unicode.ReplacementChar {
			return -1
		}
		return r
	}, reason)
	return strings.TrimSpace(plaintext.Clip(reason, bytesMax, ""))
}

// String returns the text that ParseWorkers reads. It is short, and changes seldom: times are rounded up, the more
// the more of them there are, and only the first reasons are kept.
func (w Workers) String() string {
	var b strings.Builder
	if w.Silent {
		b.WriteString("silent\n")
	}
	if w.Notice != "" {
		fmt.Fprintln(&b, "notice", w.Notice)
	}
	ends := w.byEnd(UntilStep)
	for step := 2 * UntilStep; len(ends) > groupsMax; step *= 2 {
		ends = w.byEnd(step)
	}
	for _, unix := range slices.Sorted(maps.Keys(ends)) {
		fmt.Fprintln(&b, "until", unix, hostlist.Fold(ends[unix]))
	}
	var order []Closure
	closed := map[Closure][]string{}
	for _, name := range slices.Sorted(maps.Keys(w.Closed)) {
		c := w.Closed[name]
		if closed[c] == nil && len(order) >= groupsMax {
			c.Reason = ""
		}
		if closed[c] == nil {
			order = append(order, c)
		}
		closed[c] = append(closed[c], name)
	}
	for _, c := range order {
		b.WriteString(strings.TrimSpace(fmt.Sprintln(c.Cause, hostlist.Fold(closed[c]), c.Reason)) + "\n")
	}
	return b.String()
}

// byEnd returns the busy workers by their Until in Unix time, rounded up to a step.
func (w Workers) byEnd(step time.Duration) map[int64][]string {
	ends, seconds := map[int64][]string{}, int64(step/time.Second)
	for _, name := range slices.Sorted(maps.Keys(w.Until)) {
		unix := (w.Until[name].Unix() + seconds - 1) / seconds * seconds
		ends[unix] = append(ends[unix], name)
	}
	return ends
}
