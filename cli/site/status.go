package site

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/version"
)

func StatusCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show the cluster of hosts at a glance", Long: "Shows the cluster of hosts at a glance: who leads, how many hosts live.",
		Example: app.Examples("At a glance", "vcnctl status", "Is there a leader?", "vcnctl status -o json | jq -r .leader"),
		Args:    app.NoArgsBut("show"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) (api.Status, error) { return c.Status(ctx) }
			return app.Show(ctx, a, "the status", ask, func(s api.Status) {
				state := "ready"
				switch {
				case s.Forming:
					state = fmt.Sprintf("forming: %d of %d voters are here", s.Voters, s.Expect)
				case s.Leader == "":
					state = "this host reaches no leader: read only"
				case s.Trouble != "":
					state = s.Trouble
				}
				leader, hosts := s.Leader, fmt.Sprintf("%d alive of %d", s.HostsAlive, s.Hosts)
				if leader == "" {
					leader, hosts = "none that this host reaches", fmt.Sprintf("this host reaches %d of %d", s.HostsAlive, s.Hosts)
				}
				about := []string{"Cluster", s.Name + " (" + s.ClusterID + ")", "State", state, "Answered by", s.Host, "Leader", leader,
					"Voters", fmt.Sprintf("%d of %d", s.Voters, max(s.Expect, s.Seats)), "Hosts", hosts,
					"Reservations", strconv.Itoa(s.Reservations), "Index", strconv.FormatUint(s.Index, 10), "Version", version.Display(s.Version)}
				if s.Rotation != "" {
					about = append(about, "Rotation", s.Rotation)
				}
				for _, text := range s.OutOfService {
					about = append(about, "Out of service", text)
				}
				for _, text := range s.Warnings {
					about = append(about, "Warning", text)
				}
				a.Pairs(about...)
				if s.Recovery != nil {
					fmt.Fprint(a.Stdout, recoveryText(s.Recovery))
				}
			})
		}),
	}
}
