package reservation

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/envfile"
	"vcn/cli/remote"
)

const runLong = `Reserves a cluster, sends a directory, and runs a command in it once, on the frontend.
When the command has ended and the queue is empty, the cluster ends, and the rest of
the slot costs nothing. The results come back into the directory. The flags for the
cluster and its slot are those of vcnctl reserve.

The directory is sent as it is when you type the command: what git has or would add,
as .vcnignore changes that. --list-files shows it. NAME defaults to the directory's.
A result never replaces a file that you have edited: it gets the name FILE.from-NAME.
Each input or earlier result that it replaces is kept in .vcn/results.

The command's output goes to standard output, and that of its jobs to standard error.
Members of the project see the command. Pass secrets as environment variables, with
--env or --env-file: those go only to the frontend. Env files, such as .env and each
--env-file, are never sent as files.

Once the directory is sent, the run needs this machine no more, also if its slot is
later. Ctrl-C ends only the following. --attach follows again, or fetches the results
up to 14 days after the slot. With --repeat the command runs on each date, and vcnctl
returns after the upload.

Exits with the command's status; with 1 if a job has failed or a result is missing;
with 124 if the slot ended first.`

type runFlags struct {
	reserveFlags
	remote.RunOptions
	attach, listFiles, ignoreFailedJobs bool
	env                                 []string
}

// attachFlags are the only ones that go with --attach.
var attachFlags = []string{"attach", "dir", "fetch", "detach", "wait", "no-wait", "identity", "via", "project", "env", "env-file"}

func RunCommand(a *app.App) *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use: "run [NAME] -- COMMAND...", Short: "Run a command on a new cluster, and fetch its results", Long: runLong,
		Example: app.Examples(
			"A job of this directory on eight workers", "vcnctl run render --workers 8 --for 4h --rolls slurm --fetch out -- sbatch job.sh",
			"At night, with the laptop shut", "vcnctl run render --workers 8 --start 2030-12-02T02:00 --for 4h --rolls slurm --detach -- sbatch job.sh",
			"The next morning", "vcnctl run --attach render",
			"Pipes and wildcards need a shell", "vcnctl run count --workers 0 --for 1h -- sh -c 'wc -l *.csv | sort -n >lines'",
			"A workflow that retries its jobs, with a secret of this shell", "vcnctl run flow --workers 4 --for 8h --rolls slurm --env API_KEY --ignore-failed-jobs -- ./workflow.sh",
			"What would leave this machine", "vcnctl run --list-files"),
		Args: func(cmd *cobra.Command, args []string) error {
			names, command := splitAtDash(cmd, args)
			switch {
			case len(names) <= 1:
				return nil
			case len(f.Fetch) > 0 && (len(command) > 0 || f.attach):
				return app.Usage("vcnctl run wants one NAME, and got "+app.OneLine(app.SomeOf(names)), "Give --fetch for each path, and quote wildcards, which the shell expands otherwise: --fetch '*.csv'")
			}
			return app.Usage("vcnctl run wants one NAME, and then -- before the command", "Try: vcnctl run NAME --for 1h -- "+app.OneLine(strings.Join(args[1:], " ")))
		},
		ValidArgsFunction: a.CompleteReservation(),
	}
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		names, command := splitAtDash(c, args)
		if f.wait, _ = c.Flags().GetBool("wait"); f.wait && c.Flags().Changed("detach") {
			return app.Usage("--wait and --detach exclude each other", "Give one of them")
		}
		if err := f.checkDir(); err != nil {
			return err
		}
		if err := f.readVariables(ctx, a); err != nil {
			return err
		}
		if f.attach {
			return attachRun(ctx, a, f, names, command, c.LocalFlags())
		}
		if f.listFiles && !f.dryRun {
			project, err := scanDirectory(ctx, a, f.RunOptions)
			if err != nil {
				return err
			}
			return listFiles(a, project, false)
		}
		if len(names) == 0 && f.file == "" {
			names = []string{nameOfDirectory(f.Dir)}
		}
		return inFlags(a, f.specFlags, startRun(ctx, a, f, names, command, c.Flags()))
	})
	fl := c.Flags()
	f.registerBooking(c)
	f.RunOptions.Register(c)
	_, _ = fl.MarkHidden("image"), fl.MarkHidden("user-data") // they get a refusal that says why
	fl.BoolVar(&f.attach, "attach", false, "follow the run NAME, or fetch its results; NAME may be its id")
	fl.BoolVar(&f.Detach, "no-wait", false, "the same as --detach")
	fl.BoolVar(&f.listFiles, "list-files", false, "list the files that would be sent, and book nothing")
	fl.BoolVar(&f.ignoreFailedJobs, "ignore-failed-jobs", false, "let the command's status alone decide, for a workflow that retries its jobs")
	fl.StringArrayVar(&f.env, "env", nil, "environment variable for the command, as KEY=VALUE, or as KEY for its value here; may be repeated")
	fl.StringArrayVar(&f.EnvFiles, "env-file", nil, "file of such variables, such as .env; may be repeated")
	groupFlags(c, app.CommonFlags("workers", "cpus", "memory", "for", "rolls", "dir", "fetch", "env", "detach", "dry-run"),
		app.FlagGroup{Title: "The run", Flags: []string{"attach", "list-files", "env-file", "ignore-failed-jobs", "identity", "via", "wait", "no-wait"}},
		bookingGroup)
	return c
}

func splitAtDash(cmd *cobra.Command, args []string) (names, command []string) {
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		return args[:dash], args[dash:]
	}
	return args, nil
}

// checkDir checks --dir and --fetch, and gives the paths to fetch the slashes of a node.
func (f *runFlags) checkDir() error {
	var errs []api.FieldError
	if info, err := os.Stat(f.Dir); err != nil || !info.IsDir() {
		errs = append(errs, api.FieldError{Field: "--dir", Value: f.Dir, Want: "a directory that exists"})
	}
	for i, p := range f.Fetch {
		if !filepath.IsLocal(p) {
			errs = append(errs, api.FieldError{Field: "--fetch", Value: p, Want: "a path inside --dir, such as out or 'frames/*.png'"})
		}
		f.Fetch[i] = filepath.ToSlash(filepath.Clean(p))
	}
	return app.UsageIf("invalid flag value", errs)
}

// readVariables reads --env-file and --env.
func (f *runFlags) readVariables(ctx context.Context, a *app.App) (err error) {
	var warnings []string
	f.Variables, err = app.Interruptible(ctx, func() ([]string, error) { // a file may be a pipe
		variables, notes, errs := envfile.Collect(f.EnvFiles, f.env, os.LookupEnv)
		warnings = notes
		return variables, app.UsageIf("invalid variables", errs)
	})
	if err != nil {
		return err
	}
	for _, text := range warnings {
		a.Note("warning: %s", app.OneLine(text))
	}
	return nil
}

func attachRun(ctx context.Context, a *app.App, f runFlags, names, command []string, set *pflag.FlagSet) (err error) {
	if len(names) != 1 || len(command) > 0 {
		return app.Usage("--attach wants the NAME of a run, and no command", "See the names: vcnctl list --all")
	}
	set.VisitAll(func(fl *pflag.Flag) {
		if fl.Changed && !slices.Contains(attachFlags, fl.Name) {
			err = app.Usage(fmt.Sprintf("--%s and --attach exclude each other", fl.Name), "The run is booked already")
		}
	})
	if err != nil {
		return err
	}
	return a.WithClient(ctx, func(c *client.Client) error { return remote.FollowRun(ctx, a, c, names[0], f.RunOptions) })
}

func startRun(ctx context.Context, a *app.App, f runFlags, names, command []string, set *pflag.FlagSet) error {
	spec, err := specOf(ctx, a, f.specFlags, names, set, "vcnctl run")
	if err != nil {
		return err
	}
	spec.Run = f.runOf(spec, command)
	if len(spec.Run.Command) == 0 {
		return app.Usage("vcnctl run wants a command behind --", "Try: vcnctl run --help")
	}
	if err := cmp.Or(app.UsageIf("invalid run", spec.Defaults().Validate()), f.checkWays(spec, set)); err != nil {
		return err
	}
	project, err := scanDirectory(ctx, a, f.RunOptions)
	if err != nil {
		return err
	}
	return a.WithClient(ctx, func(c *client.Client) error {
		b := &runBooking{runFlags: f, app: a, c: c, spec: spec, files: project}
		if err := b.planHomes(ctx); err != nil {
			return err
		}
		if f.dryRun {
			return b.showDryRun(ctx, set)
		}
		if err := remote.CheckSSH(a); err != nil {
			return err
		}
		id, err := b.book(ctx)
		if err != nil {
			return err
		}
		o := f.RunOptions
		o.Fetch, o.Detach, o.Identity = nil, o.Detach || spec.Several(), cmp.Or(o.Identity, privateKeyBeside(f.keys))
		return remote.FollowRun(ctx, a, c, id, o)
	})
}

// runOf returns the run of a specification, as the command line completes it.
func (f runFlags) runOf(spec api.Spec, command []string) *api.Run {
	run := *cmp.Or(spec.Run, &api.Run{})
	if len(command) > 0 {
		run.Command = command
	}
	if len(f.Fetch) > 0 {
		run.Fetch = f.Fetch
	}
	run.Variables, run.IgnoreFailedJobs = len(f.Variables) > 0, run.IgnoreFailedJobs || f.ignoreFailedJobs
	// A name is used again while the results of its last run are still kept.
	run.Upload = fmt.Sprintf("%.28s-run-%.6s", spec.Name, strings.ToLower(rand.Text()))
	run.Dir = cmp.Or(run.Dir, spec.Name)
	return &run
}

// privateKeyBeside returns the first private key that lies beside its public one, or "".
func privateKeyBeside(publicKeys []string) string {
	for _, public := range publicKeys {
		private, isPublic := strings.CutSuffix(public, ".pub")
		if _, err := os.Stat(private); isPublic && err == nil {
			return private
		}
	}
	return ""
}
