package agent

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/pause"
)

// The new host of a node that migrates (model.Migration) fetches the memory from the old one. Then both
// have a paused copy, and each waits for its assignment to say whether that copy goes on.

const (
	// arrivalFile is a file of the node on its new host, from before the copy is made until it goes on.
	// It has the ticket of the migration, and arrivalWhole after it once the copy is whole.
	arrivalFile  = "arrival"
	arrivalWhole = " whole"

	// offerPatience is how long the new host asks for a memory, offerEvery how often.
	offerPatience = time.Minute
	offerEvery    = 500 * time.Millisecond

	progressBytes = 64 << 20
)

// ErrNoOffer is the answer of a host that sends no memory for a ticket, or not yet.
var ErrNoOffer = errors.New("the host offers no such memory")

// offer is a node whose memory its new host may fetch.
type offer struct {
	node     hostops.LeasedNode
	pauseMax time.Duration
	cancel   context.CancelFunc // set once the memory is asked for
}

// ticket names a migration, and entitles to the memory: it is made of the secret of the node's disk.
func ticket(m *model.Migration) string {
	if m == nil {
		return ""
	}
	sum := sha256.Sum256([]byte(strconv.FormatUint(m.Index, 10) + "/" + m.Secret))
	return hex.EncodeToString(sum[:])
}

// diffMigration finds the step of a node that migrates or has migrated. It returns false if the node is
// as any other.
func diffMigration(in diffInput, n model.NodeWork, act *action) bool {
	key := nodeKey(n.Reservation, n.Node)
	m, d, arrival := n.Migration, in.seen.domains[key], in.seen.arrivals[key]
	switch {
	case arrival != "" && strings.TrimSuffix(arrival, arrivalWhole) != ticket(m):
		discard(n, act)
	case m != nil && !m.Switched && m.From == in.assign.Host:
		diffSource(in, n, d, act)
	case m != nil && !m.Switched:
		diffDestination(in, n, act)
	case arrival != "" && !strings.HasSuffix(arrival, arrivalWhole):
		discard(n, act)
	case arrival != "" || d.Sent && d.Generation == n.Generation:
		act.object.State, act.object.Message = model.ObjWorking, nodeWaits(in, n)
		if act.object.Message != "" {
			return !n.Stop && !n.Off // nobody waits to power it off
		}
		act.overtakes, act.what, act.run = true, "resume node after migration", resumeNode(n)
	default:
		return false
	}
	if !in.live { // the copy of the assignment on disk may be of a time before the switch
		act.run = nil
	}
	return true
}

// discard removes a copy that must never go on, because the disk may have changed since.
func discard(n model.NodeWork, act *action) {
	act.object.State, act.object.Message = model.ObjWorking, "removing an old copy"
	act.overtakes, act.what, act.run = true, "remove old copy of node", removeNode(n.Reservation, n.Node)
}

// diffSource neither starts nor resumes the node: its memory may be whole on the new host.
func diffSource(in diffInput, n model.NodeWork, d hostops.Domain, act *action) {
	if !d.Ready && !d.Sent {
		act.object.State, act.object.Message = model.ObjOff, d.Detail
		if d.State == hostops.DomainRunning {
			act.object.State = model.ObjBooting
		}
		return
	}
	act.object.State = model.ObjReady
	if in.guests && in.behind(n) { // else a migration that is given up would look like the end of a change
		act.object.Config = api.ConfigUpdating
	}
	// An update may wait for a busy guest for longer than the new host waits for the memory. That host repeats the update.
	act.overtakes = d.Ready
	switch {
	case in.offers[ticket(n.Migration)] != nil:
	case d.Ready && disksDiffer(n, in.seen):
		act.what, act.run = "change disks before migration", matchDisks(n, in.seen)
	default:
		act.paced, act.what, act.run = true, "offer memory of node", offerNode(n)
	}
}

// diffDestination fetches the memory, once.
func diffDestination(in diffInput, n model.NodeWork, act *action) {
	key := nodeKey(n.Reservation, n.Node)
	d, have := in.seen.domains[key]
	switch arrival := in.seen.arrivals[key]; {
	case strings.HasSuffix(arrival, arrivalWhole) && d.State == hostops.DomainPaused:
		act.object.State = model.ObjArrived
	case arrival == "" && have:
		discard(n, act)
	case arrival == "" && nodeWaits(in, n) != "":
		act.object.Message = nodeWaits(in, n)
	default:
		act.object.State, act.object.Message = model.ObjWorking, "waiting for its turn"
		// With a name of its own, the failure of an earlier try is not reported of this one.
		act.what = "receive node, migration " + strconv.FormatUint(n.Migration.Index, 10)
		act.overtakes, act.pool, act.run = true, moveSteps, receiveNode(n, in.assign.Clusters[n.Reservation], in.seen)
	}
}

// offerNode is a step, so that no earlier step of the node is left that could resume it.
func offerNode(n model.NodeWork) runFunc {
	return func(_ context.Context, a *Agent, _ func(string)) error {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.offers[ticket(n.Migration)] = &offer{node: leasedNode(n), pauseMax: pauseMax(n)}
		a.withdrawOffers()
		return nil
	}
}

// withdrawOffers ends the migrations that the assignment names no more. The caller holds a.mu.
func (a *Agent) withdrawOffers() {
	for t, o := range a.offers {
		if slices.ContainsFunc(a.assign.Nodes, func(n model.NodeWork) bool { return ticket(n.Migration) == t }) {
			continue
		}
		if o.cancel != nil {
			o.cancel()
		}
		delete(a.offers, t)
	}
}

// SendMemory writes the memory of a node for its new host. It calls open for the connections if it has an
// offer for that ticket; a write must not wait for longer than the context that open gets.
func (a *Agent) SendMemory(ctx context.Context, ticket string, open func(context.Context) hostops.Outgoing) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a.mu.Lock()
	o := a.offers[ticket]
	if o == nil || o.cancel != nil {
		a.mu.Unlock()
		return ErrNoOffer
	}
	o.cancel = cancel
	a.mu.Unlock()
	defer a.poke()
	link := open(ctx)
	link.PauseMax = o.pauseMax
	pausedAt, err := a.cfg.Domains.Send(ctx, o.node.Reservation, o.node.Node, link)
	a.beginPause(o.node, migrationPause{since: pausedAt, failed: err != nil})
	return err
}

func receiveNode(n model.NodeWork, c model.ClusterWork, s seen) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		if begun, err := readWord(a.cfg.Files, dir, arrivalFile); err != nil || begun != "" {
			return errors.Join(errors.New("the copy of its memory was interrupted"), err)
		}
		spec, err := a.prepareNode(ctx, n, c, s, progress)
		if err != nil {
			return err
		}
		// The node has another configuration than its seed, which is of today.
		if err := errors.Join(writeLive(a.cfg.Files, dir, liveState{Arrived: true}), writeWord(a.cfg.Files, dir, arrivalFile, ticket(n.Migration))); err != nil {
			return err
		}
		link, err := a.openMemory(ctx, n.Migration)
		if err != nil {
			return err
		}
		defer link.Memory.Close()
		defer link.Answers.Close()
		progress("copying its memory")
		pausedAt, err := receiveMemory(ctx, a.cfg.Domains, spec, link, progress)
		if err != nil {
			return err
		}
		a.beginPause(leasedNode(n), migrationPause{since: pausedAt})
		return writeWord(a.cfg.Files, dir, arrivalFile, ticket(n.Migration)+arrivalWhole)
	}
}

// receiveMemory makes the copy of a node, and says how far it is.
func receiveMemory(ctx context.Context, d hostops.Domains, spec hostops.DomainSpec, link hostops.Incoming, progress func(string)) (pausedAt time.Time, err error) {
	count := &byteCount{progress: progress}
	link.Memory = counted{link.Memory, count}
	open := link.Channel
	link.Channel = func(ctx context.Context, number int) (io.ReadCloser, error) {
		channel, err := open(ctx, number)
		return counted{channel, count}, err
	}
	return d.Receive(ctx, spec, link)
}

// openMemory asks the old host until it has heard of the migration, too.
func (a *Agent) openMemory(ctx context.Context, m *model.Migration) (hostops.Incoming, error) {
	for until := time.Now().Add(offerPatience); ; {
		link, err := a.cfg.Source.Memory(ctx, m.From, ticket(m))
		if err == nil || time.Now().After(until) || !pause.For(ctx, offerEvery) {
			return link, err
		}
	}
}

// byteCount says how much of a memory has been read, on all its connections.
type byteCount struct {
	progress func(string)
	bytes    atomic.Int64
	mu       sync.Mutex
	toldAt   time.Time
}

func (c *byteCount) add(n int64) {
	total := c.bytes.Add(n)
	if total/progressBytes == (total-n)/progressBytes {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.toldAt) > progressEvery {
		c.toldAt = time.Now()
		c.progress(fmt.Sprintf("copying its memory, %d MiB so far", total>>20))
	}
}

// counted is one such connection.
type counted struct {
	io.ReadCloser
	count *byteCount
}

func (c counted) Read(b []byte) (int, error) {
	n, err := c.ReadCloser.Read(b)
	c.count.add(int64(n))
	return n, err
}

// resumeNode lets the copy go on that the state has chosen.
func resumeNode(n model.NodeWork) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		if err := a.cfg.Domains.Resume(ctx, n.Reservation, n.Node); err != nil {
			return err
		}
		a.endPause(leasedNode(n))
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		return a.cfg.Files.RemoveAll(filepath.Join(dir, arrivalFile))
	}
}
