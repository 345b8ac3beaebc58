package remote

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
)

const toUsage = "the zip file to make; it must not exist (default: named after the folder)"

func downloadCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "download COURSE [FOLDER]", Short: "Save a folder, or the home, as a zip file",
		Long:    "Saves a folder as a zip file. What is left out, such as links, is named here and in the file.",
		Example: app.Examples("Your home", "vcnctl files download numerik", "One folder", "vcnctl files download numerik results --to may.zip"),
		Args:    cobra.MatchAll(app.MinArgs(1, "a COURSE"), app.MaxArgs(2, "a COURSE and a FOLDER")),
	}
	to := cmd.Flags().String("to", "", toUsage)
	return onFrontend(a, cmd, func(ctx context.Context, f frontendFiles, args []string) error {
		folder := path.Join(args...)
		return saveArchive(a, cmp.Or(*to, api.ArchiveName(folder, f.account)), func() (io.ReadCloser, error) {
			return f.DownloadFolder(ctx, f.date.Reservation, f.account, folder)
		})
	})
}

func collectCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "collect COURSE [FOLDER]", Short: "Save a folder of each student as one zip file",
		Long: `Saves FOLDER of each home, or the whole homes, as they are at this instant. The account
must be an admin. Admins are left out, unless all are admins. Writes wait for some
seconds. What is left out, and who has no such folder, is named here and in the file.`,
		Example: app.Examples("Now", "vcnctl files collect numerik week1", "As it was at a deadline", "vcnctl files collect numerik week1 --snapshot numerik-20301015-100000"),
		Args:    cobra.MatchAll(app.MinArgs(1, "a COURSE"), app.MaxArgs(2, "a COURSE and a FOLDER")),
	}
	to, snapshot := cmd.Flags().String("to", "", toUsage), cmd.Flags().String("snapshot", "", "collect from this snapshot of the homes, which the cluster has read-only")
	return onFrontend(a, cmd, func(ctx context.Context, f frontendFiles, args []string) error {
		folder, homes := path.Join(args...), ""
		if i := slices.IndexFunc(f.date.Snapshots, func(s api.HomesSnapshot) bool { return s.Name == *snapshot }); i >= 0 {
			homes = f.date.Snapshots[i].Mount
		} else if cmd.Flags().Changed("snapshot") {
			return app.NotFound(fmt.Sprintf("%s has no snapshot %q of its homes", f.date.Name, *snapshot), "Add it: vcnctl change "+f.date.Name+" --add-volume SNAPSHOT:/mnt/old:ro")
		}
		return saveArchive(a, cmp.Or(*to, api.ArchiveName(folder, f.date.Name)), func() (io.ReadCloser, error) {
			return f.Collect(ctx, f.date.Reservation, f.account, folder, homes)
		})
	})
}

type savedArchive struct {
	File      string   `json:"file"`
	SizeBytes int64    `json:"sizeBytes"`
	Report    []string `json:"report"`
}

// saveArchive gives a zip file its name only when it is whole.
func saveArchive(a *app.App, name string, open func() (io.ReadCloser, error)) error {
	if _, err := os.Lstat(name); err == nil {
		return app.Conflict("there is a file "+name+" already", "Give another name with --to")
	}
	part, err := os.CreateTemp(filepath.Dir(name), ".vcn-download-")
	if err != nil {
		return err
	}
	defer os.Remove(part.Name())
	defer part.Close()
	stop := a.Patience("the frontend")
	body, err := open()
	if stop(); err != nil {
		return err
	}
	defer body.Close()
	saved := savedArchive{File: name}
	for told, n := time.Now(), int64(0); err == nil; {
		n, err = io.CopyN(part, body, 256<<10)
		if saved.SizeBytes += n; time.Since(told) > 2*time.Second {
			a.Note("%s so far", wording.Size(api.Quantity(saved.SizeBytes)))
			told = time.Now()
		}
	}
	var archive *zip.Reader
	if err == io.EOF {
		archive, err = zip.NewReader(part, saved.SizeBytes)
	}
	if err != nil {
		return fmt.Errorf("the download broke off, and nothing of it was kept: %w", err)
	}
	report, _ := fs.ReadFile(archive, api.ArchiveReport) // there is none if nothing is left out
	saved.Report = strings.FieldsFunc(string(report), func(r rune) bool { return r == '\r' || r == '\n' })
	if err := errors.Join(part.Sync(), part.Close()); err != nil {
		return err
	}
	if err := os.Rename(part.Name(), name); err != nil {
		return err
	}
	return a.Print(saved, func() {
		fmt.Fprintf(a.Stdout, "Saved %s (%s).\n", name, wording.Size(api.Quantity(saved.SizeBytes)))
		for _, line := range saved.Report {
			fmt.Fprintln(a.Stdout, app.OneLine(line))
		}
	})
}
