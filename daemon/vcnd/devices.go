package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/machine"
)

// deviceRow is one line of "vcnd devices".
type deviceRow struct {
	Address string `json:"address"`
	Match   string `json:"match"`
	Pool    string `json:"pool,omitempty"`
	Driver  string `json:"driver,omitempty"`
	Virtual bool   `json:"virtual,omitempty"`
	Fault   string `json:"fault,omitempty"`
}

func devicesCommand(conf *string) *cobra.Command {
	var all bool
	var output string
	cmd := &cobra.Command{
		Use:   "devices",
		Short: "list this host's devices for workers, and what stands in their way",
		Long: `Lists the PCI devices that the pools in the configuration match. Without pools, or with --all, it lists all
devices of the host. It changes nothing.`,
		Example: `  vcnd devices --all     # find what to write into "match"
  vcnd devices -o json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if output != "table" && output != "json" {
				return api.FieldError{Field: "--output", Value: output, Want: "table or json"}
			}
			c, err := config.Load(*conf)
			if err != nil {
				return err
			}
			found, err := machine.SurveyDevices(c)
			if err != nil {
				return err
			}
			rows := []deviceRow{}
			for _, f := range found {
				if all || len(c.Devices) == 0 || f.Pool != "" {
					rows = append(rows, deviceRow{f.Address, f.ID, f.Pool, f.Driver, f.Virtual, f.Fault})
				}
			}
			if output == "json" {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(rows)
			}
			return printDevices(cmd.OutOrStdout(), rows)
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "also the devices that no pool matches")
	cmd.Flags().StringVarP(&output, "output", "o", "table", "table or json")
	cmd.AddCommand(restoreDeviceCommand(conf))
	return cmd
}

func printDevices(out io.Writer, rows []deviceRow) error {
	if len(rows) == 0 {
		_, err := fmt.Fprintln(out, "No device matches a pool. To list all: vcnd devices --all")
		return err
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "ADDRESS\tMATCH\tPOOL\tDRIVER\tSTATE")
	for _, r := range rows {
		state := "in service"
		if r.Pool == "" {
			state = "can be given out"
		}
		if r.Virtual {
			r.Match += " (VF)"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", r.Address, r.Match, cmp.Or(r.Pool, "-"), cmp.Or(r.Driver, "-"), cmp.Or(r.Fault, state))
	}
	return w.Flush()
}

func restoreDeviceCommand(conf *string) *cobra.Command {
	return &cobra.Command{
		Use:     "restore ADDRESS",
		Short:   "take a device that has failed back into service",
		Long:    "Forgets that a device has failed its reset or its check. It is reset and checked again before its next tenant.",
		Example: `  vcnd devices restore 0000:3b:00.0`,
		Args:    cobra.ExactArgs(1),
		RunE: withConfig(conf, func(cmd *cobra.Command, args []string, c config.Config) error {
			address := config.PCIAddress(args[0])
			if err := machine.RestoreDevice(c, address); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "device %s is back in the calendar within a minute\n", address)
			return nil
		}),
	}
}
