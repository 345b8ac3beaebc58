package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/pause"
)

const (
	every      = time.Hour
	firstAfter = time.Minute // of a term; a new cluster of hosts has more than one by then
	lookEvery  = 2 * time.Second
	gapMin     = time.Minute // between rounds for moved disks, and after one that has failed
	copies     = 3
	sendMax    = time.Minute
)

// Peer is a living host as the leader sees it.
type Peer struct {
	HostID string
	Votes  bool
}

// Hosts is the leader's way to the others, and to itself.
type Hosts interface {
	Living() []Peer
	// List asks a host for the snapshots that it keeps, newest first.
	List(ctx context.Context, host string) ([]api.SnapshotCopy, error)
	// Send has a host keep one.
	Send(ctx context.Context, host string, file []byte) error
	// Seal has a host seal the plain snapshots that it keeps.
	Seal(ctx context.Context, host, publicKey string) error
}

// Keeper makes snapshots.
type Keeper struct {
	State   func() *fsm.View
	Hosts   Hosts
	Version string
	Log     *slog.Logger
	Woken   chan struct{} // for Wake, with room for one
}

// Wake has Run begin its next round now.
func (k *Keeper) Wake() {
	pause.Wake(k.Woken)
}

// Run does the leader's part until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	for wait, saved := firstAfter, markOf(k.State()); k.await(ctx, wait, saved); {
		wait, saved = every, markOf(k.State())
		err := k.Round(ctx)
		if err != nil {
			wait = gapMin
		}
		if err := errors.Join(err, k.SealCopies(ctx)); err != nil && ctx.Err() == nil {
			k.Log.Error("save the control state", "err", err)
		}
	}
}

// mark is how far the log and the rotations of the CA were.
type mark struct{ index, keys uint64 }

// markOf does not count the first keys of a new site as a rotation.
func markOf(v *fsm.View) mark { return mark{v.Index(), max(v.Keyring().Serial, 1)} }

// await returns true when the next round is due, and false when ctx ends. Two things shorten the wait. Hosts refuse a
// state from before a rotation, and a state from before a move has a disk in the wrong place.
func (k *Keeper) await(ctx context.Context, wait time.Duration, seen mark) bool {
	for began := time.Now(); time.Since(began) < wait; {
		select {
		case <-ctx.Done():
			return false
		case <-k.Woken:
			return true
		case <-time.After(lookEvery):
		}
		v := k.State()
		if markOf(v).keys != seen.keys {
			return true
		}
		if slices.ContainsFunc(v.Events(seen.index, math.MaxInt, ""), func(e model.Event) bool { return e.Kind == "volume.moved" }) {
			wait = gapMin
		}
		seen = markOf(v)
	}
	return true
}

// SealCopies has all living hosts seal what they keep of the time before the operator's key.
func (k *Keeper) SealCopies(ctx context.Context) (failed error) {
	m, _ := k.State().Meta()
	if m.SnapshotKey == "" {
		return nil
	}
	for _, p := range k.Hosts.Living() {
		hctx, cancel := context.WithTimeout(ctx, sendMax)
		if err := k.Hosts.Seal(hctx, p.HostID, m.SnapshotKey); err != nil {
			failed = errors.Join(failed, fmt.Errorf("host %s: %w", p.HostID, err))
		}
		cancel()
	}
	return failed
}

// Make writes a snapshot of the state as it is now. It is sealed if the operator has set a key.
func (k *Keeper) Make() ([]byte, error) {
	v := k.State()
	m, made := v.Meta()
	if !made {
		return nil, errors.New("write snapshot: this host has no control state")
	}
	digest, err := v.Digest()
	if err != nil {
		return nil, err
	}
	file, err := snapshot.Pack(api.Snapshot{
		Cluster: m.Name, ClusterID: m.ClusterID, Time: v.Clock(), Index: v.Index(), Version: k.Version, Content: digest,
		Hosts: len(v.Machines()), Reservations: v.ReservationCount(),
	}, v.WriteSnapshot)
	if err != nil || m.SnapshotKey == "" {
		return file, err
	}
	return snapshot.Seal(file, m.SnapshotKey)
}

// Round sees to it that enough hosts have a copy of what the state is now. A host that has
// one gets nothing.
func (k *Keeper) Round(ctx context.Context) error {
	digest, err := k.State().Digest()
	if err != nil {
		return err
	}
	var file []byte
	var failed error
	have := 0
	for _, host := range rank(k.Hosts.Living()) {
		if have == copies || ctx.Err() != nil {
			break
		}
		hctx, cancel := context.WithTimeout(ctx, sendMax)
		list, err := k.Hosts.List(hctx, host)
		if err == nil && (len(list) == 0 || list[0].Content != digest) {
			if file == nil {
				if file, err = k.Make(); err != nil {
					cancel()
					return err
				}
			}
			err = k.Hosts.Send(hctx, host, file)
		}
		cancel()
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("host %s: %w", host, err))
			continue
		}
		have++
	}
	if have > 0 && failed != nil {
		k.Log.Warn("another host keeps the copy of the control state", "err", failed)
		return nil
	}
	return failed
}

// rank orders hosts by how much a copy there is worth: voters have the state anyway.
func rank(peers []Peer) (hosts []string) {
	peers = slices.Clone(peers)
	slices.SortFunc(peers, func(a, b Peer) int {
		if a.Votes != b.Votes {
			if b.Votes {
				return -1
			}
			return 1
		}
		return cmp.Compare(a.HostID, b.HostID)
	})
	for _, p := range peers {
		hosts = append(hosts, p.HostID)
	}
	return hosts
}
