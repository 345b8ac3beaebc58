package model

import (
	"slices"
	"strings"
	"time"
)

// RepositoryCheck is what the checks of the repository of backups have found.
type RepositoryCheck struct {
	// Asked is when an operator asked for a check that has not ended yet. AskedAll says that it reads all data.
	Asked    time.Time `json:",omitzero"`
	AskedAll bool      `json:",omitzero"`
	// Tried is when the last check ended. Failure says why it came to no result.
	Tried   time.Time `json:",omitzero"`
	Failure string    `json:",omitempty"`
	// Read is when a check last read a part of the data, and Part of Parts says which.
	Read        time.Time `json:",omitzero"`
	Part, Parts int       `json:",omitzero"`
	// Damage is nil while none is known.
	Damage *RepositoryDamage `json:",omitempty"`
}

// RepositoryDamage is hostops.Damage.
type RepositoryDamage struct {
	Cause                   string
	Packs, Backups, Volumes []string `json:",omitempty"`
	States, Partial         bool     `json:",omitzero"`
}

// Hits reports whether a backup needs damaged data.
func (d *RepositoryDamage) Hits(backup string) bool {
	return d != nil && slices.ContainsFunc(d.Backups, func(id string) bool { return strings.HasPrefix(backup, id) })
}

// DamagedPacks returns the files whose data a new backup would take for stored.
func (d *RepositoryDamage) DamagedPacks() []string {
	if d == nil {
		return nil
	}
	return d.Packs
}

// Summary says which backups are hit.
func (d *RepositoryDamage) Summary() string {
	const namedMax = 10
	hit := slices.Clone(d.Volumes[:min(len(d.Volumes), namedMax)])
	if len(d.Volumes) > namedMax {
		hit = append(hit, "more volumes")
	}
	if d.States {
		hit = append(hit, "the control state")
	}
	switch {
	case len(hit) == 0 && d.Partial:
		return "it is not known which backups need the damaged data"
	case len(hit) == 0:
		return "no backup of vcn needs the damaged data"
	case d.Partial:
		hit = append(hit, "perhaps others")
	}
	return "backups of these need the damaged data: " + strings.Join(hit, ", ")
}

// PendingPrune records that the repository may still have the data of forgotten backups.
type PendingPrune struct {
	// Volume, Name and Project name the erased volume, which needs a full prune. They are empty for expired backups.
	Volume, Name, Project string `json:",omitempty"`
	// Forgets is a backup that the leader was about to forget. The prune is not due while the repository has it.
	Forgets string `json:",omitempty"`
	// Asked and Index are the time and the Raft index of the latest request.
	Asked time.Time
	Index uint64
}
