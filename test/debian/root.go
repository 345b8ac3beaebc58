package debian

import (
	"os/exec"
	"strings"
	"testing"

	"vcn/rolls"
)

// install makes a system of the release $3 with the packages $2 in the directory $1, from the mirrors that follow.
const install = `dir=$1 packages=$2 release=$3; shift 3
mkdir -p "${dir%/*}"; exec 9>"$dir.lock"; flock 9
[ ! -e "$dir/complete" ] || exit 0
rm -rf --one-file-system "$dir"
unshare --mount mmdebstrap --variant=apt --dpkgopt=force-unsafe-io --include="$packages" "$release" "$dir" "$@"
touch "$dir/complete"`

// Root returns the directory of a whole system with some packages. It is named after the first package, and kept as
// that of Program is.
func Root(tb testing.TB, system rolls.System, packages ...string) string {
	tb.Helper()
	dir := cacheDir(packages[0]+"-root", system)
	args := append([]string{"-ec", install, "install", dir, strings.Join(packages, ","), system.Codename()}, mirrors(tb, system)...)
	if out, err := exec.CommandContext(tb.Context(), "sh", args...).CombinedOutput(); err != nil {
		tb.Fatalf("install %s: %v\n%s", packages, err, out)
	}
	return dir
}
