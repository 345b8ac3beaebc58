package run

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	homesDir   = "/home/"
	recordsDir = homesDir + guestapi.RunsDir
	// liveDir has the order, and the record as of this boot.
	liveDir   = "/run/vcn-run/"
	orderFile = liveDir + "order"
	// A record has one block from its start, so the outcome can be written to a full disk.
	recordBytes  = 4096
	recordSuffix = ".json"
	// runsKept bounds the logs on homes that many runs use. They count for the account's quota, and only root can remove them.
	runsKept = 30
)

// record is all that a frontend must remember of a run.
type record struct {
	guestapi.RunStatus
	CommandEnded bool
	CommandExit  int
	Interrupted  bool // nobody has seen the command's end
	Restarted    bool
	Failures     []string // the first jobs that have failed
	FailedJobs   []string // their ids
	FailureCount int
	LackedMemory bool // a program on the frontend was ended for its memory
}

func logFile(id string) string    { return recordsDir + id + ".log" }
func recordFile(id string) string { return recordsDir + id + recordSuffix }
func startMark(id string) string  { return recordsDir + id + guestapi.RunStartSuffix }
func jobsDir(id string) string    { return recordsDir + id + guestapi.RunJobsSuffix + "/" }

func readRecord(n node.Node, file string) (r record, found bool) {
	if json.Unmarshal([]byte(n.Text(file)), &r) != nil {
		return record{RunStatus: guestapi.RunStatus{State: guestapi.RunWaiting}}, false
	}
	return r, true
}

// currentRecord also finds the record of a run whose cluster has ended.
func currentRecord(n node.Node, id string) record {
	r, found := readRecord(n, liveDir+id)
	if !found {
		r, _ = readRecord(n, recordFile(id))
	}
	return r
}

func (r record) encode() []byte {
	text, _ := json.Marshal(r) // it has only texts and numbers
	return text
}

// publish shows the record to the host and to clients.
func (r record) publish(n node.Node, id string) error {
	return n.Replace(liveDir+id, node.File{Content: r.encode(), Mode: 0o644, UID: os.Getuid(), GID: os.Getgid()})
}

// persist writes the record to the disk of the homes.
func (r record) persist(n node.Node, id string) error {
	text := string(r.encode())
	return n.Write(recordFile(id), text+strings.Repeat(" ", max(recordBytes-len(text), 0)), os.O_SYNC)
}

// removeOldRuns makes room for one more run among the last runsKept. The state keeps older ones from starting again.
func removeOldRuns(n node.Node) {
	saved := map[string]time.Time{}
	for _, name := range n.Names(recordsDir) {
		if info, err := os.Stat(n.Path(recordsDir + name)); err == nil && path.Ext(name) == recordSuffix {
			saved[strings.TrimSuffix(name, recordSuffix)] = info.ModTime()
		}
	}
	ids := slices.SortedFunc(maps.Keys(saved), func(a, b string) int { return saved[b].Compare(saved[a]) })
	for _, id := range ids[min(len(ids), runsKept-1):] {
		for _, name := range []string{logFile(id), jobsDir(id), startMark(id), recordFile(id)} {
			_ = os.RemoveAll(n.Path(name)) // the next run tries again
		}
	}
}

// flushHomes writes all that is cached of the homes to their disk.
func flushHomes(n node.Node) error {
	homes, err := os.Open(n.Path(homesDir))
	if err != nil {
		return err
	}
	return cmp.Or(unix.Syncfs(int(homes.Fd())), homes.Close())
}

func readOrder(n node.Node) (order guestapi.RunOrder, err error) {
	if err := json.Unmarshal([]byte(n.Text(orderFile)), &order); err != nil {
		return order, fmt.Errorf("read %s: %w", orderFile, err)
	}
	return order, nil
}

// lockHome takes the flock(2) of a home. Attached clients share it. Of all files, only the home is sure to exist
// before a run, and cannot be replaced by its account.
func lockHome(n node.Node, user string, how int) (*os.File, error) {
	home, err := os.Open(n.Path(homesDir + user))
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(home.Fd()), how); err != nil {
		home.Close()
		return nil, err
	}
	return home, nil
}

func isAttached(n node.Node, user string) bool {
	home, err := lockHome(n, user, unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		home.Close()
	}
	return errors.Is(err, unix.EWOULDBLOCK)
}

func uploadMark(user, upload string) string {
	return homesDir + user + "/" + guestapi.UploadsDir + upload
}

func isUploaded(n node.Node, user, upload string) bool {
	return upload == "" || n.Exists(uploadMark(user, upload))
}
