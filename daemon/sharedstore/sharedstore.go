package sharedstore

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/daemon/agent"
	"vcn/fsm"
	"vcn/hostops/rbd"
	"vcn/internal/pause"
)

const (
	// lookEvery is how often the pool is asked for its size, and lookTimeMax how long it may take for that.
	lookEvery   = 30 * time.Second
	lookTimeMax = 30 * time.Second
	// openTimeMax is enough to list a pool of many thousand volumes.
	openTimeMax = 10 * time.Minute
	waitEvery   = time.Second
)

// Leader is the control of the host that leads.
type Leader interface {
	RegisterHost(ctx context.Context, h fsm.Host) error
	Report(ctx context.Context, r fsm.HostReport) error
	SetStoreStatus(ctx context.Context, id, status string) error
}

// Keeper works for the pool.
type Keeper struct {
	Pool    *rbd.Client // nil if this host has none in its configuration
	Class   string
	State   *fsm.FSM
	Leader  Leader
	Leads   func(context.Context) error // returns nil while this host is the leader
	Version string
	// Agent is the configuration of the host's own agent. The pool's agent shares its images, repository and peers.
	Agent agent.Config
	Log   *slog.Logger

	agent atomic.Pointer[agent.Agent]
}

// ID returns the ID of the pool among hosts. It is empty without a pool.
func (k *Keeper) ID() string {
	if k.Pool == nil {
		return ""
	}
	return "ceph-" + k.Pool.Pool
}

// Working returns the pool's agent, or nil.
func (k *Keeper) Working() *agent.Agent { return k.agent.Load() }

// Run works for one term.
func (k *Keeper) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if m, ok := k.State.View().Meta(); !ok || !m.Formed || !k.State.View().ChangesDisks() {
			pause.For(ctx, waitEvery)
			continue
		}
		k.lose(ctx, func(id string) bool { return id != k.ID() })
		if k.Pool == nil {
			return
		}
		if err := k.work(ctx); ctx.Err() == nil {
			k.Log.Error("the pool of Ceph cannot be used; it is tried again", "pool", k.Pool.Pool, "err", err)
			k.lose(ctx, func(string) bool { return true })
			pause.For(ctx, lookEvery)
		}
	}
}

// lose marks the shared stores for which is returns true as dead.
func (k *Keeper) lose(ctx context.Context, is func(id string) bool) {
	for h := range k.State.View().SharedStores() {
		if is(h.ID) && h.Status == fsm.HostAlive {
			if err := k.Leader.SetStoreStatus(ctx, h.ID, fsm.HostDead); err != nil && ctx.Err() == nil {
				k.Log.Warn("mark a store as dead", "store", h.Name, "err", err)
			}
		}
	}
}

// work runs the agent until the pool fails.
func (k *Keeper) work(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	opening, opened := context.WithTimeout(ctx, openTimeMax)
	defer opened()
	store, err := rbd.Open(opening, *k.Pool, "cluster "+k.Agent.ClusterID, k.Leads)
	if err != nil {
		return err
	}
	if err := k.register(ctx, store); err != nil {
		return err
	}
	own := k.Agent
	a, err := agent.New(agent.OfStore(agent.Config{
		HostID: k.ID(), ClusterID: own.ClusterID, DataDir: "/", Files: notes{ctx, store}, Source: source{own.Source, k}, Catalog: own.Catalog,
		Images: own.Images, Backups: own.Backups, Volumes: store, Targets: rbd.Targets{Store: store}, Bars: store, Log: k.Log,
	}))
	if err != nil {
		return err
	}
	k.agent.Store(a)
	defer k.agent.Store(nil)
	wg.Go(func() { _ = a.Run(ctx) }) // it ends only with ctx
	for err == nil && pause.For(ctx, lookEvery) {
		err = k.register(ctx, store)
	}
	return err
}

func (k *Keeper) register(ctx context.Context, store *rbd.Store) error {
	ctx, cancel := context.WithTimeout(ctx, lookTimeMax)
	defer cancel()
	quota, copies, err := store.Pool(ctx)
	if err == nil {
		err = k.Leader.RegisterHost(ctx, fsm.Host{ID: k.ID(), Name: k.Class, Classes: []api.Class{api.ClassStorage}, Storage: "rbd", VolumeDriver: "rbd",
			StorageClass: k.Class, StorageBytes: quota, Shared: true, SharesBlocks: true, Copies: copies, Version: k.Version})
	}
	if h, _ := k.State.View().Host(k.ID()); err == nil && h.Status != fsm.HostAlive {
		err = k.Leader.SetStoreStatus(ctx, h.ID, fsm.HostAlive)
	}
	return err
}

// source is the leader's own state. The agent reaches other hosts as that of this host does.
type source struct {
	agent.Source
	k *Keeper
}

func (s source) Assignment(ctx context.Context, after uint64) (fsm.Assignment, error) {
	if after == 0 {
		err := s.k.Leads(ctx)
		return s.k.State.View().AssignmentFor(s.k.ID()), err
	}
	return s.k.State.WatchHost(ctx, s.k.ID(), after).AssignmentFor(s.k.ID()), ctx.Err()
}

// Report leaves out the images. They are this host's, and nobody can fetch them from the pool.
func (s source) Report(ctx context.Context, r fsm.HostReport) error {
	r.Objects = slices.DeleteFunc(slices.Clone(r.Objects), func(o fsm.Object) bool { return o.Kind == fsm.KindImage })
	return s.k.Leader.Report(ctx, r)
}

// notes are the agent's files. It keeps no assignment, because it works only with the leader's.
type notes struct {
	ctx   context.Context
	store *rbd.Store
}

func kept(path string) bool {
	return slices.Contains([]string{agent.IncomingFile, agent.KeptFile}, filepath.Base(path))
}

func (n notes) Read(path string) ([]byte, error) {
	if !kept(path) {
		return nil, fs.ErrNotExist
	}
	return n.store.ReadNote(n.ctx, filepath.Base(path))
}

func (n notes) Write(path string, data []byte) error {
	if !kept(path) {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, lookTimeMax)
	defer cancel()
	return n.store.WriteNote(ctx, filepath.Base(path), data)
}

func (notes) Stamp(string) (string, error)  { return "", nil }
func (notes) Find(string) error             { return fs.ErrNotExist }
func (notes) Mkdir(string) error            { return nil }
func (notes) List(string) ([]string, error) { return nil, nil }
func (notes) Remove(string) error           { return errors.ErrUnsupported }
func (notes) RemoveAll(string) error        { return errors.ErrUnsupported }
