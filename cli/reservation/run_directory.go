package reservation

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/remote"
	"vcn/cli/runcheck"
	"vcn/cli/treecopy"
)

// defaultNameMax leaves room in a name for the date of a series.
const defaultNameMax = 24

// nameOfDirectory returns a name for the run of a directory.
func nameOfDirectory(dir string) string {
	dir, _ = filepath.Abs(dir)
	words := strings.FieldsFunc(strings.ToLower(filepath.Base(dir)), func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789", r)
	})
	name := strings.TrimLeft(strings.Join(words, "-"), "0123456789-")
	return cmp.Or(strings.TrimRight(name[:min(len(name), defaultNameMax)], "-"), "run")
}

func unreadableDirectory(ctx context.Context, err error) error {
	return cmp.Or(context.Cause(ctx), app.Usage("cannot read the directory: "+app.OneLine(err.Error()), "Nothing was booked. Name what shall not be sent in .vcnignore"))
}

// scanDirectory lists the files of a run, and notes what its user may not expect.
func scanDirectory(ctx context.Context, a *app.App, o remote.RunOptions) (*treecopy.Project, error) {
	done := a.Patience("the list of files")
	project, err := treecopy.ScanProject(ctx, o.Dir, o.EnvFiles)
	done()
	if err != nil {
		return nil, unreadableDirectory(ctx, err)
	}
	for _, text := range project.GitNotes {
		a.Note("%s", app.OneLine(text))
	}
	note := func(text string, names []string) {
		if len(names) > 0 {
			a.Note("%s: %s", text, app.OneLine(app.SomeOf(names)))
		}
	}
	note("not sent", project.Ignored)
	remote.NoteEnvFiles(a, project.EnvFiles)
	note("lines that match nothing", project.IdleRules)
	note("results of earlier runs are sent too, unless .vcnignore names them", project.EarlierResults())
	note("warning: links whose targets are not sent will not work", project.DeadLinks)
	return project, nil
}

// listFiles prints the files that would be sent. After a dry run, standard output is that of the plan.
func listFiles(a *app.App, project *treecopy.Project, withPlan bool) error {
	list := struct {
		Items []string `json:"items"`
	}{append([]string{}, project.Names()...)}
	to := a.Stdout
	if withPlan && a.Flags.Output != app.OutputTable {
		to = a.Stderr
	}
	printNames := func() {
		for _, name := range list.Items {
			fmt.Fprintln(to, app.OneLine(name))
		}
	}
	if withPlan {
		printNames()
		return nil
	}
	return a.Print(list, printNames)
}

// warnOfFaults says why the run will not work. plan is zero if the hosts have made none.
func (b *runBooking) warnOfFaults(plan api.Plan) {
	dir, _ := filepath.Abs(b.Dir)
	run := runcheck.Run{Spec: b.spec.WithSizes(plan.Sizes), Nodes: plan.Nodes, Rolls: plan.Rolls, Dir: dir, Files: os.DirFS(dir), IsSent: b.files.Has,
		EnvFiles: b.files.EnvFiles, KeptHomes: b.spec.HomeVolume() != "", IgnoresFailedJobs: b.spec.Run.IgnoreFailedJobs}
	run.Spec.OS = cmp.Or(plan.OS, b.spec.OS)
	if window, err := b.spec.ResolveWindow(b.app.Now()); err == nil {
		run.Length = window.Length
	}
	for _, variable := range b.Variables {
		name, _, _ := strings.Cut(variable, "=")
		run.Variables = append(run.Variables, name)
	}
	for _, warning := range runcheck.Warnings(run) {
		b.app.NoteOnce("warning: " + warning)
	}
}
