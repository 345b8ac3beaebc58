package app

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

// ListOf is a command that lists something of the cluster of hosts.
func ListOf[T any](a *App, short, long, example string, ask func(context.Context, *client.Client) ([]T, error), header []string, row func(T) []string) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: short, Long: long, Example: Examples(short, example),
		Args: ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			return ShowList(ctx, a, "the list", func(c *client.Client) ([]T, error) { return ask(ctx, c) }, header, row)
		}),
	}
}

// ReservationNamed is the reservation that has a specification's name, if one has.
func ReservationNamed(ctx context.Context, c *client.Client, spec api.Spec) (api.Reservation, bool, error) {
	if spec.Project != "" { // an operator's token sees several of a name
		list, _, err := c.FindReservations(ctx, client.Find{Project: spec.Project, Search: spec.Name})
		i := slices.IndexFunc(list, func(r api.Reservation) bool { return r.Name == spec.Name && HoldsName(r) })
		if i < 0 {
			return api.Reservation{}, false, err
		}
		return list[i], true, nil
	}
	r, _, err := c.Reservation(ctx, spec.Name, 0, 0)
	if IsNotFound(err) {
		return r, false, nil
	}
	return r, err == nil && HoldsName(r), err
}

// HoldsName reports whether no other reservation of the project can have this one's name.
func HoldsName(r api.Reservation) bool { return !IsOver(r.State) || r.State == api.StateEnding }

// WithClient runs f with a connected client.
func (a *App) WithClient(ctx context.Context, f func(c *client.Client) error) error {
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	return f(c)
}

// Ask is WithClient for one question: it says so when the answer is slow.
func Ask[T any](ctx context.Context, a *App, what string, ask func(*client.Client) (T, error)) (answer T, err error) {
	err = a.WithClient(ctx, func(c *client.Client) error {
		done := a.Patience(what)
		defer done()
		answer, err = ask(c)
		return err
	})
	return answer, err
}

// Updating returns a question for Ask or Show that reads an object and changes it, under [client.Update].
func Updating[T any](ctx context.Context, f func(context.Context, *client.Client) (T, error)) func(*client.Client) (T, error) {
	return func(c *client.Client) (answer T, err error) {
		err = client.Update(ctx, func(ctx context.Context) error {
			answer, err = f(ctx, c)
			return err
		})
		return answer, err
	}
}

// Show asks one question and prints the answer; asTable writes it for people.
func Show[T any](ctx context.Context, a *App, what string, ask func(*client.Client) (T, error), asTable func(T)) error {
	answer, err := Ask(ctx, a, what, ask)
	if err != nil {
		return err
	}
	return a.Print(answer, func() { asTable(answer) })
}

// ShowList asks for a list and prints it.
func ShowList[T any](ctx context.Context, a *App, what string, ask func(*client.Client) ([]T, error), header []string, row func(T) []string) error {
	items, err := Ask(ctx, a, what, ask)
	if err != nil {
		return err
	}
	return PrintList(a, items, header, row)
}

// Reservation asks for one reservation, by name or id.
func (a *App) Reservation(ctx context.Context, ref string) (api.Reservation, error) {
	return Ask(ctx, a, "the reservation", func(c *client.Client) (api.Reservation, error) {
		r, _, err := c.Reservation(ctx, ref, 0, 0)
		return r, err
	})
}

// LoggedIn returns the person who is logged in. It is zero for any other token. It is also zero if the
// hosts cannot be asked: the command's own request will say why.
func (a *App) LoggedIn(ctx context.Context) (me api.Me) {
	saved, _ := a.ContextInUse(false)
	if token, _ := api.ParseToken(cmp.Or(a.Flags.Token, a.Getenv("VCN_TOKEN"), saved.Token)); !token.IsSession() {
		return me
	}
	if c, err := a.Connect(ctx); err == nil {
		defer c.Close()
		me, _ = c.Me(ctx)
	}
	return me
}

// AccountIn returns the account that the caller logs in to by default. That is the caller's own account, or else the
// first one. If the caller may not work as any account, only one that is no other person's qualifies.
func (a *App) AccountIn(ctx context.Context, r api.Reservation) (string, error) {
	users := r.Spec.Users
	if len(users) == 0 || len(users) == 1 && (r.May.Console || r.Files != nil) {
		return r.Spec.AccountOf(""), nil
	}
	me := a.LoggedIn(ctx).ID
	isOwn := func(u api.User) bool { return me != "" && u.Member == me }
	if r.May.Console || slices.ContainsFunc(users, isOwn) {
		return r.Spec.AccountOf(me), nil
	}
	for _, u := range users {
		if u.Member == "" && u.Person == (api.Identity{}) {
			return u.Name, nil
		}
	}
	return "", Conflict(r.Name+" has no account of yours", "Ask its owner to add one. If you have the key of an account, name it with --user")
}

// Prefer returns the items for which may is true. If there are none, it returns all items, so that the hosts say why
// they refuse.
func Prefer[T any](items []T, may func(T) bool) []T {
	if !slices.ContainsFunc(items, may) {
		return items
	}
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !may(item) })
}

// ResumeCommand returns the command that brings a parked cluster back. It needs a length unless the former end is ahead.
func (a *App) ResumeCommand(r api.Reservation) string {
	if r.FormerEnd.After(a.Now()) {
		return "vcnctl resume " + r.Name
	}
	return "vcnctl resume " + r.Name + " --for 8h"
}

// IsOver: it cannot be used any more.
func IsOver(s api.State) bool {
	switch s {
	case api.StateEnding, api.StateEnded, api.StateFailed, api.StateCancelled:
		return true
	}
	return false
}

// NoteTexts writes each text as a note.
func (a *App) NoteTexts(texts []api.Text) {
	for _, t := range texts {
		plain, _ := t.Fields()
		a.Note("%s", OneLine(plain))
	}
}
