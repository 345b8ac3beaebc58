package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/snapshot"
	"vcn/internal/durable"
)

func (a *app) snapshotCommand() *cobra.Command {
	return group("snapshot", "Save the control state (operators)",
		`The control state is what the hosts know together: reservations, projects, tokens, the key
of the certificate authority. If it is lost or spoiled, "vcnd restore" goes on from a
snapshot. Hosts also save one every hour by themselves when something has changed.`,
		examples("Before a risky change", "vcnctl snapshot save before.vcnsnapshot", "Where are those that hosts have saved?", "vcnctl snapshot list"),
		a.snapshotSaveCommand(), a.snapshotShowCommand(), a.snapshotListCommand(), a.snapshotSealCommand())
}

func (a *app) snapshotSaveCommand() *cobra.Command {
	return &cobra.Command{
		Use: "save FILE", Short: "Save the control state to a file",
		Long: `Saves the whole control state to a file that only you can read; - is stdout. It holds every
secret. Whoever has it can do all that an operator can, unless "vcnctl snapshot seal" has
set a key.`,
		Example: examples("To a file", "vcnctl snapshot save lab.vcnsnapshot", "To another machine", "vcnctl snapshot save - | ssh backup 'umask 077; cat > lab.vcnsnapshot'"),
		Args:    exactly(1, "a FILE, or - for stdout"),
		RunE:    a.run(func(ctx context.Context, args []string) error { return a.saveSnapshot(ctx, args[0]) }),
	}
}

func (a *app) saveSnapshot(ctx context.Context, path string) error {
	if _, people := terminal(a.stdout); path == "-" && people {
		return usage("a snapshot is no text for a terminal", "Give a FILE, or send stdout elsewhere")
	}
	stale := false
	file, err := asking(ctx, a, "the control state", func(c *client.Client) (file []byte, err error) {
		file, stale, err = c.Snapshot(ctx)
		return file, err
	})
	if err != nil {
		return err
	}
	about, state, err := snapshot.Open(file)
	if err != nil {
		return fmt.Errorf("save the control state: %w", err)
	}
	if err := state.Close(); err != nil {
		return fmt.Errorf("save the control state: %w", err)
	}
	if stale {
		a.note("no host leads: this is the state that one host has, and the last changes may be missing")
	}
	if about.SealedTo == "" {
		a.note("this snapshot is not sealed, and holds every secret: see vcnctl snapshot seal --help")
	}
	if path == "-" {
		_, err := a.stdout.Write(file)
		return err
	}
	if err := durable.WriteFile(path, file, 0o600); err != nil {
		return err
	}
	return a.print(about, func() {
		fmt.Fprintf(a.stdout, "Saved %s: cluster %s of %s, %d hosts, %d reservations, %s.\n", path, about.Cluster, a.clockTime(about.Time), about.Hosts, about.Reservations, api.Quantity(len(file)).Short())
	})
}

func (a *app) snapshotShowCommand() *cobra.Command {
	var keyFile string
	c := &cobra.Command{
		Use: "show FILE", Short: "Say what a snapshot holds", Long: "Says of which cluster and time a snapshot is, and checks that it is whole. It asks no host.",
		Example: examples("What is in it?", "vcnctl snapshot show lab.vcnsnapshot", "Does this key open it?", "vcnctl snapshot show lab.vcnsnapshot --key lab.key"),
		Args:    exactly(1, "a FILE, or - for stdin"),
		RunE: a.run(func(_ context.Context, args []string) error {
			file, err := a.readSnapshot(args[0])
			if err != nil {
				return err
			}
			about, state, err := snapshot.Open(file)
			if err == nil && keyFile != "" {
				var key *snapshot.Key
				if key, err = readSnapshotKey(keyFile); err != nil {
					return err
				}
				about, state, err = snapshot.Unseal(file, key)
			}
			if err != nil {
				return usage(args[0]+" cannot be used: "+err.Error(), "vcnctl snapshot list names others")
			}
			if _, err := io.Copy(io.Discard, state); err != nil {
				return fmt.Errorf("read %s: %w", args[0], err)
			}
			return a.print(about, func() {
				a.pairs("Cluster", printable(about.Cluster)+" ("+printable(about.ClusterID)+")", "Time", a.clockTime(about.Time), "Index", strconv.FormatUint(about.Index, 10),
					"Hosts", strconv.Itoa(about.Hosts), "Reservations", strconv.Itoa(about.Reservations), "Written by", "vcn "+printable(about.Version), "Checksum", "right", "Sealed", sealedText(about))
			})
		}),
	}
	c.Flags().StringVar(&keyFile, "key", "", "also check that the key in this file opens it")
	return c
}

func (a *app) readSnapshot(path string) ([]byte, error) {
	if path == "-" {
		return io.ReadAll(a.stdin)
	}
	file, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, usage("there is no file "+path, "vcnctl snapshot save makes one")
	}
	return file, err
}

func (a *app) snapshotListCommand() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the snapshots that hosts have saved",
		Long: `Lists the snapshots that hosts have saved by themselves: one an hour on three hosts while
something changes. Hosts keep the newest six, and one for each of 24 hours and seven days.`,
		Example: examples("Where are they, and how old?", "vcnctl snapshot list"),
		Args:    exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			list, err := asking(ctx, a, "the snapshots", func(c *client.Client) ([]api.SnapshotCopy, error) { return c.Snapshots(ctx) })
			if err != nil {
				return err
			}
			return printList(a, list, []string{"HOST", "TIME", "AGE", "HOSTS", "RESERVATIONS", "SIZE", "FILE"}, func(s api.SnapshotCopy) []string {
				age := span(time.Since(s.Time).Truncate(time.Minute))
				if s.Current {
					age = "nothing changed since"
				}
				return []string{printable(s.Host), a.clockTime(s.Time), age, strconv.Itoa(s.Hosts), strconv.Itoa(s.Reservations), api.Quantity(s.SizeBytes).Short(), printable(s.File)}
			})
		}),
	}
}
