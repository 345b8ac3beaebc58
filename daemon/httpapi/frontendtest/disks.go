package frontendtest

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
)

// ownDisk is the disk of a frontend that shares nothing with the others.
type ownDisk struct {
	dir    string
	mounts []string
}

// OwnDisk gives the frontend of a reservation a directory of its own, and returns it. Its homes are in home/ below that
// directory. Paths that begin with one of mounts, such as /snapshot, lead there too. Call it before the first connection.
func (f *Frontends) OwnDisk(reservation string, mounts ...string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.disks[reservation] = ownDisk{f.tb.TempDir(), mounts}
	return f.disks[reservation].dir
}

// login is an account on one frontend.
type login struct {
	account, home string
	disk          ownDisk // zero on a frontend with the shared homes
}

func (f *Frontends) loginOf(reservation, account string) login {
	f.mu.Lock()
	disk, hasOwn := f.disks[reservation]
	f.mu.Unlock()
	if !hasOwn {
		return login{account: account, home: f.Home(account)}
	}
	home := filepath.Join(disk.dir, "home", account)
	if err := os.MkdirAll(home, 0o700); err != nil {
		f.tb.Error(err)
	}
	return login{account, home, disk}
}

// mapCommand returns a command in which the mounts lead to the disk.
func (d ownDisk) mapCommand(command string) string {
	for _, mount := range d.mounts {
		command = strings.ReplaceAll(command, mount, d.dir+mount)
	}
	return command
}

// mapRequest returns an SFTP request whose path leads to the disk, if that path is on one of the mounts.
func (d ownDisk) mapRequest(packet []byte) []byte {
	if len(packet) < handleAt {
		return packet
	}
	for _, mount := range d.mounts {
		if strings.HasPrefix(string(packet[handleAt:]), mount) {
			mapped := append(append(packet[:handleAt:handleAt], d.dir...), packet[handleAt:]...)
			binary.BigEndian.PutUint32(mapped, uint32(len(mapped)-4))
			binary.BigEndian.PutUint32(mapped[handleAt-4:], binary.BigEndian.Uint32(packet[handleAt-4:])+uint32(len(d.dir)))
			return mapped
		}
	}
	return packet
}
