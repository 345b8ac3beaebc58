package rescue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"vcn/cluster"
	"vcn/daemon/agent"
	"vcn/daemon/config"
)

// Resync is "vcnd resync": it sets this stopped host's copy of the control state aside, so that the host
// gets the leader's. It refuses if the other voters need this one, or if the leader has diverged itself.
func Resync(ctx context.Context, c config.Config, out io.Writer) error {
	r, _, err := openPlan(c)
	if err != nil {
		return err
	}
	if err := r.stopped(ctx); err != nil {
		return err
	}
	if err := r.setRaftDataAside(ctx, out); err != nil {
		return err
	}
	if err := agent.DistrustAssignment(c.DataDir); err != nil {
		return fmt.Errorf("%w; run vcnd resync again", err)
	}
	fmt.Fprintln(out, "done; now start vcnd here: systemctl start vcnd")
	return nil
}

// setRaftDataAside also succeeds on a host without Raft data, which may have its assignment from a diverged peer.
func (r *Plan) setRaftDataAside(ctx context.Context, out io.Writer) error {
	var leader string
	left, err := cluster.ReadRemains(r.conf)
	if err == nil {
		// The diverged state may lack hosts, and the Raft configuration may have old addresses.
		leader, err = cluster.Resync(ctx, r.conf, append(r.hostsToAsk(nil), left.Servers...))
	}
	const unchanged = "nothing has changed: start vcnd here again"
	switch {
	case errors.Is(err, cluster.ErrRuns):
		return errStopFirst
	case errors.Is(err, cluster.ErrNoRemains):
		fmt.Fprintln(out, "This host has no copy of the control state. It will fetch its assignment from the leader.")
		return nil
	case errors.Is(err, cluster.ErrNoLeader):
		return fmt.Errorf("no other host leads without the vote of %s; %s, and bring back the voters that are away", r.conf.Name, unchanged)
	case errors.Is(err, cluster.ErrLeaderDiverged):
		return fmt.Errorf("the state of the leader %s differs from the majority's; %s, and resync the leader first", r.hostName(leader), unchanged)
	case err != nil:
		return fmt.Errorf("%w; start vcnd here again", err)
	}
	fmt.Fprintf(out, "This host's copy of the control state is now in %s.\n", filepath.Join(r.conf.DataDir, "raft.old"))
	fmt.Fprintf(out, "The host will use the state of the leader %s.\n", r.hostName(leader))
	return nil
}
