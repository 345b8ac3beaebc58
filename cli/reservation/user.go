package reservation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/people"
	"vcn/cli/access"
	"vcn/cli/app"
	"vcn/cli/progress"
)

func UserCommand(a *app.App) *cobra.Command {
	return app.Group("user", "Give people accounts on a cluster",
		`Adds accounts to a cluster and removes them, whether it is booked, runs or is parked.
Nodes that join later get the same accounts. People log in with their ssh keys, or
work in a browser by their personal links. There are no passwords.

`+progress.WaitLong,
		app.Examples("A colleague", "vcnctl user add mine carol --key carol.pub", "Who is there?", "vcnctl user list mine", "She has left", "vcnctl user remove mine carol"),
		userListCommand(a), userAddCommand(a), userEditCommand(a), userKeyCommand(a), userLinksCommand(a), userTopCommand(a), userKillCommand(a), userRemoveCommand(a))
}

func userListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list CLUSTER", Short: "List a cluster's accounts", Long: "Lists a cluster's accounts with their keys. Of a cluster that runs it shows the address and\nthe fingerprint of the host key, to pass on. If CLUSTER is a series, it lists the accounts\nof all dates that are not over.",
		Example: app.Examples("See them", "vcnctl user list mine", "Their names, for a script", "vcnctl user list mine -o json | jq -r '.items[].name'"),
		Args:    app.ExactArgs(1, "a CLUSTER"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			r, err := a.Reservation(ctx, args[0])
			if course, ok := seriesInstead(ctx, a, args[0], err); ok {
				return listSeriesUsers(ctx, a, course)
			}
			if err != nil {
				return err
			}
			if err := listUsers(ctx, a, r, r.Spec.Users); err != nil || a.Flags.Output != app.OutputTable {
				return err
			}
			if r.Frontend != nil && progress.Runs(r) {
				fmt.Fprintln(a.Stdout)
				showAccounts(a, r, r.Spec.Users)
			}
			return nil
		}),
	}
}

// listUsers prints accounts. Below a table it shows who has a one-time code for the cluster r.
func listUsers(ctx context.Context, a *app.App, r api.Reservation, users []api.User) error {
	noteBehind(a, r)
	if hidden := r.Accounts - len(r.Spec.Users); hidden > 0 {
		a.Note("a viewer does not see the accounts from lists of people: %d more", hidden)
	}
	if err := app.PrintList(a, users, []string{"NAME", "ADMIN", "KEYS"}, func(u api.User) []string {
		keys := strings.Join(keyComments(u.Keys), ", ")
		if u.OwnKeys {
			keys += " (a member's)"
		} else if u.Member != "" {
			keys += " (a member's profile)"
		} else if u.Link {
			keys += " (by link)"
		}
		return []string{u.Name, map[bool]string{true: "yes", false: "no"}[u.Admin], strings.TrimSpace(keys)}
	}); err != nil || a.Flags.Output != app.OutputTable {
		return err
	}
	codes, err := app.Ask(ctx, a, "the codes", func(c *client.Client) ([]api.KeyCode, error) { return c.Codes(ctx, r.ID) })
	if err == nil { // a viewer may not list the codes
		showWaiting(a, codes)
	}
	return nil
}

// keyComments returns for each key what its owner calls it, or else its kind.
func keyComments(keys []string) []string {
	var out []string
	for _, k := range keys {
		f := strings.Fields(k)
		if len(f) > 2 {
			f = f[2:]
		}
		out = append(out, f[0])
	}
	return out
}

// userFlags are those of add, key and remove.
type userFlags struct {
	keys               []string
	admin, dryRun, yes bool
	series             bool
	adminGiven         bool
	from               string // the first date of a series
	list               string // a file
	layout             people.Layout
	codes, newCodes    bool
	links              bool
	members            memberFlags
	follow             progress.WaitFlags
}

func (f *userFlags) register(fl *pflag.FlagSet) {
	fl.BoolVar(&f.dryRun, "dry-run", false, "say what would be done, and change nothing")
	fl.BoolVar(&f.series, "series", false, "CLUSTER is a series: change all dates that have not begun")
	fl.Func("from", "CLUSTER is a series: "+fromFlagText, func(date string) error {
		f.series, f.from = true, date
		return nil
	})
	f.follow.Register(fl, "3m")
}

// givenKeys reads the keys only once, because a file may be a pipe and a change may be tried again.
func (f *userFlags) givenKeys(a *app.App) func() ([]string, error) {
	return sync.OnceValues(func() ([]string, error) { return access.GivenKeys(a, f.keys) })
}

func userAddCommand(a *app.App) *cobra.Command {
	var f userFlags
	c := &cobra.Command{
		Use: "add CLUSTER {NAME {--key FILE | --links | --codes} | --users FILE | --members NAMES | --all-members}", Short: "Add an account, or those of a list of people",
		Long: `Adds an account to a cluster: with a home, with a key of its own between the nodes,
and with the ssh keys that its person logs in with.

With --members it adds members of the project by the account names of their profiles.
--all-members adds all of them, also those who join the project later. These accounts have
the keys of the profiles, and end when their people leave the project. Only the cluster's
owner, its co-owners and managers add accounts.

With --users it adds everybody on a list who has no account yet: run it again when
the list has grown or was corrected. Another name, address or number on it replaces the
one that an account has. The list is a table in .xlsx or CSV with a header (name, first
name, last name, mail, login, key, in many languages) or has a person on each line. Keys
stand in the list, or in .pub files beside it. Each row that gives nobody an account is named.
A table shows which column was read as what; --column and --header correct that.

With --links nobody needs a key: each person gets a link, and works in a browser. Links
that exist stay. vcnctl user links shows and mails them.

With --codes, whoever has no key gets a code. It works once, and ends with the slot.
The account comes to be when its person sets a key: vcnctl key set CODE. If CLUSTER is a
date of a series, it then is on the later dates, too. Run it again when the list has
grown; codes that were not used go on. A code that was lost is made anew for its account:
vcnctl user add CLUSTER NAME --codes.`,
		Example: app.Examples("A colleague", "vcnctl user add mine carol --key carol.pub", "Who may use sudo", "vcnctl user add mine carol --key carol.pub --admin",
			"Two members of the project", "vcnctl user add mine --members ana,ben",
			"A class", "vcnctl user add mine --users students.csv --dry-run",
			"A list without titles", "vcnctl user add mine --users students.csv --header none --column A=name --column C=mail --links",
			"A class that works in a browser", "vcnctl user add mine --users students.csv --links",
			"In all weeks of a course", "vcnctl user add course carol --key carol.pub --series"),
		ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	c.Args = func(cmd *cobra.Command, args []string) error {
		if f.list != "" || f.members.given() {
			return app.ExactArgs(1, "with --users, --members or --all-members only a CLUSTER")(cmd, args)
		}
		return app.ExactArgs(2, "a CLUSTER and a NAME")(cmd, args)
	}
	fl := c.Flags()
	listFlag(fl, &f.list, &f.layout)
	f.members.register(fl)
	fl.BoolVar(&f.links, "links", false, linksFlagText)
	fl.BoolVar(&f.codes, "codes", false, codesFlagText)
	fl.BoolVar(&f.newCodes, "new-codes", false, "as --codes, and give those others who have not used theirs")
	fl.StringArrayVar(&f.keys, "key", nil, "file of an ssh public key; may be repeated")
	fl.BoolVar(&f.admin, "admin", false, "the account may use sudo on the nodes")
	f.register(fl)
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		f.adminGiven = fl.Changed("admin")
		return adviseSeriesFlag(ctx, a, f, args[0], addUsers(ctx, a, f, args))
	})
	app.GroupFlags(c, app.CommonFlags("key", "admin", "users", "links", "codes", "members", "series", "dry-run"),
		app.FlagGroup{Title: "More people", Flags: []string{"all-members", "new-codes", "column", "header"}},
		app.FlagGroup{Title: "When", Flags: []string{"from", "wait", "no-wait", "wait-timeout"}})
	return c
}

func addUsers(ctx context.Context, a *app.App, f userFlags, args []string) error {
	switch {
	case f.layout.Given() && f.list == "":
		return errLayoutWithoutList
	case f.members.given():
		return addMembers(ctx, a, f, args[0])
	case (f.codes || f.newCodes) && f.links:
		return errLinksAndCodes
	case (f.codes || f.newCodes) && f.series:
		return app.Usage("--codes is for one cluster, not for a series", "Make codes for its next date. Whoever uses one has the account on the later dates, too: vcnctl user add NAME-YYYYMMDD --codes")
	case (f.codes || f.newCodes) && len(f.keys) > 0:
		return app.Usage("--codes and --key exclude each other", "Whoever has a key needs no code")
	case f.list != "" && len(f.keys) > 0:
		return app.Usage("--users and --key exclude each other", "The list has the keys, or names files beside it")
	case f.codes || f.newCodes || f.links || f.list != "":
		return addList(ctx, a, f, args)
	}
	given := f.givenKeys(a)
	return changeUsers(ctx, a, f, args[0], func(had []api.User) (ch api.Change, err error) {
		if userNamed(had, args[1]) >= 0 {
			return ch, accountExists(args[0], args[1])
		}
		keys, err := given()
		ch.AddUsers = []api.User{{Name: args[1], Keys: keys, Admin: f.admin}}
		return ch, err
	})
}

// addList adds the people of a list who have no account yet, or one account without a key. Those who
// have no key get codes.
func addList(ctx context.Context, a *app.App, f userFlags, args []string) error {
	var r api.Reservation
	var course api.Course // zero unless a series is changed
	known, err := app.Ask(ctx, a, "the accounts", func(c *client.Client) (_ people.Known, err error) {
		if f.series {
			course, r, err = seriesAndLastDate(ctx, c, args[0])
			r.Spec.Users = course.Users
		} else {
			r, _, err = c.Reservation(ctx, args[0], 0, 0)
		}
		if err != nil {
			return people.Known{}, err
		}
		return people.OfCluster(ctx, c, r)
	})
	if err != nil {
		return err
	}
	known.Links, known.Layout = f.links, f.layout
	add, err := newcomers(ctx, a, f, args, r, course.OnSomeDates, known)
	if err != nil {
		return err
	}
	absent, err := absentAccounts(ctx, a, course, f.from)
	if err != nil {
		return err
	}
	add = append(add, absent...)
	if f.list != "" {
		tellPeople(a, f.dryRun)
	}
	if n := givenList(a).count(people.Waits); n > 0 {
		a.Note("codes that nobody has used yet: %d. To make others for these people, add --new-codes", n)
	}
	switch {
	case len(add) > 0:
		return changeUsers(ctx, a, f, args[0], func([]api.User) (api.Change, error) { return api.Change{AddUsers: add}, nil })
	case !f.codes && !f.newCodes && !f.dryRun && (f.links || len(givenList(a).read.Corrections()) > 0):
		if err := a.WithClient(ctx, func(c *client.Client) error { return settleList(ctx, a, c, r.ID, args[0]) }); err != nil {
			return err
		}
		return a.Print(struct{}{}, func() { fmt.Fprintln(a.Stdout, "Everybody on the list has an account.") })
	case !f.codes && !f.newCodes:
		return a.Print(struct{}{}, func() { fmt.Fprintln(a.Stdout, "Everybody on the list has an account or a code. Nothing was changed.") })
	case f.dryRun:
		return a.Print(struct{}{}, func() { fmt.Fprintln(a.Stdout, "Nothing was changed.") })
	}
	return a.WithClient(ctx, func(c *client.Client) error { return changeOnlyCodes(ctx, a, c, r, struct{}{}) })
}

// newcomers reads the people who are to be added, and returns the accounts of those with keys or links.
// onSomeDates names the accounts that only some dates of a series have.
func newcomers(ctx context.Context, a *app.App, f userFlags, args []string, r api.Reservation, onSomeDates []string, known people.Known) (add []api.User, err error) {
	var list userList
	switch {
	case app.IsOver(r.State):
		return nil, &api.Problem{Status: 409, Code: api.CodeConflict, Detail: fmt.Sprintf("%s is %s and gets no new accounts", r.Name, r.State), Next: "Only what has not ended can be changed."}
	case f.list != "":
		if list, err = readList(ctx, a, f.list, people.AccountSizeMax, known); err != nil {
			return nil, err
		}
	case slices.Contains(onSomeDates, args[1]) && len(f.keys) == 0:
		list.people = []listed{{Person: args[1], Account: args[1], Keys: []string{}, Note: hasAccount, place: people.Has, linked: true, existing: true}}
	case userNamed(r.Spec.Users, args[1]) >= 0:
		return nil, accountExists(args[0], args[1])
	case api.AccountFault(args[1]) != "":
		return nil, app.Usage("invalid account", "", api.FieldError{Field: "NAME", Value: args[1], Want: api.AccountFault(args[1])})
	case f.links:
		p := listed{Person: args[1], Account: args[1], Keys: []string{}, place: people.New, linked: true}
		if len(f.keys) > 0 {
			if p.Keys, err = access.ReadKeys(a, f.keys); err != nil {
				return nil, err
			}
		}
		list.people = []listed{p}
	default:
		list.people = []listed{{Person: args[1], Account: args[1], Keys: []string{}, Note: needsCode, place: people.Keyless}}
	}
	if err := list.check(f.codes || f.newCodes, func(account string) string { return wantOwnKey(args[0], account) }); err != nil {
		return nil, err
	}
	codes := map[string]bool{}
	for _, k := range known.Codes {
		codes[k.Account] = true
	}
	for i := range list.people {
		p := &list.people[i]
		if p.admin = f.admin; p.place == people.Waits && f.newCodes {
			p.place, p.Note = people.Keyless, needsCode
		}
		switch p.place {
		case people.New:
			add = append(add, p.user())
			delete(codes, p.Account)
		case people.Keyless:
			codes[p.Account] = true
		}
	}
	a.Appendix = &list
	return add, list.fits(len(r.Spec.Users)+len(add), len(codes))
}

func userKeyCommand(a *app.App) *cobra.Command {
	var f userFlags
	c := &cobra.Command{
		Use: "key CLUSTER NAME --key FILE", Short: "Give an account other keys",
		Long:    "Replaces the ssh keys with which the owner of an account logs in. Sessions that are open go on.",
		Example: app.Examples("A new laptop", "vcnctl user key mine carol --key new.pub", "Both", "vcnctl user key mine carol --key old.pub --key new.pub"),
		Args:    app.ExactArgs(2, "a CLUSTER and a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	fl := c.Flags()
	fl.StringArrayVar(&f.keys, "key", nil, "file of an ssh public key; may be repeated")
	f.register(fl)
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		given := f.givenKeys(a)
		err := changeUsers(ctx, a, f, args[0], func(had []api.User) (ch api.Change, err error) {
			if !f.series && userNamed(had, args[1]) < 0 {
				return ch, app.Usage(args[0]+" has no account "+args[1], "See those there are: vcnctl user list "+args[0])
			}
			keys, err := given()
			ch.EditUsers = []api.UserEdit{{Name: args[1], Keys: keys}}
			return ch, err
		})
		return adviseSeriesFlag(ctx, a, f, args[0], err)
	})
	return c
}

func userRemoveCommand(a *app.App) *cobra.Command {
	var f userFlags
	c := &cobra.Command{
		Use: "remove CLUSTER NAME...", Short: "Remove accounts",
		Long: `Removes accounts from a cluster. Their sessions end, and so do their jobs. Their homes
stay on the frontend; an account that comes back under the same name has its home
again. At a terminal that is asked about first. Of somebody who has not set a key yet,
the code ends. Members can remove their own account from any cluster.`,
		Example:           app.Examples("She has left", "vcnctl user remove mine carol", "From a course, also from the date that runs", "vcnctl user remove course carol --from now"),
		ValidArgsFunction: a.CompleteReservation(),
	}
	c.Args = func(cmd *cobra.Command, args []string) error {
		if f.members.all {
			return app.MinArgs(1, "a CLUSTER")(cmd, args)
		}
		return app.MinArgs(2, "a CLUSTER and one or more NAMEs")(cmd, args)
	}
	c.Flags().BoolVar(&f.members.all, "all-members", false, "end the rule that all members of the project have an account; only the NAMEs lose theirs")
	f.register(c.Flags())
	app.YesFlag(c.Flags(), &f.yes, "do not ask")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		return adviseSeriesFlag(ctx, a, f, args[0], removeUsers(ctx, a, f, args[0], args[1:]))
	})
	return c
}

// changeUsers changes the accounts of a cluster or of a series. of makes the change from the accounts of the cluster. For a
// series it gets none: the hosts compare the change with each date.
func changeUsers(ctx context.Context, a *app.App, f userFlags, ref string, of func(had []api.User) (api.Change, error)) error {
	if f.series {
		return changeDates(ctx, a, ref, f.from, f.dryRun, func(api.Spec) (api.Change, error) { return of(nil) })
	}
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	return client.Update(ctx, func(ctx context.Context) error { return tryChangeUsers(ctx, a, c, f, ref, of) })
}

func tryChangeUsers(ctx context.Context, a *app.App, c *client.Client, f userFlags, ref string, of func(had []api.User) (api.Change, error)) error {
	done := a.Patience("the change to be made")
	defer done()
	r, _, err := c.Reservation(ctx, ref, 0, 0)
	if err != nil {
		return err
	}
	ch, err := of(r.Spec.Users)
	if err != nil {
		return err
	}
	ch, errs := ch.Resolve(r.Spec)
	if err := app.UsageIf("invalid change", errs); err != nil {
		return err
	}
	if f.dryRun {
		plan, err := c.PlanChange(ctx, ref, ch, "")
		if err != nil {
			return err
		}
		done()
		return a.Print(plan, func() { showChangePlan(a, plan) })
	}
	return carryOut(ctx, a, c, changeFlags{WaitFlags: f.follow}, ref, ch, done)
}
