package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/boltguard"
	"vcn/internal/caller"
	"vcn/internal/pause"
	"vcn/internal/plaintext"
)

const (
	keepDefault     = 400 * 24 * time.Hour
	bytesMaxDefault = 8 << 30

	// pendingMax bounds the entries that wait for the disk. Further ones are fetched from peers later.
	pendingMax = 1 << 16
	// writePause lets entries gather, so that they share a write. retryPause follows a write that failed.
	writePause, retryPause = 200 * time.Millisecond, 5 * time.Second
	detailBytesMax         = 300
)

// Config is what New needs.
type Config struct {
	Path  string           // of this host's copy
	State func() *fsm.View // for the names of people, and the clock
	Peers Peers            // nil: this host is alone
	// Keep is how long entries are kept, and BytesMax bounds their size. Zero means the default.
	Keep     time.Duration
	BytesMax int64
	Log      *slog.Logger
}

// Trail is one host's part of the audit trail. Many goroutines may use it.
type Trail struct {
	cfg              Config
	store            store
	known, strangers *refusals
	wake             chan struct{}
	writing          sync.Mutex // held while pending entries are on their way to the store

	mu       sync.Mutex
	commands []pendingCommand // pending, as are records
	records  []record
	unsent   []record // notes that the peers have not got
	failure  error    // of the last write
}

// pendingCommand has the keys of its time, because a host that leaves the Raft group drops its state.
type pendingCommand struct {
	fsm.Applied
	keys model.SiteKeys
}

// New returns a trail. It starts nothing and opens nothing; see Run and Close.
func New(cfg Config) *Trail {
	cfg.Keep, cfg.BytesMax = cmp.Or(cfg.Keep, keepDefault), cmp.Or(cfg.BytesMax, bytesMaxDefault)
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	return &Trail{cfg: cfg, store: store{path: cfg.Path}, wake: make(chan struct{}, 1),
		known: newRefusals(knownEvery, knownBurst), strangers: newRefusals(strangersEvery, strangersBurst)}
}

// Witness takes a command that the state has accepted. It is for fsm.SetWitness.
func (t *Trail) Witness(a fsm.Applied) {
	keys := t.cfg.State().Keyring().Used
	t.mu.Lock()
	if len(t.commands) < pendingMax {
		t.commands = append(t.commands, pendingCommand{a, keys})
	}
	t.mu.Unlock()
	pause.Wake(t.wake)
}

// Note records a request that made no command. It returns when the entry is on disk here and at the
// peers that answer in time. A failure does not stop the request: see Warning.
func (t *Trail) Note(ctx context.Context, e api.AuditEntry) {
	t.send(context.WithoutCancel(ctx), []record{t.queue(t.stamped(e), false)})
	if t.flush() != nil {
		pause.Wake(t.wake)
	}
}

// Refuse records or counts a refused request, and returns at once.
func (t *Trail) Refuse(e api.AuditEntry) {
	e, kind := t.stamped(e), t.known
	if e.Token == "" { // also if a link or a session that has ended tells who it is
		kind = t.strangers
	}
	e.Refusal.Detail = plaintext.Clip(api.HideIn(e.Refusal.Detail), detailBytesMax, "…")
	if kind.admit(e) {
		t.queue(e, true)
		pause.Wake(t.wake)
	}
}

// stamped gives an entry the present time. It is later than that of all commands so far.
func (t *Trail) stamped(e api.AuditEntry) api.AuditEntry {
	if e.Time = t.cfg.State().Clock(); time.Now().After(e.Time) {
		e.Time = time.Now().UTC()
	}
	e.What = words(e.What)
	return e
}

// queue adds the entry of a request to those that are pending.
func (t *Trail) queue(e api.AuditEntry, unsent bool) record {
	e.Who = cmp.Or(e.Who, whoUnknown)
	r := newRecord(storedEntry{AuditEntry: e}, rand.Uint32()|1)
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.records) < pendingMax {
		t.records = append(t.records, r)
	}
	if unsent {
		t.unsent = append(t.unsent, r)
	}
	return r
}

// flush writes the pending entries. After a failure they stay pending.
func (t *Trail) flush() error {
	t.writing.Lock()
	defer t.writing.Unlock()
	t.mu.Lock()
	commands, records := t.commands, t.records
	t.commands, t.records = nil, nil
	t.mu.Unlock()
	v := t.cfg.State()
	for _, a := range commands {
		if c, ok := CommandOf(a.Applied, v); ok {
			c.Entry.Who = cmp.Or(c.Entry.Who, whoUnknown)
			records = append(records, newRecord(storedCommand(c, a.keys), 0))
		}
	}
	err := t.store.add(records)
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		t.records = append(records[:min(len(records), pendingMax)], t.records...)
		if t.failure == nil {
			t.cfg.Log.Error("cannot write the audit trail; it is tried again", "err", err)
		}
	}
	t.failure = err
	return err
}

// Warning says why this host cannot write the trail, or what of it is damaged; "" if all is well.
func (t *Trail) Warning() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failure == nil || errors.Is(t.failure, boltguard.ErrDamaged) {
		return t.store.damageWarning()
	}
	return fmt.Sprintf("it cannot write its copy of the audit trail (%v); free space on that disk", t.failure)
}

// Read returns the entries that a query selects, of the projects that the reader reaches. It leaves out
// what such an entry has changed in other projects. Only a reader of the whole site gets the entries of an earlier
// project of the same name.
func (t *Trail) Read(q api.AuditQuery, reaches func(project string) bool) (api.AuditList, error) {
	if t.flush() != nil { // a full disk must not hide the older entries
		pause.Wake(t.wake)
	}
	q.Limit = cmp.Or(q.Limit, api.AuditLimitDefault)
	v, since, site := t.cfg.State(), map[string]time.Time{}, reaches(caller.Site)
	reads := func(project string, at time.Time) bool {
		if site || !reaches(project) {
			return site
		}
		if _, known := since[project]; !known {
			since[project] = v.ProjectSince(project)
		}
		return !at.Before(since[project])
	}
	list, err := t.store.read(q, v.LostLog(), reads)
	for i := range list.Items {
		e := &list.Items[i]
		e.Changes = slices.DeleteFunc(e.Changes, func(c api.AuditChange) bool { return !reads(c.Project, e.Time) })
		for _, c := range e.Changes {
			hidePeople(c.Fields) // release 0.3 has stored them
		}
	}
	return list, err
}

// RefusalsOf returns at most limit refusals of a person since a time, the latest first.
func (t *Trail) RefusalsOf(person string, since time.Time, limit int) ([]api.AuditEntry, error) {
	if t.flush() != nil {
		pause.Wake(t.wake)
	}
	return t.store.refusalsOf(person, since, limit)
}

// Run writes entries, exchanges them with the peers and removes old ones, until ctx ends.
func (t *Trail) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	if t.cfg.Peers != nil {
		wg.Go(func() { t.follow(ctx) })
	}
	tick := time.NewTicker(sumsEvery)
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-t.wake:
		case <-tick.C:
			t.sumUp()
			if err := t.trim(); err != nil {
				t.cfg.Log.Error("cannot remove old entries of the audit trail", "err", err)
			}
		}
		rest := writePause
		if t.flush() != nil {
			rest = retryPause
			pause.Wake(t.wake)
		}
		t.mu.Lock()
		unsent := t.unsent
		t.unsent = nil
		t.mu.Unlock()
		t.send(ctx, unsent)
		pause.For(ctx, rest)
	}
	return nil
}

// sumUp makes entries of the refusals that were only counted.
func (t *Trail) sumUp() {
	for _, e := range append(t.known.takeSums(), t.strangers.takeSums()...) {
		t.queue(e, true)
	}
}

// trim removes the hours that are older than Keep, and the oldest ones beyond BytesMax. The last hour stays.
// It goes by the state's clock, so a host whose own clock is wrong removes nothing early.
func (t *Trail) trim() error {
	hours, _, err := t.store.hours()
	var size int64
	for _, h := range hours {
		size += int64(h.Bytes)
	}
	oldest := t.cfg.State().Clock().Add(-t.cfg.Keep - time.Hour)
	for ; err == nil && len(hours) > 1; hours = hours[1:] {
		start := time.Unix(0, int64(hours[0].Start))
		if start.After(oldest) {
			if size <= t.cfg.BytesMax {
				break
			}
			t.cfg.Log.Warn("the audit trail is full: entries go before their time; raise audit.size in vcnd.yaml", "hour", start.UTC())
		}
		size, err = size-int64(hours[0].Bytes), t.store.drop(hours[0])
	}
	return err
}

// Close writes what is pending. It is called when the state takes no more commands.
func (t *Trail) Close() error {
	t.sumUp()
	return errors.Join(t.flush(), t.store.close())
}
