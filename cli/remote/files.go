package remote

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

// frontendFiles is an account on a frontend that runs.
type frontendFiles struct {
	*client.Client
	date    api.WorkspaceDate
	account string
}

func FilesCommand(a *app.App) *cobra.Command {
	return app.Group("files", "Hand out material, collect work, download folders",
		"Works on the files of a course or a cluster while its frontend runs. It needs no ssh key.\nA path without a leading slash is below the account's home.",
		app.Examples("Hand out a folder", "vcnctl files hand-out numerik week1", "Collect it", "vcnctl files collect numerik week1"),
		handOutCommand(a), collectCommand(a), downloadCommand(a),
		moveCommand(a, "copy", "Copy", "Material/week1 week1", (*client.Client).CopyFile), moveCommand(a, "rename", "Rename", "draft.tex thesis.tex", (*client.Client).RenameFile))
}

// onFrontend completes a command whose first argument is a course. run gets the other arguments.
func onFrontend(a *app.App, cmd *cobra.Command, run func(context.Context, frontendFiles, []string) error) *cobra.Command {
	user := cmd.Flags().StringP("user", "l", "", "account to work as (default: yours)")
	cmd.RunE = a.Run(func(ctx context.Context, args []string) error {
		return a.WithClient(ctx, func(c *client.Client) error {
			f, err := findFrontend(ctx, c, args[0], *user)
			if err != nil {
				return err
			}
			return run(ctx, f, args[1:])
		})
	})
	return cmd
}

// findFrontend returns the frontend of a cluster or course that runs now. user is empty for the caller's own account.
func findFrontend(ctx context.Context, c *client.Client, ref, user string) (frontendFiles, error) {
	course, err := c.Course(ctx, ref)
	if err != nil {
		return frontendFiles{}, err
	}
	account := cmp.Or(user, course.Account)
	if account == "" && len(course.Users) > 0 && !course.Current.May.Console {
		return frontendFiles{}, app.Conflict(course.Name+" has no account of yours", "Ask its owner to add one")
	}
	if len(course.Users) > 0 && !slices.ContainsFunc(course.Users, func(u api.User) bool { return u.Name == account }) {
		return frontendFiles{}, app.Usage(course.Name+" has no account "+cmp.Or(account, "of yours"), "Name one with --user")
	}
	w, err := c.Workspace(ctx, api.WorkspaceID(course.ID, account))
	if err != nil {
		return frontendFiles{}, err
	}
	for _, d := range w.Dates {
		if d.Usable && slices.Contains([]string{course.ID, course.Name, d.Reservation, d.Name}, ref) {
			return frontendFiles{c, d, account}, nil
		}
	}
	return frontendFiles{}, app.Conflict("the frontend of "+ref+" does not run now", "Between the dates of a course: vcnctl series open "+course.Name)
}

// madePath is what a command has made on the frontend.
type madePath struct {
	Path string `json:"path"`
}

func moveCommand(a *app.App, use, verb, example string, do func(c *client.Client, ctx context.Context, ref, account, from, to string) error) *cobra.Command {
	return onFrontend(a, &cobra.Command{
		Use: use + " COURSE PATH NEW", Short: verb + " a file or folder on the frontend", Long: verb + " a file or folder on the frontend. NEW must not exist: nothing is replaced.",
		Example: app.Examples("In your home", "vcnctl files "+use+" numerik "+example), Args: app.ExactArgs(3, "a COURSE, a PATH and a NEW path"),
	}, func(ctx context.Context, f frontendFiles, args []string) error {
		stop := a.Patience("the frontend")
		err := do(f.Client, ctx, f.date.Reservation, f.account, args[0], args[1])
		if stop(); err != nil {
			return err
		}
		return a.Print(madePath{args[1]}, func() { fmt.Fprintf(a.Stdout, "%s is there now.\n", app.OneLine(args[1])) })
	})
}

func handOutCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "hand-out COURSE FILE...", Short: "Put files and folders into a course's material",
		Long:    "Uploads to /home/Material, of which each student gets a copy. The account must be an admin.\nIt stops at the first file that fails; those before it stay.",
		Example: app.Examples("A folder", "vcnctl files hand-out numerik week1", "A corrected sheet", "vcnctl files hand-out numerik sheet.pdf --replace"),
		Args:    app.MinArgs(2, "a COURSE, and one FILE or more"),
	}
	replace := cmd.Flags().Bool("replace", false, "replace files of the same name")
	return onFrontend(a, cmd, func(ctx context.Context, f frontendFiles, args []string) error {
		if err := f.MakeMaterial(ctx, f.date.Reservation, f.account); err != nil {
			return err
		}
		var made []madePath
		for _, arg := range args {
			top, err := filepath.Abs(arg)
			if err != nil {
				return err
			}
			if err := fs.WalkDir(os.DirFS(filepath.Dir(top)), filepath.Base(top), func(name string, d fs.DirEntry, err error) error {
				if err != nil {
					return err
				}
				defer a.Patience("the upload of " + app.OneLine(name))()
				made = append(made, madePath{path.Join(api.HomeMount, api.MaterialFolder, name)})
				return f.put(ctx, filepath.Join(filepath.Dir(top), name), path.Join(api.MaterialPath, name), d.Type(), *replace)
			}); err != nil {
				return err
			}
		}
		return app.PrintList(a, made, []string{"HANDED OUT"}, func(m madePath) []string { return []string{app.OneLine(m.Path)} })
	})
}

// put uploads a file, or makes a folder unless it is there.
func (f frontendFiles) put(ctx context.Context, local, remote string, kind fs.FileMode, replace bool) error {
	if kind.IsDir() {
		if _, err := f.Folder(ctx, f.date.Reservation, f.account, remote); !app.IsNotFound(err) {
			return err
		}
		return f.MakeFolder(ctx, f.date.Reservation, f.account, remote)
	}
	if !kind.IsRegular() {
		return app.Usage(local+" is a link or a special file", "Put a copy in its place")
	}
	file, err := os.Open(local)
	if err != nil {
		return err
	}
	defer file.Close()
	return f.Upload(ctx, f.date.Reservation, f.account, remote, file, -1, replace)
}
