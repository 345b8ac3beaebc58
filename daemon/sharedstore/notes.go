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

// notes are the agent's files. Its assignment has no stamp, so the agent never acts on the stored one. That is for a recovery.
type notes struct {
	ctx   context.Context
	store noteStore

	mu sync.Mutex
	// unsaved has the files that a full pool did not take, by name. The agent removes no disk until it has written them, so the
	// pool would stay full. A next leader that reads the older ones only keeps more.
	unsaved map[string][]byte
}

func kept(path string) bool {
	return slices.Contains([]string{agent.IncomingFile, agent.KeptFile, agent.AssignmentFile, agent.AccountsFile}, filepath.Base(path))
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
	case name == agent.IncomingFile, name == agent.AccountsFile:
	case err == nil:
		delete(n.unsaved, name)
	case errors.Is(err, hostops.ErrNoSpace):
		if n.unsaved == nil {
			n.unsaved = map[string][]byte{}
		}
		n.unsaved[name], err = data, nil
	}
	return err
}

// catchUp writes what a full pool did not take.
func (n *notes) catchUp() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	var err error
	for name, data := range n.unsaved {
		err = errors.Join(err, n.write(name, data))
	}
	return err
}

func (*notes) Stamp(string) (string, error)  { return "", nil }
func (*notes) Find(string) error             { return fs.ErrNotExist }
func (*notes) Mkdir(string) error            { return nil }
func (*notes) List(string) ([]string, error) { return nil, nil }
func (*notes) Remove(string) error           { return errors.ErrUnsupported }
func (*notes) RemoveAll(string) error        { return errors.ErrUnsupported }
