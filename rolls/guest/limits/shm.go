package limits

import (
	"bufio"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"vcn/rolls/guestapi"
)

const shmDir = "/dev/shm"

// freeSharedMemory deletes an account's shared memory if that alone exceeds a limit, and reports whether it did.
// Such memory would outlast all programs.
func (l *Limiter) freeSharedMemory(slice cgroup, limitBytes int64, why string) bool {
	uid, known := l.uids[slice.account]
	if !known || sumFields(slice.text("memory.stat"), "shmem ") <= limitBytes {
		return false
	}
	segments, segmentBytes := l.detachedSegments(uid)
	if l.shmFileBytes(uid)+segmentBytes <= limitBytes/2 { // running programs have most of it
		return false
	}
	l.notify(slice.account, guestapi.KilledForMemory, "Your files in /dev/shm were deleted, and the programs that used them were ended. "+why)
	slice.killAndWait(slices.DeleteFunc(slice.pids(), func(pid int) bool { return !l.usesShmFile(pid) }))
	for _, id := range segments {
		_, _ = unix.SysvShmCtl(id, unix.IPC_RMID, nil) // its owner may have removed it
	}
	return l.findShmFiles(uid, "-delete").Run() == nil
}

// findShmFiles returns a command for an account's files. find(1) is safe against directories that become links,
// and needs little memory for millions of files.
func (l *Limiter) findShmFiles(uid int, action ...string) *exec.Cmd {
	return exec.Command("find", append([]string{l.node.Path(shmDir), "-xdev", "-type", "f", "-uid", strconv.Itoa(uid)}, action...)...)
}

func (l *Limiter) shmFileBytes(uid int) (bytes int64) {
	find := l.findShmFiles(uid, "-printf", `%k\n`)
	output, err := find.StdoutPipe()
	if err != nil || find.Start() != nil {
		return 0
	}
	for lines := bufio.NewScanner(output); lines.Scan(); {
		bytes += parseNumber(lines.Text()) << 10
	}
	_ = find.Wait() // it fails for files that vanish
	return bytes
}

// detachedSegments returns the System V segments that an account has made and no process uses.
func (l *Limiter) detachedSegments(uid int) (ids []int, bytes int64) {
	const id, attached, creator, residentBytes = 1, 6, 9, 14 // columns
	for line := range strings.Lines(l.node.Text("/proc/sysvipc/shm")) {
		fields := strings.Fields(line)
		if len(fields) > residentBytes && fields[creator] == strconv.Itoa(uid) && fields[attached] == "0" {
			ids = append(ids, int(parseNumber(fields[id])))
			bytes += parseNumber(fields[residentBytes])
		}
	}
	return ids, bytes
}

func (l *Limiter) usesShmFile(pid int) bool {
	prefix := l.node.Path(shmDir) + "/"
	if strings.Contains(l.node.Text(procDir(pid)+"/maps"), prefix) {
		return true
	}
	return slices.ContainsFunc(l.node.Names(procDir(pid)+"/fd"), func(fd string) bool {
		target, _ := os.Readlink(l.node.Path(procDir(pid) + "/fd/" + fd))
		return strings.HasPrefix(target, prefix)
	})
}
