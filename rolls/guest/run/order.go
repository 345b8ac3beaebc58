package run

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// Order takes a guestapi.RunOrder, and sees that it is supervised. It returns the status when that is news, or when
// the time has passed.
func Order(n node.Node, in io.Reader, timeout time.Duration) (status guestapi.RunStatus, err error) {
	text, err := io.ReadAll(in)
	var order guestapi.RunOrder
	if err != nil || json.Unmarshal(text, &order) != nil || len(order.Command) == 0 {
		return status, fmt.Errorf("%w: want a run as JSON on standard input", node.ErrUsage)
	}
	if err := n.Replace(orderFile, node.File{Content: text, Mode: 0o600, UID: os.Getuid(), GID: os.Getgid()}); err != nil {
		return status, err
	}
	watcher, err := n.NewWatcher()
	if err != nil {
		return status, err
	}
	defer watcher.Close()
	if err := watcher.Add(liveDir, unix.IN_MOVED_TO); err != nil {
		return status, err
	}
	if !n.Exists(liveDir + order.ID) {
		if out, err := exec.Command("systemctl", "start", "--no-block", "vcn-run.service").CombinedOutput(); err != nil {
			return status, fmt.Errorf("start vcn-run.service: %w: %s", err, out)
		}
	}
	for deadline := time.Now().Add(timeout); ; watcher.TakeEvents() {
		r, supervised := readRecord(n, liveDir+order.ID)
		late := time.Now().After(deadline)
		if supervised && (late || r.Mark() != order.Known) {
			r.Log = endOfLog(n, order.ID)
			return r.RunStatus, nil
		}
		if late {
			return status, fmt.Errorf("vcn-run.service has not started within %s", timeout)
		}
		if err := node.Poll(time.Until(deadline), watcher.Readable()); err != nil {
			return status, err
		}
	}
}

func endOfLog(n node.Node, id string) string {
	log, err := os.Open(n.Path(logFile(id)))
	if err != nil {
		return ""
	}
	defer log.Close()
	_, _ = log.Seek(-guestapi.RunLogMax, io.SeekEnd) // a shorter file is read from its start
	text, _ := io.ReadAll(io.LimitReader(log, guestapi.RunLogMax))
	return string(text)
}
