package sharedstore

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"

	"vcn/daemon/agent"
	"vcn/hostops"
)

// noteStore is the part of rbd.Store that keeps small files.
type noteStore interface {
	ReadNote(ctx context.Context, name string) ([]byte, error)
	WriteNote(ctx context.Context, name string, note []byte) error
}

// notes are the agent's files. It keeps no assignment, because it works only with the leader's.
type notes struct {
	ctx   context.Context
	store noteStore

	mu sync.Mutex
	// unsaved is the agent.KeptFile that a full pool did not take. The agent removes no disk until it has written that
	// file, so the pool would stay full. A next leader that reads the older file only keeps more.
	unsaved []byte
}

func kept(path string) bool {
	return slices.Contains([]string{agent.IncomingFile, agent.KeptFile}, filepath.Base(path))
}

func (n *notes) Read(path string) ([]byte, error) {
	if !kept(path) {
		return nil, fs.ErrNotExist
	}
	return n.store.ReadNote(n.ctx, filepath.Base(path))
}

func (n *notes) Write(path string, data []byte) error {
	if !kept(path) {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.write(filepath.Base(path), data)
}

func (n *notes) write(name string, data []byte) error {
	ctx, cancel := context.WithTimeout(n.ctx, lookTimeMax)
	defer cancel()
	err := n.store.WriteNote(ctx, name, data)
	switch {
	case name != agent.KeptFile:
	case err == nil:
		n.unsaved = nil
	case errors.Is(err, hostops.ErrNoSpace):
		n.unsaved, err = data, nil
	}
	return err
}

// catchUp writes what a full pool did not take.
func (n *notes) catchUp() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.unsaved == nil {
		return nil
	}
	return n.write(agent.KeptFile, n.unsaved)
}

func (*notes) Stamp(string) (string, error)  { return "", nil }
func (*notes) Find(string) error             { return fs.ErrNotExist }
func (*notes) Mkdir(string) error            { return nil }
func (*notes) List(string) ([]string, error) { return nil, nil }
func (*notes) Remove(string) error           { return errors.ErrUnsupported }
func (*notes) RemoveAll(string) error        { return errors.ErrUnsupported }
