package inventory

import (
	"context"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// roots are the directories that are compared with the baseline, beside the new entries of /. Only those of the package
// manager (/boot and the rest of /usr) and of temporary files are left out.
var roots = []string{"/etc", "/home", "/media", "/mnt", "/opt", "/root", "/srv", "/usr/local", "/var"}

const (
	crontabDir  = "/var/spool/cron/crontabs"
	podmanStore = "/var/lib/containers/users/*/storage/"
	keepList    = "/etc/vcn/keep"
	// keepHooks print further paths that a handover keeps.
	keepHooks       = guestapi.Dir + "keep.d"
	keepHookTimeMax = 10 * time.Second
	// copiedList has the files that the roll files has copied from the frontend.
	copiedList = "/var/lib/vcn/files/names0"
	// generatedDir has lists like generated, of other rolls.
	generatedDir = guestapi.Dir + "generated.d"
	// generatedMark begins a file that the roll slurm writes until the owner removes this line.
	generatedMark = "# Written at each start of slurmd."
)

// generated are the files that programs write by themselves, as patterns of path.Match.
var generated = []string{
	"/etc/.pwd.lock", "/etc/.updated", "/etc/group-", "/etc/gshadow", "/etc/gshadow-", "/etc/passwd-", "/etc/shadow-", "/etc/sub[gu]id-",
	"/etc/ld.so.cache", "/etc/machine-id", "/etc/mtab", "/etc/ssh/ssh_host_ecdsa_key*", "/etc/ssh/ssh_host_rsa_key*",
	"/etc/vcn/*.lock", "/etc/motd.d/vcn", "/etc/condor/config.d/40-drained.config", "/etc/mfs/mfshdd.cfg",
	"/etc/slurm/job-ids.conf", "/etc/slurm/merged.conf", "/etc/slurm/slot.conf",
	"/lost+found",
	"/root/.*_history", "/root/.Xauthority", "/root/.cache", "/root/.config/procps", "/root/.lesshst", "/root/.local/share/nano",
	"/root/.selected_editor", "/root/.ssh/known_hosts*", "/root/.sudo_as_admin_successful", "/root/.viminfo", "/root/.wget-hsts",
}

// systemState is what Debian and the built-in rolls keep in /var. A new disk recreates it, or gets it by a handover.
// Everything else in /var may be the owner's data, such as a database.
var systemState = []string{
	"/var/.updated", "/var/cache", "/var/log", "/var/tmp",
	"/var/backups/alternatives.*", "/var/backups/apt.*", "/var/backups/dpkg.*", "/var/backups/vcn",
	// Debian's base system and package manager.
	"/var/lib/apt", "/var/lib/chrony", "/var/lib/dbus", "/var/lib/dpkg", "/var/lib/lastlog", "/var/lib/logrotate",
	"/var/lib/man-db", "/var/lib/pam", "/var/lib/python", "/var/lib/shells.state", "/var/lib/sudo", "/var/lib/systemd",
	"/var/lib/ucf", "/var/lib/wtmpdb",
	// The services of the built-in rolls.
	"/var/lib/apache2", "/var/lib/cni", "/var/lib/condor", "/var/lib/ganglia", "/var/lib/ganglia-web", "/var/lib/gridengine",
	"/var/lib/mfs", "/var/lib/munge", "/var/lib/nfs", "/var/lib/oar", "/var/lib/php", "/var/lib/prometheus", "/var/lib/quota",
	"/var/lib/slurm", "/var/lib/vcn",
	"/var/spool/condor", "/var/spool/dma", "/var/spool/gridengine", "/var/spool/slurm-*", "/var/spool/slurmd",
	// What Podman leaves in an empty store. Its images and volumes are the users' data.
	podmanStore + "*.lock", podmanStore + "*/*.lock", podmanStore + "db.sql*", podmanStore + "defaultNetworkBackend",
	podmanStore + "libpod", podmanStore + "overlay-*/*.json", podmanStore + "overlay/.has-mount-program",
}

// leftoverSuffixes end the names of files that an update brings and does not use, or that are about to be renamed.
var leftoverSuffixes = []string{".dpkg-dist", ".dpkg-new", ".dpkg-tmp", ".ucf-dist", ".ucf-new", ".vcn-new"}

// exemptions are the paths in which no change is an addition, with all that is below them.
type exemptions struct {
	// away has what is not on the node's disk, and what the next disk gets as it is.
	away     map[string]bool
	patterns []string
	// ownersPaths are kept as well, but for the files of rolls: the seeded ones, and imageFiles.
	ownersPaths, imageFiles map[string]bool
}

func readExemptions(n node.Node) exemptions {
	e := exemptions{away: map[string]bool{}, patterns: slices.Concat(generated, systemState), ownersPaths: map[string]bool{}, imageFiles: map[string]bool{}}
	// Not even the top of a mount may be touched: its server may be away.
	for line := range strings.Lines(n.Text("/proc/self/mounts")) {
		if words := strings.Fields(line); len(words) > 1 {
			e.away[strings.ReplaceAll(words[1], `\040`, " ")] = true
		}
	}
	for line := range strings.Lines(n.Text(keepList)) {
		switch kind, rest, _ := strings.Cut(strings.TrimSpace(line), " "); kind {
		case "path":
			_, kept, _ := strings.Cut(rest, " ")
			e.away[kept] = true
		case "owner":
			e.ownersPaths[rest] = true
		case "image":
			e.imageFiles[rest] = true
		}
	}
	for _, hook := range n.Names(keepHooks) {
		ctx, cancel := context.WithTimeout(context.Background(), keepHookTimeMax)
		out, _ := exec.CommandContext(ctx, n.Path(keepHooks+"/"+hook)).Output() // what it has not named is not kept
		cancel()
		for kept := range strings.SplitSeq(string(out), "\n") {
			e.away[kept] = true
		}
	}
	for _, list := range n.Names(generatedDir) {
		e.patterns = append(e.patterns, strings.Fields(n.Text(generatedDir+"/"+list))...)
	}
	return e
}

// copiedFiles returns the files that the next disk gets from the frontend.
func copiedFiles(n node.Node) map[string]bool {
	copied := map[string]bool{}
	for name := range strings.SplitSeq(n.Text(copiedList), "\x00") {
		copied[strings.TrimPrefix(name, ".")] = true
	}
	return copied
}

// skips reports whether a path itself is exempt.
func (e exemptions) skips(name string) bool {
	matches := func(pattern string) bool {
		matched, _ := path.Match(pattern, name)
		return matched
	}
	return e.away[name] || slices.Contains(leftoverSuffixes, path.Ext(name)) || slices.ContainsFunc(e.patterns, matches)
}

// exempt reports whether a path or a directory above it is exempt.
func (e exemptions) exempt(name string) bool { return atOrAbove(name, e.skips) }

// keptForOwner reports whether the specification has the next disk get a file that is not seeded.
func (e exemptions) keptForOwner(name string) bool {
	return !e.imageFiles[name] && atOrAbove(name, func(dir string) bool { return e.ownersPaths[dir] })
}

func atOrAbove(name string, is func(string) bool) bool {
	for ; name != "/"; name = path.Dir(name) {
		if is(name) {
			return true
		}
	}
	return false
}
