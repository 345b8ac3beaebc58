package activity

import (
	"fmt"
	"hash/fnv"
	"os"
	"path"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/live"
	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// changeWaitMax is how long a question for the queue waits for a change of the cluster.
const changeWaitMax = 20 * time.Second

// AwaitQueue sleeps until the mark of the queues differs from known, or the time has passed. It returns the mark
// for the next call, or at once "" if a scheduler does not name the files that change with its queue.
func AwaitQueue(n node.Node, timeout time.Duration, known string) (mark string, err error) {
	files, complete := queueFiles(n)
	if !complete {
		return "", nil
	}
	watcher, err := n.NewWatcher()
	if err != nil {
		return "", err
	}
	defer watcher.Close()
	for _, file := range files {
		if err := watcher.Add(path.Dir(file), unix.IN_MODIFY|unix.IN_MOVED_TO|unix.IN_CREATE); err != nil {
			return "", err
		}
	}
	deadline := time.Now().Add(timeout)
	for queueMark(n, files) == known {
		if time.Now().After(deadline) {
			return known, nil
		}
		if err := node.Poll(time.Until(deadline), watcher.Readable()); err != nil {
			return "", err
		}
		watcher.TakeEvents()
	}
	// A change of the cluster restarts schedulers, and a question would only slow it down.
	if lock, err := live.Lock(n, changeWaitMax); err == nil {
		lock.Close()
	}
	return queueMark(n, files), nil
}

// queueFiles returns the files that change with the queues, and whether each scheduler has named its own.
func queueFiles(n node.Node) (files []string, complete bool) {
	for _, name := range n.Names(guestapi.QueueHooks) {
		hook := n.Path(guestapi.QueueHooks + name)
		if info, err := os.Stat(hook); err != nil || info.IsDir() || info.Mode()&0o111 == 0 {
			continue
		}
		list, err := os.ReadFile(hook + ".watch")
		if err != nil {
			return nil, false
		}
		for line := range strings.SplitSeq(string(list), "\n") {
			if path.IsAbs(line) {
				files = append(files, line)
			}
		}
	}
	return files, true
}

// queueMark returns a word that changes with the files. The times of files are coarse, so the mark of a file that
// has just changed equals no later one.
func queueMark(n node.Node, files []string) string {
	sum := fnv.New64a()
	for _, file := range files {
		info, err := os.Stat(n.Path(file))
		if err != nil {
			continue
		}
		fmt.Fprintln(sum, file, node.Stat(info).Ino, info.Size(), info.ModTime().UnixNano())
		if time.Since(info.ModTime()).Abs() < time.Second {
			fmt.Fprintln(sum, time.Now().UnixNano())
		}
	}
	return strconv.FormatUint(sum.Sum64(), 16)
}
