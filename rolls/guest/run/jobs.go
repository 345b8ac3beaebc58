package run

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const hookTimeMax = 2 * time.Minute

// jobState is the first word of a line of a hook. Any other word means that the job runs, or will.
type jobState string

const (
	jobFailed       jobState = "failed"
	jobBlocked      jobState = "blocked"       // only the end of another job could let it start, or nothing
	jobHeld         jobState = "held"          // somebody must release it
	jobLacksWorkers jobState = "lacks-workers" // it needs more workers than are free
)

type job struct {
	hook     string
	state    jobState
	id, text string
}

func (j job) String() string { return fmt.Sprintf("job %.30s %.70s", j.id, j.text) }

func runHook(ctx context.Context, hook string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, hookTimeMax)
	defer cancel()
	cmd := exec.CommandContext(ctx, hook, args...)
	cmd.Stderr, cmd.WaitDelay = os.Stderr, time.Second
	out, err := cmd.Output()
	return string(out), err
}

// listJobs asks all schedulers. It fails if one does, because a part of the answer could look like an empty queue.
func listJobs(ctx context.Context, n node.Node) (open, failed []job, err error) {
	for _, name := range n.Names(guestapi.JobsHooks) {
		hook := n.Path(guestapi.JobsHooks + name)
		out, err := runHook(ctx, hook, "list")
		if err != nil {
			return nil, nil, fmt.Errorf("%s does not answer", name)
		}
		for line := range strings.Lines(out) {
			words := strings.Fields(line)
			if len(words) < 2 {
				continue
			}
			if j := (job{hook, jobState(words[0]), words[1], strings.Join(words[2:], " ")}); j.state == jobFailed {
				failed = append(failed, j)
			} else {
				open = append(open, j)
			}
		}
	}
	return open, failed, nil
}

// isStalled reports whether there are jobs, and nothing is left that could start one of them.
func isStalled(open []job, mayGrow, commandRuns bool) bool {
	return len(open) > 0 && !slices.ContainsFunc(open, func(j job) bool {
		switch j.state {
		case jobBlocked:
			return false
		case jobHeld:
			return commandRuns
		case jobLacksWorkers:
			return mayGrow
		}
		return true
	})
}

// cancelJobs takes jobs out of their queues. Those that stay are found again.
func cancelJobs(ctx context.Context, jobs []job) {
	ids := map[string][]string{}
	for _, j := range jobs {
		ids[j.hook] = append(ids[j.hook], j.id)
	}
	for hook, all := range ids {
		for some := range slices.Chunk(all, 1000) {
			_, _ = runHook(ctx, hook, append([]string{"cancel"}, some...)...)
		}
	}
}
