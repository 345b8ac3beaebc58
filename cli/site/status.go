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
		Use: "status", Short: "Show the cluster of hosts at a glance", Long: "Shows the cluster of hosts at a glance: whether it is healthy, who leads, how many hosts live.",
		Example: app.Examples("At a glance", "vcnctl status", "Is there a leader?", "vcnctl status -o json | jq -r .leader",
			"Does the doctor find nothing?", "vcnctl status -o json | jq .healthy"),
		Args: app.NoArgsBut("show"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) (api.Status, error) { return c.Status(ctx, client.StatusQuery{Health: true}) }
			return app.Show(ctx, a, "the status", ask, func(s api.Status) {
				leader, hosts := s.Leader, fmt.Sprintf("%d alive of %d", s.HostsAlive, s.Hosts)
				if leader == "" {
					leader, hosts = "none that this host reaches", fmt.Sprintf("this host reaches %d of %d", s.HostsAlive, s.Hosts)
				}
				about := []string{"Cluster", s.Name + " (" + s.ClusterID + ")", "State", siteState(s), "Answered by", s.Host, "Leader", leader,
					"Voters", fmt.Sprintf("%d of %d", s.Voters, max(s.Expect, s.Seats)), "Hosts", hosts,
					"Reservations", strconv.Itoa(s.Reservations), "Index", strconv.FormatUint(s.Index, 10), "Version", version.Display(s.Version)}
				if s.Rotation != "" {
					about = append(about, "Rotation", s.Rotation)
				}
				for _, text := range s.OutOfService {
					about = append(about, "Out of service", a.InReaderZone(text))
				}
				for _, text := range a.Warnings(s.WarningList) {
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

// siteState returns the line State. It is a plain "ready" only if the site is healthy.
func siteState(s api.Status) string {
	switch {
	case s.Forming:
		return fmt.Sprintf("forming: %d of %d voters are here", s.Voters, s.Expect)
	case s.Leader == "":
		return "this host reaches no leader: read only"
	case s.Trouble != "":
		return s.Trouble
	case s.Healthy == nil:
		return "ready; the leader's release does not say whether the site is healthy"
	case !*s.Healthy:
		return "ready, but not healthy: vcnctl doctor tells an operator why"
	}
	return "ready"
}
