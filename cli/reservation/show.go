package reservation

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/ownership"
	"vcn/cli/progress"
	"vcn/cli/software"
	"vcn/cli/volume"
)

func ListCommand(a *app.App) *cobra.Command {
	var all bool
	var project, search, sort string
	c := &cobra.Command{
		Use: "list", Short: "List reservations",
		Long: "Lists the reservations that the token may see. The cost is what each was charged, and will be if\nit runs to its end: money if the site has prices, and else core hours.",
		Example: app.Examples("Live ones", "vcnctl list", "Those that are over too, of one project", "vcnctl list --all --project studio", "Those with a text in their name", "vcnctl list --search render",
			"The most expensive first", "vcnctl list --sort -cost"),
		Args: app.NoArgsBut("show"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			return app.ShowList(ctx, a, "the list", func(c *client.Client) ([]api.Reservation, error) {
				found, _, err := c.FindReservations(ctx, client.Find{Project: project, Search: search, All: all, Sort: sort, Brief: a.Flags.Output == "table"})
				return found, err
			}, []string{"NAME", "PROJECT", "STATE", "START", "END", "NODES", "FRONTEND", "ID", "OWNER", "COST", "NOTE"}, func(r api.Reservation) []string {
				return []string{r.Name, r.Project, stateText(r), a.ClockTime(r.Start), a.ClockTime(r.End), nodesText(r), addressOf(r), r.ID,
					ownership.OfReservation(r).Owner(), costText(r), noteOf(a, r)}
			})
		}),
	}
	c.Flags().BoolVar(&all, "all", false, "also those that are over")
	c.Flags().StringVar(&project, "project", "", "of this project only")
	c.Flags().StringVar(&search, "search", "", "only those with this text in their name, project or id")
	c.Flags().StringVar(&sort, "sort", "", "name, project, owner, state, start, cores or cost; descending after a minus (default: as they were booked)")
	return c
}

// costText returns the money of a listed reservation, or else its core hours.
func costText(r api.Reservation) string {
	if len(r.Money) > 0 || r.CoreHours == 0 {
		return r.Money.String()
	}
	return fmt.Sprintf("%.1f core h", r.CoreHours)
}

// stateText is the state with its conditions.
func stateText(r api.Reservation) string {
	s := string(r.State)
	for _, c := range r.Conditions {
		s += "," + c.Type
	}
	return s
}

// nodesText returns how many of the nodes are ready, such as "2/3".
func nodesText(r api.Reservation) string {
	if r.Trimmed {
		return "-"
	}
	ready := 0
	for _, n := range r.Nodes {
		if n.State == "ready" {
			ready++
		}
	}
	return fmt.Sprintf("%d/%d", ready, len(r.Nodes))
}

func addressOf(r api.Reservation) string {
	if r.Frontend == nil {
		return r.KeptAddress
	}
	if r.Frontend.BehindNAT {
		return "behind NAT"
	}
	return r.Frontend.Address
}

// showAddress says that a cluster has no public address, that it keeps its address, or that it has another one than before.
func showAddress(a *app.App, r api.Reservation) {
	switch {
	case r.Frontend != nil && r.Frontend.BehindNAT:
		fmt.Fprintln(a.Stdout, wording.BehindNAT)
	case r.KeptAddress != "":
		fmt.Fprintf(a.Stdout, "It keeps the public address %s.\n", app.OneLine(r.KeptAddress))
	case r.Frontend != nil && r.Frontend.Former != "":
		fmt.Fprintf(a.Stdout, "Its public address has changed from %s, which was not free, to %s.\n", app.OneLine(r.Frontend.Former), app.OneLine(r.Frontend.Address))
	}
}

// scratchText says how large /scratch is, if data nodes keep it.
func scratchText(spec api.Spec) string {
	if s := spec.ScratchSpace(); s != nil {
		return s.String()
	}
	return ""
}

// openPorts names the ports that are open to the public beside ssh.
func openPorts(spec api.Spec) string {
	if len(spec.Expose) == 0 {
		return ""
	}
	return "ssh, " + strings.Join(spec.Expose, ", ")
}

func droppedText(r api.Reservation) string {
	switch {
	case r.Dropped != nil:
		return strconv.FormatInt(*r.Dropped, 10)
	case r.Reach != nil && r.State == api.StateActive:
		return "not known now"
	}
	return ""
}

func ShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show a reservation", Long: "Shows a reservation, by name or id: state, slot, nodes and phases.",
		Example: app.Examples("All about it", "vcnctl show mine", "Its private subnet, for a script", "vcnctl show mine -o json | jq -r .subnet"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			r, err := a.Reservation(ctx, args[0])
			if err != nil {
				return err
			}
			return a.Print(r, func() { showReservation(ctx, a, r, updatesOf(ctx, a, r)) })
		}),
	}
}

// updatesOf returns what the nodes of a cluster run. If that cannot be read, the cluster is shown without it.
func updatesOf(ctx context.Context, a *app.App, r api.Reservation) (updates api.ClusterUpdates) {
	if !app.IsOver(r.State) {
		updates, _ = app.Ask(ctx, a, "the updates", func(c *client.Client) (api.ClusterUpdates, error) { return c.ClusterUpdates(ctx, r.ID) })
	}
	return updates
}

func showReservation(ctx context.Context, a *app.App, r api.Reservation, updates api.ClusterUpdates) {
	vlan := ""
	if r.VLAN != 0 {
		vlan = strconv.Itoa(r.VLAN)
	}
	state := string(r.State)
	if r.Message != "" {
		state += " (" + a.InReaderZone(r.Message) + ")"
	}
	begins := a.ClockTime(r.Provision)
	if r.State == api.StateWaitlisted || r.State == api.StateParked {
		begins = "" // nothing is booked
	}
	owners := ownership.OfReservation(r)
	a.Pairs(append([]string{"Name", r.Name, "Title", r.Spec.Title, "ID", r.ID, "Project", r.Project,
		"Owner", owners.OwnerInFull(), "Co-owners", owners.CoOwners(), "Mail goes to", wording.Receivers(r), "State", state,
		"Slot", a.ClockTime(r.Start) + " to " + a.ClockTime(r.End), "Zone", r.Zone, "Series", r.Series,
		"Provisioning from", begins, "Lead time", r.Lead, "Usable", usableLine(a, r), "Hosts", heldText(a, r),
		"Waitlist", waitLine(a, r), "At end", atEndText(a, r), "Parked until", parkedUntil(a, r), "Former end", formerEnd(a, r),
		"Change", progress.ChangeText(a, r.Change),
		"Pending", nextSizeText(r), "Software", a.InReaderZone(progress.RolloutText(r.Rollout)), "Renew frontend", progress.RenewCommand(r.Rollout),
		"System", r.Spec.System(), "Rolls", strings.Join(r.Rolls, " "), "Packages", strings.Join(r.Spec.Packages, " "), "Not checked", r.Unchecked, "Volumes", (*volume.VolumesValue)(&r.Spec.Volumes).String(), "VLAN", vlan, "Subnet", r.Subnet, "Frontend", addressOf(r),
		"May reach", strings.Join(r.Reach, ", "), "Reached from", strings.Join(r.ReachFrom, ", "), "Dropped packets", droppedText(r), "Shares", strings.Join(r.Spec.ShareTexts(), ", "),
		"Open ports", openPorts(r.Spec), "Kept paths", strings.Join(r.Spec.KeepPaths, " "), "Homes", a.InReaderZone(volume.HomesText(r)), "Scratch", scratchText(r.Spec)}, hardwarePairs(r.Spec)...)...)
	a.Pairs(queuePairs(a, r)...)
	a.Pairs(software.UpdatePairs(a, updates)...)
	a.Pairs(patchPairs(a, r)...)
	if r.Run != nil {
		a.Pairs("Command", r.Spec.Run.Line(), "Run", a.InReaderZone(r.Run.Text()))
	}
	for _, c := range r.Conditions {
		a.Pairs("Condition", fmt.Sprintf("%s since %s: %s", c.Type, a.ClockTime(c.Since), a.InReaderZone(c.Message)))
	}
	if r.Trimmed {
		a.Pairs("Note", "it never ran, so its accounts and nodes are no longer stored")
	} else if len(r.Nodes) > 0 {
		fmt.Fprint(a.Stdout, "\n"+nodeTable(a, r.Nodes))
	}
	if len(r.Data) > 0 {
		fmt.Fprint(a.Stdout, "\n"+volume.DataTable(a, r.Data))
	}
	if len(r.Phases) > 0 {
		fmt.Fprint(a.Stdout, "\n"+phaseTable(a, r.Phases))
	}
	if len(r.Periods) > 0 {
		fmt.Fprint(a.Stdout, "\n"+periodTable(a, r.Periods))
	}
	if r.Run != nil && r.Run.Log != "" {
		fmt.Fprintf(a.Stdout, "\nThe end of the command's output:\n%s\n", app.Printable(strings.TrimRight(r.Run.Log, "\n")))
	}
	if r.State == api.StateReady || r.State == api.StateActive {
		fmt.Fprintln(a.Stdout)
		showLogin(ctx, a, r)
	}
}

func nodeTable(a *app.App, nodes []api.Node) string {
	if len(nodes) > progress.NodeRowsMax {
		return progress.NodeSummary(a, nodes)
	}
	rows := make([][]string, len(nodes))
	for i, n := range nodes {
		rows[i] = []string{n.Name, wording.NodeState(n), n.Host, volume.StorageText(n), n.PrivateIP, n.PublicIP, strconv.Itoa(n.CPUs), n.Memory.Short(), n.Disk.Short(), a.InReaderZone(progress.NodeNotes(n))}
	}
	return app.RenderTable([]string{"NODE", "STATE", "HOST", "STORAGE", "PRIVATE", "PUBLIC", "CPUS", "MEMORY", "DISK", "MESSAGE"}, rows)
}

func phaseTable(a *app.App, phases []api.Phase) string {
	rows := make([][]string, len(phases))
	for i, p := range phases {
		rows[i] = []string{p.Name, p.Start.In(a.Zone).Format("15:04:05"), phaseTook(a, p), p.Note}
	}
	return app.RenderTable([]string{"PHASE", "SINCE", "TOOK", "NOTE"}, rows)
}

// periodTable shows the periods in which a reservation ran.
func periodTable(a *app.App, periods []api.Period) string {
	rows := make([][]string, len(periods))
	for i, p := range periods {
		until := "now"
		if p.End != nil {
			until = a.ClockTime(*p.End)
		}
		rows[i] = []string{a.ClockTime(p.Start), until, wording.Elapsed(time.Duration(p.Seconds) * time.Second), a.ClockTime(p.PlannedEnd), p.Reason}
	}
	return app.RenderTable([]string{"RAN FROM", "TO", "FOR", "PLANNED TO", "WHY IT ENDED"}, rows)
}

func phaseTook(a *app.App, p api.Phase) string {
	if p.End == nil {
		return wording.Elapsed(a.Now().Sub(p.Start)) + " so far"
	}
	return wording.Elapsed(p.End.Sub(p.Start))
}

// showLogin says how to log in, or that the caller has no account.
func showLogin(ctx context.Context, a *app.App, r api.Reservation) {
	if r.Frontend == nil {
		return
	}
	showAddress(a, r)
	switch account, err := a.AccountIn(ctx, r); {
	case err != nil:
		fmt.Fprintln(a.Stdout, "You have no account there. Its owner can add one.")
	case account == "":
		fmt.Fprintf(a.Stdout, "Log in: vcnctl ssh %s\n", r.Name)
	default:
		fmt.Fprintf(a.Stdout, "Log in: vcnctl ssh %s (as %s)\n", r.Name, account)
	}
}

func showPlan(a *app.App, name string, p api.Plan) {
	fmt.Fprintf(a.Stdout, "%s fits. Nothing was booked.\n", app.OneLine(name))
	a.Pairs("Slot", a.ClockTime(p.Start)+" to "+a.ClockTime(p.End), "Provisioning from", a.ClockTime(p.Provision),
		"Lead time", p.Lead, "Usable", planUsable(a, p), "System", p.OS, "Rolls", strings.Join(p.Rolls, " "), "Packages", strings.Join(p.Packages, " "), "Others", movedText(p.Moved),
		"Accounts", p.Inherited.String(), "May reach", rulesText(p.Reach), "Reached from", rulesText(p.ReachFrom),
		"Rates", ratesText(p.Nodes), "Not checked", p.Unchecked, "Warning", a.Reader().Format(p.WarningText()))
	showCost(a, p.Cost)
	fmt.Fprint(a.Stdout, "\n"+nodeTable(a, p.Nodes))
	if len(p.Images) > 0 {
		rows := make([][]string, len(p.Images))
		for i, m := range p.Images {
			rows[i] = software.ImageRow(m)
		}
		fmt.Fprint(a.Stdout, "\n"+app.RenderTable(software.ImageHeader, rows))
	}
}

func WatchCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "watch NAME", Short: "Watch a reservation come up, or go",
		Long: `Shows state, phases and nodes of a reservation until it can be used, or, once it
is ending, until it is gone or parked. One on the waitlist is watched until it
is booked, and on. On a terminal the view is redrawn; otherwise each change is a
line. With -o json each change is one JSON object on a line, with -o yaml one
YAML document. Exits with 1 if the reservation failed, or ended instead of
coming up; not if it was ending or over already, or is parked.`,
		Example: app.Examples("Watch it", "vcnctl watch mine", "Wait for it in a script", "vcnctl watch mine && vcnctl ssh mine -- srun -N2 hostname"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(c *client.Client) error {
				r, first, err := progress.Watch(ctx, a, c, args[0], a.Stdout, progress.Settled)
				if err != nil {
					return err
				}
				if a.Flags.Output == app.OutputTable && (r.State == api.StateReady || r.State == api.StateActive) {
					showLogin(ctx, a, r)
				}
				return progress.Outcome(r, !app.IsOver(first))
			})
		}),
	}
}

func showCost(a *app.App, c *api.Cost) {
	for _, line := range c.Lines() {
		fmt.Fprintln(a.Stdout, app.OneLine(line))
	}
}
