package owners

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/passwd"
)

// The modes of a data volume's top directory.
const (
	// modeForGroup is for a cluster whose accounts are all in the project's group. It has no sticky bit, which would keep
	// colleagues from replacing each other's files.
	modeForGroup = fs.ModeDir | fs.ModeSetgid | 0o775
	// modeForAll also lets students and guests write. As in /tmp, nobody can remove what is another's.
	modeForAll = fs.ModeDir | fs.ModeSetgid | fs.ModeSticky | 0o777
)

// modeName is the record of the mode that vcn has last given to the top directory. If the directory has another mode,
// the volume's owner has chosen that, and it stays.
const modeName = "mode"

// Share gives the top directory of a new volume to the project's group. On a node without that group, the directory
// becomes like /tmp.
func Share(n node.Node, dir string) error {
	if belongsToProject(dir) { // it is not new, but has lost its records
		return nil
	}
	if !n.Exists(node.ProjectGroupList) {
		return os.Chmod(dir, modeForAll&^fs.ModeSetgid)
	}
	// The records come last, because a volume that has them is not new any more.
	mode := modeFor(n)
	if err := cmp.Or(os.Chmod(dir, mode), os.Chown(dir, sameID, passwd.ProjectGID)); err != nil {
		return err
	}
	r, err := makeRecords(dir)
	if err != nil {
		return err
	}
	defer r.close()
	return r.save(modeName, mode.String())
}

// modeFor returns the mode with which all accounts of a node can write to a directory of the project's group.
func modeFor(n node.Node) fs.FileMode {
	accounts, _ := n.Accounts()
	group := n.ProjectGroup()
	if slices.ContainsFunc(accounts, func(a node.Account) bool { return !slices.Contains(group, a.Name) }) {
		return modeForAll
	}
	return modeForGroup
}

// adaptMode gives the top directory of a volume the mode for the node's accounts, if it still has the one that vcn set.
func adaptMode(n node.Node, dir string) error {
	r, err := openRecords(dir)
	if err != nil {
		return err
	}
	defer r.close()
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	mode, recorded := modeFor(n), r.Text(modeName)
	switch {
	case recorded == "":
		return nil
	case recorded != info.Mode().String() || !belongsToProject(dir):
		return os.Remove(r.Path(modeName))
	case mode == info.Mode():
		return nil
	}
	if err := os.Chmod(dir, mode); err != nil {
		return err
	}
	return r.save(modeName, mode.String())
}

// Unshare prepares a volume for homes, if it has been the project group's. It takes the top directory from that group,
// and makes the group's directories that are now the homes of accounts private.
func Unshare(n node.Node, dir string) error {
	if !belongsToProject(dir) {
		return nil
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		return err
	}
	accounts, _ := n.Accounts()
	for _, a := range accounts {
		if home := filepath.Join(dir, a.Name); belongsToProject(home) {
			if err := os.Chmod(home, 0o700); err != nil {
				return err
			}
		}
	}
	// The records are checked while the group still shows that members could write here.
	r, err := makeRecords(dir)
	if err != nil {
		return err
	}
	r.close()
	return os.Chown(dir, 0, 0)
}
