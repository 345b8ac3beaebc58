package cli

import (
	"context"
	"fmt"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/cli/access"
	"vcn/cli/app"
	"vcn/cli/monitor"
	"vcn/cli/project"
	"vcn/cli/remote"
	"vcn/cli/reservation"
	"vcn/cli/simcmd"
	"vcn/cli/site"
	"vcn/cli/software"
	"vcn/cli/volume"
	"vcn/internal/decimal"
)

const rootLong = `vcnctl reserves virtual clusters, watches them come up, logs in to them and gives
them back. It talks to any host of a cluster of hosts; when one is lost it goes
on with the next.

Settings come from flags, then VCN_CONFIG, VCN_HOST (several with commas) and
VCN_TOKEN, then the context in use (see: vcnctl context --help).
Requests go through the proxy in HTTPS_PROXY, except to the hosts in NO_PROXY.

Times are shown and read in your time zone: that of TZ, or this machine's.

Exit codes: 0 done; 1 error; 2 wrong usage or input; 3 no capacity (no fit);
4 not found; 5 no host can serve now; 130 interrupted. vcnctl ssh exits with
ssh's code, and vcnctl run with its command's.`

// rootCommand builds the whole command tree.
func rootCommand(a *app.App) *cobra.Command {
	root := &cobra.Command{
		Use:     "vcnctl",
		Short:   "Reserve and use virtual clusters",
		Long:    rootLong,
		Version: Version,
		Example: app.Examples(
			"Log in with the account of your site", "vcnctl login https://vcn.example.org",
			"Remember a cluster of hosts by the token its operator gave you", "vcnctl context add lab --host https://192.0.2.10:7443 --token vcn.project.…",
			"A first cluster, for rendering and MPI", "vcnctl reserve --blueprint farm --wait",
			"Four workers with Slurm for eight hours, from now on", "vcnctl reserve mine --workers 4 --memory 2GiB --for 8h --rolls slurm --wait",
			"When could I have it?", "vcnctl when mine --workers 8..16 --for 4h..8h",
			"Log in", "vcnctl ssh mine",
			"Give it back", "vcnctl release mine"),
		SilenceUsage: true, SilenceErrors: true,
		Args: func(cmd *cobra.Command, args []string) error { return app.UnknownCommand(cmd, args) },
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.Flags().Bool("version", false, "show the version of vcnctl") // cobra's own flag would take -v too
	f := root.PersistentFlags()
	f.StringVar(&a.Flags.Context, "context", "", "context to use instead of the current one")
	f.StringVar(&a.Flags.Config, "config", "", "file of contexts (default $XDG_CONFIG_HOME/vcn/config.yaml)")
	f.StringSliceVar(&a.Flags.Hosts, "host", nil, "API address of a host, as https://ADDRESS:PORT; may be repeated")
	f.StringVar(&a.Flags.Token, "token", "", "bearer token (seen by others in the list of processes; rather use VCN_TOKEN)")
	f.BoolVar(&a.Flags.SystemRoots, "system-roots", false, "also send the token to a --host whose certificate this machine trusts, such as a reverse proxy (or VCN_SYSTEM_ROOTS=1)")
	f.StringVar(&a.Flags.Project, "project", "", "project to work in, if you are in several (default: that of the context)")
	f.StringVarP(&a.Flags.Output, "output", "o", app.OutputTable, "output form: table, json or yaml")
	root.SetFlagErrorFunc(app.FlagError)
	root.PersistentPreRunE = app.CheckExclusiveFlags
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{app.OutputTable, app.OutputJSON, app.OutputYAML}, cobra.ShellCompDirectiveNoFileComp))

	addCommands(a, root)
	addDryRuns(a, root)
	usualSpellings(root)
	strictFlags(root)
	completeFlags(a, root)
	return root
}

// CommandNames returns the names of all commands that have no subcommands, such as "volume list".
func CommandNames() (names []string) {
	all := rootCommand(&app.App{}).Commands()
	for i := 0; i < len(all); i++ {
		if all = append(all, all[i].Commands()...); !all[i].HasSubCommands() {
			names = append(names, strings.TrimPrefix(all[i].CommandPath(), "vcnctl "))
		}
	}
	return names
}

// Help lists commands in the order in which they are added, the common ones first.
func init() { cobra.EnableCommandSorting = false }

type commandMaker func(*app.App) *cobra.Command

// task is a group of commands in the help.
type task struct {
	title    string
	commands []commandMaker
}

const setUp = "Log in and set up vcnctl"

// allTasks has the everyday commands first, and the operator's last.
var allTasks = []task{
	{"Reserve and use a cluster", []commandMaker{
		reservation.ReserveCommand, reservation.RunCommand, reservation.ListCommand, reservation.ShowCommand, remote.SSHCommand, remote.CopyCommand,
		remote.FilesCommand, remote.JobCommand, remote.OpenCommand, reservation.ReleaseCommand,
	}},
	{setUp, []commandMaker{
		access.LoginCommand, access.LogoutCommand, access.WhoamiCommand, access.ProfileCommand, reservation.KeyCommand, access.ContextCommand,
		remote.SSHConfigCommand, remote.InventoryCommand, remote.RelayCommand, versionCommand,
	}},
	{"Plan ahead", []commandMaker{
		reservation.WhenCommand, reservation.OfferCommand, monitor.CalendarCommand, reservation.SeriesCommand,
	}},
	{"Change a cluster", []commandMaker{
		reservation.ExtendCommand, reservation.GrowCommand, reservation.ShrinkCommand, reservation.ChangeCommand, reservation.ApplyCommand,
		reservation.UserCommand, reservation.ParkCommand, reservation.ResumeCommand, reservation.KeepCommand, reservation.PatchCommand,
		reservation.CoOwnerCommand, reservation.HandOverCommand,
	}},
	{"Watch and repair a cluster", []commandMaker{
		reservation.WatchCommand, monitor.TopCommand, monitor.EventsCommand, monitor.ExplainCommand, reservation.NodeCommand,
	}},
	{"Choose software and keep data", []commandMaker{
		reservation.BlueprintCommand, software.RollCommand, software.PackageCommand, software.ImageCommand,
		volume.Command, volume.StorageCommand,
	}},
	{"Manage a project", []commandMaker{
		project.Command, project.MemberCommand, access.TokenCommand, project.UsageCommand, project.ApprovalCommand,
		project.AuditCommand, project.SearchCommand,
	}},
	{"Operate the site", []commandMaker{
		site.StatusCommand, site.DoctorCommand, site.HostCommand, site.UpgradeCommand, site.SnapshotCommand,
		site.PolicyCommand, project.PersonCommand, site.PriceCommand, site.PoolCommand, site.LeaseCommand, site.CACommand, site.WasteCommand, simcmd.Command,
	}},
}

func addCommands(a *app.App, root *cobra.Command) {
	for _, t := range allTasks {
		root.AddGroup(&cobra.Group{ID: t.title, Title: t.title + ":"})
		for _, newCommand := range t.commands {
			c := newCommand(a)
			c.GroupID = t.title
			root.AddCommand(c)
		}
	}
	root.SetHelpCommandGroupID(setUp)
	root.SetCompletionCommandGroupID(setUp)
}

// usualSpellings gives a command and those below it ls for list, and both --wait and --no-wait where there is one.
func usualSpellings(c *cobra.Command) {
	if c.Name() == "list" {
		c.Aliases = append(c.Aliases, "ls")
	}
	app.PairWaitFlags(c)
	for _, sub := range c.Commands() {
		usualSpellings(sub)
	}
}

// strictFlags makes whole numbers decimal, and watches for repeated values, in the flags of a command and of
// those below it.
func strictFlags(c *cobra.Command) {
	for _, set := range []*pflag.FlagSet{c.Flags(), c.PersistentFlags()} {
		decimal.Flags(set)
		app.WatchRepeats(set)
	}
	for _, sub := range c.Commands() {
		strictFlags(sub)
	}
}

// strictHelpers makes cobra's own commands refuse what they do not know, as the
// others do: by themselves they show help and succeed. It wants root's output
// set, which cobra keeps for them.
func strictHelpers(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	root.InitDefaultHelpCmd()
	for _, c := range root.Commands() {
		switch c.Name() {
		case "completion":
			c.Args = func(cmd *cobra.Command, args []string) error { return app.UnknownCommand(cmd, args) }
			c.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
		case "help":
			c.Run = nil
			c.RunE = func(_ *cobra.Command, args []string) error {
				about, rest, err := root.Find(args)
				if err == nil {
					err = app.UnknownCommand(about, rest)
				}
				if err != nil {
					return err
				}
				about.InitDefaultHelpFlag()
				return about.Help()
			}
		}
	}
}

// versionInfo is what vcnctl version shows.
type versionInfo struct {
	Version  string `json:"version"`
	Go       string `json:"go"`
	Revision string `json:"revision,omitempty"`
}

func versionCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Show the version of vcnctl", Long: "Shows the version of vcnctl itself; that of the host that answers is in: vcnctl status.",
		Example: app.Examples("Version, for a script", "vcnctl version -o json"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(context.Context, []string) error {
			v := versionInfo{Version: Version}
			if info, ok := debug.ReadBuildInfo(); ok {
				v.Go = info.GoVersion
				for _, s := range info.Settings {
					if s.Key == "vcs.revision" {
						v.Revision = s.Value
					}
				}
			}
			return a.Print(v, func() {
				fmt.Fprintln(a.Stdout, strings.TrimSpace("vcnctl "+v.Version+" "+v.Revision))
			})
		}),
	}
}
