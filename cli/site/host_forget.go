package site

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

func forgetCommand(a *app.App) *cobra.Command {
	var req api.ForgetRequest
	var yes, dryRun bool
	c := &cobra.Command{
		Use: "forget HOST", Short: "Remove a dead host for good",
		Long: `Removes a host for good that is dead. Nobody waits for it any more: VLANs, addresses
and names that were held back for it are free. Reservations that have not begun move to
other hosts. No reservation ends: nodes whose disks were on the host get new ones. A cluster
whose homes or data volumes were there waits for its owner's choice, free of charge.

With --restore the leader brings back each of these that has a backup, in place. What was
written after that backup is lost. You can also say it later, for a host that is forgotten.

Within seconds no other host talks to it, whoever has its certificate. It can come back
only as a new host, with a new join token. Be sure that it is off: its nodes would go on
using their old VLANs and addresses until it meets another host.

At a terminal the command shows what is lost, and asks. A script needs --yes.
--dry-run only shows it, also while the host is alive.`,
		Example: app.Examples("What would be lost?", "vcnctl host forget h3 --dry-run",
			"Bring back all that has a backup", "vcnctl host forget h3 --restore", "It was stolen", "vcnctl host forget h3 --reason stolen --yes"),
		Args: app.ExactArgs(1, "a HOST"), ValidArgsFunction: completeHost(a),
		RunE: a.Run(func(ctx context.Context, args []string) error { return forget(ctx, a, args[0], req, yes, dryRun) }),
	}
	c.Flags().StringVar(&req.Reason, "reason", "", "why, for the events and for the host itself")
	c.Flags().BoolVar(&req.Restore, "restore", false, "restore the lost homes and data volumes from their latest backups")
	app.YesFlag(c.Flags(), &yes, "do not ask")
	c.Flags().BoolVar(&dryRun, "dry-run", false, "show what would be lost, and change nothing")
	return c
}

func forget(ctx context.Context, a *app.App, host string, req api.ForgetRequest, yes, dryRun bool) error {
	if err := app.FlagErrors(req.Validate()); err != nil {
		return err
	}
	if !yes && !dryRun && !a.HasTerminal() {
		return app.Usage("forgetting a host cannot be taken back", "See what is lost with --dry-run, and say --yes.")
	}
	if !yes || dryRun {
		loss, err := app.Ask(ctx, a, "the hosts", func(c *client.Client) (api.HostLoss, error) { return c.Forget(ctx, host, req, true) })
		if err != nil {
			return err
		}
		if dryRun {
			if loss.Alive {
				a.Note("%s is alive: it can be forgotten only when vcnd is stopped there", app.Printable(loss.Host))
			}
			return a.Print(loss, func() { fmt.Fprint(a.Stdout, lossText(a, loss)) })
		}
		if loss.Alive {
			return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "host " + loss.Host + " is alive",
				Next: "drain it, see with --dry-run what would be lost, and stop vcnd on it for good: systemctl disable --now vcnd"}
		}
		question := lossText(a, loss) + "Be sure that " + loss.Host + " is off. This cannot be taken back. Forget it?"
		if loss.Forgotten {
			question = lossText(a, loss) + loss.Host + " is forgotten already. Go on?"
		}
		if err := a.Confirm(ctx, question, "not forgotten"); err != nil {
			return err
		}
	}
	ask := func(c *client.Client) (api.HostLoss, error) { return c.Forget(ctx, host, req, false) }
	return app.Show(ctx, a, "the hosts", ask, func(loss api.HostLoss) {
		fmt.Fprintf(a.Stdout, "Host %s is forgotten.\n%s", app.Printable(loss.Host), lossText(a, loss))
	})
}

// lossText lists what is lost with a host.
func lossText(a *app.App, l api.HostLoss) string {
	if len(l.Reservations)+len(l.Volumes)+len(l.Data)+len(l.Deleted) == 0 {
		if l.Forgotten {
			return "Nothing is still lost with " + app.Printable(l.Host) + ".\n"
		}
		return "Nothing is lost with " + app.Printable(l.Host) + ".\n"
	}
	var b strings.Builder
	if len(l.Reservations) > 0 {
		var rows [][]string
		for _, r := range l.Reservations {
			rows = append(rows, []string{r.Name, r.Project, string(r.State), strings.Join(r.Disks, ","), r.Effect})
		}
		b.WriteString(app.RenderTable([]string{"RESERVATION", "PROJECT", "STATE", "LOST DISKS", "WHAT HAPPENS"}, rows))
	}
	if len(l.Data) > 0 {
		b.WriteString(dataLossText(a, l))
	}
	for _, v := range l.Deleted {
		fmt.Fprintf(&b, "Deleted volume %s cannot be taken back any more.\n", app.Printable(v))
	}
	return b.String()
}

// dataLossText lists the lost volumes with the age of their backups.
func dataLossText(a *app.App, l api.HostLoss) string {
	var rows [][]string
	restores, could := false, false
	for _, d := range l.Data {
		backup := "none"
		if d.Saved != nil {
			backup = a.ClockTime(*d.Saved) + ", " + wording.Elapsed(a.Now().Sub(*d.Saved)) + " old"
		}
		restores, could = restores || d.Restores, could || d.Saved != nil && !d.Restores
		rows = append(rows, []string{d.Name, d.Project, backup, d.Effect})
	}
	text := app.RenderTable([]string{"VOLUME", "PROJECT", "LATEST BACKUP", "WHAT HAPPENS"}, rows)
	if l.Unlisted {
		text += "The repository of backups cannot be read now. These are the backups that vcn remembers.\n"
	}
	if could {
		text += "To bring back all that has a backup: vcnctl host forget " + app.Printable(l.Host) + " --restore\n"
	}
	if restores {
		text += "The leader does the restores. To see what is still lost: vcnctl host forget " + app.Printable(l.Host) + " --restore --dry-run\n"
	}
	return text
}
