package ownership

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

const personHelp = "A PERSON is a name, a mail address, an account name or an id; see vcnctl member list."

// CoOwnerCommand returns the group of commands that add and remove co-owners.
func (k Kind[T]) CoOwnerCommand(a *app.App) *cobra.Command {
	example := func(verb string) string {
		return k.Command + " co-owner " + verb + " " + k.Example + " ben@example.org"
	}
	add := k.coOwnerChange(a, &cobra.Command{
		Use: "add NAME PERSON...", Short: "Add co-owners to a " + k.Noun,
		Long: fmt.Sprintf("Makes members of the project co-owners of a %s, up to %d. Only the owner and managers\ncan do that.\n\n%s",
			k.Noun, api.CoOwnersMax, personHelp),
		Example: app.Examples("Ben helps to run it", example("add")),
	}, func(people []string) api.CoOwnerChange { return api.CoOwnerChange{Add: people} })
	remove := k.coOwnerChange(a, &cobra.Command{
		Use: "remove NAME PERSON...", Short: "Remove co-owners from a " + k.Noun,
		Long:    "Removes co-owners. The owner and managers can remove any of them, and co-owners can remove\nthemselves.\n\n" + personHelp,
		Example: app.Examples("Ben has other work now", example("remove")),
	}, func(people []string) api.CoOwnerChange { return api.CoOwnerChange{Remove: people} })
	return app.Group("co-owner", "Let other members manage a "+k.Noun, k.CoOwnerHelp, add.Example, add, remove)
}

// coOwnerChange completes a command that sends one change of co-owners.
func (k Kind[T]) coOwnerChange(a *app.App, c *cobra.Command, changeOf func(people []string) api.CoOwnerChange) *cobra.Command {
	c.Args, c.ValidArgsFunction = app.MinArgs(2, "the NAME of a "+k.Noun+" and a PERSON"), k.Complete
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		change := changeOf(args[1:])
		for _, person := range args[1:] {
			if strings.TrimSpace(person) == "" {
				return app.Usage("a person is not named", "", api.FieldError{Field: "PERSON", Value: person, Want: "a name, a mail address, an account name or an id"})
			}
		}
		send := func(c *client.Client) (T, error) { return k.ChangeCoOwners(c, ctx, args[0], a.Flags.Project, change) }
		return app.Show(ctx, a, "the co-owners", send, func(object T) {
			o := k.Owners(object)
			a.Pairs("Name", o.name, "Owner", o.OwnerInFull(), "Co-owners", cmp.Or(o.CoOwners(), "none"))
			if len(change.Remove) > 0 {
				k.NoteAccess(ctx, object)
			}
		})
	})
	projectFlag(c)
	return c
}
