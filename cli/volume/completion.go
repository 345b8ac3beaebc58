package volume

import (
	"context"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func anyVolume(api.Volume) bool     { return true }
func mayMount(v api.Volume) bool    { return v.May.Mount }
func mayOpen(v api.Volume) bool     { return v.May.Open || v.May.Mount }
func mayEnlarge(v api.Volume) bool  { return v.May.Enlarge }
func mayChange(v api.Volume) bool   { return v.May.Change }
func mayDelete(v api.Volume) bool   { return v.May.Delete }
func mayErase(v api.Volume) bool    { return v.May.Erase }
func mayHandOver(v api.Volume) bool { return v.May.HandOver }

// completeVolume offers the data volumes for which may is true to the shell.
func completeVolume(a *app.App, may func(api.Volume) bool) cobra.CompletionFunc {
	return completeVolumeOf(a, (*client.Client).Volumes, may)
}

func completeVolumeOf(a *app.App, ask func(*client.Client, context.Context, string) ([]api.Volume, error), may func(api.Volume) bool) cobra.CompletionFunc {
	all := func(c *client.Client, ctx context.Context) ([]api.Volume, error) { return ask(c, ctx, "") }
	return app.CompleteIf(a, all, func(v api.Volume) string { return v.Name }, may)
}
