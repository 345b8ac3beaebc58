package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"vcn/api"
	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
	"vcn/daemon/setup"
	"vcn/internal/decimal"
)

const ownConfigHelp = `If you have written an address into the configuration yourself, the command only makes this
host's credentials. It then checks nothing, and you start the services.`

func initCommand(conf *string) *cobra.Command {
	var o setup.InitOptions
	serverFlags := newServerFlags(&o.Options)
	serverFlags.StringVar(&o.Project, "project", "main", "name of the first project")
	cmd := &cobra.Command{
		Use:   "init",
		Short: "make a site, with this server as its first host",
		Long: `Checks this server, writes its configuration, and starts it as the first host of a new site.
It makes the operator's context for vcnctl and a first project, and prints the command with which
other servers join. A second run goes on where the first one stopped, and prints a new such command.

` + ownConfigHelp,
		Example: `  vcnd init
  vcnd init --expect 1   # a single host
  vcnd init --name lab --address 10.0.0.1 --user-address vcn1.example.org`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("nat-network") && o.Site.PublicPool != "" {
				return api.FieldError{Field: "--nat-network", Value: o.Site.NATNetwork, Want: "no value, because frontends get the addresses of --public-pool"}
			}
			if server, err := serverToSetUp(cmd, *conf, serverFlags); server != nil {
				o.TaggedVLANs = cmd.Flags().Changed("vlans")
				return server.Init(cmd.Context(), o)
			} else if err != nil {
				return err
			}
			return withConfig(conf, func(cmd *cobra.Command, _ []string, c config.Config) error {
				made, err := bootstrap.Init(c, o.Site)
				if err == nil {
					tell(cmd.OutOrStdout(), made, o.Site.TokenFile)
				}
				return err
			})(cmd, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Site.ClusterName, "name", "vcn", "name of the site")
	f.IntVar(&o.Site.Expect, "expect", 3, "voters to wait for before reservations are accepted: 1, 3 or 5")
	f.StringVar(&o.Site.VLANs, "vlans", "100-1099", "VLAN IDs that the switches carry for clusters; without this flag, VXLAN takes these numbers")
	f.StringVar(&o.Site.Subnets, "subnets", "10.64.0.0/10", "network that the clusters' private networks are cut from")
	f.IntVar(&o.Site.SubnetBits, "subnet-bits", 20, "prefix length of one cluster's private network")
	f.StringVar(&o.Site.NATNetwork, "nat-network", "10.63.252.0/22", "unused network for the frontends behind NAT")
	f.StringVar(&o.Site.PublicPool, "public-pool", "", "public addresses for frontends in place of NAT, FIRST-LAST/BITS")
	f.StringVar(&o.Site.PublicGW, "public-gateway", "", "gateway of the public network")
	f.StringVar(&o.Site.TokenFile, "token-file", "", "write the operator's token there, into a new file (mode 0600), instead of printing it")
	f.AddFlagSet(serverFlags)
	decimal.Flags(f)
	return cmd
}

// tell says how to go on with a host that has only got its credentials.
func tell(w io.Writer, res bootstrap.InitResult, tokenFile string) {
	token := res.Token
	if tokenFile != "" {
		token = "\"$(cat " + tokenFile + ")\""
	}
	fmt.Fprintf(w, `cluster %s made; this host is %s
next: start "vcnd run" here, then log in from anywhere:
  vcnctl context add NAME --host %s --token %s
and let the other hosts join:
  vcnctl token create --kind join        # then, on each: vcnd join --host %s --token-file FILE
`, res.ClusterID, res.HostID, res.API, token, res.API)
}

func joinCommand(conf *string) *cobra.Command {
	var o setup.JoinOptions
	var tokenFile string
	serverFlags := newServerFlags(&o.Options)
	cmd := &cobra.Command{
		Use:   "join",
		Short: "make this server a host of a site",
		Long: `Checks this server, writes its configuration, and starts it as a host of the site whose CA the
token pins. A second run goes on where the first one stopped. A host that was off for so long that
its certificate has ended gets a new one in the same way, and stays who it was.

` + ownConfigHelp,
		Example: `  vcnd join --host https://10.0.0.1:7443 --token-file join.token`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if tokenFile != "" {
				b, err := os.ReadFile(tokenFile)
				if err != nil {
					return fmt.Errorf("read --token-file: %w", err)
				}
				o.Token = strings.TrimSpace(string(b))
			}
			if o.Token == "" {
				return errors.New(`--token or --token-file: want a join token: make one with "vcnctl token create --kind join"`)
			}
			if server, err := serverToSetUp(cmd, *conf, serverFlags); server != nil {
				return server.Join(cmd.Context(), o)
			} else if err != nil {
				return err
			}
			return withConfig(conf, func(cmd *cobra.Command, _ []string, c config.Config) error {
				id, err := bootstrap.Join(cmd.Context(), c, o.Hosts, o.Token)
				if err == nil {
					fmt.Printf("host %s (%s) belongs to cluster %s now; start \"vcnd run\"\n", c.Name, id.HostID, id.ClusterID)
				}
				return err
			})(cmd, args)
		},
	}
	f := cmd.Flags()
	f.StringSliceVar(&o.Hosts, "host", nil, "API addresses of hosts of the cluster, tried in order (required)")
	f.StringVar(&o.Token, "token", "", "join token; anyone who can list processes sees it: prefer --token-file")
	f.StringVar(&tokenFile, "token-file", "", "file with the join token")
	f.AddFlagSet(serverFlags)
	if err := cmd.MarkFlagRequired("host"); err != nil {
		panic(err) // the flag was made above
	}
	return cmd
}

// newServerFlags returns the flags that count only when the command sets the server up.
func newServerFlags(o *setup.Options) *pflag.FlagSet {
	f := pflag.NewFlagSet("server", pflag.ContinueOnError)
	f.StringVar(&o.Address, "address", "", "this server's address in the network between the hosts (default: found, or asked for)")
	f.StringVar(&o.UserAddress, "user-address", "", "name or address at which users reach this server (default: found, or asked for)")
	f.StringVar(&o.DataDir, "data-dir", "", "directory for images, disks and the host's state (default "+config.DataDirDefault+")")
	f.StringVar(&o.PublicBridge, "public-bridge", "", "bridge into the public network, for a site with public addresses")
	f.BoolVar(&o.TrustNetwork, "trust-network", false, "accept that users and hosts share one network, in which disks travel unencrypted")
	f.StringSliceVar(&o.SkipChecks, "skip-check", nil, "checks to leave out: "+strings.Join(setup.CheckNames(), ", "))
	return f
}

// serverToSetUp returns this server, or nil if its operator has configured it herself.
func serverToSetUp(cmd *cobra.Command, conf string, serverFlags *pflag.FlagSet) (*setup.Server, error) {
	applies, err := setup.Applies(conf)
	if err != nil {
		return nil, err
	}
	if !applies {
		serverFlags.VisitAll(func(f *pflag.Flag) {
			if f.Changed {
				err = api.FieldError{Field: "--" + f.Name, Value: f.Value.String(), Want: "no value, because " + conf + " has an address of yours; remove that to have the server set up"}
			}
		})
		return nil, err
	}
	if os.Geteuid() != 0 {
		return nil, fmt.Errorf("vcnd %s sets this server up, and so needs root: run it with sudo", cmd.Name())
	}
	server := &setup.Server{ConfigFile: conf, Out: cmd.OutOrStdout()}
	if term.IsTerminal(int(os.Stdin.Fd())) {
		server.Answers = bufio.NewReader(os.Stdin)
	}
	return server, nil
}
