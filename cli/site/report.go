package site

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"path"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/durable"
)

// savedReport is the output of doctor --report.
type savedReport struct {
	File    string   `json:"file"`
	Bytes   int      `json:"bytes"`
	Missing []string `json:"missingHosts,omitempty"`
}

func saveReport(ctx context.Context, a *app.App, file string) error {
	if _, people := app.Terminal(a.Stdout); file == "" || file == "-" && people {
		return app.Usage(fmt.Sprintf("--report: %q: want a file, such as report.zip", file), "Give a FILE, or - and send stdout elsewhere")
	}
	data, err := app.Ask(ctx, a, "the report", func(c *client.Client) ([]byte, error) { return c.Report(ctx) })
	if err != nil {
		return err
	}
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return fmt.Errorf("read the report: %w", err)
	}
	saved := savedReport{File: file, Bytes: len(data)}
	for _, f := range archive.File {
		if dir, name := path.Split(f.Name); name == api.ReportMissing {
			saved.Missing = append(saved.Missing, path.Base(dir))
		}
	}
	if len(saved.Missing) > 0 {
		a.Note("the report lacks the logs of hosts that are away: %s", strings.Join(saved.Missing, ", "))
	}
	if file == "-" {
		_, err := a.Stdout.Write(data)
		return err
	}
	if err := durable.WriteFile(file, data, 0o600); err != nil {
		return err
	}
	return a.Print(saved, func() {
		fmt.Fprintf(a.Stdout, "Saved %s, a zip archive of %s. It has the names and addresses of hosts, and none of people.\n", file, api.Quantity(len(data)).Short())
	})
}
