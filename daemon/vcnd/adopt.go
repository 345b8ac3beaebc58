package main

import (
	"github.com/spf13/cobra"

	"vcn/daemon/admission"
	"vcn/daemon/config"
)

func adoptCommand(conf *string) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "adopt",
		Short: "make this machine the host whose data directory it has",
		Long: `vcnd refuses a data directory that comes from another machine, because a copy would take over the living
host. This command declares that the host has moved here, for example with its disks into a new server.
The old machine must be off for good.

It says what it will do, and asks. It refuses while the host answers at its old address.`,
		Example: `  systemctl stop vcnd && vcnd adopt && systemctl start vcnd`,
		Args:    cobra.NoArgs,
		RunE: withConfig(conf, func(cmd *cobra.Command, _ []string, c config.Config) error {
			a, err := admission.PlanAdoption(cmd.Context(), c)
			if err != nil {
				return err
			}
			return carryOut(cmd, a, yes)
		}),
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	return cmd
}
