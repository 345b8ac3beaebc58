package copies

import (
	"context"
	"errors"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// Kind is what a schedule makes.
type Kind string

// The values are words for people.
const (
	Snapshots Kind = "snapshots"
	Backups   Kind = "backups"
)

// Schedule returns a volume's schedule of this kind, or nil.
func (k Kind) Schedule(v api.Volume) *api.Schedule {
	if k == Snapshots {
		return v.Snapshots.Schedule()
	}
	return v.Backups.Schedule()
}

func hadID(v api.Volume, id string) bool {
	return id != "" && (v.ID == id || slices.Contains(v.FormerIDs, id))
}

// IsSnapshot reports whether s is a snapshot of v, and is not being deleted.
func IsSnapshot(s, v api.Volume) bool {
	return s.SnapshotOf != nil && hadID(v, s.SnapshotOf.ID) && s.State != api.VolumeDeleting
}

// indexVolumes returns the first volume that has or had each id, and the first with each project and name.
func indexVolumes(all []api.Volume) (byID map[string]*api.Volume, byName map[[2]string]*api.Volume) {
	byID, byName = map[string]*api.Volume{}, map[[2]string]*api.Volume{}
	for i := range slices.Backward(all) {
		v := &all[i]
		byID[v.ID], byName[[2]string{v.Project, v.Name}] = v, v
		for _, id := range v.FormerIDs {
			byID[id] = v
		}
	}
	return byID, byName
}

// IsBackup reports whether b is a backup of v. One without a volume id counts if v existed at its time.
func IsBackup(b api.Backup, v api.Volume) bool {
	if b.VolumeID != "" {
		return hadID(v, b.VolumeID)
	}
	return b.Project == v.Project && b.Volume == v.Name && !b.Time.Before(v.Created.Truncate(time.Second))
}

// Listed is a backup in a list.
type Listed struct {
	api.Backup
	Of       *api.Volume // nil if its volume is gone
	Namesake bool        // another volume has its name, or had it later
}

// List returns the backups of a project, the oldest first. A name narrows them to those that were made under this
// name, and those of the volume that has it now.
func List(ctx context.Context, c *client.Client, project, name string) ([]Listed, error) {
	all, err := c.Backups(ctx, project, "")
	if err != nil {
		return nil, err
	}
	live, err := c.Volumes(ctx, project)
	if err != nil {
		return nil, err
	}
	latest := map[[2]string]string{} // volume ids by project and name
	for _, b := range all {
		latest[[2]string{b.Project, b.Volume}] = b.VolumeID
	}
	for key := range latest { // the list of volumes has no homes
		if _, homes := api.HomesOf(key[1]); homes && key[1] == name {
			if v, ok, err := Find(ctx, c, name, key[0]); err != nil {
				return nil, err
			} else if ok {
				live = append(live, v)
			}
		}
	}
	live = slices.DeleteFunc(live, func(v api.Volume) bool { return v.State == api.VolumeDeleting })
	byID, byName := indexVolumes(live)
	var out []Listed
	for _, b := range all {
		l := Listed{Backup: b, Namesake: b.VolumeID != "" && b.VolumeID != latest[[2]string{b.Project, b.Volume}]}
		of, named := byID[b.VolumeID], byName[[2]string{b.Project, b.Volume}]
		if b.VolumeID == "" {
			of = named
		}
		if of != nil && IsBackup(b, *of) {
			l.Of, l.Namesake = of, false
		}
		if named != nil {
			l.Namesake = !IsBackup(b, *named)
		}
		if name == "" || b.Volume == name || b.VolumeID == name || l.Of != nil && l.Of.Name == name {
			out = append(out, l)
		}
	}
	return out, nil
}

// Find returns the live volume with this name or id, if there is one.
func Find(ctx context.Context, c *client.Client, ref, project string) (api.Volume, bool, error) {
	v, err := c.Volume(ctx, ref, project)
	if p, ok := errors.AsType[*api.Problem](err); ok && p.Code == api.CodeNotFound {
		return api.Volume{}, false, nil
	}
	return v, err == nil && v.State != api.VolumeDeleting, err
}

// KeepDeleted returns how long the site keeps deleted volumes.
func KeepDeleted(ctx context.Context, c *client.Client) (time.Duration, error) {
	p, err := c.Policy(ctx)
	if err != nil || p.KeepDeleted == "" {
		return 0, err
	}
	return api.ParseDuration(p.KeepDeleted)
}

// Recoverable reports whether a volume has a content that can be taken back after its deletion.
func Recoverable(v api.Volume) bool {
	return !v.Lost && v.State != api.VolumeCreating && !v.SiteSnapshot
}

// LeavesHomes reports whether the end of a reservation leaves its homes as a deleted volume, where the site keeps these.
func LeavesHomes(r api.Reservation) bool {
	return r.HomeDisk > 0 && r.Spec.HomeVolume() == "" && (r.Held || r.ParkedUntil != nil)
}
