package software

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/rolldir"
)

func RollCommand(a *app.App) *cobra.Command {
	return app.Group("roll", "Look at the rolls, and add others", `Looks at the rolls: bundles of software that clusters are made of. Operators add rolls for
everybody, and projects for themselves. docs/reference/rolls.md says how to write one.`,
		app.Examples("List the rolls", "vcnctl roll list", "Add a roll of your own", "vcnctl roll check ./render && vcnctl roll add ./render",
			"Reserve a cluster with it", "vcnctl reserve mine --workers 4 --for 8h --rolls slurm,render"),
		app.ListOf(a, "List the rolls", `Lists the rolls that a specification may name, with who added them. The others come with vcn.
FRONTEND and WORKER say what a roll adds to the image and to the first boot of such a node, beside
the rolls that it requires. The seconds of the built-in rolls were measured on an emulated
processor. An added roll has only the size of its packages, if the host that answers has
lists of packages.`, "vcnctl roll list",
			func(ctx context.Context, c *client.Client) ([]api.Roll, error) { return c.ListRolls(ctx) },
			[]string{"NAME", "VERSION", "SYSTEMS", "FRONTEND", "WORKER", "APPLIANCES", "REQUIRES", "ADDED", "DESCRIPTION"},
			func(r api.Roll) []string {
				return []string{r.Name, r.Version, strings.Join(r.Systems, ","), rollAdds(r, "frontend"), rollAdds(r, "worker"),
					strings.Join(r.Appliances, ","), strings.Join(r.Requires, ","), rollAdded(a, r), r.Description}
			}),
		rollShowCommand(a), rollCheckCommand(a), rollAddCommand(a), rollRemoveCommand(a))
}

// rollAdds returns the cost of a roll on a node of an appliance, such as +350MiB +2s; empty if the host
// does not know it.
func rollAdds(r api.Roll, appliance string) string {
	i := slices.IndexFunc(r.Adds, func(s api.RollSize) bool { return s.Appliance == appliance })
	if i < 0 {
		return ""
	}
	if boot := r.Adds[i].BootSeconds; boot != nil {
		return fmt.Sprintf("+%s +%ds", r.Adds[i].Size.Short(), *boot)
	}
	return "+" + r.Adds[i].Size.Short()
}

// rollAdded returns when a roll was added, and by whom; empty if it comes with vcn.
func rollAdded(a *app.App, r api.Roll) string {
	if r.Added == nil {
		return ""
	}
	return strings.TrimSpace(a.ClockTime(*r.Added) + " " + r.AddedBy)
}

func completeRoll(a *app.App) cobra.CompletionFunc {
	return app.Complete(a, (*client.Client).ListRolls, func(r api.Roll) string { return r.Name + "@" + r.Version })
}

func rollShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME[@VERSION]", Short: "Show what a roll brings",
		Long:    "Shows a roll, and the packages, files, services and scripts that it brings to each kind of node.\nWithout a version it shows the highest one.",
		Example: app.Examples("The newest", "vcnctl roll show slurm", "A version", "vcnctl roll show slurm@1.1"),
		Args:    app.ExactArgs(1, "the NAME of a roll, or NAME@VERSION"), ValidArgsFunction: completeRoll(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			ask := func(c *client.Client) (api.Roll, error) { return c.Roll(ctx, args[0]) }
			return app.Show(ctx, a, "the roll", ask, func(r api.Roll) { showRoll(a, r) })
		}),
	}
}

func showRoll(a *app.App, r api.Roll) {
	a.Pairs("Name", r.Name, "Version", r.Version, "Description", r.Description, "Systems", strings.Join(r.Systems, ", "),
		"Requires", strings.Join(r.Requires, ", "), "Conflicts", strings.Join(r.Conflicts, ", "), "Digest", r.Digest, "Added", rollAdded(a, r),
		"On the frontend", rollAdds(r, "frontend"), "On a worker", rollAdds(r, "worker"))
	for _, s := range r.Sources {
		a.Pairs("Source on "+app.Printable(s.OS), s.Line)
	}
	for _, web := range r.Apps {
		fmt.Fprintf(a.Stdout, "\nWeb application %s:\n", app.Printable(web.Name))
		at := cmp.Or(web.Socket, fmt.Sprint("port ", web.Port))
		if web.Job {
			at = "a worker, in a job"
		}
		for _, row := range [][2]string{{"title", web.Title}, {"who", app.WhoOpens(web.App)}, {"at", at}, {"path", web.Path}, {"login", web.Login}, {"start", web.Start}} {
			if row[1] != "" {
				fmt.Fprintf(a.Stdout, "  %-9s %s\n", row[0], app.Printable(row[1]))
			}
		}
	}
	for _, p := range r.Brings {
		where := "On nodes of appliance " + p.Appliance
		if p.Appliance == "*" {
			where = "On every node"
		}
		fmt.Fprintf(a.Stdout, "\n%s:\n", app.Printable(where))
		for _, list := range []struct {
			name  string
			items []string
		}{{"packages", p.Packages}, {api.OSDebian12, p.PackagesOn[api.OSDebian12]}, {api.OSDebian13, p.PackagesOn[api.OSDebian13]}, {"kernel", strings.Fields(p.Kernel)}, {"services", p.Services}, {"masked", p.Masked}, {"files", p.Files},
			{"scripts", p.Scripts}, {"firstRun", p.FirstRun}, {"ready", p.Ready}, {"reload", p.Reload}, {"keep", p.Keep}} {
			if len(list.items) > 0 {
				fmt.Fprintf(a.Stdout, "  %-9s %s\n", list.name, app.Printable(strings.Join(list.items, "\n"+strings.Repeat(" ", 12))))
			}
		}
	}
}

func rollCheckCommand(a *app.App) *cobra.Command {
	var offline bool
	c := &cobra.Command{
		Use: "check DIR", Short: "Check a roll of one's own",
		Long: `Reads the directory of a roll and says what is wrong: the file, the line, the field, its
value and what would be right. It also tries the roll together with those that come with
vcn: whether they write the same files, and whether each template fits a node.

A host checks the names of its packages, for each system that the roll claims. Without a
host the command says so, and succeeds. To try its scripts, add it and run vcnctl image build.`,
		Example: app.Examples("The roll in ./render", "vcnctl roll check ./render", "Without asking a host", "vcnctl roll check ./render --offline"),
		Args:    app.ExactArgs(1, "the DIR of a roll"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			r, err := rolldir.Read(args[0])
			if err == nil && !offline {
				err = checkPackages(ctx, a, &r)
			}
			if err != nil {
				return err
			}
			rollNotes(a, r)
			return a.Print(r, func() {
				fmt.Fprintf(a.Stdout, "Roll %s@%s is right.\n", r.Name, r.Version)
				if r.Untried != "" {
					fmt.Fprintf(a.Stdout, "It was not tried with other rolls: %s.\n", r.Untried)
				}
			})
		}),
	}
	c.Flags().BoolVar(&offline, "offline", false, "ask no host, and leave the packages unchecked")
	return c
}

func rollNotes(a *app.App, r rolldir.Roll) {
	for _, note := range r.Notes {
		a.Note("%s", app.Printable(note))
	}
}

func rollAddCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "add DIR", Short: "Add a roll of one's own",
		Long: `Checks the roll in a directory, and adds it to the installation. From then on every
specification may name it. A version never changes: to add another content, raise the
version in roll.yaml. Clusters keep the version that they were made with. A roll added with
an operator's token is for everybody. With a project's token it is for that project, and its
name begins with that of the project; a virtual machine applies it to the images.`,
		Example: app.Examples("The roll in ./render", "vcnctl roll add ./render"),
		Args:    app.ExactArgs(1, "the DIR of a roll"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			dir, err := rolldir.Read(args[0])
			if err != nil {
				return err
			}
			r, err := app.Ask(ctx, a, "the roll", func(c *client.Client) (api.Roll, error) { return c.AddRoll(ctx, dir.Archive) })
			if err != nil {
				return err
			}
			addNotes(&dir, r.Notes)
			rollNotes(a, dir)
			return a.Print(r, func() {
				fmt.Fprintf(a.Stdout, "Roll %s@%s is there.\nTry it: vcnctl image build --rolls %[1]s\nUse it: vcnctl reserve NAME --rolls %[1]s\n", r.Name, r.Version)
			})
		}),
	}
}

func rollRemoveCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME@VERSION", Short: "Remove an added roll",
		Long: `Removes a version of an added roll. One that a reservation has which is
not over stays, and one that another added roll requires.`,
		Example: app.Examples("An old version", "vcnctl roll remove render@1.1"),
		Args:    app.ExactArgs(1, "NAME@VERSION of a roll"), ValidArgsFunction: completeRoll(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			_, err := app.Ask(ctx, a, "the roll", func(c *client.Client) (struct{}, error) { return struct{}{}, c.RemoveRoll(ctx, args[0]) })
			if err != nil {
				return err
			}
			return a.Print(map[string]string{"removed": args[0]}, func() { fmt.Fprintf(a.Stdout, "Removed roll %s.\n", args[0]) })
		}),
	}
}

// rollCheckMax bounds the wait for hosts in roll check, which works without them.
const rollCheckMax = 30 * time.Second

// checkPackages has a host check the packages of a roll, and adds what it says to the roll's notes.
// Only a fault of the roll is an error.
func checkPackages(ctx context.Context, a *app.App, r *rolldir.Roll) error {
	limited, cancel := context.WithTimeout(ctx, rollCheckMax)
	defer cancel()
	defer a.Patience("the check of its packages")()
	c, err := a.Connect(limited)
	var checked api.Roll
	if err == nil {
		defer c.Close()
		checked, err = c.CheckRoll(limited, r.Archive)
	}
	p, refused := errors.AsType[*api.Problem](err)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case c != nil && refused && p.Code == api.CodeInvalid && len(p.Errors) > 0:
		return err
	case err != nil:
		why, _, _ := strings.Cut(err.Error(), "\n")
		checked.Notes = []string{"Its packages are not checked, because that needs a host: " + why}
	}
	addNotes(r, checked.Notes)
	return nil
}

// addNotes adds those of a host's notes that a roll lacks.
func addNotes(r *rolldir.Roll, notes []string) {
	for _, note := range notes {
		if !slices.Contains(r.Notes, note) {
			r.Notes = append(r.Notes, note)
		}
	}
}

// imagesEnded shows people what the scripts of images have printed, and returns the first failure.
func imagesEnded(a *app.App, images []api.Image) error {
	var outputs []string
	appliances := map[string][]string{}
	for _, m := range images {
		if m.Output != "" && !slices.Contains(outputs, m.Output) {
			outputs = append(outputs, m.Output)
		}
		appliances[m.Output] = append(appliances[m.Output], m.Appliance)
	}
	for _, text := range outputs {
		if a.Flags.Output == app.OutputTable {
			fmt.Fprintf(a.Stdout, "\nThe scripts of %s printed:\n  %s\n", strings.Join(appliances[text], " and "), strings.ReplaceAll(app.Printable(text), "\n", "\n  "))
		}
	}
	i := slices.IndexFunc(images, func(m api.Image) bool { return m.State == "failed" })
	if i < 0 {
		return nil
	}
	next := "If a roll is at fault, correct it, raise its version, and add it again: vcnctl roll add DIR"
	if a.Operator {
		next = "See what happened: vcnctl events"
	}
	return &api.Problem{Status: 500, Code: api.CodeInternal, Detail: fmt.Sprintf("the image of %s failed: %s", images[i].Appliance, images[i].Message), Next: next}
}

func PackageCommand(a *app.App) *cobra.Command {
	var system string
	search := &cobra.Command{
		Use: "search WORD...", Short: "Find packages by name or description",
		Long: `Finds Debian packages whose name or description has all the words, the best
first, at most 50. Any of them can be in a cluster:
  vcnctl reserve NAME --packages gfortran,python3-numpy
SIZE is what a package takes on a disk, without the packages that it needs.`,
		Example: app.Examples("Find a compiler", "vcnctl package search fortran compiler", "Names only, for a script", "vcnctl package search numpy -o json | jq -r '.items[].name'"),
		Args:    app.MinArgs(1, "a WORD"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			words := strings.Join(args, " ")
			if strings.TrimSpace(words) == "" {
				return app.Usage("nothing to look for", "Try: vcnctl package search fortran")
			}
			ask := func(c *client.Client) ([]api.Package, error) { return c.SearchPackages(ctx, system, words) }
			return app.ShowList(ctx, a, "the packages", ask, []string{"NAME", "VERSION", "SIZE", "DESCRIPTION"}, func(p api.Package) []string {
				return []string{p.Name, p.Version, p.Size.Short(), p.Description}
			})
		}),
	}
	app.OSFlag(search.Flags(), &system, "operating system")
	return app.Group("package", "Look for Debian packages", "Looks for the Debian packages that a cluster can have beside its rolls.",
		app.Examples("Find a compiler", "vcnctl package search fortran"), search)
}
