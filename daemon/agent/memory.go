package agent

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/fsm"
	"vcn/hostops"
	"vcn/internal/pause"
)

// A node that moves goes on from the memory that its old host has saved (fsm.NodeWork.Memory). Its disk
// changes as soon as it goes on, so each memory is used once at most. Two say so: the state, which
// forgets the memory when the node is ready, and a file of the node, which the host writes before it
// uses one.
const (
	// wokenFile has the name of the memory that the node went on from, or would have.
	wokenFile = "woken"

	// memoryPatience is how long a host is asked for a memory. Then the node starts anew.
	memoryPatience = time.Minute
	// memoryKept is how long a memory stays after its node has left, unless its new host has it.
	memoryKept = 15 * time.Minute
)

// ErrNoMemory is the answer of a host that has no such memory.
var ErrNoMemory = errors.New("the host has no such memory")

// memoryName is also what entitles to the memory: only hosts of the node can make it.
func memoryName(n fsm.NodeWork) string {
	sum := sha256.Sum256([]byte(n.Reservation + "/" + n.Node + "/" + strconv.FormatUint(n.Memory.Index, 10) + "/" + n.Memory.Secret))
	return hex.EncodeToString(sum[:])
}

func (a *Agent) memoriesDir() string { return filepath.Join(a.cfg.DataDir, "memories") }

func (a *Agent) memoryPath(name string) string { return filepath.Join(a.memoriesDir(), name) }

// OpenMemory opens a saved memory, to send it to the host that asks. ErrNoMemory: there is none.
func (a *Agent) OpenMemory(name string) (*os.File, error) {
	if !isMemoryName(name) {
		return nil, ErrNoMemory
	}
	f, err := os.Open(a.memoryPath(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrNoMemory
	}
	return f, err
}

// DropMemory removes a memory that the node's new host has.
func (a *Agent) DropMemory(name string) error {
	if !isMemoryName(name) {
		return nil
	}
	if err := os.Remove(a.memoryPath(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func isMemoryName(name string) bool {
	_, err := hex.DecodeString(name)
	return err == nil && len(name) == 2*sha256.Size
}

// saves is true of a node that this host is to save.
func saves(n fsm.NodeWork, host string) bool {
	return n.Off && n.Memory != nil && n.Memory.Host == host
}

const saveStep = "save node"

// saveNode writes the node's memory to a file and ends its process.
func saveNode(n fsm.NodeWork) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		if !a.wanted(n) {
			return nil // it waited for its turn, and is to go on
		}
		if err := os.MkdirAll(a.memoriesDir(), 0o700); err != nil {
			return fmt.Errorf("save node %s: %w", n.Node, err)
		}
		name := memoryName(n)
		if err := a.cfg.Domains.Save(ctx, n.Reservation, n.Node, a.memoryPath(name)); err != nil {
			return errors.Join(fmt.Errorf("save node %s: %w", n.Node, err), a.DropMemory(name))
		}
		return nil
	}
}

// wanted reports whether the node is still to be saved.
func (a *Agent) wanted(n fsm.NodeWork) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.ContainsFunc(a.assign.Nodes, func(o fsm.NodeWork) bool {
		return o.Reservation == n.Reservation && o.Node == n.Node && o.Memory != nil && *o.Memory == *n.Memory && o.Off
	})
}

// memoryOf finds the memory that a node is to go on from, and notes that it is used. It returns an empty
// path if the node is to start anew.
func (a *Agent) memoryOf(ctx context.Context, dir string, n fsm.NodeWork, progress func(string)) (path string, err error) {
	if n.Memory == nil {
		return "", nil
	}
	name := memoryName(n)
	if woken, err := readWord(a.cfg.Files, dir, wokenFile); err != nil || woken == name {
		return "", err
	}
	path = a.memoryPath(name)
	if n.Memory.Host != a.cfg.HostID {
		progress("fetching its memory")
		defer progress("starting")
		err = a.fetchMemory(ctx, n.Memory.Host, name)
		// The node has another configuration than its seed, which is of today.
		if err := writeLive(a.cfg.Files, dir, liveState{}); err != nil {
			return "", err
		}
	} else {
		_, err = os.Stat(path)
	}
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if err != nil {
		a.log.Warn("find the memory of a node; it starts anew", "reservation", n.Reservation, "node", n.Node, "from", n.Memory.Host, "err", err)
		path = ""
	}
	return path, writeWord(a.cfg.Files, dir, wokenFile, name)
}

// fetchMemory copies a memory from the host that has saved it.
func (a *Agent) fetchMemory(ctx context.Context, host, name string) error {
	path := a.memoryPath(name)
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	if err := os.MkdirAll(a.memoriesDir(), 0o700); err != nil {
		return err
	}
	for until := time.Now().Add(memoryPatience); ; {
		err := a.copyMemory(ctx, host, name)
		if err == nil {
			if err := a.cfg.Source.DropMemory(ctx, host, name); err != nil {
				a.log.Warn("tell a host that it need not keep a memory", "host", host, "err", err)
			}
			return nil
		}
		if errors.Is(err, ErrNoMemory) || time.Now().After(until) || !pause.For(ctx, time.Second) {
			return err
		}
	}
}

func (a *Agent) copyMemory(ctx context.Context, host, name string) error {
	body, err := a.cfg.Source.Memory(ctx, host, name)
	if err != nil {
		return err
	}
	defer body.Close()
	part := a.memoryPath(name) + ".part"
	f, err := os.OpenFile(part, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(part)
	_, err = io.Copy(f, body)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return os.Rename(part, a.memoryPath(name))
}

// startFrom starts a node from a memory, or anew if there is none or it is of no use.
func (a *Agent) startFrom(ctx context.Context, n fsm.NodeWork, spec hostops.DomainSpec) error {
	if spec.Memory != "" {
		err := a.cfg.Domains.Ensure(ctx, spec)
		if ctx.Err() != nil {
			return err
		}
		if rerr := a.DropMemory(filepath.Base(spec.Memory)); rerr != nil {
			a.log.Warn("remove a memory that has been used", "node", n.Node, "err", rerr)
		}
		if err == nil {
			return nil
		}
		a.log.Warn("go on from memory; the node starts anew", "reservation", n.Reservation, "node", n.Node, "err", err)
		spec.Memory = ""
	}
	return a.cfg.Domains.Ensure(ctx, spec)
}

// sweepMemories removes memories of nodes that have left, and of whose new host nothing was heard.
// The caller holds a.mu.
func (a *Agent) sweepMemories(as fsm.Assignment, now time.Time) error {
	files, err := os.ReadDir(a.memoriesDir())
	if errors.Is(err, fs.ErrNotExist) || len(files) == 0 {
		clear(a.memories)
		return nil
	}
	if err != nil {
		return fmt.Errorf("list saved memories: %w", err)
	}
	kept := map[string]bool{}
	for _, n := range as.Nodes {
		if n.Memory != nil {
			kept[memoryName(n)] = true
		}
	}
	there := map[string]bool{}
	for _, f := range files {
		there[f.Name()] = true
		since, known := a.memories[f.Name()]
		switch {
		case kept[strings.TrimSuffix(f.Name(), ".part")] || !known:
			a.memories[f.Name()] = now
		case now.Sub(since) > memoryKept:
			if err := os.Remove(a.memoryPath(f.Name())); err != nil {
				return fmt.Errorf("remove a saved memory: %w", err)
			}
		}
	}
	for name := range a.memories {
		if !there[name] {
			delete(a.memories, name)
		}
	}
	return nil
}
