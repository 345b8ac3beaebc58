package api

import "fmt"

// CoOwnersMax is the most co-owners that a cluster, a series or a data volume can have.
const CoOwnersMax = 20

// OwnerProject is the owner of what was handed over to its project.
const OwnerProject = "project"

// Private reports whether only the owner, the co-owners and the managers may mount and copy the volume.
func (v Volume) Private() bool { return !v.Shared }

// CoOwner is a member who may do with a cluster or a data volume what its owner may.
type CoOwner struct {
	ID   string `json:"id"`
	Name string `json:"name,omitempty" doc:"viewers get none"`
}

// ClusterRights says what the caller may do with a cluster, a run or a series. It does not say whether the state of
// the cluster allows that now.
type ClusterRights struct {
	Change       bool `json:"change,omitempty" doc:"change, extend, keep and resume it, add dates, open it, and manage its accounts, links and codes"`
	Release      bool `json:"release,omitempty" doc:"release, park and cancel it"`
	Power        bool `json:"power,omitempty" doc:"start, stop, patch and reinstall its nodes, read their consoles, and end an account's programs"`
	Console      bool `json:"console,omitempty" doc:"type at its consoles, and work as any of its accounts. Everybody may work as their own account"`
	ReadJobs     bool `json:"readJobs,omitempty" doc:"list its jobs"`
	HandOver     bool `json:"handOver,omitempty"`
	NameCoOwners bool `json:"nameCoOwners,omitempty"`
}

// VolumeRights says what the caller may do with a data volume. It does not say whether the state of the volume
// allows that now.
type VolumeRights struct {
	Mount        bool `json:"mount,omitempty" doc:"mount it, copy it, and restore its backups as new volumes"`
	Open         bool `json:"open,omitempty" doc:"start access to files, because the caller has files on it"`
	Enlarge      bool `json:"enlarge,omitempty"`
	Change       bool `json:"change,omitempty" doc:"change its expiry, its schedules and its sharing, back it up, roll it back, undelete it, and cancel its transfer"`
	Delete       bool `json:"delete,omitempty" doc:"delete and purge it"`
	Erase        bool `json:"erase,omitempty" doc:"erase it with its snapshots and backups"`
	HandOver     bool `json:"handOver,omitempty"`
	NameCoOwners bool `json:"nameCoOwners,omitempty"`
}

// HandOver asks that a cluster, a series or a data volume gets another owner, who pays for it from then on.
type HandOver struct {
	To        string `json:"to,omitempty" doc:"a member or manager of the project, by id, subject, name, mail address or account name"`
	ToProject bool   `json:"toProject,omitempty" doc:"instead of to: it belongs to the project's tokens and managers from now on"`
}

// Validate checks what can be checked without the object.
func (r HandOver) Validate() []FieldError {
	var c checker
	if (r.To != "") == r.ToProject {
		c.bad("to", r.To, "either a member of the project or the project itself, but not both")
	}
	return c.errs
}

// CoOwnerChange adds and removes co-owners. It names people as [HandOver.To] does.
type CoOwnerChange struct {
	Add    []string `json:"add,omitempty" doc:"members or managers of the project, by id, subject, name, mail address or account name"`
	Remove []string `json:"remove,omitempty" doc:"co-owners, named in the same way"`
}

// Validate checks what can be checked without the object.
func (r CoOwnerChange) Validate() []FieldError {
	var c checker
	switch n := len(r.Add) + len(r.Remove); {
	case n == 0:
		c.bad("add", "", "at least one person to add or to remove")
	case n > 2*CoOwnersMax:
		c.bad("add", fmt.Sprintf("%d people", n), fmt.Sprintf("at most %d co-owners", CoOwnersMax))
	}
	return c.errs
}

// Kinds of [Orphan].
const (
	OrphanCluster = "cluster"
	OrphanSeries  = "series"
	OrphanVolume  = "volume"
)

// Orphan is a cluster, a series or a data volume whose owner is no longer a member of its project.
type Orphan struct {
	Kind      string `json:"kind" enum:"cluster,series,volume"`
	ID        string `json:"id"`
	Name      string `json:"name"`
	Project   string `json:"project"`
	Owner     string `json:"owner" doc:"id of the former member"`
	OwnerName string `json:"ownerName"`
}
