package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"vcn/daemon"
	"vcn/daemon/config"
	"vcn/daemon/rescue"
)

func recoverCommand(conf *string) *cobra.Command {
	var o rescue.RecoverOptions
	var yes bool
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "go on from this host's copy of the control state when most voters are lost for good",
		Long: `Makes a new Raft group from the copy of the control state on this host, after a majority of the voters
was lost for good. Stop vcnd here first, and start it afterwards.

` + rescue.Consequences + `

It says what it will do, and asks. It refuses while the other voters have a majority, and while a host
that answers has a newer copy. It warns if starting vcnd here would be enough.`,
		Example: `  systemctl stop vcnd && vcnd recover && systemctl start vcnd`,
		Args:    cobra.NoArgs,
		RunE: withConfig(conf, func(cmd *cobra.Command, _ []string, c config.Config) error {
			r, err := rescue.PlanRecovery(cmd.Context(), c, o)
			if err != nil {
				return err
			}
			return carryOut(cmd, r, yes)
		}),
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	cmd.Flags().BoolVar(&o.Older, "older", false, "go on from this host's copy although another host that answers has a newer one")
	return cmd
}

func restoreCommand(conf *string) *cobra.Command {
	o := rescue.RestoreOptions{Version: daemon.Version}
	var yes bool
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "go on from a snapshot of the control state",
		Long: `Makes a new Raft group from a snapshot, after the control state was lost or spoiled. Stop vcnd here first, and
start it afterwards. If a host still has a good copy of the state, "vcnd recover" loses less.

` + rescue.Consequences + `

It says what it will do, and asks. If it finds a newer snapshot, it refuses unless you add --older. It warns
of a newer log on this host or on one that answers. It saves this host's newer state as a snapshot in the data directory.

It refuses a snapshot that no Raft peer of the site has written. A new machine can tell that only if the
file of --key names the site's CA; otherwise it warns.`,
		Example: `  systemctl stop vcnd && vcnd restore lab.vcnsnapshot && systemctl start vcnd
  vcnd restore lab.vcnsnapshot --key lab.key   # a sealed one`,
		Args: cobra.ExactArgs(1),
		RunE: withConfig(conf, func(cmd *cobra.Command, args []string, c config.Config) error {
			r, err := rescue.PlanRestore(cmd.Context(), c, args[0], o)
			if err != nil {
				return err
			}
			return carryOut(cmd, r, yes)
		}),
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	cmd.Flags().BoolVar(&o.Replace, "replace", false, "give up a control state that still works")
	cmd.Flags().BoolVar(&o.Older, "older", false, "go on from this snapshot although there is a newer one")
	cmd.Flags().StringVar(&o.KeyFile, "key", "", "file with the key of a sealed snapshot, as \"vcnctl snapshot seal\" has made it")
	return cmd
}

func resyncCommand(conf *string) *cobra.Command {
	return &cobra.Command{
		Use:   "resync",
		Short: "replace this host's copy of the control state with the leader's",
		Long: `Repairs a host whose control state differs from that of the others, as "vcnctl doctor" reports it,
or whose vcnd does not start because its Raft data is damaged. It moves this host's copy to raft.old
in the data directory, or to raft.damaged-TIME. Stop vcnd here first, and start it
straight afterwards, also after a refusal. Guests, their networks and their disks go on meanwhile.

It refuses if the other voters have no majority without this host, and if the leader's own state
differs from that of most peers.`,
		Example: `  systemctl stop vcnd; vcnd resync; systemctl start vcnd`,
		Args:    cobra.NoArgs,
		RunE: withConfig(conf, func(cmd *cobra.Command, _ []string, c config.Config) error {
			return rescue.Resync(cmd.Context(), c, cmd.OutOrStdout())
		}),
	}
}

// planned is a change of a stopped host that an operator confirms first.
type planned interface {
	Describe(w io.Writer)
	Do() error
}

// carryOut shows what will happen, asks, and does it.
func carryOut(cmd *cobra.Command, r planned, yes bool) error {
	r.Describe(cmd.OutOrStdout())
	if !yes {
		if err := ask(cmd); err != nil {
			return err
		}
	}
	if err := r.Do(); err != nil {
		return err
	}
	fmt.Fprintln(cmd.OutOrStdout(), "done; now start vcnd here: systemctl start vcnd")
	return nil
}

// ask wants a yes from whoever sits at the terminal.
func ask(cmd *cobra.Command) error {
	if f, ok := cmd.InOrStdin().(*os.File); ok {
		if st, err := f.Stat(); err != nil || st.Mode()&os.ModeCharDevice == 0 {
			return errors.New("there is no terminal to ask at: read the above, and repeat with --yes; nothing has changed")
		}
	}
	fmt.Fprint(cmd.OutOrStdout(), "Go on? [y/N] ")
	line, err := bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
	if answer := strings.ToLower(strings.TrimSpace(line)); err != nil || answer != "y" && answer != "yes" {
		return errors.New("not confirmed; nothing has changed")
	}
	return nil
}
