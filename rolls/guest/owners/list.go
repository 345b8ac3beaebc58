package owners

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// firstParked is above all uids of accounts.
const firstParked = 1_000_000_000

// line is one account of a volume's list.
type line struct {
	name        string
	parked, now int
	moving      bool // some of its files may be parked
	want        int  // see list.aim
}

type list []*line

func parseList(text string) (list, error) {
	var lines list
	for row := range strings.Lines(text) {
		words := strings.Fields(row)
		if len(words) == 0 {
			continue
		}
		l, ok := parseLine(words)
		if !ok {
			return nil, fmt.Errorf("%s: %q: want a name and two numbers", listFile, strings.TrimSpace(row))
		}
		lines = append(lines, l)
	}
	return lines, nil
}

func parseLine(words []string) (*line, bool) {
	if len(words) < 3 {
		return nil, false
	}
	parked, parkedErr := strconv.Atoi(words[1])
	now, nowErr := strconv.Atoi(words[2])
	return &line{name: words[0], parked: parked, now: now, moving: len(words) > 3}, parkedErr == nil && nowErr == nil
}

func (lines list) String() string {
	var text strings.Builder
	for _, l := range lines {
		fmt.Fprintf(&text, "%s %d %d", l.name, l.parked, l.now)
		if l.moving {
			text.WriteString(" moving")
		}
		text.WriteByte('\n')
	}
	return text.String()
}

// aim sets the uid that each line shall have. An account that the cluster knows nothing of keeps its own, unless another needs it.
func (lines list) aim(c cluster) {
	needed := map[int]bool{}
	for _, l := range lines {
		if uid, known := c.uids[l.name]; known {
			needed[uid] = true
		}
	}
	for _, l := range lines {
		uid, known := c.uids[l.name]
		switch {
		case known:
			l.want = uid
		case needed[l.now] || c.present[l.now] != "":
			l.want = l.parked
		default:
			l.want = l.now
		}
	}
}

// needConversion reports whether files have to change their owners. The parked files of absent accounts can wait.
func (lines list) needConversion(c cluster) bool {
	return slices.ContainsFunc(lines, func(l *line) bool {
		canWait := l.now == l.parked && c.present[l.want] == ""
		return l.moving || l.now != l.want && !canWait
	})
}

// withAccountsOf returns the list with one line for each uid, and for each account of the cluster. The names of one
// person share the line of the first.
func (lines list) withAccountsOf(c cluster) (out list) {
	listed, parked := map[int]bool{}, firstParked
	for _, l := range lines {
		if !listed[l.now] {
			listed[l.now], out = true, append(out, l)
		}
		parked = max(parked, l.parked+1)
	}
	for _, a := range c.accounts {
		if !listed[a.UID] {
			out = append(out, &line{name: a.Name, parked: parked, now: a.UID})
			parked++
		}
	}
	return out
}
