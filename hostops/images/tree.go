package images

import (
	"context"
	"os"
	"path/filepath"
)

// tree is a base tree with an overlay on it. It is mounted inside steps only.
type tree struct {
	base    string // lower, read-only
	dir     string // holds upper, work, root, dev
	repo    string // flat repository, bound to /run/vcn/repo inside
	sandbox sandbox
}

func newTree(base, dir, repo string, box sandbox) (*tree, error) {
	for _, d := range []string{"upper", "work", "root", "dev"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return nil, err
		}
	}
	return &tree{base: base, dir: dir, repo: repo, sandbox: box}, nil
}

// overlayScript mounts the tree at $ROOT. Modes and owner of the upper directory
// are those of the merged root.
const overlayScript = `set -eu
mount --make-rprivate /
mount -t overlay overlay -o "lowerdir=$BASE,upperdir=$DIR/upper,workdir=$DIR/work" "$ROOT" || {
	echo "cannot mount an overlay on $DIR: the cache directory wants ext4 or xfs below it"; exit 1; }
`

// systemScript makes the tree a place to run programs in: /sys, a few devices, and memory for what
// must not reach the image. Some packages look up the name of the machine that they are installed on.
//
// Each device is a mount of its own, so that one which a script makes in /dev cannot be opened.
// They are copies where the host allows it, so that chmod does not change the host's.
const systemScript = overlayScript + `
hostname localhost
mount -t sysfs -o ro,nosuid,nodev,noexec sysfs "$ROOT/sys"
mount -t tmpfs -o mode=0755 tmpfs "$ROOT/run"
mount -t tmpfs -o mode=1777 tmpfs "$ROOT/tmp"
mount -t tmpfs -o mode=0755,nodev tmpfs "$ROOT/dev"
mount -t tmpfs tmpfs "$DIR/dev"
devices='null zero full random urandom tty' from=$DIR/dev
(cd /dev && cp -a $devices "$from" 2>/dev/null) || from=/dev
for n in $devices; do
	: >"$ROOT/dev/$n"; mount --bind "$from/$n" "$ROOT/dev/$n"
done
ln -s /proc/self/fd "$ROOT/dev/fd"
ln -s fd/0 "$ROOT/dev/stdin"; ln -s fd/1 "$ROOT/dev/stdout"; ln -s fd/2 "$ROOT/dev/stderr"
mkdir -p "$ROOT/dev/shm" "$ROOT/dev/pts" "$ROOT/run/lock" "$ROOT/run/vcn/repo"
mount -t tmpfs -o mode=1777,nodev tmpfs "$ROOT/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$ROOT/dev/pts"
ln -s pts/ptmx "$ROOT/dev/ptmx"
mount --bind -o ro "$REPO" "$ROOT/run/vcn/repo"
set -- /usr/bin/env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
	HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 \
	${JOBS_MAX:+OMP_THREAD_LIMIT=$JOBS_MAX} \
	VCN_APPLIANCE="${VCN_APPLIANCE-}" VCN_ROLL="${VCN_ROLL-}" VCN_OS="${VCN_OS-}" "$@"
`

// insideScript runs its arguments in the tree, in the sandbox.
const insideScript = systemScript + bubblewrapScript + `confine --bind "$ROOT" / --dev-bind "$ROOT/dev" /dev $proc -- "$@"
`

// besideScript runs its arguments beside the tree, in the sandbox. A link in the tree may lead
// anywhere, so they see nothing of the host but its programs and the directories of the build.
const besideScript = overlayScript + bubblewrapScript + `confine $programs $proc --dev /dev --bind "$ROOT" "$ROOT" \
	${OUT:+--bind "$OUT" "$OUT"} ${MODS:+--bind "$MODS" "$MODS"} -- "$@"
`

func (t *tree) env() []string {
	return []string{"BASE=" + t.base, "DIR=" + t.dir, "REPO=" + t.repo, "ROOT=" + filepath.Join(t.dir, "root")}
}

// inside runs a command in the tree.
func (t *tree) inside(ctx context.Context, s step) ([]byte, error) {
	s.env = append(t.env(), s.env...)
	s.script = insideScript
	return t.sandbox.runBubblewrap(ctx, s)
}

// merged runs a shell script beside the tree, mounted at $ROOT with nothing in
// it but its own files. The script may write to $ROOT, $OUT and $MODS.
func (t *tree) merged(ctx context.Context, s step) ([]byte, error) {
	s.env = append(t.env(), s.env...)
	s.script, s.args = besideScript, append([]string{"/bin/sh", "-euc", s.script, "sh"}, s.args...)
	return t.sandbox.runBubblewrap(ctx, s)
}
