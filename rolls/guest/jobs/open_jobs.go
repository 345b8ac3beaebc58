package jobs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurm"
	"vcn/rolls/guestapi"
)

// Slurm has no job whose limit follows its workers, so FollowOpenJobs sets it. Its only memory is the job's AdminComment,
// which outlives restarts and is in sacct. job_submit.lua and package slurmqueue know the same comments.
const (
	ownLimitMark = "has a time limit of its own"

	// openJobsFlag exists while the queue may have open-ended jobs.
	openJobsFlag = "/var/lib/slurm/slurmctld/vcn-open-jobs"
	limitsLock   = "/var/lib/vcn/slurm-slot-end.lock" // slurm-slot and the host's comparison change limits, too

	// requeueAhead leaves two rounds before a worker stops. After them the worker gives the job back as it powers off.
	requeueAhead = 2 * time.Minute
	// timeOutAhead lets the partition's OverTimeLimit pass, so that a job times out before its worker stops.
	timeOutAhead = 4 * time.Minute
	warnAhead    = 10 * time.Minute

	whyNotProlonged = "its worker is promised to a reservation or a maintenance from then on, or the project's quota or budget has no more room"
	openColumns     = "JobID:|,JobArrayID:|,StateCompact:|,TimeLimit:|,MinTime:|,StartTime:|,BatchFlag:|,Requeue:|,NodeList:|,admin_comment:"
	idsPerCommand   = 100
)

// openJob is a job that asked for no time limit, or the waiting tasks of such an array.
type openJob struct {
	number, id   string // as in 9 and 7_2
	waits        bool
	limit, least int // in minutes; least is --time-min
	start        time.Time
	requeues     bool
	nodes        string
	comment      string
}

// limitChange is what a job is to have.
type limitChange struct {
	minutes int // 0: its limit stays
	comment string
}

// verdict is what happens to a job in one round. The zero value leaves it alone.
type verdict struct {
	limitChange
	notice  string // for its output; the comment ends with it
	requeue bool
}

// follower is one round of FollowOpenJobs.
type follower struct {
	now, slotEnd time.Time
	bounded      bool // the site has the policy extraFor
	startLimit   int  // in minutes
	ends         map[string]time.Time
	hostnames    map[string][]string // by list
}

// FollowOpenJobs lets the limit of each open-ended job follow the ends of its workers, and requeues the job before they stop.
func FollowOpenJobs(ctx context.Context, n node.Node) error {
	if n.Text("/etc/slurm/extra-for") == "" && !n.Exists(openJobsFlag) {
		return nil
	}
	lock, err := n.Lock(limitsLock, time.Minute)
	if err != nil {
		return err
	}
	defer lock.Close()
	f := newFollower(n)
	if f.slotEnd.IsZero() {
		return nil
	}
	out, err := slurm.Run(ctx, "", "squeue", "--noheader", "--all", "--states=PENDING,RUNNING,SUSPENDED,COMPLETING", "--Format="+openColumns)
	if err != nil {
		return err
	}
	if f.bounded {
		_ = n.Write(openJobsFlag, "", 0) // limits must follow also on a full disk
	} else if !strings.Contains(out, "|"+slurm.OpenPrefix) {
		return os.RemoveAll(n.Path(openJobsFlag))
	}
	return f.follow(ctx, parseOpenJobs(out))
}

func newFollower(n node.Node) *follower {
	f := &follower{now: time.Now(), slotEnd: slurm.ParseTime(strings.TrimSpace(n.Text("/etc/slurm/slot-end"))),
		ends: map[string]time.Time{}, hostnames: map[string][]string{}}
	var extraFor time.Duration
	_, _ = fmt.Sscan(n.Text("/etc/slurm/extra-for"), &extraFor) // in minutes; the file is empty without the policy
	f.bounded, f.startLimit = extraFor > 0, int(guestapi.OpenJobLimit(extraFor*time.Minute)/time.Minute)
	for line := range strings.Lines(n.Text("/etc/slurm/worker-ends")) {
		end, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		f.ends[name] = slurm.ParseTime(end)
	}
	return f
}

func parseOpenJobs(text string) (all []openJob) {
	for line := range strings.Lines(text) {
		c := strings.SplitN(strings.TrimSpace(line), "|", 10)
		if len(c) < 10 || c[2] == "CG" {
			continue
		}
		all = append(all, openJob{number: c[0], id: c[1], waits: c[2] == "PD", limit: slurm.ParseMinutes(c[3]), least: slurm.ParseMinutes(c[4]),
			start: slurm.ParseTime(c[5]), requeues: c[6] != "0" && c[7] == "1", nodes: c[8], comment: c[9]})
	}
	return all
}

// follow goes on after a failure, which is most often that of a job that has just ended. The next round tries again.
func (f *follower) follow(ctx context.Context, all []openJob) (err error) {
	changes := map[limitChange][]string{}
	var due []string
	for _, j := range all {
		if !slurm.MarksNoLimit(j.comment) {
			continue
		}
		end, failed := f.endOf(ctx, j)
		if err = errors.Join(err, failed); failed != nil {
			continue
		}
		v := f.decide(j, end)
		if v.comment != "" && v.limitChange != (limitChange{j.limit, j.comment}) {
			changes[v.limitChange] = append(changes[v.limitChange], plainIDs(j.id)...)
		}
		if v.notice != "" && !strings.HasSuffix(j.comment, v.notice) {
			_, _ = slurm.Run(ctx, "", "scontrol", "notify", j.number, "vcn: this job "+v.notice) // the comment says it too
		}
		if v.requeue {
			due = append(due, j.id)
		}
	}
	for change, all := range changes {
		for ids := range slices.Chunk(all, idsPerCommand) {
			command := []string{"scontrol", "update", "JobId=" + strings.Join(ids, ","), "AdminComment=" + change.comment}
			if change.minutes > 0 {
				command = append(command, fmt.Sprint("TimeLimit=", change.minutes))
			}
			_, failed := slurm.Run(ctx, "", command...)
			err = errors.Join(err, failed)
		}
	}
	for ids := range slices.Chunk(due, idsPerCommand) {
		_, failed := slurm.Run(ctx, "", "scontrol", "requeue", strings.Join(ids, ","))
		err = errors.Join(err, failed)
	}
	return err
}

// endOf returns the earliest end of a job's extra workers. It is zero if the job has none.
func (f *follower) endOf(ctx context.Context, j openJob) (end time.Time, err error) {
	if j.waits || len(f.ends) == 0 {
		return end, nil
	}
	names, known := f.hostnames[j.nodes]
	if !strings.ContainsAny(j.nodes, "[,") {
		names = []string{j.nodes}
	} else if !known {
		out, err := slurm.Run(ctx, "", "scontrol", "show", "hostnames", j.nodes)
		if err != nil {
			return end, err
		}
		names = strings.Fields(out)
		f.hostnames[j.nodes] = names
	}
	for _, name := range names {
		if own, extra := f.ends[name]; extra && (end.IsZero() || own.Before(end)) {
			end = own
		}
	}
	return end, nil
}

func (f *follower) decide(j openJob, end time.Time) verdict {
	var set int
	_, err := fmt.Sscanf(j.comment, slurm.OpenMark, &set)
	switch isOpen := err == nil; {
	case isOpen && set != j.limit && j.least == 0: // the scheduler itself lowers the limit of a job with --time-min
		return verdict{limitChange: limitChange{comment: ownLimitMark}}
	case !isOpen && !f.adopts(j, end):
		return verdict{}
	case !isOpen && !f.hasRestOfSlot(j):
		return verdict{limitChange: limitChange{comment: ownLimitMark}}
	case j.waits:
		wanted := max(f.startLimit, j.least+int(guestapi.OpenJobMargin/time.Minute))
		return j.withLimit(min(wanted, minutesBetween(f.now, f.slotEnd)-2), j.requeueNote()) // the partition's limit falls each minute
	}
	return f.decideRunning(j, end)
}

// adopts reports whether a job that was to run until the slot ends depends on extra workers, which no longer do.
func (f *follower) adopts(j openJob, end time.Time) bool {
	if j.waits {
		return f.bounded && minutesBetween(f.now, f.slotEnd) >= f.startLimit+2
	}
	return f.bounded && !end.IsZero()
}

// hasRestOfSlot is false if a person or a partition has given such a job less.
func (f *follower) hasRestOfSlot(j openJob) bool {
	from := j.start
	if j.waits {
		from = f.now
	}
	shortenedForDowntime := j.comment != slurm.SlotMark
	return shortenedForDowntime || j.limit == 0 || j.limit >= minutesBetween(from, f.slotEnd)-5
}

func (f *follower) decideRunning(j openJob, end time.Time) verdict {
	left, at := end.Sub(f.now), end.Local().Format("2006-01-02 15:04 MST")
	switch {
	case end.IsZero() || !end.Before(f.slotEnd):
		return j.withLimit(minutesBetween(j.start, f.slotEnd), j.requeueNote())
	case j.requeues && left > requeueAhead:
		return j.withLimit(minutesBetween(j.start, end)+1, j.requeueNote())
	case j.requeues:
		notice := requeuedPrefix + at + ": " + whyNotProlonged
		v := j.withLimit(j.limit, notice)
		v.notice, v.requeue = notice, true
		return v
	case left > warnAhead:
		return j.withLimit(minutesBetween(j.start, end.Add(-timeOutAhead)), "")
	}
	notice := "cannot be requeued, and ends before " + at + ": " + whyNotProlonged
	v := j.withLimit(minutesBetween(j.start, end.Add(-timeOutAhead)), notice)
	v.notice = notice
	return v
}

const requeuedPrefix = "was requeued before "

// requeueNote returns what the comment says of the job's last requeue.
func (j openJob) requeueNote() string {
	if i := strings.Index(j.comment, requeuedPrefix); i >= 0 {
		return j.comment[i:]
	}
	return ""
}

func (j openJob) withLimit(minutes int, note string) verdict {
	minutes = max(minutes, j.least, 1)
	comment := fmt.Sprintf(slurm.OpenMark, minutes)
	if note != "" {
		comment += "; it " + note
	}
	return verdict{limitChange: limitChange{minutes, comment}}
}

func minutesBetween(from, to time.Time) int { return int(to.Sub(from) / time.Minute) }

// plainIDs rewrites the waiting tasks of an array, as in 7_[3-9:2%4], so that scontrol takes them.
func plainIDs(id string) (ids []string) {
	array, tasks, isRange := strings.Cut(strings.TrimSuffix(id, "]"), "[")
	if !isRange {
		return []string{id}
	}
	tasks, _, _ = strings.Cut(tasks, "%")
	parts := strings.Split(tasks, ",")
	var first, last, step int
	if count, _ := fmt.Sscanf(tasks, "%d-%d:%d", &first, &last, &step); count == 3 && step > 0 {
		parts = nil
		for task := first; task <= last; task += step {
			parts = append(parts, strconv.Itoa(task))
		}
	}
	for some := range slices.Chunk(parts, idsPerCommand/2) {
		ids = append(ids, array+"["+strings.Join(some, ",")+"]")
	}
	return ids
}
