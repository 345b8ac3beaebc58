package rescue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"vcn/api"
	"vcn/cluster"
	"vcn/daemon/agent"
	"vcn/daemon/config"
	"vcn/daemon/snapshots"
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
	var done cluster.Resynced
	left, err := cluster.ReadRemains(r.conf)
	if err != nil && !errors.Is(err, cluster.ErrRuns) && !errors.Is(err, cluster.ErrNoRemains) {
		return r.setUnreadableDataAside(ctx, err, out)
	}
	if err == nil {
		// The diverged state may lack hosts, and the Raft configuration may have old addresses.
		done, err = cluster.Resync(ctx, r.conf, append(r.hostsToAsk(nil), left.Servers...))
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
		return fmt.Errorf("the state of the leader %s differs from the majority's; %s, and resync the leader first", r.hostName(done.Leader), unchanged)
	case err != nil:
		return fmt.Errorf("%w; start vcnd here again", err)
	}
	r.tellResynced(done, out)
	return nil
}

func (r *Plan) tellResynced(done cluster.Resynced, out io.Writer) {
	fmt.Fprintf(out, "This host's copy of the control state is now in %s.\n", done.Kept)
	fmt.Fprintf(out, "The host will use the state of the leader %s.\n", r.hostName(done.Leader))
}

// setUnreadableDataAside does the same for a host whose vcnd cannot start. Its refusals say how to go on without a leader.
func (r *Plan) setUnreadableDataAside(ctx context.Context, why error, out io.Writer) error {
	if errors.Is(why, cluster.ErrSealed) { // it says what to do
		return why
	}
	fmt.Fprintf(out, "This host cannot read its copy of the control state: %v.\n", why)
	remembered := cluster.RememberedServers(r.conf.DataDir)
	others := append(r.hostsToAsk(nil), remembered...)
	others = slices.DeleteFunc(others, func(s cluster.Server) bool { return s.HostID == r.conf.HostID })
	if len(others) == 0 {
		return fmt.Errorf("this host knows of no other that has the control state, so nothing has changed.\n%s", r.restoreAdvice())
	}
	done, err := cluster.Resync(ctx, r.conf, others)
	switch {
	case errors.Is(err, cluster.ErrNoLeader):
		return fmt.Errorf("no other host leads without the vote of %s, so nothing has changed.\n"+
			"Bring back the voters that are away. If that makes no majority, run \"vcnd recover\" on another host of the Raft group. Then run this again.\n"+
			"If no other host has the state: %s", r.conf.Name, r.restoreAdvice())
	case errors.Is(err, cluster.ErrLeaderDiverged):
		return errors.New("the leader's state differs from the majority's, so nothing has changed: resync the leader first")
	case err != nil:
		return err
	}
	r.tellResynced(done, out)
	return nil
}

// restoreAdvice names the newest snapshot on this host.
func (r *Plan) restoreAdvice() string {
	kept := snapshotsIn(filepath.Join(r.conf.DataDir, "snapshots"), snapshots.Suffix)
	if len(kept) == 0 {
		return "Go on from a snapshot: vcnd restore FILE. This host has none; see docs/howto/recover.md"
	}
	newest := slices.MaxFunc(kept, func(a, b api.SnapshotCopy) int { return cmp.Compare(a.Index, b.Index) })
	return fmt.Sprintf("Go on from this host's snapshot of %s, with --key if it is sealed: vcnd restore %s", localTime(newest.Time), newest.File)
}
