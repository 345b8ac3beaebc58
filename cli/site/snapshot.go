package site

import (
	"cmp"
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
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/internal/durable"
	"vcn/internal/version"
)

func SnapshotCommand(a *app.App) *cobra.Command {
	return app.Group("snapshot", "Save the control state (operators)",
		`The control state is what the hosts know together: reservations, projects, tokens, the key
of the certificate authority. If it is lost or spoiled, "vcnd restore" goes on from a
snapshot. Hosts also save one every hour by themselves when something has changed.`,
		app.Examples("Before a risky change", "vcnctl snapshot save before.vcnsnapshot", "Where are those that hosts have saved?", "vcnctl snapshot list"),
		snapshotSaveCommand(a), snapshotShowCommand(a), snapshotListCommand(a), snapshotSealCommand(a))
}

func snapshotSaveCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "save FILE", Short: "Save the control state to a file",
		Long: `Saves the whole control state to a file that only you can read; - is stdout. It holds every
secret. Whoever has it can do all that an operator can, unless "vcnctl snapshot seal" has
set a key.`,
		Example: app.Examples("To a file", "vcnctl snapshot save lab.vcnsnapshot", "To another machine", "vcnctl snapshot save - | ssh backup 'umask 077; cat > lab.vcnsnapshot'"),
		Args:    app.ExactArgs(1, "a FILE, or - for stdout"),
		RunE:    a.Run(func(ctx context.Context, args []string) error { return saveSnapshot(ctx, a, args[0]) }),
	}
}

func saveSnapshot(ctx context.Context, a *app.App, path string) error {
	if _, people := app.Terminal(a.Stdout); path == "-" && people {
		return app.Usage("a snapshot is no text for a terminal", "Give a FILE, or send stdout elsewhere")
	}
	file, err := app.Ask(ctx, a, "the control state", func(c *client.Client) (file []byte, err error) {
		file, _, err = c.Snapshot(ctx) // the client warns of a stale answer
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
	if about.SealedTo == "" {
		a.Note("this snapshot is not sealed, and holds every secret: see vcnctl snapshot seal --help")
	}
	if path == "-" {
		_, err := a.Stdout.Write(file)
		return err
	}
	if err := durable.WriteFile(path, file, 0o600); err != nil {
		return err
	}
	return a.Print(about, func() {
		fmt.Fprintf(a.Stdout, "Saved %s: cluster %s of %s, %s, %s, %s.\n", path, about.Cluster, a.ClockTime(about.Time),
			wording.Count(about.Hosts, "host"), wording.Count(about.Reservations, "reservation"), api.Quantity(len(file)).Short())
	})
}

func snapshotShowCommand(a *app.App) *cobra.Command {
	var keyFile string
	c := &cobra.Command{
		Use: "show FILE", Short: "Say what a snapshot holds",
		Long: `Says of which cluster and time a snapshot is, and checks that it is whole. It asks no host.
It repeats what the file says of itself: only "vcnd restore" checks who has written it.`,
		Example: app.Examples("What is in it?", "vcnctl snapshot show lab.vcnsnapshot", "Does this key open it?", "vcnctl snapshot show lab.vcnsnapshot --key lab.key"),
		Args:    app.ExactArgs(1, "a FILE, or - for stdin"),
		RunE: a.Run(func(_ context.Context, args []string) error {
			file, err := readSnapshot(a, args[0])
			if err != nil {
				return err
			}
			about, state, err := snapshot.Open(file)
			if err == nil && keyFile != "" {
				var key snapshot.KeyFile
				if key, err = readSnapshotKey(keyFile); err != nil {
					return err
				}
				about, state, err = snapshot.Unseal(file, key.Key)
			}
			if err != nil {
				return app.Usage(args[0]+" cannot be used: "+err.Error(), "vcnctl snapshot list names others")
			}
			if _, err := io.Copy(io.Discard, state); err != nil {
				return fmt.Errorf("read %s: %w", args[0], err)
			}
			return a.Print(about, func() {
				a.Pairs("Cluster", app.Printable(about.Cluster)+" ("+app.Printable(about.ClusterID)+")", "Time", a.ClockTime(about.Time), "Index", strconv.FormatUint(about.Index, 10),
					"Hosts", strconv.Itoa(about.Hosts), "Reservations", strconv.Itoa(about.Reservations), "Written by", "vcn "+app.Printable(version.Display(about.Version)), "Checksum", "right", "Sealed", sealedText(about))
			})
		}),
	}
	c.Flags().StringVar(&keyFile, "key", "", "also check that the key in this file opens it")
	return c
}

func readSnapshot(a *app.App, path string) ([]byte, error) {
	if path == "-" {
		return io.ReadAll(a.Stdin)
	}
	file, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, app.Usage("there is no file "+path, "vcnctl snapshot save makes one")
	}
	return file, err
}

func snapshotListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the snapshots that hosts have saved",
		Long: `Lists the snapshots that hosts have saved by themselves: one an hour on three hosts while
something changes. Hosts keep the newest six, and one for each of 24 hours and seven days.
Plain snapshots stay on Raft peers. Sealed ones also go to other hosts, and to the backup
repository: BACKUP is their id in restic.`,
		Example: app.Examples("Where are they, and how old?", "vcnctl snapshot list"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) ([]api.SnapshotCopy, error) { return c.Snapshots(ctx) }
			return app.ShowList(ctx, a, "the snapshots", ask, []string{"HOST", "TIME", "AGE", "HOSTS", "RESERVATIONS", "SIZE", "FILE", "BACKUP"}, func(s api.SnapshotCopy) []string {
				age := wording.Elapsed(time.Since(s.Time).Truncate(time.Minute))
				if s.Current {
					age = "nothing changed since"
				}
				backup := fmt.Sprintf("%.8s", app.Printable(cmp.Or(s.Backup, "-")))
				return []string{app.Printable(s.Host), a.ClockTime(s.Time), age, strconv.Itoa(s.Hosts), strconv.Itoa(s.Reservations), api.Quantity(s.SizeBytes).Short(), app.Printable(s.File), backup}
			})
		}),
	}
}
