package api

import "time"

// Routes of data that belongs to no live data volume.
const (
	PathDeletedVolumes = "/v1/deleted-volumes" // GET List[Volume] (?project=)
	PathUnknownVolumes = "/v1/unknown-volumes" // GET List[UnknownVolume]
)

// Values of Policy.KeepDeleted.
const (
	KeepDeletedDefault = 3 * 24 * time.Hour
	KeepDeletedMax     = 90 * 24 * time.Hour
)

// DeletionCause says why a disk, a snapshot or a backup is deleted.
type DeletionCause string

// Nothing is deleted for any other cause.
const (
	CauseAsked    DeletionCause = "asked"    // by its owner, or by an operator
	CauseEnded    DeletionCause = "ended"    // its cluster has ended, or its node has left
	CauseExpired  DeletionCause = "expired"  // its time is over
	CauseSurplus  DeletionCause = "surplus"  // its schedule keeps only newer ones
	CauseReplaced DeletionCause = "replaced" // a restore, a move or a reinstallation has made its successor
	CauseEmpty    DeletionCause = "empty"    // it never got its content
	CauseRoom     DeletionCause = "room"     // it is a snapshot by the site's schedule, and its store is full
	CauseLost     DeletionCause = "lost"     // its store is gone for good
)

// Deletion says when and why a data volume was deleted.
type Deletion struct {
	Time    time.Time     `json:"time"`
	Cause   DeletionCause `json:"cause" doc:"asked, ended, expired, surplus or replaced"`
	Message string        `json:"message" doc:"the same for people"`
	Copying bool          `json:"copying,omitempty" doc:"it stays beyond its expiry until a snapshot or backup of it is whole"`
}

// VolumeUndelete asks that a deleted data volume is taken back.
type VolumeUndelete struct {
	Name string `json:"name,omitempty" doc:"default: the name that it had; CLUSTER-homes for CLUSTER.homes"`
}

// Validate checks the name.
func (r VolumeUndelete) Validate() []FieldError { return VolumeAdopt{Name: r.Name}.Validate() }

// OwnName returns the name that a data volume, or the homes of a cluster, get when they are taken back.
func OwnName(volume string) string { return derivedName(volume, "") }

// UnknownVolume is data that a store has, and that the control state does not know since it was restored.
type UnknownVolume struct {
	ID        string   `json:"id"`
	Host      string   `json:"host" doc:"name of the store"`
	Name      string   `json:"name,omitempty" doc:"as the store has noted it"`
	Project   string   `json:"project,omitempty" doc:"likewise"`
	Size      Quantity `json:"size"`
	SizeBytes int64    `json:"sizeBytes"`
	Message   string   `json:"message,omitempty" doc:"set if another store has a volume with this id"`
}

// VolumeAdopt asks that an unknown volume becomes a data volume of a project.
type VolumeAdopt struct {
	Name    string `json:"name,omitempty" doc:"default: the one that its store has noted; CLUSTER-homes for CLUSTER.homes"`
	Project string `json:"project,omitempty" doc:"default: the one that its store has noted"`
}

// Validate checks the names.
func (r VolumeAdopt) Validate() []FieldError {
	var c checker
	if r.Name != "" && !nameShape.MatchString(r.Name) {
		c.bad("name", r.Name, wantName)
	}
	if r.Project != "" && !nameShape.MatchString(r.Project) {
		c.bad("project", r.Project, wantName)
	}
	return c.errs
}
