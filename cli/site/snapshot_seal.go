package site

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/snapshot"
	"vcn/cli/app"
	"vcn/internal/durable"
)

type sealOptions struct{ replace, addCA bool }

func snapshotSealCommand(a *app.App) *cobra.Command {
	var o sealOptions
	c := &cobra.Command{
		Use: "seal KEYFILE", Short: "Encrypt all snapshots with a key that only you keep",
		Long: `Makes a key in KEYFILE, unless the file has one, and tells the hosts its public half. From
then on every snapshot is encrypted: those that you save, and those that hosts keep, also
the earlier ones. No host can open them.

"vcnd restore" then needs --key KEYFILE. Keep the file in two places, apart from the
snapshots: without it no snapshot can be restored.

The file also names the site's CA, by which "vcnd restore" tells a forged snapshot. Repeat
the command after the CA was replaced. If a key file names no CA, add the CA to it
with --add-ca.`,
		Example: app.Examples("Once", "vcnctl snapshot seal lab.key", "If the key was lost or stolen", "vcnctl snapshot seal new.key --replace",
			"For a file that names no CA", "vcnctl snapshot seal lab.key --add-ca"),
		Args: app.ExactArgs(1, "a KEYFILE"),
		RunE: a.Run(func(ctx context.Context, args []string) error { return sealSnapshots(ctx, a, args[0], o) }),
	}
	c.Flags().BoolVar(&o.replace, "replace", false, "take this key in place of another; snapshots that are sealed already still need the other")
	c.Flags().BoolVar(&o.addCA, "add-ca", false, "add the site's CA to a KEYFILE that names none")
	return c
}

func sealSnapshots(ctx context.Context, a *app.App, path string, o sealOptions) error {
	if path == "-" {
		return app.Usage("the key must be safe in a file before anything is sealed", "Give a KEYFILE")
	}
	if _, err := a.Access(ctx); err != nil { // before a key is made for nobody
		return err
	}
	_, err := os.Lstat(path)
	made := errors.Is(err, fs.ErrNotExist)
	if made && client.IsDryRun(ctx) {
		return tryNewKey(ctx, a, path, o)
	}
	if made {
		if err := writeSnapshotKey(path); err != nil {
			return err
		}
	}
	file, err := readSnapshotKey(path)
	if err != nil {
		return err
	}
	set, err := app.Ask(ctx, a, "the seal", func(c *client.Client) (api.SnapshotKey, error) {
		return c.SetSnapshotKey(ctx, api.SnapshotKey{PublicKey: file.Key.Public(), Replace: o.replace})
	})
	if p, ok := errors.AsType[*api.Problem](err); made && ok && (p.Status == http.StatusConflict || p.Status == http.StatusForbidden) {
		_ = os.Remove(path) // nothing was sealed to it, and it could be taken for the right key
	} else if made && err != nil {
		a.Note("keep %s, and repeat the command: the hosts may have taken its key", path)
	}
	if err != nil {
		return err
	}
	if made || o.addCA || file.NamesCA() {
		if set, err = addSiteCA(ctx, a, path, file); err != nil {
			return fmt.Errorf("snapshots are sealed; add the site's CA to %s: %w; repeat the command with --add-ca", path, err)
		}
	} else {
		a.Note("%s names no CA, so a restore on a new machine cannot tell a forged snapshot: repeat this with --add-ca", path)
	}
	return a.Print(set, func() {
		fmt.Fprintf(a.Stdout, "Snapshots are sealed to key %.16s, which is in %s.\n", set.PublicKey, path)
		if set.CA != "" {
			fmt.Fprintf(a.Stdout, "The file names the site's CA, %.16s. Replace any copy of it that does not.\n", set.CA)
		}
		a.Note("no snapshot can be restored without this file: keep it in two places, apart from the snapshots")
	})
}

// tryNewKey is the dry run for a KEYFILE that does not exist yet. Its key stays in memory.
func tryNewKey(ctx context.Context, a *app.App, path string, o sealOptions) error {
	probe, err := os.CreateTemp(filepath.Dir(path), ".vcnctl-")
	if err == nil {
		err = errors.Join(probe.Close(), os.Remove(probe.Name()))
	}
	if err != nil {
		return fmt.Errorf("cannot create %s: %w", path, err)
	}
	key, err := snapshot.NewKey()
	if err != nil {
		return err
	}
	_, err = app.Ask(ctx, a, "the seal", func(c *client.Client) (api.SnapshotKey, error) {
		return c.SetSnapshotKey(ctx, api.SnapshotKey{PublicKey: key.Public(), Replace: o.replace})
	})
	return err
}

// addSiteCA writes the site's CAs into the key file. Only then does it tell the hosts, so that the doctor does not
// fall silent too early.
func addSiteCA(ctx context.Context, a *app.App, path string, old snapshot.KeyFile) (none api.SnapshotKey, err error) {
	ca, err := app.Ask(ctx, a, "the CA", func(c *client.Client) (api.CA, error) { return c.CA(ctx) })
	if err != nil {
		return none, err
	}
	if text := old.WithCA(ca).Text(); !bytes.Equal(text, old.Text()) {
		target, err := filepath.EvalSymlinks(path) // else the key would be copied to the place of the link
		if err != nil {
			return none, err
		}
		if err := durable.WriteFile(target, text, 0o600); err != nil {
			return none, err
		}
	}
	return app.Ask(ctx, a, "the seal", func(c *client.Client) (api.SnapshotKey, error) {
		return c.SetSnapshotKey(ctx, api.SnapshotKey{PublicKey: old.Key.Public(), CA: ca.Fingerprint})
	})
}

func writeSnapshotKey(path string) error {
	key, err := snapshot.NewKey()
	if err != nil {
		return err
	}
	return durable.WriteFile(path, key.Text(), 0o600)
}

func readSnapshotKey(path string) (snapshot.KeyFile, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return snapshot.KeyFile{}, fmt.Errorf("read the key: %w", err)
	}
	file, err := snapshot.ParseKeyFile(text)
	if err != nil {
		return file, app.Usage(path+" cannot be used: "+err.Error(), "Give the file that vcnctl snapshot seal has made")
	}
	return file, nil
}

// sealedText says to which key a snapshot is sealed.
func sealedText(s api.Snapshot) string {
	if s.SealedTo == "" {
		return "no"
	}
	return fmt.Sprintf("to key %.16s", app.Printable(s.SealedTo))
}
