package reservation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/people"
	"vcn/api/wording"
	"vcn/cli/app"
)

// eachAccountMin is the least room that a cluster's name must leave for accounts.
const eachAccountMin = 10

func eachFlags(fl *pflag.FlagSet, f *reserveFlags) {
	fl.StringVar(&f.each, "each", "", "list of people who each get such a cluster of their own, NAME-ACCOUNT; as for --users")
	fl.BoolVar(&f.links, "links", false, "with --users or --each: "+linksFlagText)
	fl.BoolVar(&f.codes, "codes", false, "with --users or --each: "+codesFlagText)
	fl.BoolVar(&f.fitting, "those-that-fit", false, "with --each: book as many clusters as fit, and say who has none")
}

// addEach adds the people of a list to those who get a cluster of their own. Whoever has one keeps it.
func addEach(ctx context.Context, a *app.App, f specFlags, spec *api.Spec) error {
	if f.people != "" {
		return app.Usage("--users and --each exclude each other", "Whoever has an account on each of the clusters stands under users in the specification")
	}
	size := min(people.AccountSizeMax, api.NameSizeMax-len(spec.Name)-1)
	if size < eachAccountMin {
		return app.Usage("the name leaves no room for accounts", "",
			api.FieldError{Field: "NAME", Value: spec.Name, Want: fmt.Sprintf("at most %d characters with --each", api.NameSizeMax-1-eachAccountMin)})
	}
	known, err := app.Ask(ctx, a, "the list", func(c *client.Client) (people.Known, error) { return people.OfSpec(ctx, c, *spec, true) })
	if err != nil {
		return err
	}
	known.Links, known.Layout = f.links, f.layout
	list, err := readList(ctx, a, f.each, size, known)
	if err != nil {
		return err
	}
	if err := list.check(f.codes, func(account string) string {
		if userNamed(spec.Users, account) < 0 {
			return wantOwnKey(spec.EachName(account), account)
		}
		return `another name in a column "login": somebody else has the account ` + account + ` on all of the clusters`
	}); err != nil {
		return err
	}
	spec.Each = slices.Clone(spec.Each)
	own := 0 // accounts that one cluster has beside those of the specification
	for i := range list.people {
		p := &list.people[i]
		p.Cluster, p.admin = spec.EachName(p.Account), f.admin
		waits := slices.ContainsFunc(known.Codes, func(k api.KeyCode) bool { return k.Account == p.Account })
		switch {
		case waits && p.place == people.New:
			a.Note("%s has a cluster and a code, and the key of line %d is left out; to use it: vcnctl user add %s %s --key FILE", app.OneLine(p.Person), p.Line, p.Cluster, p.Account)
			p.Note = hasCode
		case p.place == people.Has && userNamed(known.Users, p.Account) < 0: // of the specification
			p.Note, p.existing = "", false
		case p.place != people.Has:
			own = 1
		}
		spec.Each = append(spec.Each, p.user())
	}
	a.Appendix = &list
	return list.fits(len(spec.Users)+own, 0)
}

// showEach says who has a cluster, and who has none and why.
func showEach(a *app.App, r api.SeriesResult, did, name string) {
	if len(r.Booked)+len(r.Missing) == 0 {
		fmt.Fprintf(a.Stdout, "Everybody on the list has a cluster of %s. Nothing is to be booked.\n", app.OneLine(name))
		return
	}
	fmt.Fprintf(a.Stdout, "%s %d of %s of %s.\n", did, len(r.Booked), wording.Count(len(r.Booked)+len(r.Missing), "cluster"), app.OneLine(name))
	person := map[string]string{}
	for _, p := range givenList(a).people {
		person[p.Cluster] = p.Person
	}
	var rows [][]string
	for _, d := range r.Booked {
		rows = append(rows, []string{person[d.Name], d.Name, a.ClockTime(d.Start), a.ClockTime(d.End), ""})
	}
	for _, d := range r.Missing {
		rows = append(rows, []string{person[d.Name], d.Name, "", "", "NONE: " + a.InReaderZone(strings.Join(d.Reasons, "; "))})
	}
	fmt.Fprint(a.Stdout, app.RenderTable([]string{"PERSON", "CLUSTER", "START", "END", "NOTE"}, rows))
	if r.Series != nil {
		fmt.Fprintf(a.Stdout, "How to log in, once they run: vcnctl series show %s\n", app.OneLine(name))
	}
}

// loginText is the command with which the owner of a cluster of one's own logs in.
func loginText(r api.Reservation) string {
	if r.Frontend == nil || len(r.Spec.Users) == 0 {
		return ""
	}
	return strings.Join(wording.LoginCommand(r, r.Spec.Users[len(r.Spec.Users)-1].Name), " ")
}

// releaseSeries ends all reservations of a series, also those that run.
func releaseSeries(ctx context.Context, a *app.App, ref string, f releaseFlags) error {
	s, err := app.Ask(ctx, a, "the series", func(c *client.Client) (api.Series, error) { return c.Series(ctx, ref) })
	if err != nil {
		return seriesGone(err)
	}
	s.Reservations = slices.DeleteFunc(s.Reservations, func(r api.Reservation) bool { return app.IsOver(r.State) || r.State == api.StateEnding })
	all := len(s.Reservations)
	stay := f.homesStay(s.Reservations...)
	question := ""
	if all > 0 {
		question = fmt.Sprintf("Release all %d reservations of %s? Whoever is logged in is cut off, and their disks, with all data on them, are deleted; %s.", all, s.Name,
			cmp.Or(stay, "only data volumes and backups stay"))
	}
	var changes []app.Change
	for _, r := range s.Reservations {
		changes = append(changes, f.releasing(r.ID))
	}
	if err := f.Obtain(ctx, a, s, question, s.Name+" was not released", changes...); err != nil {
		return err
	}
	for i := range s.Reservations {
		r := &s.Reservations[i]
		now, err := app.Ask(ctx, a, "the release", func(c *client.Client) (api.Reservation, error) { return f.release(ctx, c, r.ID) })
		if err != nil {
			a.Note("%d of %d reservations of %s are released; run the command again for the rest", i, all, s.Name)
			return err
		}
		*r = now
	}
	if f.wait {
		if err := awaitEnds(ctx, a, s.Reservations, time.Duration(f.waitMax)); err != nil {
			return err
		}
	}
	return a.Print(s, func() {
		fmt.Fprintf(a.Stdout, "Released %s of %s (%s).\n", wording.Count(all, "reservation"), app.OneLine(s.Name), s.ID)
		if stay != "" {
			a.Note("%s: vcnctl volume list --deleted", stay)
		}
	})
}

// awaitEnds is awaitEnd for several reservations, which share waitMax. It brings them up to date.
func awaitEnds(ctx context.Context, a *app.App, all []api.Reservation, waitMax time.Duration) (err error) {
	deadline := time.Now().Add(waitMax)
	for i := range all {
		if waitMax > 0 {
			waitMax = max(time.Until(deadline), time.Second)
		}
		if all[i], err = awaitEnd(ctx, a, all[i], waitMax); err != nil {
			return err
		}
	}
	return nil
}
