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
	columns    []string         // in lower case
	accounts   map[string]int64 // their numbers as groups
	hasJobs    bool             // a job has been read
	unreadable Unreadable
}

// Unreadable describes the lines of sacct that were left out because they could not be read.
type Unreadable struct {
	Count int
	First *Error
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

// textColumns are the columns of sacct in which users choose the text. sacct does not quote a | there.
var textColumns = []string{"jobname", "comment", "admincomment", "systemcomment", "constraints", "extra", "workdir", "submitline", "wckey"}

// sacctLine is what a line says.
type sacctLine struct {
	job     Job // without its group
	account string
	isStep  bool
}

// job returns the job of a line. ok is false for the step of a job, and for a line that cannot be read, which it counts.
func (s *sacct) job(number int, text string) (j Job, ok bool) {
	l, err := s.readLine(number, strings.Split(text, "|"))
	if err == nil && !l.isStep {
		l.job.Group, err = s.group(number, l.account)
	}
	if err != nil {
		s.skip(err)
		return Job{}, false
	}
	s.hasJobs = s.hasJobs || !l.isStep
	return l.job, !l.isStep
}

// skip counts a line that cannot be read.
func (s *sacct) skip(why *Error) {
	s.unreadable.Count++
	s.unreadable.First = cmp.Or(s.unreadable.First, why)
}

// readLine reads the cells of a line. If there are too many, it takes the surplus for parts of one of textColumns. It
// fails if the choice of that column changes the job.
func (s *sacct) readLine(number int, cells []string) (sacctLine, *Error) {
	surplus := len(cells) - len(s.columns)
	if surplus == 0 {
		return s.readCells(number, cells)
	}
	var readings []sacctLine
	for i, column := range s.columns {
		if surplus > 0 && slices.Contains(textColumns, column) {
			if l, err := s.readCells(number, slices.Concat(cells[:i], cells[i+surplus:])); err == nil {
				readings = append(readings, l)
			}
		}
	}
	if readings = slices.Compact(readings); len(readings) != 1 {
		return sacctLine{}, &Error{Line: number, Want: fmt.Sprintf("%d fields as in the heading, and there are %d", len(s.columns), len(cells))}
	}
	return readings[0], nil
}

// readCells reads a line that has one cell for each column.
func (s *sacct) readCells(number int, cells []string) (l sacctLine, err *Error) {
	cell := func(column string) string {
		if i := slices.Index(s.columns, column); i >= 0 {
			return cells[i]
		}
		return ""
	}
	need := func(ok bool, column, example string) {
		if !ok && err == nil {
			err = &Error{Line: number, Field: column, Value: clip(cell(column)), Want: "a column of this name with values such as " + example}
		}
	}
	if strings.Contains(cell("jobid")+cell("jobidraw"), ".") {
		return sacctLine{isStep: true}, nil
	}
	j := &l.job
	for _, field := range j.values() {
		parse("-1", field)
	}
	submit, wrong := time.Parse("2006-01-02T15:04:05", cell("submit"))
	j.Number, j.Submit, j.Run, j.RequestedTime = int64(number), float64(submit.Unix()), sacctSeconds(cell("elapsed")), sacctSeconds(cell("timelimit"))
	need(wrong == nil && j.Submit >= 0, "submit", "2030-12-01T09:00:00")
	need(j.Run != Unknown, "elapsed", "1-02:00:00")
	need(parse(cmp.Or(cell("alloccpus"), cell("ncpus")), &j.Procs) == "", "alloccpus", "4")
	if j.Run == 0 {
		j.Status = StatusCanceled
	}
	l.account = cell("account")
	return l, err
}

const accountsMax = 100_000

// group returns the number of an account.
func (s *sacct) group(number int, account string) (int64, *Error) {
	if s.accounts[account] == 0 {
		if len(s.accounts) == accountsMax {
			return 0, &Error{Line: number, Field: "account", Value: clip(account), Want: fmt.Sprintf("at most %d different accounts", accountsMax)}
		}
		s.accounts[strings.Clone(account)] = int64(len(s.accounts) + 1)
	}
	return s.accounts[account], nil
}
