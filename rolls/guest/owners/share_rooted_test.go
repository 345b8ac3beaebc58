//go:build rooted

package owners

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/passwd"
)

// sharedDisk returns a new volume of a cluster with the members ann and ben.
func sharedDisk(t *testing.T) *disk {
	d := newDisk(t)
	d.seed("ann 2001, ben 2002", "")
	d.must(d.frontend.Write(node.ProjectGroupList, "ann\nben\n", os.O_TRUNC))
	d.must(Share(d.frontend, d.dir))
	d.follow("ann 2001, ben 2002")
	return d
}

// follow does what the frontend does after its accounts have changed.
func (d *disk) follow(accounts string) {
	d.t.Helper()
	d.seed(accounts, "")
	d.must(Convert(d.frontend, d.dir))
}

// wantRights fails unless a file has the owner, the group and the mode in want.
func (d *disk) wantRights(name, want string) {
	d.t.Helper()
	info, err := os.Lstat(filepath.Join(d.dir, name))
	d.must(err)
	if stat := node.Stat(info); fmt.Sprintf("%d %d %o", stat.Uid, stat.Gid, stat.Mode&0o7777) != want {
		d.t.Errorf("%s has %d %d %o, want %s", name, stat.Uid, stat.Gid, stat.Mode&0o7777, want)
	}
}

// makeDirectory makes the directory that a member gets from mkdir.
func (d *disk) makeDirectory(name string, uid int) {
	dir := filepath.Join(d.dir, name)
	d.must(errors.Join(os.Mkdir(dir, 0o700), os.Chown(dir, uid, passwd.ProjectGID), os.Chmod(dir, fs.ModeSetgid|0o775)))
}

func TestAVolumeIsOpenToAllOnlyWhileThereAreGuests(t *testing.T) {
	d := sharedDisk(t)
	d.wantRights(".", "0 60000 2775")
	d.follow("ann 2001, ben 2002, guest 2003")
	d.wantRights(".", "0 60000 3777")
	d.follow("ann 2001")
	d.wantRights(".", "0 60000 2775")
}

func TestAModeThatTheOwnerHasChosenStays(t *testing.T) {
	d := sharedDisk(t)
	d.follow("ann 2001, student 2003")
	d.must(os.Chmod(d.dir, fs.ModeSetgid|0o775))
	for range 2 {
		d.follow("ann 2001, student 2003")
		d.wantRights(".", "0 60000 2775")
	}
}

func TestAnExistingVolumeKeepsItsPermissions(t *testing.T) {
	d := oldDisk(t)
	d.must(os.Chmod(d.dir, fs.ModeSticky|0o777))
	d.must(d.frontend.Write(node.ProjectGroupList, "ann\nben\n", os.O_TRUNC))
	d.follow("ann 2001, ben 2002")
	d.wantRights(".", "0 0 1777")
}

func TestAConversionKeepsTheProjectsGroup(t *testing.T) {
	d := sharedDisk(t)
	d.makeDirectory("results", 2001)
	d.follow("ann 2002, ben 2001")
	d.wantRights("results", "2002 60000 2775")
}

func TestAVolumeOfTheGroupIsClosedWhenItGetsHomes(t *testing.T) {
	d := sharedDisk(t)
	d.makeDirectory("ann", 2001)
	d.must(Unshare(d.frontend, d.dir))
	d.follow("ann 2001, ben 2002, guest 2003")
	d.wantRights(".", "0 0 755")
	d.wantRights("ann", "2001 60000 700")
}

func TestRecordsThatRootHasNotWrittenAreSetAside(t *testing.T) {
	for name, replace := range map[string]func(d *disk){
		"a member's directory": func(d *disk) {
			d.makeDirectory(recordsDir, 2002)
			d.must(node.At(d.dir).Write(listFile, "ben 1000000000 2001\n", 0))
		},
		"a link": func(d *disk) { d.must(os.Symlink(d.frontend.Path("/etc"), filepath.Join(d.dir, recordsDir))) },
	} {
		t.Run(name, func(t *testing.T) {
			d := sharedDisk(t)
			d.makeDirectory("results", 2001)
			d.must(os.Rename(filepath.Join(d.dir, recordsDir), filepath.Join(d.dir, "moved")))
			replace(d)
			d.follow("ann 2001, ben 2002")
			d.wantRights("results", "2001 60000 2775")
			d.wantRights(recordsDir, "0 60000 2700")
			if d.frontend.Exists("/etc/" + listName) {
				t.Error("the list was written outside the volume")
			}
		})
	}
}
