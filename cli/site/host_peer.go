package site

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

// votersToLoseOne is the smallest Raft group that goes on when one voter fails.
const votersToLoseOne = 3

var peerHeader = []string{"NAME", "STATUS", "RAFT", "PEER"}

func peerCommand(a *app.App) *cobra.Command {
	return app.Group("peer", "Decide which hosts may be Raft peers",
		"Decides which hosts the leader may choose as Raft peers. A peer has the whole control\nstate, with all secrets of the site.",
		app.Examples("Which hosts are barred, and why", "vcnctl host peer list", "A fixed set of peers", "vcnctl host peer only h1 h2 h3"),
		app.ListOf(a, "List which hosts may be Raft peers", "Lists the hosts with their roles in the Raft group, and says which are barred and why.", "vcnctl host peer list",
			func(ctx context.Context, c *client.Client) ([]api.Host, error) { return c.ListHosts(ctx) }, peerHeader, peerRow),
		peerChange(a, barNamedHosts, &cobra.Command{
			Use: "bar HOST...", Short: "Keep hosts out of the Raft group",
			Long: `Keeps hosts out of the Raft group. Their nodes and disks go on. A peer is replaced by a
host that is allowed. A voter stays until the others have a majority without it, and the
last living host that may be a peer cannot be barred.

A former peer has seen all secrets. If you do not trust it, see vcnctl host forget and
vcnctl ca rotate.`,
			Example: app.Examples("It stands in an open room", "vcnctl host peer bar h4 --reason 'in the lab'"),
		}),
		peerChange(a, allowHosts, &cobra.Command{
			Use: "allow HOST...", Short: "Let hosts become Raft peers",
			Long:    "Lifts the bar of hosts. The leader chooses them when it needs a peer. A host with\nraft.neverPeer in its vcnd.yaml cannot be allowed.",
			Example: app.Examples("It has moved to the server room", "vcnctl host peer allow h4"),
		}),
		peerChange(a, allowOnlyHosts, &cobra.Command{
			Use: "only HOST...", Short: "Let only these hosts be Raft peers",
			Long:    "Allows these hosts, and bars all others. Hosts that join later are barred, too, until\nvcnctl policy set --new-peers allowed.",
			Example: app.Examples("Three voters and a spare", "vcnctl host peer only h1 h2 h3 h4"),
		}))
}

func peerRow(h api.Host) []string {
	peer := "allowed"
	if h.PeerBar != nil {
		peer = h.PeerBar.String()
	}
	return []string{h.Name, h.Status, h.Raft, peer}
}

// changePeers changes the bars of the named hosts, and perhaps of others.
type changePeers func(ctx context.Context, c *client.Client, named []api.Host, req api.PeerRequest) error

// peerChange completes a command that changes bars, and then lists all hosts.
func peerChange(a *app.App, change changePeers, cmd *cobra.Command) *cobra.Command {
	var req api.PeerRequest
	cmd.Flags().StringVar(&req.Reason, "reason", "", "why, for everybody who looks at the hosts")
	cmd.Args, cmd.ValidArgsFunction = app.MinArgs(1, "a HOST"), completeHost(a)
	cmd.RunE = a.Run(func(ctx context.Context, args []string) error {
		if err := app.FlagErrors(req.Validate()); err != nil {
			return err
		}
		hosts, err := app.Ask(ctx, a, "the hosts", func(c *client.Client) ([]api.Host, error) {
			named, err := namedHosts(ctx, c, args)
			if err != nil {
				return nil, err
			}
			if err := change(ctx, c, named, req); err != nil {
				return nil, err
			}
			return c.ListHosts(ctx)
		})
		if err != nil {
			return err
		}
		notePeers(a, hosts)
		return app.PrintList(a, hosts, peerHeader, peerRow)
	})
	return cmd
}

// namedHosts looks all hosts up before any is changed.
func namedHosts(ctx context.Context, c *client.Client, refs []string) (named []api.Host, err error) {
	all, err := c.ListHosts(ctx)
	if err != nil {
		return nil, err
	}
	for _, ref := range refs {
		i := slices.IndexFunc(all, func(h api.Host) bool { return h.Name == ref || h.ID == ref })
		if i < 0 {
			return nil, app.NotFound("there is no host "+ref, "vcnctl host list shows all. Nothing was changed.")
		}
		named = append(named, all[i])
	}
	return named, nil
}

// barHosts begins with the hosts outside the group, so that none of them replaces a peer and gets the state.
func barHosts(ctx context.Context, c *client.Client, hosts []api.Host, req api.PeerRequest) error {
	slices.SortStableFunc(hosts, func(a, b api.Host) int { return cmp.Compare(raftRank(a), raftRank(b)) })
	return client.Each(hosts, func(h api.Host) error {
		_, err := c.BarPeer(ctx, h.ID, req)
		return err
	})
}

// barNamedHosts bars all of the hosts, or none if no peer would be left. The leader checks each bar by itself, so it
// would refuse only the last one.
func barNamedHosts(ctx context.Context, c *client.Client, named []api.Host, req api.PeerRequest) error {
	all, err := c.ListHosts(ctx)
	if err != nil {
		return err
	}
	possible := slices.DeleteFunc(all, func(h api.Host) bool { return !isAlive(h) || h.PeerBar != nil })
	remains := slices.ContainsFunc(possible, func(h api.Host) bool { return !hasHost(named, h) })
	if len(possible) > 1 && !remains {
		return app.Conflict("no living host would be left that may be a Raft peer, and the site needs a voter",
			"Nothing was changed. Leave one of these hosts out, or allow another one first: vcnctl host peer allow HOST")
	}
	return barHosts(ctx, c, named, req)
}

func isAlive(h api.Host) bool { return h.Status == "alive" }

func hasHost(hosts []api.Host, h api.Host) bool {
	return slices.ContainsFunc(hosts, func(other api.Host) bool { return other.ID == h.ID })
}

func allowHosts(ctx context.Context, c *client.Client, hosts []api.Host, req api.PeerRequest) error {
	return client.Each(hosts, func(h api.Host) error {
		_, err := c.AllowPeer(ctx, h.ID, req)
		return err
	})
}

// allowOnlyHosts allows the named hosts, and bars all others. A dry run ends after the first step: once a living
// host is allowed, the leader refuses no bar.
func allowOnlyHosts(ctx context.Context, c *client.Client, named []api.Host, req api.PeerRequest) error {
	if !slices.ContainsFunc(named, isAlive) {
		return app.Conflict("none of these hosts is alive, and the site needs a voter", "Nothing was changed. Name at least one living host: vcnctl host peer list")
	}
	if err := allowHosts(ctx, c, named, req); err != nil {
		return err
	}
	if err := client.Update(ctx, func(ctx context.Context) error {
		p, err := c.Policy(ctx)
		if err != nil {
			return err
		}
		p.NewPeers = api.NewPeersBarred
		_, err = c.SetPolicy(ctx, p)
		return err
	}); err != nil {
		return err
	}
	all, err := c.ListHosts(ctx) // with those that have joined before the policy was set
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(all, func(h api.Host) bool { return h.PeerBar != nil || hasHost(named, h) })
	return barHosts(ctx, c, others, req)
}

// notePeers says which barred hosts are still peers, and whether the site can lose a voter.
func notePeers(a *app.App, hosts []api.Host) {
	allowed := 0
	for _, h := range hosts {
		switch {
		case h.PeerBar == nil && isAlive(h):
			allowed++
		case h.PeerBar != nil && h.Raft != "follower":
			a.Note("%s leaves the Raft group as soon as the others have a majority without it", app.Printable(h.Name))
		}
	}
	if allowed < votersToLoseOne && allowed < len(hosts) {
		a.Note("only %s may be in the Raft group: nothing can be changed while a voter is down", wording.Count(allowed, "living host"))
	}
}

// raftRank orders hosts from followers to the leader.
func raftRank(h api.Host) int {
	return slices.Index([]string{"follower", "spare", "voter", "leader"}, h.Raft)
}
