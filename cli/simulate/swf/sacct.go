package swf

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
)

// SacctCommand prints the jobs of Slurm as a trace.
const SacctCommand = "sacct -a -X -P -S 2020-01-01 -o jobid,account,submit,elapsed,timelimit,alloccpus"

// sacct reads the lines of sacct -P. They name no zone, so their times count as UTC.
type sacct struct {
	columns  []string         // in lower case
	accounts map[string]int64 // their numbers as groups
}

var sacctSpan = lazyregexp.New(`^(?:(\d{1,6})-)?(?:(\d\d):)?(\d\d):(\d\d)$`)

// sacctSeconds reads [DAYS-][HH:]MM:SS. Anything else, such as UNLIMITED, is Unknown.
func sacctSeconds(text string) (sum float64) {
	m := sacctSpan.FindStringSubmatch(text)
	if m == nil {
		return Unknown
	}
	for i, unit := range []float64{86400, 3600, 60, 1} {
		n, _ := strconv.ParseFloat(m[i+1], 64) // an absent part is 0
		sum += n * unit
	}
	return sum
}

// job returns the job of a line. step says that the line is only a step of one.
func (s *sacct) job(line int, text string) (j Job, step bool, err error) {
	cells := strings.Split(text, "|")
	if len(cells) != len(s.columns) {
		return j, false, &Error{Line: line, Want: fmt.Sprintf("%d fields as in the heading, and there are %d", len(s.columns), len(cells))}
	}
	cell := func(column string) string {
		if i := slices.Index(s.columns, column); i >= 0 {
			return cells[i]
		}
		return ""
	}
	need := func(ok bool, column, example string) {
		if !ok && err == nil {
			err = &Error{Line: line, Field: column, Value: clip(cell(column)), Want: "a column of this name with values such as " + example}
		}
	}
	if strings.Contains(cell("jobid")+cell("jobidraw"), ".") {
		return j, true, nil
	}
	for _, field := range j.values() {
		parse("-1", field)
	}
	submit, wrong := time.Parse("2006-01-02T15:04:05", cell("submit"))
	j.Number, j.Submit, j.Run, j.RequestedTime = int64(line), float64(submit.Unix()), sacctSeconds(cell("elapsed")), sacctSeconds(cell("timelimit"))
	need(wrong == nil && j.Submit >= 0, "submit", "2030-12-01T09:00:00")
	need(j.Run != Unknown, "elapsed", "1-02:00:00")
	need(parse(cmp.Or(cell("alloccpus"), cell("ncpus")), &j.Procs) == "", "alloccpus", "4")
	if j.Run == 0 {
		j.Status = StatusCanceled
	}
	account := strings.Clone(cell("account"))
	j.Group = cmp.Or(s.accounts[account], int64(len(s.accounts)+1))
	need(j.Group <= accountsMax, "account", fmt.Sprintf("physics, and at most %d different ones", accountsMax))
	s.accounts[account] = j.Group
	return j, false, err
}

const accountsMax = 100_000
