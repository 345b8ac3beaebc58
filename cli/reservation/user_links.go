package reservation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/people"
	"vcn/cli/app"
)

const linksFlagText = "give the people personal links, with which they work in a browser and need no ssh key"

var errLinksAndCodes = app.Usage("--links and --codes exclude each other", "Whoever has a link needs no code, and can set a key on their page")

// linkFlags are those of user links.
type linkFlags struct {
	make, mail, replace, revoke bool
	format                      string
}

func userLinksCommand(a *app.App) *cobra.Command {
	var f linkFlags
	c := &cobra.Command{
		Use: "links COURSE [ACCOUNT...]", Short: "Show, mail, replace or revoke personal links",
		Long: `Shows the accounts of a course with their personal links. COURSE is a series, or a
reservation. A link opens its person's page, with the dates, a terminal, the files and
the web applications. Whoever has a link can work as its account, so send each person
only their own.

A link works on all dates of its course. It ends only when it is replaced or revoked, or
when no date has its account any more. Without a flag nothing is changed.

--make and --mail are for all accounts, or for those that are named. A revoked link is
made again, and a link is mailed once more, only if its ACCOUNT is named. Mails are sent
in the background: run the command again to see how far they are.`,
		Example: app.Examples("Who has used their link?", "vcnctl user links numerik",
			"Mail the links that were not mailed yet", "vcnctl user links numerik --mail",
			"A table for a mail merge", "vcnctl user links numerik --format csv > links.csv",
			"Somebody else has seen a link", "vcnctl user links numerik anna-muster --replace --mail"),
		Args: app.MinArgs(1, "a COURSE"), ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	fl := c.Flags()
	fl.BoolVar(&f.make, "make", false, "make the links that are missing")
	fl.BoolVar(&f.mail, "mail", false, "as --make, and mail the links to those who have an address")
	fl.BoolVar(&f.replace, "replace", false, "give the ACCOUNTs new links, and end their old ones")
	fl.BoolVar(&f.revoke, "revoke", false, "end the links of the ACCOUNTs; the accounts and their ssh keys stay")
	fl.StringVar(&f.format, "format", "", "csv: write a file for a spreadsheet, with the separator of your language (LANG)")
	c.RunE = a.Run(func(ctx context.Context, args []string) error { return userLinks(ctx, a, f, args[0], args[1:]) })
	return c
}

func (f linkFlags) check(accounts []string, output string) error {
	switch {
	case f.format != "" && (f.format != "csv" || output != app.OutputTable):
		return app.Usage("invalid flag value", "", api.FieldError{Field: "--format", Value: f.format, Want: "csv, without -o; for JSON use -o json alone"})
	case f.revoke && (f.make || f.mail || f.replace):
		return app.Usage("--revoke excludes --make, --mail and --replace", "To end a link and make another one, use --replace")
	case (f.revoke || f.replace) && len(accounts) == 0:
		return app.Usage("--replace and --revoke need the ACCOUNTs whose links end", "Name them after the COURSE")
	}
	return nil
}

func userLinks(ctx context.Context, a *app.App, f linkFlags, course string, accounts []string) error {
	if err := f.check(accounts, a.Flags.Output); err != nil {
		return err
	}
	var site string
	links, err := app.Ask(ctx, a, "the links", func(c *client.Client) (api.Links, error) {
		links, err := f.ask(ctx, c, course, accounts)
		site = cmp.Or(links.Site, c.Current())
		return links, err
	})
	if err != nil {
		return err
	}
	if len(accounts) > 0 {
		links.Items = slices.DeleteFunc(links.Items, func(l api.Link) bool { return !slices.Contains(accounts, l.Account) })
	}
	noteLinks(a, course, links.Items, f.mail)
	if f.format != "" {
		links.Items = slices.DeleteFunc(links.Items, func(l api.Link) bool {
			withheld := l.Staff && l.Path != "" && len(accounts) == 0
			if withheld {
				a.Note("the file leaves out %s, who may use sudo. To see that link: vcnctl user links %s %[1]s", l.Account, course)
			}
			return withheld
		})
		return people.WriteLinks(a.Stdout, site, links.Items, people.Separator(cmp.Or(a.Getenv("LC_ALL"), a.Getenv("LANG"))))
	}
	links.Site = site
	return a.Print(links, func() {
		rows := make([][]string, len(links.Items))
		for i, l := range links.Items {
			state := string(l.State)
			if l.Message != "" {
				state += ": " + l.Message
			}
			rows[i] = []string{l.Account, l.Person.Name, l.Person.Mail, strconv.Itoa(l.Dates), linkURL(site, l), state}
		}
		fmt.Fprint(a.Stdout, app.RenderTable([]string{"ACCOUNT", "PERSON", "MAIL", "DATES", "LINK", "STATE"}, rows))
	})
}

// ask does what the flags say, and returns the links. An unknown account is refused before anything is done.
func (f linkFlags) ask(ctx context.Context, c *client.Client, course string, accounts []string) (api.Links, error) {
	links, err := c.Links(ctx, course)
	if err != nil {
		return links, err
	}
	for _, name := range accounts {
		if !slices.ContainsFunc(links.Items, func(l api.Link) bool { return l.Account == name }) {
			return links, app.Usage(course+" has no account "+api.Hide(name), "See those there are: vcnctl user links "+course)
		}
	}
	switch {
	case f.make || f.mail || f.replace:
		return c.MakeLinks(ctx, course, api.LinksRequest{Accounts: accounts, Replace: f.replace, Mail: f.mail})
	case !f.revoke:
		return links, nil
	}
	if err := client.Each(accounts, func(name string) error { return c.RevokeLink(ctx, course, name) }); err != nil {
		return links, err
	}
	return c.Links(ctx, course)
}

// noteLinks names the accounts that have no link, and after a request for mails those without an address.
func noteLinks(a *app.App, course string, links []api.Link, mailed bool) {
	var none, unreachable []string
	for _, l := range links {
		if l.State == api.LinkNone {
			none = append(none, l.Account)
		} else if mailed && l.State != api.LinkRevoked && l.Person.Mail == "" {
			unreachable = append(unreachable, l.Account)
		}
	}
	if len(none) > 0 {
		a.Note("these accounts have no link: %s. To make them: vcnctl user links %s --make", app.SomeOf(none), course)
	}
	if len(unreachable) > 0 {
		a.Note("these accounts have no mail address, and get no mail: %s", app.SomeOf(unreachable))
	}
}

func linkURL(site string, l api.Link) string {
	if l.Path == "" {
		return ""
	}
	return site + l.Path
}

// giveLinks makes the missing links of a list that was read with --links, and notes each link with its
// person. name is how people call the course.
func giveLinks(ctx context.Context, a *app.App, c *client.Client, course, name string) error {
	listed := map[string]*listed{}
	for i := range givenList(a).people {
		if p := &givenList(a).people[i]; p.linked {
			listed[p.Account] = p
		}
	}
	if len(listed) == 0 {
		return nil
	}
	links, err := c.Links(ctx, course)
	var missing []string
	for _, l := range links.Items {
		if l.State == api.LinkNone && listed[l.Account] != nil {
			missing = append(missing, l.Account)
		}
	}
	if len(missing) > 0 {
		links, err = c.MakeLinks(ctx, course, api.LinksRequest{Accounts: missing})
	}
	if err != nil {
		a.Note("%s has the accounts, but their links are not made; to make them: vcnctl user links %[1]s --make", name)
		return err
	}
	for _, l := range links.Items {
		if p := listed[l.Account]; p != nil {
			p.Link = linkURL(cmp.Or(links.Site, c.Current()), l)
		}
	}
	givenList(a).course, givenList(a).mails = name, links.Mails
	return nil
}

// showLinks tells people what to send to whom.
func showLinks(a *app.App) {
	if givenList(a).course == "" {
		return
	}
	var rows [][]string
	for _, p := range givenList(a).people {
		rows = append(rows, []string{p.Person, p.Account, p.Link})
	}
	fmt.Fprint(a.Stdout, "\n"+app.RenderTable([]string{"PERSON", "ACCOUNT", "LINK"}, rows))
	fmt.Fprintf(a.Stdout, "Send each person their own link. A table for a mail merge: vcnctl user links %s --format csv\n", givenList(a).course)
	if givenList(a).mails {
		fmt.Fprintf(a.Stdout, "Or let vcn mail them: vcnctl user links %s --mail\n", givenList(a).course)
	}
}
