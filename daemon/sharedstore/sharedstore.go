package sharedstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/daemon/agent"
	"vcn/fsm"
	"vcn/fsm/model"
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

var errSlow = errors.New("it takes long to open: see ceph status")

// Leader is the control of the host that leads.
type Leader interface {
	RegisterHost(ctx context.Context, h model.Host) error
	Report(ctx context.Context, r model.HostReport) error
	TakeHoldings(ctx context.Context, h model.Holdings) error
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
	fault atomic.Pointer[error]
}

// Warning says in one line why this host leads and cannot use its pool. It is empty otherwise.
func (k *Keeper) Warning() string {
	if err := k.fault.Load(); err != nil {
		return fmt.Sprintf("pool %s of Ceph: %s", k.Pool.Pool, strings.ReplaceAll((*err).Error(), "\n", "; "))
	}
	return ""
}

// Working returns the pool's agent, or nil.
func (k *Keeper) Working() *agent.Agent { return k.agent.Load() }

// Run works for one term.
func (k *Keeper) Run(ctx context.Context) {
	defer k.fault.Store(nil)
	for ctx.Err() == nil {
		if m, ok := k.State.View().Meta(); !ok || !m.Formed {
			pause.For(ctx, waitEvery)
			continue
		}
		k.lose(ctx, func(id string) bool { return !k.Is(id) })
		if k.Pool == nil {
			return
		}
		if err := k.work(ctx); ctx.Err() == nil {
			k.fault.Store(&err)
			k.Log.Error("the pool of Ceph cannot be used; it is tried again", "pool", k.Pool.Pool, "err", err)
			k.lose(ctx, func(string) bool { return true })
			pause.For(ctx, lookEvery)
		}
	}
}

// lose marks the shared stores for which is returns true as dead.
func (k *Keeper) lose(ctx context.Context, is func(id string) bool) {
	for h := range k.State.View().SharedStores() {
		if is(h.ID) && h.Status == model.HostAlive {
			if err := k.Leader.SetStoreStatus(ctx, h.ID, model.HostDead); err != nil && ctx.Err() == nil {
				k.Log.Warn("mark a store as dead", "store", h.Name, "err", err)
			}
		}
	}
}

// work runs the agent until the pool fails.
func (k *Keeper) work(ctx context.Context) error {
	if !k.Pool.HasKey() {
		return fmt.Errorf("this host leads, and lacks the key of client.%s: put it into %s on each host that can lead", k.Pool.User, k.Pool.Keyring)
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	opening, opened := context.WithTimeout(ctx, openTimeMax)
	defer opened()
	slow := time.AfterFunc(lookTimeMax, func() { k.fault.Store(&errSlow) })
	store, err := rbd.Open(opening, *k.Pool, "cluster "+k.Agent.ClusterID, k.Leads)
	slow.Stop()
	if err != nil {
		return err
	}
	id, err := k.identify(opening, store)
	if err != nil {
		return err
	}
	k.lose(ctx, func(other string) bool { return other != id })
	if err := k.register(ctx, id, store); err != nil {
		return err
	}
	own, files := k.Agent, &notes{ctx: ctx, store: store}
	a, err := agent.New(agent.OfStore(agent.Config{
		HostID: id, ClusterID: own.ClusterID, DataDir: "/", Files: files, Source: source{own.Source, k, id}, Catalog: own.Catalog,
		Images: own.Images, Backups: own.Backups, Volumes: store, Targets: rbd.Targets{Store: store}, Bars: store, Log: k.Log,
	}))
	if err != nil {
		return err
	}
	k.fault.Store(nil)
	k.agent.Store(a)
	defer k.agent.Store(nil)
	wg.Go(func() { _ = a.Run(ctx) }) // it ends only with ctx
	wg.Go(func() { k.tidy(ctx, id, store, files) })
	for err == nil && pause.For(ctx, lookEvery) {
		err = k.register(ctx, id, store)
	}
	return err
}

// tidy frees the room that no disk needs, until ctx ends.
func (k *Keeper) tidy(ctx context.Context, id string, store *rbd.Store, files *notes) {
	for ok := true; ok; ok = pause.For(ctx, lookEvery) {
		h, _ := k.State.View().Host(id)
		if h.Room.Level == api.RoomFull {
			store.PruneImages(ctx, 0)
		}
		expired := time.Now().Add(-rbd.BaselineAgeMax)
		if h.Room.Level == api.RoomLow || h.Room.Level == api.RoomFull {
			expired = time.Now()
		}
		if err := errors.Join(store.DropBaselines(ctx, expired), files.catchUp(), store.Sweep(ctx)); err != nil && ctx.Err() == nil {
			k.Log.Warn("tidy the pool of Ceph; it is tried again", "pool", k.Pool.Pool, "err", err)
		}
	}
}

func (k *Keeper) register(ctx context.Context, id string, store *rbd.Store) error {
	ctx, cancel := context.WithTimeout(ctx, lookTimeMax)
	defer cancel()
	room, err := store.Measure(ctx)
	if err != nil {
		return err
	}
	record, err := k.record(id, room)
	if err == nil {
		err = k.Leader.RegisterHost(ctx, record)
	}
	if h, _ := k.State.View().Host(id); err == nil && h.Status != model.HostAlive {
		err = k.Leader.SetStoreStatus(ctx, id, model.HostAlive)
	}
	return err
}

// record describes the pool as a host.
func (k *Keeper) record(id string, room rbd.Room) (model.Host, error) {
	h := model.Host{ID: id, Name: k.Class, Classes: []api.Class{api.ClassStorage}, Storage: "rbd", VolumeDriver: "rbd", StorageClass: k.Class,
		StorageBytes: room.OfferBytes, VolumeBytesMax: int64(api.VolumeSizeLimit), Shared: true, SharesBlocks: true, Copies: room.Copies, Version: k.Version, NoBackups: k.Agent.Backups == nil}
	if old, _ := k.State.View().Host(id); room.Measured {
		h.Room = old.Room.Measured(room.TotalBytes, room.FreeBytes)
	}
	h.Room.Warning = room.Warning
	return h, k.registrable(id)
}

// source is the leader's own state. The agent reaches other hosts as that of this host does.
type source struct {
	agent.Source
	k  *Keeper
	id string
}

func (s source) Assignment(ctx context.Context, after uint64) (model.Assignment, error) {
	if after == 0 {
		err := s.k.Leads(ctx)
		return s.k.State.View().AssignmentFor(s.id), err
	}
	return s.k.State.WatchHost(ctx, s.id, after).AssignmentFor(s.id), ctx.Err()
}

func (s source) Report(ctx context.Context, r model.HostReport) error {
	r.Objects = withoutImages(r.Objects)
	return s.k.Leader.Report(ctx, r)
}

func (s source) Holdings(ctx context.Context, h model.Holdings) error {
	h.Objects = withoutImages(h.Objects)
	return s.k.Leader.TakeHoldings(ctx, h)
}

// withoutImages leaves out the images. They are this host's, and nobody can fetch them from the pool.
func withoutImages(objects []model.Object) []model.Object {
	return slices.DeleteFunc(slices.Clone(objects), func(o model.Object) bool { return o.Kind == model.KindImage })
}
