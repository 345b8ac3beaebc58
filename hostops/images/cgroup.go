package images

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"vcn/internal/oom"
)

const (
	cgroupRoot   = "/sys/fs/cgroup"
	cgroupPrefix = "vcn-build-"
	// buildTasksMax bounds the processes and threads of a build, where its cgroup can.
	buildTasksMax = 8192
)

// joinScript moves a step into $CGROUP. Should the whole host run out of memory, the kernel kills the step before a guest.
const joinScript = `echo 0 >"$CGROUP/cgroup.procs" && ` + oom.KillFirst + " || exit\n"

// cgroup is a control group that limits the memory of one build, with its files in /tmp and /run.
type cgroup struct {
	dir   string
	v1    bool
	limit int64 // bytes
}

// newCgroup makes a control group. It is named after a directory that the caller has to itself, so
// that it replaces the one that a killed process has left.
func newCgroup(ownDir string, limit int64) (*cgroup, error) {
	var id syscall.Stat_t
	if err := syscall.Stat(ownDir, &id); err != nil {
		return nil, fmt.Errorf("stat %s: %w", ownDir, err)
	}
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	parent, v1, err := findCgroupParent(cgroupRoot, string(own))
	if err != nil {
		return nil, err
	}
	g := &cgroup{dir: filepath.Join(parent, fmt.Sprintf("%s%d-%d", cgroupPrefix, id.Dev, id.Ino)), v1: v1, limit: limit}
	if err := g.remove(); err != nil {
		return nil, err
	}
	if err := syscall.Mkdir(g.dir, 0o755); err != nil {
		return nil, fmt.Errorf("make a cgroup: %w (%s)", err, parent)
	}
	if err := g.writeLimits(); err != nil {
		return nil, errors.Join(err, g.remove())
	}
	return g, nil
}

// findCgroupParent returns the nearest cgroup, from the process's own upwards, whose children can limit
// memory. own is the text of /proc/self/cgroup. In version 2 a cgroup with processes has no such
// children, so under systemd this is the slice of vcnd.service.
func findCgroupParent(root, own string) (dir string, v1 bool, err error) {
	group := "/"
	for line := range strings.Lines(own) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, name, _ := strings.Cut(rest, ":")
		if slices.Contains(strings.Split(controllers, ","), "memory") {
			root, group, v1 = filepath.Join(root, controllers), name, true
			break
		}
		if controllers == "" {
			group = name
		}
	}
	for group = path.Join("/", group); ; group = path.Dir(group) {
		if dir := filepath.Join(root, group); limitsChildren(dir, v1) {
			return dir, v1, nil
		}
		if group == "/" {
			return "", v1, fmt.Errorf("no cgroup in %s has the memory controller", root)
		}
	}
}

// limitsChildren reports whether the children of a cgroup have the memory controller.
func limitsChildren(dir string, v1 bool) bool {
	if v1 {
		_, err := os.Stat(filepath.Join(dir, "memory.limit_in_bytes"))
		return err == nil
	}
	controllers, _ := os.ReadFile(filepath.Join(dir, "cgroup.subtree_control"))
	return slices.Contains(strings.Fields(string(controllers)), "memory")
}

// writeLimits limits the memory, and also swap and tasks if the cgroup counts them.
func (g *cgroup) writeLimits() error {
	memory, optional := "memory.max", map[string]int64{"memory.swap.max": 0, "pids.max": buildTasksMax}
	if g.v1 {
		memory, optional = "memory.limit_in_bytes", map[string]int64{"memory.memsw.limit_in_bytes": g.limit}
	}
	if err := g.write(memory, g.limit); err != nil {
		return err
	}
	for name, value := range optional {
		if err := g.write(name, value); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func (g *cgroup) write(name string, value int64) error {
	f, err := os.OpenFile(filepath.Join(g.dir, name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(strconv.FormatInt(value, 10))
	return errors.Join(err, f.Close())
}

var oomKills = regexp.MustCompile(`(?m)^oom_kill [1-9]`)

// hasKilled reports whether the kernel has killed one of the cgroup's processes for lack of memory.
func (g *cgroup) hasKilled() bool {
	name := "memory.events"
	if g.v1 {
		name = "memory.oom_control"
	}
	counts, _ := os.ReadFile(filepath.Join(g.dir, name))
	return oomKills.Match(counts)
}

// remove removes the cgroup if it exists. It fails while the cgroup has processes.
func (g *cgroup) remove() error {
	if err := syscall.Rmdir(g.dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove a cgroup: %w (%s)", err, g.dir)
	}
	return nil
}
