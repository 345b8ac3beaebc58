package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

func (a *app) packageCommand() *cobra.Command {
	var system string
	search := &cobra.Command{
		Use: "search WORD...", Short: "Find packages by name or description",
		Long: `Finds Debian packages whose name or description has all the words, the best
first, at most 50. Any of them can be in a cluster:
  vcnctl reserve NAME --packages gfortran,python3-numpy
SIZE is what a package takes on a disk, without the packages that it needs.`,
		Example: examples("Find a compiler", "vcnctl package search fortran compiler", "Names only, for a script", "vcnctl package search numpy -o json | jq -r '.items[].name'"),
		Args:    atLeast(1, "a WORD"),
		RunE: a.run(func(ctx context.Context, args []string) error {
			words := strings.Join(args, " ")
			if len(strings.TrimSpace(words)) < 2 {
				return usage("nothing to look for", "Try: vcnctl package search fortran")
			}
			found, err := asking(ctx, a, "the packages", func(c *client.Client) ([]api.Package, error) { return c.SearchPackagesOf(ctx, system, words) })
			if err != nil {
				return err
			}
			return printList(a, found, []string{"NAME", "VERSION", "SIZE", "DESCRIPTION"}, func(p api.Package) []string {
				return []string{p.Name, p.Version, p.Size.Short(), p.Description}
			})
		}),
	}
	osFlag(search.Flags(), &system, "operating system")
	return group("package", "Look for Debian packages", "Looks for the Debian packages that a cluster can have beside its rolls.",
		examples("Find a compiler", "vcnctl package search fortran"), search)
}

// namesIn returns the names in the entries of a flag, which people also part by spaces. The list is
// never nil.
func namesIn(entries []string) []string {
	return append([]string{}, strings.Fields(strings.Join(entries, " "))...)
}
