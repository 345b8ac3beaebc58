package rescue

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/cluster"
	"vcn/daemon/snapshots"
)

const listTimeMax = 3 * time.Second

// findSnapshots returns the snapshots of this host, and then those of the hosts that have answered.
func (r *Plan) findSnapshots(ctx context.Context, answers []cluster.Answer) []api.SnapshotCopy {
	ctx, cancel := context.WithTimeout(ctx, listTimeMax)
	defer cancel()
	remote := make([][]api.SnapshotCopy, len(answers))
	var asks sync.WaitGroup
	for i, a := range answers {
		if a.Err == nil {
			asks.Go(func() { remote[i] = r.snapshotsOf(ctx, a.Server) })
		}
	}
	asks.Wait()
	kept := snapshotsIn(filepath.Join(r.conf.DataDir, "snapshots"), snapshots.Suffix)
	givenUp := snapshotsIn(r.conf.DataDir, snapshots.Suffix)
	return slices.Concat(kept, givenUp, slices.Concat(remote...))
}

// snapshotsOf returns the snapshots of another host, or none if it does not list them.
func (r *Plan) snapshotsOf(ctx context.Context, host cluster.Server) []api.SnapshotCopy {
	transport, err := cluster.Reach(r.conf, host)
	if err != nil {
		return nil
	}
	defer transport.CloseIdleConnections()
	remote := snapshots.Remote{HTTPClient: func(string) *http.Client { return &http.Client{Transport: transport} }}
	list, err := remote.List(ctx, host.HostID)
	if err != nil {
		return nil
	}
	for i := range list {
		list[i].Host = r.hostName(host.HostID)
	}
	return list
}

// snapshotsIn returns the readable snapshots in a directory whose names have the usual extension, or the given one.
func snapshotsIn(dir, extension string) (out []api.SnapshotCopy) {
	entries, _ := os.ReadDir(dir) // it returns what it could read
	for _, entry := range entries {
		named := slices.Contains([]string{snapshots.Suffix, extension}, filepath.Ext(entry.Name()))
		if !named || !entry.Type().IsRegular() {
			continue
		}
		f, err := os.Open(filepath.Join(dir, entry.Name()))
		if err != nil {
			continue
		}
		if about, err := snapshot.About(f); err == nil {
			out = append(out, api.SnapshotCopy{Snapshot: about, File: f.Name()})
		}
		f.Close()
	}
	return out
}

// newerFile returns the newest snapshot of this cluster of hosts, if it is newer than the plan's state.
// It goes by the index, which rises across restores too, and depends on no clock.
func (r *Plan) newerFile(found []api.SnapshotCopy) (newest api.SnapshotCopy, exists bool) {
	found = slices.DeleteFunc(slices.Clone(found), func(c api.SnapshotCopy) bool {
		return c.ClusterID != r.conf.ClusterID || c.Index <= r.state.View().Index()
	})
	if len(found) == 0 {
		return newest, false
	}
	return slices.MaxFunc(found, func(a, b api.SnapshotCopy) int { return cmp.Compare(a.Index, b.Index) }), true
}

// warnOfNewerFile adds a warning if one of the snapshots is newer than the plan's state.
func (r *Plan) warnOfNewerFile(found []api.SnapshotCopy) {
	if newest, exists := r.newerFile(found); exists {
		r.addWarning("%s.\n\"vcnd restore\" can go on from it. Copy it if you may want it later: hosts remove their old snapshots.", newerFileText(newest))
	}
}

func newerFileText(c api.SnapshotCopy) string {
	return fmt.Sprintf("there is a newer snapshot, of %s: %s on %s", localTime(c.Time), c.File, cmp.Or(c.Host, "this host"))
}
