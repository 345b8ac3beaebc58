package inventory

import (
	"os"
	"strings"

	"vcn/rolls/guest/node"
)

// unrestartedFile has the process IDs of the services that the last update could not restart.
const unrestartedFile = "/run/vcn-update/unrestarted"

// NoteUnrestarted records the main processes of the services that still use replaced files. Until such a process
// ends, reports give the packages of those files their former versions.
func NoteUnrestarted(n node.Node, pids []string) error {
	return n.Write(unrestartedFile, strings.Join(pids, "\n"), os.O_TRUNC)
}

// ReplacedFiles returns the programs and libraries that a process runs, and that are no longer on the disk.
func ReplacedFiles(n node.Node, pid string) (paths []string) {
	for line := range strings.Lines(n.Text("/proc/" + pid + "/maps")) {
		mapping, deleted := strings.CutSuffix(line, " (deleted)\n")
		if _, rest, inUsr := strings.Cut(mapping, " /usr/"); deleted && inUsr {
			paths = append(paths, "/usr/"+rest)
		}
	}
	return paths
}

// outdatedPackages returns the updated packages whose former files a service still runs.
func (s *survey) outdatedPackages() map[string]bool {
	running := map[string]bool{}
	for pid := range strings.FieldsSeq(s.node.Text(unrestartedFile)) {
		for _, path := range ReplacedFiles(s.node, pid) {
			running[unversionedPath(path)] = true
		}
	}
	if len(running) == 0 {
		return nil
	}
	outdated := map[string]bool{}
	for name, p := range s.packages {
		if p.version == s.Image[name] {
			continue
		}
		for path := range strings.SplitSeq(s.node.Text(listFile(s.node, name)), "\n") {
			if running[unversionedPath(path)] {
				outdated[name] = true
			}
		}
	}
	return outdated
}

// unversionedPath returns a name that is equal for all versions of a program or a library. Debian 12 lists files of
// /usr/lib below /lib, and the name of a library often ends in its version.
func unversionedPath(path string) string {
	path = strings.TrimSuffix(strings.TrimPrefix(path, "/usr"), ".dpkg-new")
	if library, _, versioned := strings.Cut(path, ".so."); versioned {
		return library + ".so."
	}
	return path
}

// noteFormerVersions records the versions that an update has replaced. A package that was outdated before the update
// keeps its older record, because that version still runs.
func (s *survey) noteFormerVersions(before map[string]installed, outdated map[string]bool) {
	for name, was := range before {
		if s.packages[name].version != was.version && !outdated[name] {
			s.Former[name] = was.version
		}
	}
}
