package ownership

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

const handOverHelp = `The remaining hours count for the new owner, and the co-owners are cleared. With --to-project
it belongs to the project's tokens and managers. If the giver or the receiver has a personal
budget, only a manager can hand it over, or the receiver as a co-owner. At a terminal the
command asks first.`

// HandOverCommand returns the command that gives an object to another member or to its project.
func (k Kind[T]) HandOverCommand(a *app.App) *cobra.Command {
	var req api.HandOver
	var yes bool
	c := &cobra.Command{
		Use: "hand-over NAME {--to PERSON | --to-project}", Short: "Give a " + k.Noun + " to another member, or to the project",
		Long: k.HandOverHelp + "\n\n" + handOverHelp,
		Example: app.Examples("Ben takes over", k.Command+" hand-over "+k.Example+" --to ben@example.org",
			"The project's scripts take over", k.Command+" hand-over "+k.Example+" --to-project"),
		Args: app.ExactArgs(1, "the NAME or id of a "+k.Noun), ValidArgsFunction: k.Complete,
		RunE: a.Run(func(ctx context.Context, args []string) error { return k.handOver(ctx, a, args[0], req, yes) }),
	}
	c.Flags().StringVar(&req.To, "to", "", "a member or manager, by name, mail address, account name or id; see vcnctl member list")
	c.Flags().BoolVar(&req.ToProject, "to-project", false, "give it to the project's tokens and managers")
	projectFlag(c)
	app.YesFlag(c.Flags(), &yes, "do not ask")
	return c
}

// projectFlag adds --project. [app.App.Run] copies its value to the global flags.
func projectFlag(c *cobra.Command) {
	c.Flags().String("project", "", "its project, if several projects have one of that name")
}

func (k Kind[T]) handOver(ctx context.Context, a *app.App, ref string, req api.HandOver, yes bool) error {
	if len(req.Validate()) > 0 {
		return app.Usage("a hand-over needs exactly one receiver", "Add either --to PERSON or --to-project")
	}
	give := app.Request[T](func(ctx context.Context, c *client.Client) (T, error) {
		return k.HandOver(c, ctx, ref, a.Flags.Project, req)
	})
	if !yes && a.AtTerminal() {
		if err := a.ConfirmChange(ctx, handOverQuestion(ref, req), ref+" was not handed over", give.Change); err != nil {
			return err
		}
	}
	object, err := give.Send(ctx, a, "the hand-over")
	if err != nil {
		return err
	}
	return a.Print(object, func() {
		o := k.Owners(object)
		fmt.Fprintf(a.Stdout, "%s now belongs to %s.\n", app.OneLine(o.name), app.OneLine(o.Owner()))
		k.NoteAccess(ctx, object)
		if k.NoteReceiver != nil {
			k.NoteReceiver(object)
		}
	})
}

func handOverQuestion(ref string, req api.HandOver) string {
	if req.ToProject {
		return fmt.Sprintf("Give %s to the project's tokens and managers? They can then read and delete its files, and only they can give it back.", ref)
	}
	return fmt.Sprintf("Give %s to %s, who then pays for it and can read and delete its files? Only they or a manager can give it back.", ref, req.To)
}
