package rescue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"vcn/cluster"
	"vcn/daemon/snapshots"
	"vcn/fsm"
)

const staysAside = "Each host moves its log to raft.old in its data directory.\n" +
	"No command reads it there, and the host replaces it when it next leaves the Raft group."

// hostLog is how far the Raft log of a host goes.
type hostLog struct {
	cluster.Answer
	name string
}

// findNewerCopies warns of all that is newer than the snapshot at path. It refuses a newer snapshot without o.Older.
// A newer log is no reason to refuse, because nearly every restore gives one up.
func (r *Plan) findNewerCopies(ctx context.Context, path string, answers []cluster.Answer, o RestoreOptions) error {
	own := &Plan{state: fsm.New(quiet), conf: r.conf}
	own.conf.FSM = own.state
	var logs []hostLog
	left, err := cluster.ReadRemains(own.conf)
	switch v := own.state.View(); {
	case errors.Is(err, cluster.ErrRuns):
		return errStopFirst
	case errors.Is(err, cluster.ErrNoRemains):
	case errors.Is(err, cluster.ErrDamaged):
		r.addWarning("this host's Raft log cannot be read, and may be newer than the snapshot: %v\nIt is kept as %s.", err, filepath.Join(r.conf.DataDir, "raft.damaged-TIME"))
	case err != nil:
		r.addWarning("this host's Raft log cannot be read, and may be newer than the snapshot: %v\nIt moves to %s.", err, filepath.Join(r.conf.DataDir, "raft.old"))
	case v.Index() > r.state.View().Index():
		logs = append(logs, hostLog{cluster.Answer{Era: left.Era, Term: left.Term, Index: left.Index}, r.conf.Name})
		r.newer = v
		r.planOwnCopy(v, o.Version)
	}

	// This host's log also knows the hosts that have joined or moved since the snapshot.
	unasked := slices.DeleteFunc(own.hostsToAsk(left.Servers), func(s cluster.Server) bool {
		return slices.ContainsFunc(answers, func(a cluster.Answer) bool { return a.HostID == s.HostID && (a.Err == nil || a.Addr == s.Addr) })
	})
	more, err := cluster.Ask(ctx, r.conf, unasked)
	if err != nil {
		return err
	}
	answers = slices.Concat(answers, more)
	var silent []string
	for _, a := range answers {
		name := r.hostName(a.HostID)
		r.era = max(r.era, a.Era+1)
		if a.Err != nil {
			silent = append(silent, name)
		} else if a.Index > r.state.View().Index() {
			logs = append(logs, hostLog{a, name})
		}
	}
	if len(silent) > 0 {
		slices.Sort(silent)
		r.addWarning("hosts that do not answer may have a newer state: %s. If you can, start vcnd there and run this again.", strings.Join(slices.Compact(silent), ", "))
	}
	files := append(r.findSnapshots(ctx, answers), snapshotsIn(filepath.Dir(path), filepath.Ext(path))...)
	if newest, exists := r.newerFile(files); exists && !o.Older {
		return fmt.Errorf("%s: restore that one, or add --older to lose what only it knows", newerFileText(newest))
	}
	r.warnOfNewerFile(files)
	r.warnOfNewerLogs(logs)
	return nil
}

// planOwnCopy has Do save this host's newer state. The file lies outside the directory of snapshots, where it
// would pass for the newest good one, and be removed in time.
func (r *Plan) planOwnCopy(v *fsm.View, version string) {
	file, err := snapshots.Encode(v, version)
	if err != nil {
		r.addWarning("this host has a newer state, of %s, which cannot be saved: %v", localTime(v.Clock()), err)
		return
	}
	r.ownCopy = file
	r.ownCopyPath = snapshots.BeforeRestorePath(r.conf.DataDir, v.Index())
	r.addWarning("this host has a newer state, of %s. The restore saves it as\n%s, which \"vcnd restore\" reads. That file stays until you remove it.",
		localTime(v.Clock()), r.ownCopyPath)
}

// warnOfNewerLogs names the hosts whose logs go beyond the snapshot, and the one on which "vcnd recover" accepts to run.
// Of equal logs, it prefers the first.
func (r *Plan) warnOfNewerLogs(logs []hostLog) {
	if len(logs) == 0 {
		return
	}
	newest := slices.MaxFunc(logs, func(a, b hostLog) int {
		return cmp.Or(cmp.Compare(a.Era, b.Era), cmp.Compare(a.Term, b.Term), cmp.Compare(a.Index, b.Index))
	})
	instead := fmt.Sprintf("start vcnd on a majority of the voters, or run \"vcnd recover\" on %s", newest.name)
	var names []string
	for _, l := range logs {
		names = append(names, l.name)
		if l.Leads {
			instead = fmt.Sprintf("%s leads, so it is enough to start vcnd here", l.name)
		}
	}
	r.addWarning("the restore gives up a newer state, in the Raft log of %s. %s\nTo keep that state, do not restore: %s.", strings.Join(names, ", "), staysAside, instead)
}
