package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/rolldir"
)

func (a *app) rollCommand() *cobra.Command {
	return group("roll", "Look at the rolls, and add others", `Looks at the rolls: bundles of software that clusters are made of. Operators add rolls for
everybody, and projects for themselves. docs/howto/write-a-roll.md says how to write one.`,
		examples("List the rolls", "vcnctl roll list", "Add a roll of your own", "vcnctl roll check ./render && vcnctl roll add ./render",
			"Reserve a cluster with it", "vcnctl reserve mine --workers 4 --for 8h --rolls slurm,render"),
		listOf(a, "List the rolls", `Lists the rolls that a specification may name, with who added them. The others come with vcn.
FRONTEND and WORKER say what a roll adds to the image and to the first boot of such a node, beside
the rolls that it requires. The seconds of the built-in rolls were measured on an emulated
processor. An added roll has only the size of its packages, if the host that answers has
lists of packages.`, "vcnctl roll list",
			func(ctx context.Context, c *client.Client) ([]api.Roll, error) { return c.ListRolls(ctx) },
			[]string{"NAME", "VERSION", "SYSTEMS", "FRONTEND", "WORKER", "APPLIANCES", "REQUIRES", "ADDED", "DESCRIPTION"},
			func(r api.Roll) []string {
				return []string{r.Name, r.Version, strings.Join(r.Systems, ","), rollAdds(r, "frontend"), rollAdds(r, "worker"),
					strings.Join(r.Appliances, ","), strings.Join(r.Requires, ","), a.rollAdded(r), r.Description}
			}),
		a.rollShowCommand(), a.rollCheckCommand(), a.rollAddCommand(), a.rollRemoveCommand())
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
func (a *app) rollAdded(r api.Roll) string {
	if r.Added == nil {
		return ""
	}
	return strings.TrimSpace(a.clockTime(*r.Added) + " " + r.AddedBy)
}

func (a *app) completeRoll() cobra.CompletionFunc {
	return a.complete(func(ctx context.Context, c *client.Client) (names []string, err error) {
		list, err := c.ListRolls(ctx)
		for _, r := range list {
			names = append(names, r.Name+"@"+r.Version)
		}
		return names, err
	})
}

func (a *app) rollShowCommand() *cobra.Command {
	return &cobra.Command{
		Use: "show NAME[@VERSION]", Short: "Show what a roll brings",
		Long:    "Shows a roll, and the packages, files, services and scripts that it brings to each kind of node.\nWithout a version it shows the highest one.",
		Example: examples("The newest", "vcnctl roll show slurm", "A version", "vcnctl roll show slurm@1.1"),
		Args:    exactly(1, "the NAME of a roll, or NAME@VERSION"), ValidArgsFunction: a.completeRoll(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			r, err := asking(ctx, a, "the roll", func(c *client.Client) (api.Roll, error) { return c.Roll(ctx, args[0]) })
			if err != nil {
				return err
			}
			return a.print(r, func() { a.showRoll(r) })
		}),
	}
}

func (a *app) showRoll(r api.Roll) {
	a.pairs("Name", r.Name, "Version", r.Version, "Description", r.Description, "Systems", strings.Join(r.Systems, ", "),
		"Requires", strings.Join(r.Requires, ", "), "Conflicts", strings.Join(r.Conflicts, ", "), "Digest", r.Digest, "Added", a.rollAdded(r),
		"On the frontend", rollAdds(r, "frontend"), "On a worker", rollAdds(r, "worker"))
	for _, s := range r.Sources {
		a.pairs("Source on "+printable(s.OS), s.Line)
	}
	for _, web := range r.Apps {
		fmt.Fprintf(a.stdout, "\nWeb application %s:\n", printable(web.Name))
		at := cmp.Or(web.Socket, fmt.Sprint("port ", web.Port))
		for _, row := range [][2]string{{"title", web.Title}, {"who", whoOpens(web.App)}, {"at", at}, {"path", web.Path}, {"login", web.Login}} {
			if row[1] != "" {
				fmt.Fprintf(a.stdout, "  %-9s %s\n", row[0], printable(row[1]))
			}
		}
	}
	for _, p := range r.Brings {
		where := "On nodes of appliance " + p.Appliance
		if p.Appliance == "*" {
			where = "On every node"
		}
		fmt.Fprintf(a.stdout, "\n%s:\n", printable(where))
		for _, list := range []struct {
			name  string
			items []string
		}{{"packages", p.Packages}, {api.OSDebian12, p.PackagesOn[api.OSDebian12]}, {api.OSDebian13, p.PackagesOn[api.OSDebian13]}, {"kernel", strings.Fields(p.Kernel)}, {"services", p.Services}, {"masked", p.Masked}, {"files", p.Files},
			{"scripts", p.Scripts}, {"firstRun", p.FirstRun}, {"ready", p.Ready}, {"reload", p.Reload}, {"keep", p.Keep}} {
			if len(list.items) > 0 {
				fmt.Fprintf(a.stdout, "  %-9s %s\n", list.name, printable(strings.Join(list.items, "\n"+strings.Repeat(" ", 12))))
			}
		}
	}
}

func (a *app) rollCheckCommand() *cobra.Command {
	var offline bool
	c := &cobra.Command{
		Use: "check DIR", Short: "Check a roll of one's own",
		Long: `Reads the directory of a roll and says what is wrong: the file, the line, the field, its
value and what would be right. It also tries the roll together with those that come with
vcn: whether they write the same files, and whether each template fits a node.

A host checks the names of its packages, for each system that the roll claims. Without a
host the command says so, and succeeds. To try its scripts, add it and run vcnctl image build.`,
		Example: examples("The roll in ./render", "vcnctl roll check ./render", "Without asking a host", "vcnctl roll check ./render --offline"),
		Args:    exactly(1, "the DIR of a roll"),
		RunE: a.run(func(ctx context.Context, args []string) error {
			r, err := rolldir.Read(args[0])
			if err == nil && !offline {
				err = a.checkPackages(ctx, &r)
			}
			if err != nil {
				return err
			}
			a.rollNotes(r)
			return a.print(r, func() {
				fmt.Fprintf(a.stdout, "Roll %s@%s is right.\n", r.Name, r.Version)
				if r.Untried != "" {
					fmt.Fprintf(a.stdout, "It was not tried with other rolls: %s.\n", r.Untried)
				}
			})
		}),
	}
	c.Flags().BoolVar(&offline, "offline", false, "ask no host, and leave the packages unchecked")
	return c
}

func (a *app) rollNotes(r rolldir.Roll) {
	for _, note := range r.Notes {
		a.note("%s", printable(note))
	}
}

func (a *app) rollAddCommand() *cobra.Command {
	return &cobra.Command{
		Use: "add DIR", Short: "Add a roll of one's own",
		Long: `Checks the roll in a directory, and adds it to the installation. From then on every
specification may name it. A version never changes: to add another content, raise the
version in roll.yaml. Clusters keep the version that they were made with. A roll added with
an operator's token is for everybody. With a project's token it is for that project, and its
name begins with that of the project; a virtual machine applies it to the images.`,
		Example: examples("The roll in ./render", "vcnctl roll add ./render"),
		Args:    exactly(1, "the DIR of a roll"),
		RunE: a.run(func(ctx context.Context, args []string) error {
			dir, err := rolldir.Read(args[0])
			if err != nil {
				return err
			}
			r, err := asking(ctx, a, "the roll", func(c *client.Client) (api.Roll, error) { return c.AddRoll(ctx, dir.Archive) })
			if err != nil {
				return err
			}
			addNotes(&dir, r.Notes)
			a.rollNotes(dir)
			return a.print(r, func() {
				fmt.Fprintf(a.stdout, "Roll %s@%s is there.\nTry it: vcnctl image build --rolls %[1]s\nUse it: vcnctl reserve NAME --rolls %[1]s\n", r.Name, r.Version)
			})
		}),
	}
}

func (a *app) rollRemoveCommand() *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME@VERSION", Short: "Remove an added roll",
		Long: `Removes a version of an added roll. One that a reservation has which is
not over stays, and one that another added roll requires.`,
		Example: examples("An old version", "vcnctl roll remove render@1.1"),
		Args:    exactly(1, "NAME@VERSION of a roll"), ValidArgsFunction: a.completeRoll(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			_, err := asking(ctx, a, "the roll", func(c *client.Client) (struct{}, error) { return struct{}{}, c.RemoveRoll(ctx, args[0]) })
			if err != nil {
				return err
			}
			return a.print(map[string]string{"removed": args[0]}, func() { fmt.Fprintf(a.stdout, "Removed roll %s.\n", args[0]) })
		}),
	}
}
