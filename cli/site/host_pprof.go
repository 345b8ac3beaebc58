package site

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/durable"
)

func pprofCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use: "pprof HOST", Short: "Save a Go profile of a host's vcnd",
		Long: "Saves a profile for go tool pprof. It has stacks and counts, and no secret or name. A host must lead.",
		Example: app.Examples("Why is vcnd busy?", "vcnctl host pprof h3 && go tool pprof -top h3-cpu.pprof",
			"What does it wait for?", "vcnctl host pprof h3 --kind goroutine"),
		Args: app.ExactArgs(1, "a HOST"),
	}
	kind := c.Flags().String("kind", "cpu", "cpu, heap, allocs or goroutine")
	seconds := c.Flags().Int("seconds", 10, "how long the processor is watched, at most 60")
	file := c.Flags().String("file", "", "where to save it (default: HOST-KIND.pprof)")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		data, err := app.Ask(ctx, a, "the profile", func(c *client.Client) ([]byte, error) { return c.HostPprof(ctx, args[0], *kind, *seconds) })
		if err != nil {
			return err
		}
		saved := savedReport{File: cmp.Or(*file, filepath.Base(args[0])+"-"+*kind+".pprof"), Bytes: len(data)}
		if err := durable.WriteFile(saved.File, data, 0o600); err != nil {
			return err
		}
		return a.Print(saved, func() { fmt.Fprintf(a.Stdout, "Saved %s. Read it with: go tool pprof -top %[1]s\n", saved.File) })
	})
	return c
}
