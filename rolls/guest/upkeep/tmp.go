package upkeep

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"vcn/rolls/guest/node"
)

// longRun is a little less than the age at which Debian removes a file from /tmp. A younger program has made no such file.
const longRun = 9 * 24 * time.Hour

// CleanTemporary removes old temporary files by the system's rules. It spares all files of an account that has
// a program which may have made them. systemd-tmpfiles skips what is locked, so no name of a user's has to be passed to it.
func CleanTemporary(n node.Node) error {
	spared := map[int]bool{}
	for _, p := range accountProcesses(n) {
		spared[p.uid] = spared[p.uid] || p.age > longRun
	}
	for _, dir := range []string{"/tmp", "/var/tmp"} {
		for _, name := range n.Names(dir) {
			path := n.Path(dir + "/" + name)
			info, err := os.Lstat(path)
			if err != nil || !spared[int(node.Stat(info).Uid)] {
				continue
			}
			if !info.IsDir() && !info.Mode().IsRegular() {
				continue
			}
			f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
			if errors.Is(err, os.ErrNotExist) {
				continue
			} else if err != nil {
				return fmt.Errorf("spare the files of a running program: %w", err)
			}
			defer f.Close()
			_ = syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) // its owner's lock does as well
		}
	}
	out, err := exec.Command("systemd-tmpfiles", "--clean").CombinedOutput()
	if err != nil {
		return fmt.Errorf("systemd-tmpfiles: %w: %s", err, out)
	}
	return nil
}
