package machine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"vcn/api/wording"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/hostops/volume"
)

// StoreReplacement is "vcnd replace-store": the host gives up its store for the one that its configuration names.
type StoreReplacement struct {
	host string
	old  []storeContent // in other places
	next storeContent
	open func() error
}

// PlanStoreReplacement changes nothing. It refuses to give up disks that can still be listed.
func PlanStoreReplacement(ctx context.Context, c config.Config) (*StoreReplacement, error) {
	id, err := identity.Load(c.DataDir)
	if err != nil {
		return nil, err
	}
	rec, err := loadStore(c.DataDir, storeOwner(id))
	if err != nil {
		return nil, err
	}
	if len(rec.Dirs) == 0 {
		return nil, fmt.Errorf("host %s has never had a store: there is nothing to replace", id.Name)
	}
	place := storePlace(c)
	r := &StoreReplacement{host: id.Name, next: rec.inspect(ctx, place)}
	if err := r.next.err; err != nil && !errors.Is(err, volume.ErrGone) {
		return nil, fmt.Errorf("%s: want an empty directory or volume group on a disk that works: %w", settingOf(place), err)
	}
	for _, left := range rec.placesLeft(place) {
		old := rec.inspect(ctx, left)
		if err := checkNoneLeft(old, r.next); err != nil {
			return nil, err
		}
		r.old = append(r.old, old)
	}
	if len(r.old) == 0 && r.next.err == nil {
		return nil, fmt.Errorf("the store %s is there, with %s: there is nothing to replace. If its disk is dead, put an empty one in its place first",
			place, wording.Count(len(r.next.disks), "disk"))
	}
	r.open = func() error {
		if _, err := openVolumes(ctx, c, rec.Owner, false, nil, slog.New(slog.DiscardHandler)); err != nil {
			return err
		}
		return rec.savePlace(c.DataDir, place)
	}
	return r, ctx.Err()
}

// Describe says what Do will do.
func (r *StoreReplacement) Describe(w io.Writer) {
	if r.next.err != nil {
		fmt.Fprintf(w, "Host %s begins an empty store in %s. The new disk must be in place there.\n", r.host, r.next.place)
	} else {
		fmt.Fprintf(w, "Host %s goes on with the %s in %s.\n", r.host, wording.Count(len(r.next.disks), "disk"), r.next.place)
	}
	for _, old := range r.old {
		fmt.Fprintf(w, "It gives up its store %s, and removes nothing there.\n", old.place)
	}
	fmt.Fprint(w, `When vcnd starts, each disk and data volume of this host that the store lacks counts as lost, and its owner is told.
Do not go on if the old store is only not mounted.
`)
}

// Do makes the store, and remembers it.
func (r *StoreReplacement) Do() error { return r.open() }
