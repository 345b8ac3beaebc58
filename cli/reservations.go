package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/internal/copies"
)

// withClient runs f with a connected client.
func (a *app) withClient(ctx context.Context, f func(c *client.Client) error) error {
	c, err := a.connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	return f(c)
}

// asking is withClient for one question: it says so when the answer is slow.
func asking[T any](ctx context.Context, a *app, what string, ask func(*client.Client) (T, error)) (answer T, err error) {
	err = a.withClient(ctx, func(c *client.Client) error {
		done := a.patience(what)
		defer done()
		answer, err = ask(c)
		return err
	})
	return answer, err
}

// reservation asks for one reservation, by name or id.
func (a *app) reservation(ctx context.Context, ref string) (api.Reservation, error) {
	return asking(ctx, a, "the reservation", func(c *client.Client) (api.Reservation, error) {
		r, _, err := c.Reservation(ctx, ref, 0, 0)
		return r, err
	})
}

// completeReservation offers the names of live reservations to the shell.
func (a *app) completeReservation() cobra.CompletionFunc {
	return a.complete(func(ctx context.Context, c *client.Client) (names []string, err error) {
		list, _, err := c.FindReservations(ctx, client.Find{Brief: true})
		for _, r := range list {
			names = append(names, r.Name)
		}
		return names, err
	})
}

// complete offers names for a command's first argument, if a host answers soon.
func (a *app) complete(ask func(context.Context, *client.Client) ([]string, error)) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return a.completeBy(cmd, ask)
	}
}

// completeBy completes with the names that ask returns, if a host answers soon.
func (a *app) completeBy(cmd *cobra.Command, ask func(context.Context, *client.Client) ([]string, error)) (names []string, _ cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(cmd.Context(), 2*time.Second)
	defer cancel()
	_ = a.withClient(ctx, func(c *client.Client) (err error) {
		names, err = ask(ctx, c)
		return err
	})
	return names, cobra.ShellCompDirectiveNoFileComp
}

func (a *app) listCommand() *cobra.Command {
	var all bool
	var project, search string
	c := &cobra.Command{
		Use: "list", Short: "List reservations", Long: "Lists the reservations that the token may see.",
		Example: examples("Live ones", "vcnctl list", "Those that are over too, of one project", "vcnctl list --all --project studio", "Those with a text in their name", "vcnctl list --search render"),
		Args:    exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			list, err := asking(ctx, a, "the list", func(c *client.Client) ([]api.Reservation, error) {
				found, _, err := c.FindReservations(ctx, client.Find{Project: project, Search: search, All: all, Brief: a.flags.output == "table"})
				return found, err
			})
			if err != nil {
				return err
			}
			return printList(a, list, []string{"NAME", "PROJECT", "STATE", "START", "END", "NODES", "FRONTEND", "ID", "NOTE"}, func(r api.Reservation) []string {
				return []string{r.Name, r.Project, stateText(r), a.clockTime(r.Start), a.clockTime(r.End), nodesText(r), addressOf(r), r.ID, a.noteOf(r)}
			})
		}),
	}
	c.Flags().BoolVar(&all, "all", false, "also those that are over")
	c.Flags().StringVar(&project, "project", "", "of this project only")
	c.Flags().StringVar(&search, "search", "", "only those with this text in their name, project or id")
	return c
}

// stateText is the state with its conditions.
func stateText(r api.Reservation) string {
	s := string(r.State)
	for _, c := range r.Conditions {
		s += "," + c.Type
	}
	return s
}

// nodeState returns a node's state as one word.
func nodeState(n api.Node) string {
	if n.Stopped {
		return "stopped"
	}
	return n.State
}

// nodesText is ready nodes of all.
func nodesText(r api.Reservation) string {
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
	return r.Frontend.Address
}

// showAddress says that a cluster keeps its public address, or that it has another one than before.
func (a *app) showAddress(r api.Reservation) {
	switch {
	case r.KeptAddress != "":
		fmt.Fprintf(a.stdout, "It keeps the public address %s.\n", oneLine(r.KeptAddress))
	case r.Frontend != nil && r.Frontend.Former != "":
		fmt.Fprintf(a.stdout, "Its public address has changed from %s, which was not free, to %s.\n", oneLine(r.Frontend.Former), oneLine(r.Frontend.Address))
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

func (a *app) showCommand() *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show a reservation", Long: "Shows a reservation, by name or id: state, slot, nodes and phases.",
		Example: examples("All about it", "vcnctl show mine", "Its private subnet, for a script", "vcnctl show mine -o json | jq -r .subnet"),
		Args:    exactly(1, "a NAME"), ValidArgsFunction: a.completeReservation(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			r, err := a.reservation(ctx, args[0])
			if err != nil {
				return err
			}
			return a.print(r, func() { a.showReservation(r) })
		}),
	}
}

func (a *app) showReservation(r api.Reservation) {
	vlan := ""
	if r.VLAN != 0 {
		vlan = strconv.Itoa(r.VLAN)
	}
	state := string(r.State)
	if r.Message != "" {
		state += " (" + r.Message + ")"
	}
	begins := a.clockTime(r.Provision)
	if r.State == api.StateWaitlisted || r.State == api.StateParked {
		begins = "" // nothing is booked
	}
	a.pairs(append([]string{"Name", r.Name, "Title", r.Spec.Title, "ID", r.ID, "Project", r.Project, "State", state,
		"Slot", a.clockTime(r.Start) + " to " + a.clockTime(r.End), "Zone", r.Zone, "Series", r.Series,
		"Provisioning from", begins, "Lead time", r.Lead, "Usable", a.usableLine(r), "Hosts", a.heldText(r),
		"Waitlist", a.waitLine(r), "At end", atEndText(r.Spec.AtEnd), "Parked until", a.parkedUntil(r), "Change", a.changeText(r.Change),
		"Software", rolloutText(r.Rollout), "Renew frontend", renewCommand(r.Rollout),
		"System", r.Spec.System(), "Rolls", strings.Join(r.Rolls, " "), "Packages", strings.Join(r.Spec.Packages, " "), "Not checked", r.Unchecked, "Volumes", (*volumesValue)(&r.Spec.Volumes).String(), "VLAN", vlan, "Subnet", r.Subnet, "Frontend", addressOf(r),
		"Open ports", openPorts(r.Spec), "Homes", homesText(r), "Scratch", scratchText(r.Spec)}, hardwarePairs(r.Spec)...)...)
	a.pairs(a.queuePairs(r)...)
	for _, c := range r.Conditions {
		a.pairs("Condition", fmt.Sprintf("%s since %s: %s", c.Type, a.clockTime(c.Since), c.Message))
	}
	if len(r.Nodes) > 0 {
		fmt.Fprint(a.stdout, "\n"+a.nodeTable(r.Nodes))
	}
	if len(r.Data) > 0 {
		fmt.Fprint(a.stdout, "\n"+a.dataTable(r.Data))
	}
	if len(r.Phases) > 0 {
		fmt.Fprint(a.stdout, "\n"+a.phaseTable(r.Phases))
	}
	if len(r.Periods) > 0 {
		fmt.Fprint(a.stdout, "\n"+a.periodTable(r.Periods))
	}
	if r.State == api.StateReady || r.State == api.StateActive {
		fmt.Fprintln(a.stdout)
		a.showLogin(r)
	}
}

func (a *app) nodeTable(nodes []api.Node) string {
	if len(nodes) > nodeRowsMax {
		return a.nodeSummary(nodes)
	}
	rows := make([][]string, len(nodes))
	for i, n := range nodes {
		rows[i] = []string{n.Name, nodeState(n), n.Host, storageText(n), n.PrivateIP, n.PublicIP, strconv.Itoa(n.CPUs), n.Memory.Short(), n.Disk.Short(), a.inReaderZone(nodeNotes(n))}
	}
	return renderTable([]string{"NODE", "STATE", "HOST", "STORAGE", "PRIVATE", "PUBLIC", "CPUS", "MEMORY", "DISK", "MESSAGE"}, rows)
}

func (a *app) phaseTable(phases []api.Phase) string {
	rows := make([][]string, len(phases))
	for i, p := range phases {
		rows[i] = []string{p.Name, p.Start.In(a.zone).Format("15:04:05"), a.phaseTook(p), p.Note}
	}
	return renderTable([]string{"PHASE", "SINCE", "TOOK", "NOTE"}, rows)
}

// periodTable shows the periods in which a reservation ran.
func (a *app) periodTable(periods []api.Period) string {
	rows := make([][]string, len(periods))
	for i, p := range periods {
		until := "now"
		if p.End != nil {
			until = a.clockTime(*p.End)
		}
		rows[i] = []string{a.clockTime(p.Start), until, span(time.Duration(p.Seconds) * time.Second), a.clockTime(p.PlannedEnd), p.Reason}
	}
	return renderTable([]string{"RAN FROM", "TO", "FOR", "PLANNED TO", "WHY IT ENDED"}, rows)
}

func (a *app) phaseTook(p api.Phase) string {
	if p.End == nil {
		return span(a.now().Sub(p.Start)) + " so far"
	}
	return span(p.End.Sub(p.Start))
}

func (a *app) showLogin(r api.Reservation) {
	if r.Frontend == nil {
		return
	}
	user := ""
	if len(r.Spec.Users) > 0 {
		user = " (as " + r.Spec.Users[0].Name + ")"
	}
	a.showAddress(r)
	fmt.Fprintf(a.stdout, "Log in: vcnctl ssh %s%s\n", r.Name, user)
}

func (a *app) showPlan(name string, p api.Plan) {
	fmt.Fprintf(a.stdout, "%s fits. Nothing was booked.\n", oneLine(name))
	a.pairs("Slot", a.clockTime(p.Start)+" to "+a.clockTime(p.End), "Provisioning from", a.clockTime(p.Provision),
		"Lead time", p.Lead, "Usable", a.planUsable(p), "System", p.OS, "Rolls", strings.Join(p.Rolls, " "), "Packages", strings.Join(p.Packages, " "), "Others", movedText(p.Moved),
		"Not checked", p.Unchecked, "Warning", p.Warning)
	fmt.Fprint(a.stdout, "\n"+a.nodeTable(p.Nodes))
	if len(p.Images) > 0 {
		rows := make([][]string, len(p.Images))
		for i, m := range p.Images {
			rows[i] = imageRow(m)
		}
		fmt.Fprint(a.stdout, "\n"+renderTable(imageHeader, rows))
	}
}

type releaseFlags struct {
	yes, purge bool
	keepHomes  string
	keep       time.Duration // how long the homes can be taken back
}

func (f releaseFlags) release(ctx context.Context, c *client.Client, id string) (api.Reservation, error) {
	if f.purge {
		return c.ReleaseAndPurge(ctx, id)
	}
	return c.Release(ctx, id)
}

// homesStay says how long the homes of these reservations stay. It is empty if none do.
func (f releaseFlags) homesStay(all ...api.Reservation) string {
	if f.keep == 0 || !slices.ContainsFunc(all, copies.LeavesHomes) {
		return ""
	}
	return "the homes can be taken back for " + span(f.keep) + unlessRoom
}

func (a *app) releaseCommand() *cobra.Command {
	var f releaseFlags
	var series bool
	c := &cobra.Command{
		Use: "release NAME", Short: "End a reservation now",
		Long: `Ends a reservation now, by name or id, in whatever state: its nodes stop and its
disks are deleted. People who are logged in are told. At a terminal it asks before,
unless --yes is given; a script is not asked.

vcnctl volume undelete NAME.homes takes the homes back for as long as vcnctl policy
show says. Data volumes, snapshots and backups stay, and a copy under way is finished.`,
		Example: examples("Give it back", "vcnctl release mine", "Without a question, and see it go", "vcnctl release mine --yes && vcnctl watch mine",
			"The homes stay, as a data volume", "vcnctl release mine --keep-homes-as thesis",
			"Nobody is to get the homes back", "vcnctl release mine --purge",
			"All clusters of a class", "vcnctl release lab --series"),
		Args: exactly(1, "a NAME"), ValidArgsFunction: a.completeReservation(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			if !f.purge {
				var err error
				if f.keep, err = a.keepDeleted(ctx); err != nil {
					return err
				}
			}
			if series {
				return a.releaseSeries(ctx, args[0], f)
			}
			return a.release(ctx, args[0], f)
		}),
	}
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask")
	c.Flags().BoolVar(&series, "series", false, "NAME is a series: end all its reservations, also those that run")
	c.Flags().StringVar(&f.keepHomes, "keep-homes-as", "", keepHomesText)
	c.Flags().BoolVar(&f.purge, "purge", false, "delete the homes for good, and make no last copy")
	c.MarkFlagsMutuallyExclusive("purge", "keep-homes-as")
	c.MarkFlagsMutuallyExclusive("series", "keep-homes-as")
	return c
}

func (a *app) release(ctx context.Context, ref string, f releaseFlags) (err error) {
	if f.keepHomes != "" {
		if ref, err = a.keepHomes(ctx, ref, f.keepHomes); err != nil {
			return err
		}
	}
	was, err := a.reservation(ctx, ref)
	if err != nil {
		return err
	}
	if question := a.releaseQuestion(was, f); question != "" && !f.yes && a.atTerminal() {
		if err := a.confirm(ctx, question, was.Name+" was not released"); err != nil {
			return err
		}
	}
	r, err := asking(ctx, a, "the release", func(c *client.Client) (api.Reservation, error) { return f.release(ctx, c, was.ID) })
	if err != nil {
		return err
	}
	return a.print(r, func() {
		fmt.Fprintf(a.stdout, "Released %s (%s): %s.\n", r.Name, r.ID, r.State)
		if text := f.homesStay(was); text != "" && !over(was.State) { // an earlier release may have purged them
			a.note("%s: vcnctl volume undelete %s", text, api.HomesName(r.Name))
		}
	})
}
