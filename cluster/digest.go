package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"vcn/internal/pause"
)

// This file is a peer's part in the comparison of states. compare.go has the leader's.

const (
	// recordedViewsMax bounds the versions of the state that a recording keeps. It drops the oldest.
	recordedViewsMax = 1024
	// recordingTimeMax ends a recording whose leader has not asked for a digest.
	recordingTimeMax = 30 * time.Second
	// catchUpTimeMax is how long a peer may take to reach the index of a comparison.
	catchUpTimeMax = 5 * time.Second
)

var errNoRecording = errors.New("cluster: no comparison of states has begun on this host")

// StateView is one version of the replicated state. It never changes.
type StateView interface {
	// Index returns the log index of the last command in the state.
	Index() uint64
	// TableDigests returns a digest of each table, by the table's name.
	TableDigests(ctx context.Context) (map[string]string, error)
}

type recordRequest struct {
	Version string `json:"version"`
}

type digestRequest struct {
	Index uint64 `json:"index"`
}

type digestReply struct {
	Tables map[string]string `json:"tables"`
}

// recording keeps the state after each log entry, until the leader says which index it compares.
type recording struct {
	current func() StateView
	grown   chan struct{} // has a buffer of one

	mu    sync.Mutex
	views []StateView
}

// addCurrentView keeps the state as it is now.
func (r *recording) addCurrentView() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.views) == recordedViewsMax {
		r.views = slices.Delete(r.views, 0, 1)
	}
	r.views = append(r.views, r.current())
	pause.Wake(r.grown)
}

// firstViewFrom returns the first view at or after an index, or nil.
func (r *recording) firstViewFrom(index uint64) StateView {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, view := range r.views {
		if view.Index() >= index {
			return view
		}
	}
	return nil
}

// awaitView returns the state at exactly this index. It fails if the peer lags for too long, or if a
// snapshot has taken it past the index.
func (r *recording) awaitView(ctx context.Context, index uint64) (StateView, error) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeMax)
	defer cancel()
	view := r.firstViewFrom(index)
	for view == nil {
		select {
		case <-r.grown:
			view = r.firstViewFrom(index)
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for index %d: %w", index, ctx.Err())
		}
	}
	if view.Index() != index {
		return nil, fmt.Errorf("find the state at index %d: the next one that this host has is at %d", index, view.Index())
	}
	return view, nil
}

// startRecording begins a recording between two batches. It replaces an earlier one.
func (f *onceFSM) startRecording(current func() StateView) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := &recording{current: current, grown: make(chan struct{}, 1)}
	r.addCurrentView()
	f.recording.Store(r)
	time.AfterFunc(recordingTimeMax, func() { f.stopRecording(r) })
}

// stopRecording ends a recording, unless a later one has replaced it.
func (f *onceFSM) stopRecording(r *recording) {
	f.recording.CompareAndSwap(r, nil)
}

func (n *Node) onRecord(_ context.Context, _ string, in recordRequest) (empty, error) {
	if n.cfg.View == nil || n.group.Load() == nil {
		return empty{}, ErrNotPeer
	}
	if in.Version != n.cfg.Version {
		return empty{}, fmt.Errorf("compare states: this host runs version %q, and the leader %q", n.cfg.Version, in.Version)
	}
	n.fsm.startRecording(n.cfg.View)
	return empty{}, nil
}

func (n *Node) onDigest(ctx context.Context, _ string, in digestRequest) (digestReply, error) {
	r := n.fsm.recording.Load()
	if r == nil {
		return digestReply{}, errNoRecording
	}
	view, err := r.awaitView(ctx, in.Index)
	n.fsm.stopRecording(r)
	if err != nil {
		return digestReply{}, err
	}
	tables, err := view.TableDigests(ctx)
	return digestReply{Tables: tables}, err
}
