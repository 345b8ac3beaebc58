package main

import (
	"github.com/spf13/cobra"

	"vcn/daemon/config"
	"vcn/daemon/machine"
)

func replaceStoreCommand(conf *string) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "replace-store",
		Short: "accept an empty disk in place of this host's dead one",
		Long: `vcnd does not start without the store of its volumes, because that may only be not mounted. This command
declares the store lost, and begins a new one in storage.dir or storage.volumeGroup. It removes nothing.

It says what it will do, and asks. It refuses while the old store shows disks that the new one lacks.`,
		Example: `  systemctl stop vcnd vcnd-target    # then mount the new disk
  vcnd replace-store && systemctl start vcnd`,
		Args: cobra.NoArgs,
		RunE: withConfig(conf, func(cmd *cobra.Command, _ []string, c config.Config) error {
			r, err := machine.PlanStoreReplacement(cmd.Context(), c)
			if err != nil {
				return err
			}
			return carryOut(cmd, r, yes)
		}),
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	return cmd
}
