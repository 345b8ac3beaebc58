package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
)

const (
	backupTimeMax = 5 * time.Minute
	// surplusMax is how many old snapshots may wait for their removal before that counts as a failure.
	// restic removes none while anybody else writes to the repository.
	surplusMax = 48
)

// Repository is what the keeper needs of hostops.Backups.
type Repository interface {
	SaveState(ctx context.Context, b hostops.StateBackup, file []byte) (id string, err error)
	ListStates(ctx context.Context, site string) ([]hostops.StateBackup, error)
	Forget(ctx context.Context, ids []string) error
}

// backupStatus is the result of the leader's last visit to the repository.
type backupStatus struct {
	kept []hostops.StateBackup // newest first
	err  error
}

// BackupFailure returns why this leader's last attempt to update the repository has failed, or nil.
func (k *Keeper) BackupFailure() error {
	if status := k.backups.Load(); status != nil {
		return status.err
	}
	return nil
}

// backupOf returns the id under which the repository has the state of a snapshot, or "".
func (k *Keeper) backupOf(s api.Snapshot) (id string) {
	status := k.backups.Load()
	if status == nil {
		return ""
	}
	for _, b := range status.kept {
		if b.Index == s.Index {
			return b.ID
		}
		if b.Content == s.Content {
			id = cmp.Or(id, b.ID)
		}
	}
	return id
}

// runBackups backs up each state that it gets, and repeats a failed attempt, until ctx ends.
func (k *Keeper) runBackups(ctx context.Context, states <-chan *fsm.View) {
	defer k.backups.Store(nil)
	var v *fsm.View
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case v = <-states:
		case <-retry:
		}
		kept, err := k.backUpState(ctx, v)
		k.backups.Store(&backupStatus{kept, err})
		retry = nil
		if err != nil && ctx.Err() == nil {
			k.Log.Error("back up the control state", "err", err)
			retry = time.After(gapMin)
		}
	}
}

// backUpState stores a sealed snapshot of v unless the repository has one, and returns what that keeps then.
// It stores nothing without the operator's key, because every storage host can read the repository.
func (k *Keeper) backUpState(ctx context.Context, v *fsm.View) ([]hostops.StateBackup, error) {
	m, _ := v.Meta()
	if m.SnapshotKey == "" || k.Repository == nil {
		return nil, nil
	}
	repository := k.Repository()
	if repository == nil {
		return nil, nil
	}
	digest, err := v.Digest()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, backupTimeMax)
	defer cancel()
	kept, err := repository.ListStates(ctx, m.ClusterID)
	if err != nil {
		return nil, repositoryError(ctx, "list the snapshots", err)
	}
	slices.SortFunc(kept, func(a, b hostops.StateBackup) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(b.Index, a.Index))
	})
	if len(kept) == 0 || kept[0].Content != digest || k.lacksRevocation(kept[0].Index, v) {
		file, err := Encode(v, k.Version)
		if err != nil {
			return kept, err
		}
		b := hostops.StateBackup{Site: m.ClusterID, Time: v.Clock(), Index: v.Index(), Content: digest}
		if b.ID, err = repository.SaveState(ctx, b, file); err != nil {
			return kept, repositoryError(ctx, "store the newest snapshot", err)
		}
		kept = slices.Insert(kept, 0, b)
	}
	return k.forgetSurplus(ctx, repository, kept)
}

// forgetSurplus removes the snapshots that a host would not keep either, and returns the rest.
func (k *Keeper) forgetSurplus(ctx context.Context, repository Repository, kept []hostops.StateBackup) ([]hostops.StateBackup, error) {
	var ids []string
	for _, b := range surplus(kept, func(b hostops.StateBackup) time.Time { return b.Time }) {
		ids = append(ids, b.ID)
	}
	if len(ids) == 0 {
		return kept, nil
	}
	// Forget locks the repository, which would fail the backup of a volume that is just starting.
	err := errors.New("volumes are being backed up")
	if !slices.ContainsFunc(k.State().Transfers(), func(x model.Transfer) bool { return x.Stage == model.StageSaving }) {
		err = repository.Forget(ctx, ids)
	}
	switch {
	case err == nil:
		return slices.DeleteFunc(kept, func(b hostops.StateBackup) bool { return slices.Contains(ids, b.ID) }), nil
	case len(ids) > surplusMax:
		return kept, repositoryError(ctx, fmt.Sprintf("remove %d old snapshots", len(ids)), err)
	}
	k.Log.Info("old snapshots stay in the backup repository until the next round", "why", err)
	return kept, nil
}

// repositoryError names a timeout as such: restic says only that it was interrupted.
func repositoryError(ctx context.Context, step string, err error) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("%s: no answer within %s", step, api.FormatDuration(backupTimeMax))
	}
	return fmt.Errorf("%s: %w", step, err)
}
