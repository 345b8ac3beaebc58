package slurmconf

import (
	"os"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
)

// sharedDir has the MergedFile of workers and login nodes. slurm-follow copies it there.
const sharedDir = "/home/.vcn-slurm"

// share publishes the global settings among the accepted ones. Only the controller needs the records.
func (f *frontend) share() error {
	owner, _ := f.parser.parse(acceptedFile, f.node.Text(acceptedFile), 0) // it was valid when it was accepted
	c, err := merge(nil, slices.DeleteFunc(owner, entry.isRecord))
	if err != nil {
		return err
	}
	// The name keeps the nodes from reading the settings of an earlier cluster with the same homes.
	name := sharedDir + "/" + strings.TrimSpace(f.node.Text(clusterIDFile)) + ".conf"
	text := "# A copy of the frontend's settings. Change /etc/slurm/local.conf there.\nInclude " + NodesFile + "\n" + format(c.globals)
	old := f.node.Text(name)
	if old == text || old == "" && len(c.globals) == 0 {
		return nil
	}
	if old == "" || !f.ownsSharedDir() {
		if err := os.RemoveAll(f.node.Path(sharedDir)); err != nil {
			return err
		}
		if err := os.Mkdir(f.node.Path(sharedDir), 0o755); err != nil {
			return err
		}
	}
	return f.replace(name, text)
}

// ownsSharedDir is false if a user has made that name, as is possible on a volume that everybody may write.
func (f *frontend) ownsSharedDir() bool {
	info, err := os.Lstat(f.node.Path(sharedDir))
	return err == nil && info.IsDir() && int(node.Stat(info).Uid) == os.Getuid()
}
