package jobids

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurm"
)

const (
	// markFile, below a volume's mount point, has a line: the id, and the cluster that has written it.
	markFile      = "/.vcn/job-id"
	volumeList    = "/etc/vcn/volumes"
	clusterIDFile = "/etc/slurm/cluster-id"
	firstIDFile   = "/etc/slurm/job-ids.conf"
	firstIDFormat = "FirstJobId=%d\n"
	queueFile     = "/var/lib/slurm/slurmctld/job_state"
	lockFile      = "/run/vcn-job-ids.lock"

	// reserved is how far marks are ahead of a running controller. It is more than one can start between two calls of Follow.
	reserved = 100_000
	// step keeps the marks from changing with each job.
	step = 10_000
	// unmarkedID is the mark of a volume that has been used without one. Output files can have any name, so a search
	// could not find the highest id.
	unmarkedID = 10_000_001
	// wrapID is where ids begin at 1 again. Slurm's own end at 67043328.
	wrapID = 66_000_000
	// newVolumeAge is the longest time from the making of a file system to its first mark.
	newVolumeAge = time.Hour
)

// Start chooses the first id for a controller that is about to start.
func Start(n node.Node) error {
	return locked(n, func(all []volume) error {
		first := max(savedID(n), 1)
		for _, v := range all {
			first = max(first, v.id)
		}
		return begin(n, all, first)
	})
}

// Follow keeps the marks ahead of the running controller. If a volume has come with a higher mark, the ids go on from there.
func Follow(ctx context.Context, n node.Node) error {
	return locked(n, func(all []volume) error {
		next := nextID(n)
		first := next
		for _, v := range all {
			if v.cluster != clusterID(n) {
				first = max(first, v.id)
			}
		}
		if first == next {
			return mark(n, all, reserve(next))
		}
		if err := begin(n, all, first); err != nil {
			return err
		}
		_, err := slurm.Run(ctx, "", n.Path("/usr/bin/scontrol"), "reconfigure")
		return err
	})
}

// Stop gives the unused ids back after the controller has ended. A controller that has crashed may have given ids that it has not saved.
func Stop(n node.Node, orderly bool) error {
	return locked(n, func(all []volume) error {
		hasSaved := modTime(n, queueFile).After(modTime(n, firstIDFile))
		if hasSaved && (!orderly || savedID(n) == 0) {
			return nil
		}
		var own []volume
		for _, v := range all {
			if v.cluster == clusterID(n) {
				own = append(own, v)
			}
		}
		return mark(n, own, nextID(n))
	})
}

func locked(n node.Node, command func([]volume) error) error {
	lock, err := n.Lock(lockFile, time.Minute)
	if err != nil {
		return err
	}
	defer lock.Close()
	return command(readVolumes(n))
}

// begin tells Slurm its first id, and reserves the following ones.
func begin(n node.Node, all []volume, first int) error {
	if first >= wrapID {
		first = 1
	}
	return errors.Join(replace(n, firstIDFile, fmt.Sprintf(firstIDFormat, first)), mark(n, all, reserve(first)))
}

func reserve(next int) int { return next/step*step + reserved + 1 }

// nextID returns the id that the controller gives next, as far as it has saved its queue.
func nextID(n node.Node) int {
	first := 1
	_, _ = fmt.Sscanf(n.Text(firstIDFile), firstIDFormat, &first) // the image's file has only a comment
	return max(first, savedID(n))
}

// queueHeader begins queueFile in all versions of Slurm that guests run.
type queueHeader struct {
	TagLength uint32
	Tag       [17]byte
	Version   uint16
	Time      int64
	Sequence  uint32
}

// savedID returns the next id according to queueFile, or 0 if that is missing or not understood.
func savedID(n node.Node) int {
	file, err := os.Open(n.Path(queueFile))
	if err != nil {
		return 0
	}
	defer file.Close()
	var header queueHeader
	if binary.Read(file, binary.BigEndian, &header) != nil || string(header.Tag[:]) != "PROTOCOL_VERSION\x00" {
		return 0
	}
	return int(header.Sequence)
}

// volume is a mounted volume that jobs can write to.
type volume struct {
	path    string
	id      int    // its mark
	cluster string // that has written the mark
}

func readVolumes(n node.Node) (all []volume) {
	for line := range strings.Lines(n.Text(volumeList)) {
		fields := strings.Fields(line) // a read-only volume has a fourth
		if len(fields) != 3 || !n.Exists(fields[2]+"/.vcn") {
			continue
		}
		v := volume{path: fields[2]}
		if _, err := fmt.Sscan(n.Text(v.path+markFile), &v.id, &v.cluster); err != nil && !isNew(n, v.path) {
			v.id = unmarkedID
		}
		all = append(all, v)
	}
	return all
}

// isNew reports whether this node has just made the file system at a path.
func isNew(n node.Node, path string) bool {
	var stat unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, n.Path(path), 0, unix.STATX_BTIME, &stat) != nil {
		return false
	}
	var uptime float64
	_, _ = fmt.Sscan(n.Text("/proc/uptime"), &uptime) // without it no volume is new
	age := time.Since(time.Unix(stat.Btime.Sec, int64(stat.Btime.Nsec)))
	return age < newVolumeAge && age.Seconds() < uptime
}

// mark gives volumes a mark. A volume that cannot be written holds up no other.
func mark(n node.Node, all []volume, id int) error {
	var errs []error
	for _, v := range all {
		if v.id != id || v.cluster != clusterID(n) {
			errs = append(errs, replace(n, v.path+markFile, fmt.Sprintln(id, clusterID(n))))
		}
	}
	return errors.Join(errs...)
}

// replace writes a file that survives a power failure from now on.
func replace(n node.Node, name, text string) error {
	if err := n.ReplaceOrOverwrite(name, node.File{Content: []byte(text), Mode: 0o644, UID: os.Getuid(), GID: os.Getgid()}); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(n.Path(name)))
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

func clusterID(n node.Node) string { return strings.TrimSpace(n.Text(clusterIDFile)) }

func modTime(n node.Node, name string) time.Time {
	info, err := os.Stat(n.Path(name))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}
