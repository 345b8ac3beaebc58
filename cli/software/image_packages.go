package software

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/sbom"
	"vcn/cli/app"
)

func imagePackagesCommand(a *app.App) *cobra.Command {
	var cycloneDX bool
	c := &cobra.Command{
		Use: "packages CLUSTER", Short: "List the exact packages of a cluster",
		Long: `Lists each Debian package in the images of a cluster's nodes, with its version. What people
have installed in the nodes since is not among them. Save the list before the cluster ends.`,
		Example: app.Examples("Which OpenSSL has it?", "vcnctl image packages mine | grep ssl",
			"For a scanner, or for a paper's archive", "vcnctl image packages mine --cyclonedx > mine.cdx.json"),
		Args: app.ExactArgs(1, "one CLUSTER"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if cycloneDX {
				return printSBOM(ctx, a, args[0])
			}
			images, err := app.Ask(ctx, a, "the packages", func(c *client.Client) ([]api.ImagePackages, error) { return c.ClusterPackages(ctx, args[0]) })
			if err != nil {
				return err
			}
			return a.Print(api.List[api.ImagePackages]{Items: images}, func() {
				fmt.Fprint(a.Stdout, app.RenderTable([]string{"PACKAGE", "VERSION", "APPLIANCES"}, packageRows(images)))
			})
		}),
	}
	c.Flags().BoolVar(&cycloneDX, "cyclonedx", false, "print a bill of materials in CycloneDX, as JSON")
	return c
}

func printSBOM(ctx context.Context, a *app.App, ref string) error {
	bom, err := app.Ask(ctx, a, "the packages", func(c *client.Client) (sbom.CycloneDX, error) { return c.ClusterSBOM(ctx, ref) })
	if err != nil {
		return err
	}
	if bom.LacksSources() {
		a.Note("warning: an image of this cluster is from release 0.5 or earlier, and names no source packages. A scanner will miss most advisories, " +
			"among them those of the kernel, glibc and OpenSSH. Disks from a fresh edition have them")
	}
	text, err := app.Encode(app.OutputJSON, bom)
	if err == nil {
		_, err = a.Stdout.Write(text)
	}
	return err
}

// packageRows returns a row for each version of each package.
func packageRows(images []api.ImagePackages) (rows [][]string) {
	type versioned struct{ name, version string }
	appliances := map[versioned][]string{}
	for _, image := range images {
		for name, version := range image.Packages {
			p := versioned{name, version}
			appliances[p] = append(appliances[p], image.Appliance)
		}
	}
	for p, names := range appliances {
		slices.Sort(names)
		rows = append(rows, []string{p.name, p.version, strings.Join(slices.Compact(names), ",")})
	}
	slices.SortFunc(rows, slices.Compare)
	return rows
}
