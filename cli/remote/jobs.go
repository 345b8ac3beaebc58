package remote

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/cli/app"
	"vcn/internal/pause"
)

const (
	appPollEvery = 3 * time.Second
	// appFailuresMax is how many questions in a row may fail. The scheduler restarts when a worker joins.
	appFailuresMax = 5
)

// JobCommand returns vcnctl job.
func JobCommand(a *app.App) *cobra.Command {
	return app.Group("job", "List and cancel jobs, start an application as a job",
		"Works on the Slurm queue of a running cluster, and lists the last jobs of one that has ended. It needs no ssh key.",
		app.Examples("What waits, and why?", "vcnctl job list lab", "A notebook with a GPU", "vcnctl job start lab jupyter-job --gpus 1"),
		listJobsCommand(a), jobOutputCommand(a), cancelJobCommand(a), startAppCommand(a))
}

func jobOutputCommand(a *app.App) *cobra.Command {
	return onFrontend(a, &cobra.Command{
		Use: "output CLUSTER JOB", Short: "Print the end of a job's output", Long: "Prints the last 64 KiB of a job's standard output. If its errors go to another file, the end of\nthat file follows on standard error. vcnctl cp fetches the whole files.",
		Example: app.Examples("Of job 12", "vcnctl job output lab 12"), Args: app.ExactArgs(2, "a CLUSTER and a JOB"), ValidArgsFunction: a.CompleteReservation(),
	}, func(ctx context.Context, f frontendFiles, args []string) error {
		stop := a.Patience("the frontend")
		out, err := f.JobOutput(ctx, f.date.Reservation, f.account, args[0])
		stop()
		if err != nil {
			return err
		}
		return a.Print(out, func() {
			if out.SkippedBytes > 0 {
				a.Note("this is the end of %s", app.OneLine(out.Path))
			}
			fmt.Fprint(a.Stdout, app.Printable(out.Text))
			if e := out.Errors; e != nil && e.Text+e.Unread != "" {
				a.Note("%s", app.OneLine(cmp.Or(e.Unread, "its errors, in "+e.Path+":")))
				fmt.Fprint(a.Stderr, app.Printable(e.Text))
			}
		})
	})
}

func cancelJobCommand(a *app.App) *cobra.Command {
	type cancelled struct {
		ID string `json:"id"`
	}
	return onFrontend(a, &cobra.Command{
		Use: "cancel CLUSTER JOB", Short: "Cancel a job, or stop an application", Long: "Cancels a job, a task of an array, or a whole array. An admin can cancel those of all accounts.",
		Example: app.Examples("Job 12", "vcnctl job cancel lab 12"), Args: app.ExactArgs(2, "a CLUSTER and a JOB"), ValidArgsFunction: a.CompleteReservation(),
	}, func(ctx context.Context, f frontendFiles, args []string) error {
		stop := a.Patience("the frontend")
		err := f.CancelJob(ctx, f.date.Reservation, f.account, args[0])
		stop()
		if err != nil {
			return err
		}
		return a.Print(cancelled{args[0]}, func() { fmt.Fprintf(a.Stdout, "Job %s is cancelled.\n", args[0]) })
	})
}

func startAppCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "start CLUSTER APP", Short: "Start a web application as a job",
		Long:    "Submits the job of a web application, and waits until vcnctl open can open it. An account has one job for each\napplication: if that exists, it keeps its size.",
		Example: app.Examples("A notebook with a GPU", "vcnctl job start lab jupyter-job --cpus 4 --gpus 1"),
		Args:    app.ExactArgs(2, "a CLUSTER and an APP"), ValidArgsFunction: a.CompleteReservation(),
	}
	var size api.JobSize
	cmd.Flags().IntVar(&size.CPUs, "cpus", 1, "cores")
	cmd.Flags().Var((*app.QuantityValue)(&size.Memory), "memory", "memory (default: the share of its cores)")
	cmd.Flags().IntVar(&size.GPUs, "gpus", 0, "GPUs")
	return onFrontend(a, cmd, func(ctx context.Context, f frontendFiles, args []string) error {
		job, err := f.StartApp(ctx, f.date.Reservation, f.account, args[0], size)
		if err != nil {
			return err
		}
		id := app.OneLine(job.ID)
		job, err = awaitApp(ctx, a, f, args[0])
		switch {
		case ctx.Err() != nil:
			return app.Interrupted("interrupted; job "+id+" stays in the queue", "  cancel it: vcnctl job cancel "+f.date.Name+" "+id)
		case err != nil:
			return err
		case !job.Ready:
			return app.Conflict("job "+id+" has ended: "+app.OneLine(cmp.Or(job.Reason, string(job.State))), "See: vcnctl job output "+f.date.Name+" "+id)
		}
		return a.Print(job, func() {
			fmt.Fprintf(a.Stdout, "Job %s is ready on %s. Open it: vcnctl open %s %s\n", id, app.OneLine(job.Nodes), f.date.Name, args[0])
		})
	})
}

// awaitApp returns the job of an application when it is ready, or has ended.
func awaitApp(ctx context.Context, a *app.App, f frontendFiles, name string) (api.Job, error) {
	for note, failures := a.NoteChanges(), 0; ; pause.For(ctx, appPollEvery) {
		list, err := f.Jobs(ctx, f.date.Reservation, f.account)
		if err != nil && ctx.Err() == nil && failures < appFailuresMax {
			failures++
			continue
		}
		failures = 0
		job, _ := list.OfApp(f.account, name)
		if err != nil || job.Ready || !job.State.Open() {
			return job, err
		}
		note("%s", app.OneLine(fmt.Sprintf("job %s is %s: %s", job.ID, job.State, cmp.Or(job.Reason, "the application is starting"))))
	}
}
