package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

// invitationView is an invitation with its whole link.
type invitationView struct {
	api.Invitation
	Link string `json:"link"`
}

func (a *app) memberInviteCommand() *cobra.Command {
	var req api.InvitationRequest
	var revoke bool
	c := &cobra.Command{
		Use: "invite NAME", Short: "Make a link that lets one person into a project",
		Long: `Writes a link that works once, for seven days. At a site with single sign-on, it makes
a member of whoever logs in. At any other site it logs its holder in, as the person NAME of
the project. vcn sends nothing: pass the link on yourself.

--again lets a person in again whose login has ended or was lost. It ends their other logins.
A person whom a manager's link has let in can be in that one project only. For somebody who
is to be in several, an operator makes the links.`,
		Example: examples("Invite a member", "vcnctl member invite ana@example.org --project physics",
			"A new link for the same person", "vcnctl member invite ana@example.org --project physics --again",
			"End a link that nobody has used", "vcnctl member invite ana@example.org --project physics --revoke"),
		Args: exactly(1, "the NAME of a person"),
		RunE: a.run(func(ctx context.Context, args []string) error {
			if req.Name = args[0]; revoke && (req.Again || req.Role != "") {
				return usage("--revoke takes neither --role nor --again", "")
			}
			v, err := askAbout(ctx, a, "", "the link", func(c *client.Client, project string) (v invitationView, err error) {
				if revoke {
					return v, c.RevokeInvitation(ctx, project, req.Name)
				}
				v.Invitation, err = c.Invite(ctx, project, req)
				v.Link = strings.TrimSuffix(c.Current(), ":443") + v.Path
				return v, err
			})
			if err != nil {
				return err
			}
			if revoke {
				return a.print(struct{}{}, func() { fmt.Fprintf(a.stdout, "The link for %s has ended.\n", req.Name) })
			}
			return a.print(v, func() {
				a.note("send this link to %s, and to nobody else; it works once, until %s:", v.Name, a.clockTime(v.Expires))
				fmt.Fprintln(a.stdout, v.Link)
			})
		}),
	}
	c.Flags().StringVar((*string)(&req.Role), "role", "", "viewer, member or manager (default member)")
	c.Flags().BoolVar(&req.Again, "again", false, "let the person in again who came by this name")
	c.Flags().BoolVar(&revoke, "revoke", false, "end the unused link for this name")
	return c
}

func (a *app) memberInvitationsCommand() *cobra.Command {
	return &cobra.Command{
		Use: "invitations", Short: "List the links that nobody has used", Long: "Lists the unused invitations of a project, without their links.",
		Example: examples("Who has not come yet", "vcnctl member invitations --project physics"),
		Args:    exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			list, err := askAbout(ctx, a, "", "the list", func(c *client.Client, project string) ([]api.Invitation, error) { return c.Invitations(ctx, project) })
			if err != nil {
				return err
			}
			return printList(a, list, []string{"NAME", "ROLE", "ENDS", "MADE BY"}, func(i api.Invitation) []string {
				return []string{i.Name, cmp.Or(string(i.Role), "as before"), a.clockTime(i.Expires), i.By}
			})
		}),
	}
}
