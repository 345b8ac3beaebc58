package main

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"vcn/daemon/config"
	"vcn/daemon/dev"
)

func devCommand(conf *string) *cobra.Command {
	o := dev.Options{}
	var stop bool
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "try vcn on this machine alone; Ctrl-C leaves nothing behind",
		Long: `Makes this machine a host that offers everything, for as long as the command runs.
Its clusters reach the Internet through this machine, and only this machine reaches them. The
context "dev" of vcnctl leads to it. Ctrl-C removes the host and its clusters, with all that is
on them. It needs root, and libvirt. With --config it takes all settings from that file that it
does not have to choose itself, such as capacity and nodes.`,
		Example: `  vcnd dev
  vcnd dev --cache /var/cache/vcn   # images stay there: the next first cluster is quicker
  vcnd dev --stop                   # from another terminal, or after a crash`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if os.Geteuid() != 0 {
				return errors.New("vcnd dev makes links and virtual machines: run it as root")
			}
			if cmd.Flags().Changed("config") {
				var err error
				if o.Config, err = config.Read(*conf); err != nil {
					return err
				}
			}
			o.Out = cmd.OutOrStdout()
			if stop {
				return dev.Stop(cmd.Context(), o)
			}
			return dev.Run(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&stop, "stop", false, "end a running one, and remove what is left of one that was killed")
	f.StringVar(&o.Dir, "dir", "/var/lib/vcn-dev", "directory for everything that it writes; it is removed at the end")
	f.StringVar(&o.Cache, "cache", "", "directory in which images and packages stay for the next time")
	f.StringVar(&o.Network, "network", "10.213.0.0/24", "public network of its clusters, which no other network of this machine may overlap")
	return cmd
}
