package testbed

import "os/exec"

// cgroupsScript runs a command in the network namespace $2. "ip netns exec" mounts a new /sys, which
// lacks the cgroups that limit the builds of images. So they wait in the directory $1 meanwhile.
// If the machine has none, the command runs all the same.
const cgroupsScript = `dir=$1 ns=$2; shift 2
mkdir -p "$dir" && mount --rbind /sys/fs/cgroup "$dir"
exec ip netns exec "$ns" sh -c 'mount --no-mtab --move "$0" /sys/fs/cgroup; exec "$@"' "$dir" "$@"
`

// commandWithCgroups returns a command that becomes the program argv, in a network namespace and
// with the machine's cgroups. It makes the empty directory dir.
func commandWithCgroups(netns, dir string, argv ...string) *exec.Cmd {
	return exec.Command("unshare", append([]string{"--mount", "--propagation", "slave", "sh", "-c", cgroupsScript, "sh", dir, netns}, argv...)...)
}
