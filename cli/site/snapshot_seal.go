package site

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/snapshot"
	"vcn/cli/app"
	"vcn/internal/durable"
)

func snapshotSealCommand(a *app.App) *cobra.Command {
	var replace bool
	c := &cobra.Command{
		Use: "seal KEYFILE", Short: "Encrypt all snapshots with a key that only you keep",
		Long: `Makes a key in KEYFILE, unless the file has one, and tells the hosts its public half. From
then on every snapshot is encrypted: those that you save, and those that hosts keep, also
the earlier ones. No host can open them.

"vcnd restore" then needs --key KEYFILE. Keep the file in two places, apart from the
snapshots: without it no snapshot can be restored.`,
		Example: app.Examples("Once", "vcnctl snapshot seal lab.key", "If the key was lost or stolen", "vcnctl snapshot seal new.key --replace"),
		Args:    app.ExactArgs(1, "a KEYFILE"),
		RunE:    a.Run(func(ctx context.Context, args []string) error { return sealSnapshots(ctx, a, args[0], replace) }),
	}
	c.Flags().BoolVar(&replace, "replace", false, "take this key in place of another; snapshots that are sealed already still need the other")
	return c
}

func sealSnapshots(ctx context.Context, a *app.App, path string, replace bool) error {
	if path == "-" {
		return app.Usage("the key must be safe in a file before anything is sealed", "Give a KEYFILE")
	}
	if _, err := a.Access(ctx); err != nil { // before a key is made for nobody
		return err
	}
	_, err := os.Lstat(path)
	made := errors.Is(err, fs.ErrNotExist)
	if made {
		if err := writeSnapshotKey(path); err != nil {
			return err
		}
	}
	key, err := readSnapshotKey(path)
	if err != nil {
		return err
	}
	set, err := app.Ask(ctx, a, "the seal", func(c *client.Client) (api.SnapshotKey, error) {
		return c.SetSnapshotKey(ctx, api.SnapshotKey{PublicKey: key.Public(), Replace: replace})
	})
	if p, ok := errors.AsType[*api.Problem](err); made && ok && (p.Status == http.StatusConflict || p.Status == http.StatusForbidden) {
		_ = os.Remove(path) // nothing was sealed to it, and it could be taken for the right key
	} else if made && err != nil {
		a.Note("keep %s, and repeat the command: the hosts may have taken its key", path)
	}
	if err != nil {
		return err
	}
	return a.Print(set, func() {
		fmt.Fprintf(a.Stdout, "Snapshots are sealed to key %.16s, which is in %s.\n", set.PublicKey, path)
		a.Note("no snapshot can be restored without this file: keep it in two places, apart from the snapshots")
	})
}

func writeSnapshotKey(path string) error {
	key, err := snapshot.NewKey()
	if err != nil {
		return err
	}
	return durable.WriteFile(path, key.Text(), 0o600)
}

func readSnapshotKey(path string) (*snapshot.Key, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the key: %w", err)
	}
	key, err := snapshot.ParseKey(text)
	if err != nil {
		return nil, app.Usage(path+" cannot be used: "+err.Error(), "Give the file that vcnctl snapshot seal has made")
	}
	return key, nil
}

// sealedText says to which key a snapshot is sealed.
func sealedText(s api.Snapshot) string {
	if s.SealedTo == "" {
		return "no"
	}
	return fmt.Sprintf("to key %.16s", app.Printable(s.SealedTo))
}
