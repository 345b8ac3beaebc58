package virtiofsd

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"vcn/hostops/images"
	"vcn/rolls"
)

// unpack puts the package and its libraries into the directory $1, from the mirrors that follow.
const unpack = `dir=$1 lib=$1/usr/lib/x86_64-linux-gnu; shift
mkdir -p "${dir%/*}"; exec 9>"$dir.lock"; flock 9
[ ! -x "$dir/virtiofsd" ] || exit 0
rm -rf --one-file-system "$dir"
unshare --mount mmdebstrap --variant=extract --include=virtiofsd trixie "$dir" "$@"
printf '#!/bin/sh\nexec "%s/ld-linux-x86-64.so.2" --library-path "%s" "%s/usr/libexec/virtiofsd" "$@"\n' "$lib" "$lib" "$dir" >"$dir/virtiofsd"
chmod 755 "$dir/virtiofsd"`

// Program returns a path that every user can run. It is kept in VCN_CACHE, or else in /var/cache.
func Program(tb testing.TB) string {
	tb.Helper()
	dir := filepath.Join(cmp.Or(os.Getenv("VCN_CACHE"), "/var/cache"), "vcn-virtiofsd")
	mirrors, err := images.Mirrors(tb.Context(), rolls.Debian13)
	if err != nil {
		tb.Fatal(err)
	}
	if out, err := exec.CommandContext(tb.Context(), "sh", append([]string{"-ec", unpack, "unpack", dir}, mirrors...)...).CombinedOutput(); err != nil {
		tb.Fatalf("unpack virtiofsd: %v\n%s", err, out)
	}
	return filepath.Join(dir, "virtiofsd")
}
