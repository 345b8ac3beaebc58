package software

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/lazyregexp"
	"vcn/internal/pause"
	"vcn/internal/plaintext"
)

// importTellEvery is how often an import says how far it is.
const importTellEvery = 2 * time.Second

func imageOwnerFlags(c *cobra.Command, req *api.ImageImport) {
	c.Flags().StringVar(&req.Project, "project", "", "project whose image it is (default: yours; all, if an operator has none)")
	c.Flags().BoolVar(&req.All, "all", false, "the image is for all projects; needs an operator")
}

func imageImportCommand(a *app.App) *cobra.Command {
	var req api.ImageImport
	c := &cobra.Command{
		Use: "import FILE", Short: "Import a cloud image",
		Long: fmt.Sprintf(`Sends a cloud image, raw or qcow2, to the hosts. It must boot by BIOS or UEFI and have cloud-init.
The file may have %s and describe a disk of %s. The images of a project may have %s
of data together. Ctrl-C leaves nothing behind. Clusters of such an image have no rolls.`, api.ImportFileMax, api.ImportDiskMax, api.ImportProjectMax),
		Example: app.Examples("For your project", "vcnctl image import Rocky-9-GenericCloud.qcow2 --name rocky-9",
			"For all projects", "vcnctl image import noble-server-cloudimg-amd64.img --name ubuntu-24.04 --all"),
		Args: app.ExactArgs(1, "the FILE of an image"),
		RunE: a.Run(func(ctx context.Context, args []string) error { return imageImport(ctx, a, args[0], req) }),
	}
	c.Flags().StringVar(&req.Name, "name", "", "what specifications call it (default: made of the file's name)")
	app.AlwaysWaits(c)
	imageOwnerFlags(c, &req)
	return c
}

var notOfImageName = lazyregexp.New(`[^a-z0-9.]+`)

func imageImport(ctx context.Context, a *app.App, path string, req api.ImageImport) error {
	if req.Name == "" {
		stem := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
		req.Name = strings.Trim(fmt.Sprintf("%.40s", notOfImageName.ReplaceAllString(strings.ToLower(stem), "-")), "-.")
	}
	if errs := req.Validate(); len(errs) > 0 {
		for i := range errs {
			errs[i].Field = "--" + errs[i].Field
		}
		return app.Usage("invalid request", "Try: vcnctl image import --help", errs...)
	}
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is no regular file", path)
	}
	var file *os.File
	if err == nil {
		file, err = os.Open(path)
	}
	if err != nil {
		return app.Usage("cannot read the image: "+err.Error(), "Check the path")
	}
	defer file.Close()
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.ListImages(ctx); err != nil { // finds a host that answers: the file is sent only once
		return err
	}
	content := &countedReader{r: file}
	telling, stop := context.WithCancel(ctx)
	told := make(chan struct{})
	go func() {
		defer close(told)
		tellImport(telling, a, &content.bytes, info.Size())
	}()
	image, err := c.ImportImage(ctx, req, content, info.Size())
	stop()
	<-told
	if errors.Is(err, client.ErrWouldChange) {
		a.Note("a dry run does not send the file, so the hosts may still refuse its content")
	}
	if err != nil {
		return err
	}
	return a.Print(image, func() {
		use := "vcnctl reserve NAME --image " + req.Name
		if disk := image.Imported.Disk; disk > api.DefaultDisk {
			use += fmt.Sprintf(" --frontend-disk %s --disk %[1]s", disk)
		}
		fmt.Fprintf(a.Stdout, "Image %s is there, for %s. It boots by %s.\nUse it: %s\n", req.Name, imageOwner(image.Imported), image.Imported.Firmware.Text(), use)
	})
}

// tellImport says how far an import is, until ctx ends.
func tellImport(ctx context.Context, a *app.App, sent *atomic.Int64, size int64) {
	for pause.For(ctx, importTellEvery) {
		n := sent.Load()
		if n >= size {
			a.Note("the host checks and converts the image")
			return
		}
		a.Note("sent %s of %s (%d%%)", api.Quantity(n).Short(), api.Quantity(size).Short(), n*100/size)
	}
}

type countedReader struct {
	r     io.Reader
	bytes atomic.Int64
}

func (c *countedReader) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	c.bytes.Add(int64(n))
	return n, err
}

func imageOwner(i *api.Imported) string {
	if i.Project == "" {
		return "all projects"
	}
	return "project " + i.Project
}

// importedRow is the row of an imported image in the list of images.
func importedRow(m api.Image) []string {
	i := m.Imported
	return ImageRow(api.Image{Recipe: m.Recipe, Appliance: "(imported)", OS: i.Name, State: m.State, Size: m.Size, Hosts: m.Hosts,
		Message: strings.TrimPrefix(m.Message+"; for "+imageOwner(i)+"; disks of at least "+i.Disk.String()+"; boots by "+i.Firmware.Text(), "; ")})
}

func imageRemoveCommand(a *app.App) *cobra.Command {
	var req api.ImageImport
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove an imported image",
		Long:    "Removes an imported image from all hosts. It stays while a reservation that is not over has it.",
		Example: app.Examples("An image of your project", "vcnctl image remove rocky-9"),
		Args:    app.ExactArgs(1, "the NAME of an imported image"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			req.Name = args[0]
			if errs := req.Validate(); len(errs) > 0 {
				return app.Usage("invalid request", "Try: vcnctl image remove --help", errs...)
			}
			_, err := app.Ask(ctx, a, "the image", func(c *client.Client) (struct{}, error) { return struct{}{}, c.RemoveImage(ctx, req) })
			if err != nil {
				return err
			}
			return a.Print(map[string]string{"removed": req.Name}, func() { fmt.Fprintf(a.Stdout, "Removed image %s.\n", req.Name) })
		}),
	}
	imageOwnerFlags(c, &req)
	return c
}

// ReadUserData reads the file of --user-data. It reads just enough for the check to refuse a long one, also in UTF-16.
func ReadUserData(path string) (string, error) {
	var text []byte
	file, err := os.Open(path)
	if err == nil {
		defer file.Close()
		text, err = io.ReadAll(io.LimitReader(file, 2*int64(api.UserDataMax)+4))
	}
	if err != nil {
		return "", app.Usage("cannot read the user data: "+err.Error(), "Check the path after --user-data")
	}
	if !bytes.HasPrefix(text, []byte("#")) { // editors of Windows write a byte-order mark
		text = plaintext.Decode(text)
	}
	return string(text), nil
}
