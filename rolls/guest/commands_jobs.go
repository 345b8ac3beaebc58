package guest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"vcn/rolls/guest/jobs"
	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurmqueue"
	"vcn/rolls/guestapi"
)

// schedulerTimeout is shorter than a host's patience, so that people learn what does not answer.
const schedulerTimeout = 40 * time.Second

// useTimeout is shorter than a host waits for the use of jobs, so that it gets the earlier figures if Slurm hangs.
const useTimeout = 15 * time.Second

func answerAboutJobs(n node.Node, _ []string) error {
	var request guestapi.JobsRequest
	if err := json.NewDecoder(os.Stdin).Decode(&request); err != nil {
		return fmt.Errorf("%w: want a request as JSON on standard input", node.ErrUsage)
	}
	ctx, cancel := context.WithTimeout(context.Background(), schedulerTimeout)
	defer cancel()
	fmt.Println() // the login may have printed half a line
	return json.NewEncoder(os.Stdout).Encode(jobs.Answer(ctx, n, os.Getenv("USER"), request))
}

func serveApp(_ node.Node, args []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return jobs.Serve(ctx, os.Getenv("USER"), args[1], args[2])
}

func followOpenJobs(n node.Node, _ []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	return jobs.FollowOpenJobs(ctx, n)
}

func noteJobHistory(n node.Node, _ []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), schedulerTimeout)
	defer cancel()
	return errors.Join(jobs.NoteHistory(ctx, n), jobs.NoteUse(ctx, n))
}

func printJobUse(n node.Node, args []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), useTimeout)
	defer cancel()
	use, err := jobs.UpdateUse(ctx, n, args[0] == "last-use")
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(use)
}

func printJobHistory(n node.Node, _ []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), schedulerTimeout)
	defer cancel()
	text, err := jobs.UpdateHistory(ctx, n)
	if err == nil {
		_, err = os.Stdout.WriteString(text)
	}
	return err
}

// printSlurmQueue has no timeout of its own. The host that asks has one.
func printSlurmQueue(n node.Node, _ []string) error {
	snapshot, err := slurmqueue.Read(context.Background(), n)
	if err == nil {
		_, err = os.Stdout.WriteString(snapshot.Queue().String())
	}
	return err
}
