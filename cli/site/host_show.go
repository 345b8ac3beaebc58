package site

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func showHostCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show HOST", Short: "Show a host, and who keeps it out of service",
		Long: `Shows a host with its cordons and its planned maintenances. The operator, each maintenance
and each reboot have their own cordon. The host is in service when it has none.`,
		Example: app.Examples("Why does it take no clusters?", "vcnctl host show h3"),
		Args:    app.ExactArgs(1, "a HOST"), ValidArgsFunction: completeHost(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			h, err := findHost(ctx, a, args[0])
			if err != nil {
				return err
			}
			return a.Print(h, func() { printHost(a, h) })
		}),
	}
}

// findHost returns the host with a name or an id.
func findHost(ctx context.Context, a *app.App, name string) (api.Host, error) {
	hosts, err := app.Ask(ctx, a, "the hosts", func(c *client.Client) ([]api.Host, error) { return c.ListHosts(ctx) })
	if err != nil {
		return api.Host{}, err
	}
	i := slices.IndexFunc(hosts, func(h api.Host) bool { return h.Name == name || h.ID == name })
	if i < 0 {
		return api.Host{}, &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "there is no host " + name, Next: "vcnctl host list shows those there are"}
	}
	return hosts[i], nil
}

func printHost(a *app.App, h api.Host) {
	status, service, kernel := h.Status, "takes new clusters", h.Kernel
	if h.KnownOff {
		status += ", and switched off by an operator's word"
	}
	if h.Cordon != nil || h.Status != aliveStatus {
		service = "takes no new clusters"
	}
	if h.PendingKernel != "" {
		kernel += "; " + h.PendingKernel + " is installed"
	}
	if h.PendingMicrocode != "" {
		kernel += "; microcode " + h.PendingMicrocode + " is installed, and needs a reboot"
	}
	a.Pairs("Name", h.Name, "Status", status, "Service", service, "Classes", hostClasses(h), "Raft", h.Raft,
		"Cores", fmt.Sprintf("%d of %d free", h.FreeCPUs, h.CPUs), "Memory", h.FreeMemory.Short()+" of "+h.Memory.Short()+" free",
		"Storage", h.FreeStorage.Short()+" of "+h.Storage.Short()+" free", "Devices", hostDevices(h), "Labels", strings.Join(h.Labels, ", "),
		"Version", versionOf(h), "System", h.System, "Kernel", kernel, "API", h.APIAddress, "API for users", h.UserAPIAddress)
	for _, warning := range a.Warnings(h.WarningList) {
		a.Pairs("Warning", warning)
	}
	printCordons(a, h)
	var planned [][]string
	for _, m := range h.Maintenance {
		planned = append(planned, []string{m.Reason, a.ClockTime(m.Start), a.ClockTime(m.End), m.By})
	}
	if len(planned) > 0 {
		fmt.Fprint(a.Stdout, "\n"+app.RenderTable([]string{"MAINTENANCE", "START", "END", "BY"}, planned))
	}
}

func printCordons(a *app.App, h api.Host) {
	var rows [][]string
	for _, c := range h.Cordons {
		drains, until := "no", "uncordon"
		if c.Drains {
			drains = "yes"
		}
		if !c.Until.IsZero() {
			until = a.ClockTime(c.Until)
		}
		reason := c.Reason
		if c.Owner != api.CordonByOperator { // vcn has written it
			reason = a.InReaderZone(reason)
		}
		rows = append(rows, []string{string(c.Owner), drains, a.ClockTime(c.Since), until, c.By, reason})
	}
	if len(rows) > 0 {
		fmt.Fprint(a.Stdout, "\n"+app.RenderTable([]string{"CORDON OF", "DRAINS", "SINCE", "UNTIL", "BY", "REASON"}, rows))
	}
}

// printUncordoned says what an uncordon has called off, and what still keeps the host out of service.
func printUncordoned(a *app.App, before, h api.Host) {
	for _, m := range before.Maintenance {
		kept := slices.ContainsFunc(h.Maintenance, func(left api.Maintenance) bool { return left.ID == m.ID })
		switch {
		case kept:
		case m.Reboot:
			fmt.Fprintln(a.Stdout, "Its reboot is cancelled.")
		default:
			fmt.Fprintf(a.Stdout, "Its maintenance from %s to %s is cancelled.\n", a.ClockTime(m.Start), a.ClockTime(m.End))
		}
	}
	switch name := app.Printable(h.Name); {
	case h.Cordon != nil:
		fmt.Fprintf(a.Stdout, "Host %s stays out of service for these cordons:\n", name)
		printCordons(a, h)
	case h.Status != aliveStatus:
		fmt.Fprintf(a.Stdout, "Host %s takes new clusters when it is back.\n", name)
	default:
		fmt.Fprintf(a.Stdout, "Host %s takes new clusters.\n", name)
	}
}
