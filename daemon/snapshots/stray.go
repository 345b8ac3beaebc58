package snapshots

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
)

// A stray copy is a plain snapshot on a host outside the Raft group. The host has it from release 0.6 or earlier, or
// from its time as a peer.
const (
	// replacementsMin is how many Raft peers must hold a snapshot that is at least as new as a stray copy.
	replacementsMin = 2
	// replacementAge is how old these snapshots must be. The stray copies may be all that a site has of the time before
	// an upgrade, and the operator must still be able to go back a day.
	replacementAge = 24 * time.Hour
)

// RemoveStrayCopies has living hosts outside the Raft group remove the plain snapshots that the peers have replaced.
// It does nothing if the site has a key, because SealCopies then seals them.
//
// Only the leader decides this. A host that reaches no leader keeps all its copies, which may be the last of the site.
func (k *Keeper) RemoveStrayCopies(ctx context.Context) (failed error) {
	v := k.State()
	if m, _ := v.Meta(); m.SnapshotKey != "" || v.InRecovery() {
		return nil
	}
	living := k.Hosts.Living()
	outsiders := slices.DeleteFunc(slices.Clone(living), func(p Peer) bool { return p.InGroup })
	if len(outsiders) == 0 {
		return nil
	}
	replaced, ok := k.replacedIndex(ctx, v, trusted(v, living))
	if !ok {
		return nil
	}
	for _, p := range outsiders {
		if err := k.removeReplaced(ctx, v, p.HostID, replaced); err != nil {
			failed = errors.Join(failed, fmt.Errorf("remove the plain copies of host %s: %w", p.HostID, err))
		}
	}
	return failed
}

// replacedIndex returns the highest index that the snapshots of enough peers have reached for long enough.
func (k *Keeper) replacedIndex(ctx context.Context, v *fsm.View, peers []Peer) (index uint64, ok bool) {
	var reached []uint64
	for _, p := range peers {
		hctx, cancel := context.WithTimeout(ctx, sendMax)
		list, err := k.Hosts.List(hctx, p.HostID)
		cancel()
		// A sealed copy does not count. It is from before a restore, and its key may be lost.
		i := slices.IndexFunc(list, func(c api.SnapshotCopy) bool {
			return isPlainCopyOf(v, c) && !isLostByRestore(v, c) && v.Clock().Sub(c.Time) >= replacementAge
		})
		if err == nil && i >= 0 {
			reached = append(reached, list[i].Index)
		}
	}
	if len(reached) < replacementsMin {
		return 0, false
	}
	slices.Sort(reached)
	return reached[len(reached)-replacementsMin], true
}

// removeReplaced has a host remove its plain copies up to an index.
func (k *Keeper) removeReplaced(ctx context.Context, v *fsm.View, host string, replaced uint64) error {
	ctx, cancel := context.WithTimeout(ctx, sendMax)
	defer cancel()
	list, err := k.Hosts.List(ctx, host)
	if err != nil {
		return err
	}
	var indexes []uint64
	for _, c := range list {
		if isPlainCopyOf(v, c) && c.Index <= replaced && !isLostByRestore(v, c) {
			indexes = append(indexes, c.Index)
		}
	}
	if len(indexes) == 0 {
		return nil
	}
	return k.Hosts.RemovePlain(ctx, host, indexes)
}

func isPlainCopyOf(v *fsm.View, c api.SnapshotCopy) bool {
	m, _ := v.Meta()
	return c.SealedTo == "" && c.ClusterID == m.ClusterID
}

// isLostByRestore reports whether a snapshot is from the time that the last restore has given up. No later snapshot
// has its changes, so only the operator removes it.
func isLostByRestore(v *fsm.View, c api.SnapshotCopy) bool {
	gap := v.Gap()
	return c.Time.After(gap.From) && c.Time.Before(gap.To)
}
