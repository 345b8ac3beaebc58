package sharedstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"vcn/fsm/model"
	"vcn/hostops/rbd"
)

// The first store in a pool of some name has the ID ceph-POOL, and later ones ceph-POOL.2 and so on. The pool keeps
// its ID, so a pool that was made anew is never taken for the old one, nor the old one for a new one.

func (k *Keeper) firstID() string { return "ceph-" + k.Pool.Pool }

// Is reports whether an ID among hosts is one of the pool's. It needs no replicated state.
func (k *Keeper) Is(id string) bool {
	first, _, _ := strings.Cut(id, ".")
	return k.Pool != nil && first == k.firstID()
}

// identify returns the ID of an open pool, and gives one to a new pool.
func (k *Keeper) identify(ctx context.Context, store *rbd.Store) (string, error) {
	note, err := store.ReadNote(ctx, rbd.IDNote)
	if errors.Is(err, fs.ErrNotExist) {
		note = []byte(k.firstID())
	} else if err != nil {
		return "", err
	}
	volumes, err := store.List(ctx)
	if err != nil {
		return "", err
	}
	id, err := k.chooseID(string(note), len(volumes) == 0)
	if err == nil && id != string(note) {
		err = store.WriteNote(ctx, rbd.IDNote, []byte(id))
	}
	return id, err
}

// chooseID returns the ID for a pool that has had one, or none.
func (k *Keeper) chooseID(had string, empty bool) (string, error) {
	v := k.State.View()
	if had == "" && !empty { // a leader of an earlier version has used it meanwhile
		had = k.firstID()
	}
	switch old, forgotten := v.ForgottenHost(had); {
	case k.Is(had) && !forgotten:
		return had, nil
	case !empty && !forgotten:
		return "", fmt.Errorf("it was renamed, and has the disks of the store %s: give it its old name", had)
	case !empty: // the agent of a new store would remove them
		return "", fmt.Errorf("it still has disks of the store %s, which was forgotten; vcn leaves them for rbd export: "+
			"make another pool, and name it as ceph.pool on all hosts", old.Name)
	}
	for h := range v.SharedStores() {
		if h.Status != model.HostForgotten {
			return "", fmt.Errorf("it is new, and not that of the store %s: correct the section ceph, or, if the old pool is gone for good, "+
				"run vcnctl host forget %[1]s", h.Name)
		}
	}
	for id, n := k.firstID(), 2; ; id, n = fmt.Sprintf("%s.%d", k.firstID(), n), n+1 {
		if _, forgotten := v.ForgottenHost(id); !forgotten {
			return id, nil
		}
	}
}

// registrable returns why the leader would refuse the store. The leader's own advice is meant for machines.
func (k *Keeper) registrable(id string) error {
	v := k.State.View()
	_, forgotten := v.ForgottenHost(id)
	switch h, taken := v.HostByName(k.Class); {
	case forgotten:
		return fmt.Errorf("the store %s was forgotten", k.Class)
	case !taken || h.ID == id:
		return nil
	case h.Shared:
		return fmt.Errorf("the store %s is another pool: if that is gone for good, run vcnctl host forget %[1]s", k.Class)
	}
	return fmt.Errorf("a host is named %s: choose another ceph.class", k.Class)
}
