package debian

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"vcn/hostops/images"
	"vcn/rolls"
)

// unpack puts the program $2 of the release $3 and its libraries into the directory $1, from the mirrors that follow.
const unpack = `dir=$1 path=$2 name=${2##*/} release=$3; shift 3
mkdir -p "${dir%/*}"; exec 9>"$dir.lock"; flock 9
[ ! -x "$dir/$name" ] || exit 0
rm -rf --one-file-system "$dir"
unshare --mount mmdebstrap --variant=extract --include="$name" "$release" "$dir" "$@"
lib=$dir/usr/lib/x86_64-linux-gnu
[ -e "$lib/libc.so.6" ] || lib=$dir/lib/x86_64-linux-gnu
printf '#!/bin/sh\nexec "%s/ld-linux-x86-64.so.2" --library-path "%s" "%s" "$@"\n' "$lib" "$lib" "$dir$path" >"$dir/$name"
chmod 755 "$dir/$name"`

// Program returns a copy of the program at path, whose package must have the same name. Every user can run it.
// It is kept in VCN_CACHE, or else in /var/cache.
func Program(tb testing.TB, system rolls.System, path string) string {
	tb.Helper()
	name := filepath.Base(path)
	dir := cacheDir(name, system)
	args := append([]string{"-ec", unpack, "unpack", dir, path, system.Codename()}, mirrors(tb, system)...)
	if out, err := exec.CommandContext(tb.Context(), "sh", args...).CombinedOutput(); err != nil {
		tb.Fatalf("unpack %s: %v\n%s", name, err, out)
	}
	return filepath.Join(dir, name)
}

func cacheDir(name string, system rolls.System) string {
	return filepath.Join(cmp.Or(os.Getenv("VCN_CACHE"), "/var/cache"), "vcn-"+name+"-"+system.Codename())
}

func mirrors(tb testing.TB, system rolls.System) []string {
	tb.Helper()
	lines, err := images.Mirrors(tb.Context(), system)
	if err != nil {
		tb.Fatal(err)
	}
	return lines
}
