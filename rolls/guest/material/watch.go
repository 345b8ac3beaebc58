package material

import (
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
)

const (
	changes = unix.IN_CLOSE_WRITE | unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVE | unix.IN_ATTRIB
	// settleTime lets the upload of a folder go on, before a round begins.
	settleTime = 2 * time.Second
	// A student may have made room, or deleted the folder.
	retryEvery, roundEvery = time.Minute, 10 * time.Minute
)

// Watch hands out the material whenever it or the list of homes changes.
func Watch(n node.Node) error {
	watcher, err := n.NewWatcher()
	if err != nil {
		return err
	}
	defer watcher.Close()
	for {
		if err := watcher.Add("/home", unix.IN_CREATE|unix.IN_MOVED_TO); err != nil {
			return err
		}
		pause := roundEvery
		if err := HandOut(n, func(dir string) error { return watcher.Add(dir, changes) }); err != nil {
			fmt.Fprintln(os.Stderr, err)
			pause = retryEvery
		}
		if err := node.Poll(pause, watcher.Readable()); err != nil {
			return err
		}
		time.Sleep(settleTime)
		watcher.TakeEvents()
	}
}

// HandOut does one round. Admins keep their link to the originals. watch is called before each folder is read.
func HandOut(n node.Node, watch func(dir string) error) error {
	originals, err := scanFolder(n, ".", watch)
	if err != nil {
		return err
	}
	linkLargest(originals)
	var failures []error
	accounts, _ := n.Accounts()
	for _, a := range accounts {
		info, err := os.Stat(n.Path("/home/" + a.Name))
		if a.Admin || err != nil {
			continue
		}
		owner := node.Stat(info)
		if err := node.RunAs(int(owner.Uid), int(owner.Gid), func() error { return updateHome(n, a.Name, originals) }); err != nil {
			failures = append(failures, fmt.Errorf("%s lacks material: %w", a.Name, err))
		}
	}
	return errors.Join(failures...)
}
