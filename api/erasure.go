package api

import (
	"fmt"
	"slices"
	"time"
)

// Kinds of the parts of an erasure.
const (
	PartVolume   = "volume"   // also its content before a restore in place
	PartSnapshot = "snapshot" // also a snapshot of a snapshot
	PartBackup   = "backup"
	PartTransfer = "transfer" // a backup that was under way, with its temporary copy
	PartPrune    = "prune"    // what forgotten backups have left in the repository
)

// Erasure says what has gone of a data volume, and what is left. After a dry run it says what would.
type Erasure struct {
	ID       string        `json:"id" doc:"of the volume; give it to erase what is left"`
	Name     string        `json:"name"`
	Project  string        `json:"project"`
	DryRun   bool          `json:"dryRun,omitempty" doc:"nothing was changed"`
	Complete bool          `json:"complete" doc:"all parts are gone; false after a dry run"`
	Parts    []ErasurePart `json:"parts"`
}

// ErasurePart is one thing that has data of a volume.
type ErasurePart struct {
	Kind string     `json:"kind" doc:"volume, snapshot, backup, transfer or prune"`
	ID   string     `json:"id,omitempty" doc:"none for a prune, and for backups that cannot be listed"`
	Name string     `json:"name,omitempty" doc:"of a volume or a snapshot"`
	Time *time.Time `json:"time,omitempty" doc:"when it was made"`
	Left string     `json:"left,omitempty" doc:"why it is not gone, or would not go"`
}

// Text names the part for people.
func (p ErasurePart) Text() string {
	switch {
	case p.Kind == PartPrune:
		return "the data of forgotten backups in the repository"
	case p.Kind == PartTransfer:
		return "the backup that was under way (" + p.ID + ")"
	case p.Kind == PartBackup && p.ID == "":
		return "any backups"
	case p.Kind == PartBackup:
		return fmt.Sprintf("backup %.8s", p.ID)
	}
	return p.Kind + " " + p.Name + " (" + p.ID + ")"
}

// Left returns the parts that are not gone, or would not go.
func (e Erasure) Left() []ErasurePart {
	return slices.DeleteFunc(slices.Clone(e.Parts), func(p ErasurePart) bool { return p.Left == "" })
}

// Gone returns the other parts.
func (e Erasure) Gone() []ErasurePart {
	return slices.DeleteFunc(slices.Clone(e.Parts), func(p ErasurePart) bool { return p.Left != "" })
}
