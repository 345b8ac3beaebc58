package bugreport

import (
	"context"
	"os/exec"
	"strings"
	"time"
)

// reportedPackages have the programs that vcnd drives.
var reportedPackages = strings.Fields("qemu-system-x86 libvirt-daemon restic virtiofsd ceph-common lvm2 open-iscsi mmdebstrap bubblewrap systemd")

// packageVersions returns a line with the version of each of these packages that is installed.
func packageVersions(names []string) string {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	args := append([]string{"--show", "--showformat=${db:Status-Status} ${Package} ${Version}\n"}, names...)
	out, _ := exec.CommandContext(ctx, "dpkg-query", args...).Output() // it fails for an unknown package, and lists the others
	var versions strings.Builder
	for line := range strings.Lines(string(out)) {
		if version, ok := strings.CutPrefix(line, "installed "); ok {
			versions.WriteString(version)
		}
	}
	return versions.String()
}
