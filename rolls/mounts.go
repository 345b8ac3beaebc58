package rolls

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"vcn/internal/lazyregexp"
)

// mountsFile is what the roll home reads to mount data volumes.
const mountsFile = "/etc/vcn/volumes"

// pathMax bounds the path of a data volume, in bytes.
const pathMax = 200

// rePath is a path that means itself in exports(5), in a unit and in a shell.
var rePath = lazyregexp.New(`^(/[A-Za-z0-9][A-Za-z0-9._-]*)+$`)

// systemPaths are the directories that a node cannot boot or work without.
var systemPaths = []string{"bin", "boot", "dev", "etc", "lib", "lib32", "lib64", "libx32", "lost+found", "proc", "root", "run", "sbin", "sys", "tmp", "usr", "var"}

// FSID returns the volume's name in NFS file handles, as exports(5) takes it. It depends on no other volume. The
// file system's own UUID would not do: copies of a volume share it.
func (m Mount) FSID() string {
	sum := sha256.Sum256([]byte(m.Volume))
	return fmt.Sprintf("%x-%x", sum[:8], sum[8:16])
}

// CheckMountPath says whether a data volume can be mounted there, as ErrCluster.
func CheckMountPath(path string) error {
	first, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	switch {
	case !rePath.MatchString(path) || len(path) > pathMax:
		return fmt.Errorf("%w: %q: want an absolute path of letters, digits, '.', '_' and '-', such as /home or /data", ErrCluster, path)
	case slices.Contains(systemPaths, first):
		return fmt.Errorf("%w: %q: want a path outside of the system's own /%s, such as /home or /data", ErrCluster, path, first)
	case strings.HasPrefix(path, "/home/"):
		return fmt.Errorf("%w: %q: want /home itself or a path outside of it", ErrCluster, path)
	}
	return nil
}

// MountsVolumes says whether nodes made of this recipe mount data volumes. Earlier versions of
// the roll home cannot.
func (r Recipe) MountsVolumes() bool {
	return slices.ContainsFunc(r.Seed(), func(f File) bool { return f.Path == mountsFile })
}

func (c *Cluster) checkMounts() error {
	for i, m := range c.Mounts {
		if err := CheckMountPath(m.Path); err != nil {
			return err
		}
		if m.ReadOnly && m.Path == "/home" {
			return fmt.Errorf("%w: data volume %s is read-only: want another path than /home", ErrCluster, m.Name)
		}
		for _, text := range []string{m.Volume, m.Name} {
			if text == "" || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || control(r) }) {
				return fmt.Errorf("%w: mounts[%d]: %q: want one word", ErrCluster, i, text)
			}
		}
		for _, o := range c.Mounts[:i] {
			if o.Volume == m.Volume || strings.HasPrefix(m.Path+"/", o.Path+"/") || strings.HasPrefix(o.Path+"/", m.Path+"/") {
				return fmt.Errorf("%w: data volumes %s at %s and %s at %s: want each once, and none within another", ErrCluster, o.Name, o.Path, m.Name, m.Path)
			}
		}
	}
	return nil
}
