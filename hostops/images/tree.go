package images

import (
	"context"
	"os"
	"path/filepath"
)

// tree is a base tree with an overlay on it. It is mounted inside steps only.
type tree struct {
	base string // lower, read-only
	dir  string // holds upper, work, root
	repo string // flat repository, bound to /run/vcn/repo inside
}

func newTree(base, dir, repo string) (*tree, error) {
	for _, d := range []string{"upper", "work", "root"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return nil, err
		}
	}
	return &tree{base: base, dir: dir, repo: repo}, nil
}

// overlayScript mounts the tree at $ROOT. Modes and owner of the upper directory
// are those of the merged root.
const overlayScript = `set -eu
mount --make-rprivate /
mount -t overlay overlay -o "lowerdir=$BASE,upperdir=$DIR/upper,workdir=$DIR/work" "$ROOT" || {
	echo "cannot mount an overlay on $DIR: the cache directory wants ext4 or xfs below it"; exit 1; }
`

// chrootScript makes the tree a place to run programs in: kernel file systems,
// a few devices, and memory for what must not reach the image. Some packages look up the name of
// the machine that they are installed on.
const chrootScript = overlayScript + `
hostname localhost
mount -t proc -o nosuid,nodev,noexec proc "$ROOT/proc"
mount -t sysfs -o ro,nosuid,nodev,noexec sysfs "$ROOT/sys"
mount -t tmpfs -o mode=0755 tmpfs "$ROOT/run"
mount -t tmpfs -o mode=1777 tmpfs "$ROOT/tmp"
mount -t tmpfs -o mode=0755 tmpfs "$ROOT/dev"
for n in null zero full random urandom tty; do
	: >"$ROOT/dev/$n"; mount --bind "/dev/$n" "$ROOT/dev/$n"
done
ln -s /proc/self/fd "$ROOT/dev/fd"
ln -s fd/0 "$ROOT/dev/stdin"; ln -s fd/1 "$ROOT/dev/stdout"; ln -s fd/2 "$ROOT/dev/stderr"
mkdir -p "$ROOT/dev/shm" "$ROOT/dev/pts" "$ROOT/run/lock" "$ROOT/run/vcn/repo"
mount -t tmpfs -o mode=1777 tmpfs "$ROOT/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$ROOT/dev/pts"
ln -s pts/ptmx "$ROOT/dev/ptmx"
mount --bind -o ro "$REPO" "$ROOT/run/vcn/repo"
exec chroot "$ROOT" /usr/bin/env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
	HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 \
	VCN_APPLIANCE="${VCN_APPLIANCE-}" VCN_ROLL="${VCN_ROLL-}" VCN_OS="${VCN_OS-}" "$@"
`

func (t *tree) env() []string {
	return []string{"BASE=" + t.base, "DIR=" + t.dir, "REPO=" + t.repo, "ROOT=" + filepath.Join(t.dir, "root")}
}

// inside runs a command in the tree.
func (t *tree) inside(ctx context.Context, s step) ([]byte, error) {
	s.script, s.env = chrootScript, append(t.env(), s.env...)
	return s.run(ctx)
}

// merged runs a shell script beside the tree, mounted at $ROOT with nothing in
// it but its own files.
func (t *tree) merged(ctx context.Context, s step) ([]byte, error) {
	s.script, s.env = overlayScript+s.script, append(t.env(), s.env...)
	return s.run(ctx)
}
