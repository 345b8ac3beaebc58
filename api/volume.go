package api

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
)

// Limits of data volumes.
const (
	VolumesMax       = 8 // of one reservation
	VolumeSizeMin    = 256 * MiB
	VolumeSizeLimit  = 60 * TiB // ext4 has an inode for each 16 KiB, and cannot number those of 64 TiB
	VolumeLifeMin    = time.Hour
	VolumeLifeMax    = 10 * year
	PolicyVolumesMax = 1024 * TiB

	// ExpiresNever is the expiry of a data volume that is kept until somebody deletes it.
	ExpiresNever = "never"
	// HomeMount is where a data volume takes the place of the cluster's own disk of the homes.
	HomeMount = "/home"

	wantVolumeLife    = "1h to 10y, such as 180d"
	wantVolumeExpires = "a time to come, such as 2031-02-28T18:00+01:00, or never"
)

// Volume is a data volume: a disk of a project that outlives the clusters that use it. One cluster at
// a time has it.
type Volume struct {
	ID          string      `json:"id"`
	Name        string      `json:"name"`
	Project     string      `json:"project"`
	Owner       string      `json:"owner" doc:"id of the person who owns it and pays for it. A token's id, or the word project: it belongs to the project's tokens and managers"`
	Size        Quantity    `json:"size"`
	SizeBytes   int64       `json:"sizeBytes"`
	Host        string      `json:"host" doc:"name of the storage host that has it"`
	State       string      `json:"state" enum:"creating,free,used,deleting,unavailable" doc:"used: a cluster has it now. unavailable: its host cannot be reached, or it is lost"`
	Lost        bool        `json:"lost,omitempty" doc:"its content is gone for good"`
	Message     string      `json:"message,omitempty" doc:"why, for people"`
	Parts       Text        `json:"parts,omitempty" doc:"message in typed parts; absent if it has only words and times"`
	Reservation string      `json:"reservation,omitempty" doc:"name of the reservation whose cluster has it now"`
	Uses        []VolumeUse `json:"uses" doc:"live reservations that name it, by time"`
	Created     time.Time   `json:"created"`
	Expires     *time.Time  `json:"expires,omitempty" doc:"when it is deleted, if no reservation names it then; none: it is kept until somebody deletes it"`

	OwnerName string       `json:"ownerName,omitempty" doc:"the person's name, or the token's note; viewers get none"`
	CoOwners  []CoOwner    `json:"coOwners,omitempty"`
	Shared    bool         `json:"shared,omitempty" doc:"all members may mount and copy it"`
	May       VolumeRights `json:"may,omitzero" doc:"what the caller may do with it"`
	Person    string       `json:"person,omitempty" doc:"only of a personal home: id of its owner"`

	PersonName string   `json:"personName,omitempty" doc:"with person: how people call them; viewers get none"`
	OpenIn     []string `json:"openIn,omitempty" doc:"of a private volume, and not in lists: the live reservations that have it or a snapshot of it, and whose owners may not mount it"`

	Homes        []Home `json:"homes,omitempty" doc:"only when one volume is asked for: the homes that it has as /home, and those that live reservations will make"`
	NeedsRestart bool   `json:"needsRestart,omitempty" doc:"the cluster that has it sees a larger size only when its frontend is restarted, because its rolls are too old"`
	SiteSnapshot bool   `json:"siteSnapshot,omitempty" doc:"it is a snapshot by the site's schedule: it counts for no quota, and cannot be taken back after a deletion"`
	NoRepository bool   `json:"noRepository,omitempty" doc:"only when one volume is asked for: the site has no repository, and makes no backups"`
	HomesUnknown bool   `json:"homesUnknown,omitempty" doc:"it may have more homes: a version that did not record them made it"`

	Storage string `json:"storage,omitempty" doc:"class of its store"`
	Safety
	SavedAs   string          `json:"savedAs,omitempty" doc:"id of its latest backup"`
	Snapshots *VolumeSchedule `json:"snapshots,omitempty"`
	Backups   *VolumeSchedule `json:"backups,omitempty"`
	Transfer  *Transfer       `json:"transfer,omitempty" doc:"the move, snapshot, backup or restore that reads or fills it"`

	SnapshotOf *Original  `json:"snapshotOf,omitempty" doc:"the volume that it is a snapshot or a clone of; a clone loses this when a cluster mounts it for writing"`
	KeptUntil  *time.Time `json:"keptUntil,omitempty" doc:"of a scheduled snapshot: its schedule does not delete it before this time"`
	Blank      bool       `json:"blank,omitempty" doc:"no cluster has given it a file system yet, so its schedule makes no backup"`
	FormerIDs  []string   `json:"formerIds,omitempty" doc:"its ids before it was restored in place; their backups are its own"`
	Deleted    *Deletion  `json:"deleted,omitempty" doc:"it is deleted, and can be taken back until it expires"`
}

// Original is the data volume of which a snapshot was made.
type Original struct {
	ID        string `json:"id"`
	Name      string `json:"name" doc:"at the time of the snapshot"`
	Scheduled bool   `json:"scheduled,omitempty" doc:"the original's schedule counts the snapshot, and will delete it"`
}

// States of a data volume.
const (
	VolumeCreating    = "creating"
	VolumeFree        = "free"
	VolumeUsed        = "used"
	VolumeDeleting    = "deleting"
	VolumeUnavailable = "unavailable"
)

// VolumeMount says where the nodes of a cluster find a data volume.
type VolumeMount struct {
	Name  string `json:"name" doc:"name of the data volume in the project (vcnctl volume list)"`
	Mount string `json:"mount" doc:"/home, or a new directory, such as /data or /mnt/results"`

	ReadOnly bool `json:"readOnly,omitempty" doc:"nobody in the cluster can change it, not even root; not at /home. A snapshot needs it; default false"`
}

// VolumeUse is a reservation that names a data volume.
type VolumeUse struct {
	ID    string    `json:"id"`
	Name  string    `json:"name"`
	State State     `json:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked,ended,failed,cancelled"`
	Start time.Time `json:"start"`
	End   time.Time `json:"end"`
}

// VolumeRequest asks for a data volume.
type VolumeRequest struct {
	Name    string   `json:"name" doc:"1-40 of a-z, 0-9 and '-', starting with a letter, not ending in '-'; unique among the project's data volumes"`
	Project string   `json:"project,omitempty" doc:"whose it is; default: the token's project"`
	From    string   `json:"from,omitempty" doc:"name of the project's data volume that it becomes a copy of, or CLUSTER.homes; a cluster may be using it. The copy is a read-only snapshot if its name ends in a time such as -20301008-091500, and else a clone; default: it is blank"`
	Size    Quantity `json:"size,omitempty" doc:"256MiB-60TiB; default: that of from"`
	For     string   `json:"for,omitempty" doc:"how long it is kept, 1h-10y; default: until somebody deletes it"`
	Expires string   `json:"expires,omitempty" doc:"until when it is kept, instead of for: RFC 3339, or never"`
	Storage string   `json:"storage,omitempty" doc:"class of storage; default: that of from, or else the class that keeps several copies, if there is one"`
	Backup  string   `json:"backup,omitempty" doc:"id of the backup that it is restored from, instead of from"`
	Home    bool     `json:"home,omitempty" doc:"it is the personal home of the person who asks, which the web UI mounts at /home; not with from or backup; default: an ordinary data volume"`
}

// VolumeChange is what is to be changed of a data volume; what is left out stays.
type VolumeChange struct {
	Size      *Quantity       `json:"size,omitempty" doc:"the new size, larger than before"`
	For       *string         `json:"for,omitempty" doc:"how long it is kept from now on, 1h-10y"`
	Expires   *string         `json:"expires,omitempty" doc:"until when it is kept, instead of for: RFC 3339, or never"`
	Snapshots *VolumeSchedule `json:"snapshots,omitempty" doc:"how often a snapshot is made"`
	Backups   *VolumeSchedule `json:"backups,omitempty" doc:"how often a backup is made"`
}

// OnlySize reports whether the change has a size, and nothing else.
func (r VolumeChange) OnlySize() bool { return r.Size != nil && r == VolumeChange{Size: r.Size} }

// Validate checks a request for a data volume.
func (r VolumeRequest) Validate() []FieldError {
	var c checker
	if !nameShape.MatchString(r.Name) {
		c.bad("name", r.Name, wantName)
	}
	if r.Project != "" && !nameShape.MatchString(r.Project) {
		c.bad("project", r.Project, wantName)
	}
	c.source(r.From, r.Backup)
	if r.Home && r.From+r.Backup != "" {
		c.unusable("home", "true", "a copy belongs to the same person as its original")
	}
	c.storageClass("storage", r.Storage)
	if r.From+r.Backup == "" || r.Size != 0 {
		c.diskSize("size", r.Size, VolumeSizeMin, VolumeSizeLimit)
	}
	c.expiry(r.For, r.Expires)
	return c.errs
}

// Validate checks what can be checked without the data volume.
func (r VolumeChange) Validate() []FieldError {
	var c checker
	if r == (VolumeChange{}) {
		c.bad("", "", "size, for, expires, snapshots or backups")
	}
	c.volumeSchedule("snapshots", r.Snapshots)
	c.volumeSchedule("backups", r.Backups)
	if r.Size != nil {
		c.diskSize("size", *r.Size, VolumeSizeMin, VolumeSizeLimit)
	}
	if r.For != nil && *r.For == "" {
		c.bad("for", "", wantVolumeLife)
	}
	if r.Expires != nil && *r.Expires == "" {
		c.bad("expires", "", wantVolumeExpires)
	}
	c.expiry(orEmpty(r.For), orEmpty(r.Expires))
	return c.errs
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func (c *checker) expiry(life, expires string) {
	if life != "" && expires != "" {
		c.bad("for", life, "only one of for and expires; expires is given too")
		return
	}
	if life != "" {
		c.length("for", life, VolumeLifeMin, VolumeLifeMax, wantVolumeLife)
	}
	if expires != "" && expires != ExpiresNever {
		if _, err := ParseTime(expires); err != nil {
			c.bad("expires", expires, wantVolumeExpires)
		}
	}
}

// VolumeExpiry returns the time of a valid for or expires; zero: never. The error is a FieldError.
func VolumeExpiry(life, expires string, now time.Time) (time.Time, error) {
	if life != "" {
		return now.Add(mustDuration(life)).Truncate(time.Second), nil
	}
	if expires == "" || expires == ExpiresNever {
		return time.Time{}, nil
	}
	t, err := ParseTime(expires)
	switch {
	case err != nil:
		return t, FieldError{Field: "expires", Value: expires, Want: wantVolumeExpires}
	case !t.After(now):
		return t, FieldError{Field: "expires", Value: expires, Want: "a time to come (it is " + now.UTC().Format(time.RFC3339) + " now)"}
	case t.Sub(now) > VolumeLifeMax:
		return t, FieldError{Field: "expires", Value: expires, Want: "at most 10 years ahead, or never"}
	}
	return t, nil
}

// systemDirs are the directories of images below /, which a data volume must not cover. The roll
// modules makes /apps.
var systemDirs = []string{"apps", "bin", "boot", "dev", "etc", "export", "home", "lib", "lib32", "lib64", "libx32", "lost+found", "media", "mnt",
	"opt", "proc", "root", "run", "sbin", "selinux", "snap", "srv", "sys", "tmp", "usr", "var", "vcn"}

// mountParents are those of systemDirs in which data volumes may be mounted.
var mountParents = []string{"mnt", "srv", "opt"}

var mountShape = lazyregexp.New(`^(/[A-Za-z0-9][A-Za-z0-9._-]{0,39})+$`)

// mountBytesMax is what nodes take.
const mountBytesMax = 200

const wantMount = "/home, or a new directory, such as /data or /mnt/results"

// checkMount returns what would be right if a data volume cannot be mounted there, else "".
func checkMount(mount string) string {
	if mount == HomeMount {
		return ""
	}
	top, _, deep := strings.Cut(strings.TrimPrefix(mount, "/"), "/")
	switch {
	case strings.HasPrefix(mount, "/") && path.Clean(mount) != mount && checkMount(path.Clean(mount)) == "":
		return path.Clean(mount)
	case len(mount) > mountBytesMax:
		return fmt.Sprintf("a path of at most %d characters", mountBytesMax)
	case !mountShape.MatchString(mount):
		return wantMount
	case slices.Contains(systemDirs, top) && !(deep && slices.Contains(mountParents, top)):
		return wantMount + "; /" + top + " is the system's"
	}
	return ""
}

// volumes checks the data volumes of a specification.
func (c *checker) volumes(s Spec) {
	if len(s.Volumes) > VolumesMax {
		c.bad("volumes", fmt.Sprintf("%d volumes", len(s.Volumes)), fmt.Sprintf("at most %d", VolumesMax))
		return
	}
	for i, v := range s.Volumes {
		at := fmt.Sprintf("volumes[%d]", i)
		if !nameShape.MatchString(v.Name) {
			c.bad(at+".name", v.Name, wantName)
		}
		if want := checkMount(v.Mount); want != "" {
			c.bad(at+".mount", v.Mount, want)
		}
		if v.Mount == HomeMount && v.ReadOnly {
			c.bad(at+".readOnly", "true", "false, because people write to their homes; or another directory, such as /mnt/old")
		}
		if v.Mount == HomeMount && s.Home != 0 {
			c.unusable("home", s.Home.String(), "/home is the data volume %s. To get more space, enlarge that volume%s",
				v.Name, Hint("vcnctl volume resize %s --size %s", v.Name, s.Home.String()))
		}
		for _, o := range s.Volumes[:i] {
			switch {
			case o.Name == v.Name:
				c.bad(at+".name", v.Name, "each data volume once")
			case nested(o.Mount, v.Mount):
				c.bad(at+".mount", v.Mount, "a directory of its own; "+o.Name+" is mounted at "+o.Mount)
			}
		}
	}
}

// homeVolume turns "home: {volume: NAME}" in a specification's tree into a data volume at /home. All
// programs read a size in that field, so it is a short form of files only.
func (w *walker) homeVolume(at string, m map[string]any) {
	home, ok := m["home"].(map[string]any)
	if !ok {
		return
	}
	volumes, isList := m["volumes"].([]any)
	name, has := home["volume"]
	if !has || len(home) > 1 || m["volumes"] != nil && !isList {
		w.bad(at+"home", plainText(home), "a size, such as 20GiB, or a data volume: home: {volume: course}")
		delete(m, "home")
		return
	}
	delete(m, "home")
	m["volumes"] = append([]any{map[string]any{"name": name, "mount": HomeMount}}, volumes...)
}

// ParseVolumeMount reads NAME:/MOUNT, NAME:/MOUNT:ro or NAME:/MOUNT:rw.
func ParseVolumeMount(s string) (VolumeMount, error) {
	name, mount, _ := strings.Cut(s, ":")
	mount, mode, hasMode := strings.Cut(mount, ":")
	if name == "" || !strings.HasPrefix(mount, "/") || hasMode && mode != "ro" && mode != "rw" {
		return VolumeMount{}, FieldError{Value: s, Want: "NAME:/MOUNT, such as course:/home or results:/data, or NAME:/MOUNT:ro for reading only"}
	}
	return VolumeMount{Name: name, Mount: mount, ReadOnly: mode == "ro"}, nil
}

// Text is the inverse of ParseVolumeMount.
func (m VolumeMount) Text() string {
	if m.ReadOnly {
		return m.Name + ":" + m.Mount + ":ro"
	}
	return m.Name + ":" + m.Mount
}
