package api

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"vcn/internal/lazyregexp"
)

// KeepPathsMax bounds the paths that a frontend keeps for its owner.
const KeepPathsMax = 50

const (
	keepPathLengthMax = 200
	wantKeepPath      = "an absolute path of letters, digits and ._@+-, such as /var/spool/cron or /etc/sudoers.d"
)

var keepPathShape = lazyregexp.New(`^(/[A-Za-z0-9._@+-]+)+$`)

// unkeptPaths are the paths that an owner cannot keep, nor anything in or above them, by the reason.
var unkeptPaths = []struct{ paths, why string }{
	{"/home /apps /scratch", "which stays anyway"},
	{"/dev /proc /run /sys /tmp /var/lock /var/run", "which does not outlast a boot"},
	{"/bin /boot /lib /lib64 /sbin /usr/bin /usr/include /usr/lib /usr/lib64 /usr/libexec /usr/sbin /usr/share /var/cache /var/lib/apt /var/lib/dpkg " +
		"/var/lib/ucf /etc/alternatives /etc/ld.so.cache /etc/ssl/certs/ca-certificates.crt", "whose old files would undo the updates; name packages in packages"},
	{"/etc/passwd /etc/group /etc/shadow /etc/gshadow", "because system accounts have other numbers on a new disk; name people in users"},
	{"/etc/machine-id /etc/vcn/node.json /var/lib/vcn /var/log/journal /var/backups/vcn", "which vcn looks after itself"},
}

// mixedDirectories have links and files that scripts of rolls have made for one image. Single files in them can be kept.
var mixedDirectories = []string{"/etc/pam.d", "/etc/systemd/system", "/etc/systemd/system-generators", "/etc/vcn"}

// KeptPaths returns KeepPaths without the slashes with which a shell completes directories.
func (s Spec) KeptPaths() (paths []string) {
	for _, p := range s.KeepPaths {
		paths = append(paths, strings.TrimSuffix(p, "/"))
	}
	return paths
}

// keepPathFault returns what would be right, or "" if a path can be kept.
func keepPathFault(p string) string {
	if len(p) > keepPathLengthMax {
		return fmt.Sprintf("at most %d characters", keepPathLengthMax)
	}
	if !keepPathShape.MatchString(p) || path.Clean(p) != p {
		return wantKeepPath
	}
	for _, unkept := range unkeptPaths {
		for other := range strings.FieldsSeq(unkept.paths) {
			if nested(p, other) {
				return "a path that neither is in nor contains " + other + ", " + unkept.why
			}
		}
	}
	for _, dir := range mixedDirectories {
		if strings.HasPrefix(dir+"/", p+"/") {
			return "single files of " + dir + ": the rest belongs to the system on each disk"
		}
	}
	return ""
}

// keepPaths checks the paths that a frontend keeps. Nothing that is mounted is on its disk.
func (c *checker) keepPaths(s Spec) {
	paths, mounts := s.KeptPaths(), s.mountPoints()
	if len(paths) > KeepPathsMax {
		c.bad("keepPaths", fmt.Sprintf("%d paths", len(paths)), fmt.Sprintf("at most %d", KeepPathsMax))
		return
	}
	for i, p := range paths {
		given := s.KeepPaths[i]
		at := fmt.Sprintf("keepPaths[%d]", i)
		overlaps := func(other string) bool { return nested(p, other) }
		if want := keepPathFault(p); want != "" {
			c.bad(at, given, want)
		} else if slices.ContainsFunc(paths[:i], overlaps) {
			c.bad(at, given, "each path once, and none within another")
		} else if m := slices.IndexFunc(mounts, overlaps); m >= 0 {
			c.bad(at, given, "a path on the frontend's own disk; a volume or a share is mounted at "+mounts[m])
		}
	}
}

// mountPoints returns where the cluster has its data volumes and shares.
func (s Spec) mountPoints() (all []string) {
	for _, v := range s.Volumes {
		all = append(all, v.Mount)
	}
	for _, m := range s.Shares {
		all = append(all, m.Mount)
	}
	return all
}
