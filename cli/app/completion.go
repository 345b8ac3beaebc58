package app

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

// Complete offers the names of a list to the shell, for a command's first argument, if a host answers soon.
func Complete[T any](a *App, ask func(*client.Client, context.Context) ([]T, error), name func(T) string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) (names []string, _ cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), 2*time.Second)
		defer cancel()
		_ = a.WithClient(ctx, func(c *client.Client) error {
			list, err := ask(c, ctx)
			for _, item := range list {
				names = append(names, name(item))
			}
			return err
		})
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteIf is like [Complete], but offers only the items for which may is true.
func CompleteIf[T any](a *App, ask func(*client.Client, context.Context) ([]T, error), name func(T) string, may func(T) bool) cobra.CompletionFunc {
	return Complete(a, func(c *client.Client, ctx context.Context) ([]T, error) {
		list, err := ask(c, ctx)
		return slices.DeleteFunc(list, func(item T) bool { return !may(item) }), err
	}, name)
}

// These functions select the clusters that a command's completion offers.

func AnyCluster(api.ClusterRights) bool      { return true }
func MayChange(may api.ClusterRights) bool   { return may.Change }
func MayRelease(may api.ClusterRights) bool  { return may.Release }
func MayPower(may api.ClusterRights) bool    { return may.Power }
func MayReadJobs(may api.ClusterRights) bool { return may.ReadJobs }

// CompleteReservation offers the names of live reservations to the shell.
func (a *App) CompleteReservation() cobra.CompletionFunc { return a.CompleteReservationIf(AnyCluster) }

// CompleteReservationIf offers the names of the live reservations for which may is true.
func (a *App) CompleteReservationIf(may func(api.ClusterRights) bool) cobra.CompletionFunc {
	return CompleteIf(a, func(c *client.Client, ctx context.Context) ([]api.Reservation, error) {
		list, _, err := c.FindReservations(ctx, client.Find{Brief: true})
		return list, err
	}, func(r api.Reservation) string { return r.Name }, func(r api.Reservation) bool { return may(r.May) })
}

// CompleteNode first offers the reservations whose nodes the caller may control, and then up to most of their nodes.
// Zero means any number.
func (a *App) CompleteNode(most int) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, part string) ([]string, cobra.ShellCompDirective) {
		switch {
		case len(args) == 0:
			return a.CompleteReservationIf(MayPower)(cmd, args, part)
		case most > 0 && len(args) > most:
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		others := func(c *client.Client, ctx context.Context) ([]api.Node, error) {
			r, _, err := c.Reservation(ctx, args[0], 0, 0)
			return slices.DeleteFunc(r.Nodes, func(n api.Node) bool { return slices.Contains(args[1:], n.Name) }), err
		}
		return Complete(a, others, func(n api.Node) string { return n.Name })(cmd, nil, part)
	}
}
