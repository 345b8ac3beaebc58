package reservation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func userEditCommand(a *app.App) *cobra.Command {
	var given api.Identity
	c := &cobra.Command{
		Use: "edit COURSE ACCOUNT", Short: "Correct a person's name, address or number",
		Long: `Corrects what a course records of a person, on all its dates. COURSE is a series, or a
reservation. The account keeps its name, its files and its ssh keys.

If the mail address is replaced or removed, the person gets a new link, and the old link
ends. The new link is not mailed by itself.`,
		Example: app.Examples("A wrong address", "vcnctl user edit numerik ida-berg --mail ida.berg@uni.example\n  vcnctl user links numerik --mail"),
		Args:    app.ExactArgs(2, "a COURSE and an ACCOUNT"), ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	fl := c.Flags()
	fl.StringVar(&given.Name, "name", "", "the person's name")
	fl.StringVar(&given.Mail, "mail", "", "the person's mail address; empty: none")
	fl.StringVar(&given.Login, "login", "", "the login that lists of people have")
	fl.StringVar(&given.Number, "number", "", "such as a student number")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		return editPerson(ctx, a, args[0], api.PersonEdit{Account: args[1], Name: givenText(fl, "name", given.Name), Mail: givenText(fl, "mail", given.Mail),
			Login: givenText(fl, "login", given.Login), Number: givenText(fl, "number", given.Number)})
	})
	return c
}

func editPerson(ctx context.Context, a *app.App, course string, e api.PersonEdit) error {
	if cmp.Or(e.Name, e.Mail, e.Login, e.Number) == nil {
		return app.Usage("nothing is to be changed", "Say what: --mail, --name, --login or --number")
	}
	var before, after api.Links
	err := a.WithClient(ctx, func(c *client.Client) (err error) {
		if before, err = c.Links(ctx, course); err != nil {
			return err
		}
		after, err = c.EditPeople(ctx, course, e)
		after.Site = cmp.Or(after.Site, c.Current())
		return err
	})
	if p, ok := errors.AsType[*api.Problem](err); ok {
		for i, f := range p.Errors {
			p.Errors[i].Field = strings.NewReplacer("people[0].account", "ACCOUNT", "people[0].", "--").Replace(f.Field)
		}
	}
	if err != nil {
		return err
	}
	was, now := linkOf(before, e.Account), linkOf(after, e.Account)
	return a.Print(now, func() {
		fmt.Fprintf(a.Stdout, "%s: %s.\n", e.Account, app.OneLine(cmp.Or(strings.Join(e.Differences(was.Person), "; "), "nothing differs")))
		if other := after.SharedAddresses()[e.Account]; other != "" {
			a.Note("%s has the same address, so both links go there", other)
		}
		if now.Path != was.Path {
			fmt.Fprintf(a.Stdout, "The old link has ended. The new one is %s\n", linkURL(after.Site, now))
			noteNewLink(a, course, was, after.Mails && now.Person.Mail != "")
		}
	})
}

// linkOf returns the entry of an account. It is zero if there is none.
func linkOf(links api.Links, account string) api.Link {
	if i := slices.IndexFunc(links.Items, func(l api.Link) bool { return l.Account == account }); i >= 0 {
		return links.Items[i]
	}
	return api.Link{}
}

// noteNewLink says what is left to do after a link was replaced for a new address.
func noteNewLink(a *app.App, course string, old api.Link, canMail bool) {
	if old.State == api.LinkUsed {
		a.Note("the old link of %s had been opened. If a stranger had it, check the account's files and ssh keys", old.Account)
	}
	if canMail {
		a.Note("to mail the new link of %[2]s: vcnctl user links %[1]s %[2]s --mail", course, old.Account)
	}
}

// settleList does what a list of people asks for beyond new accounts: it applies the corrections, and makes the links.
// name is how people call the course.
func settleList(ctx context.Context, a *app.App, c *client.Client, course, name string) error {
	if edits := givenList(a).read.Corrections(); len(edits) > 0 {
		before, err := c.Links(ctx, course)
		if err != nil {
			return err
		}
		after, err := c.EditPeople(ctx, course, edits...)
		if err != nil {
			a.Note("the corrections of the list are not made; run the command again")
			return err
		}
		for _, e := range edits {
			was, now := linkOf(before, e.Account), linkOf(after, e.Account)
			a.Note("%s is corrected: %s", e.Account, app.OneLine(strings.Join(e.Differences(was.Person), "; ")))
			if now.Path != was.Path {
				a.Note("%s has a new link, and the old one has ended", e.Account)
				noteNewLink(a, name, was, after.Mails)
			}
		}
	}
	return giveLinks(ctx, a, c, course, name)
}
