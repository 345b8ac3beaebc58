package slurmconf

import (
	"errors"
	"os"
	"slices"
	"strings"
)

const (
	// editedCopy is a copy of an edited slurm.conf, with the owner's includes expanded. The frontend's host makes it
	// in a directory that all versions of the roll keep. See rolls/compare.
	editedCopy = "/var/lib/slurm/slurmctld/vcn-edited.conf"
	// importedMark exists on a disk whose controller has started before. A renewal does not keep it.
	importedMark = "/var/lib/vcn/slurm-imported"

	formerHeader = "# These settings were in slurm.conf on the frontend's former disk. Move them to local.conf, and delete this file.\n"
)

// formerStandards are the lines of vcn's own that earlier versions of the roll had in slurm.conf.
var formerStandards = []string{
	"AccountingStorageType=accounting_storage/none", "JobAcctGatherType=jobacct_gather/none", "MailProg=/bin/true", "MessageTimeout=30",
	"MpiDefault=none", "ProctrackType=proctrack/linuxproc", "PropagateResourceLimitsExcept=NOFILE,MEMLOCK",
	"SchedulerParameters=batch_sched_delay=0", "SelectTypeParameters=CR_Core", "SlurmdTimeout=120", "TaskPlugin=task/none",
}

// sizeKeys are the settings of a worker that follow from its specification.
var sizeKeys = []string{"CPUs", "RealMemory", "TmpDisk", "Sockets", "CoresPerSocket", "ThreadsPerCore", "Gres", "State"}

// importFromFormerDisk puts the included files back, and carries the edits of the former disk's slurm.conf over into
// formerFile. It does so once on each disk.
func (f *frontend) importFromFormerDisk() error {
	if f.node.Exists(importedMark) {
		return nil
	}
	restoreErr := f.restoreIncludes()
	if edited := f.node.Text(editedCopy); edited != "" {
		var text strings.Builder
		text.WriteString(f.node.Text(formerFile) + formerHeader + format(f.editsIn(edited)) + "\n# The whole file was:\n")
		for line := range strings.Lines(edited) {
			text.WriteString("#   " + line)
		}
		if err := f.replace(formerFile, text.String()+"\n"); err != nil {
			return err
		}
		if err := os.Remove(f.node.Path(editedCopy)); err != nil {
			return err
		}
	}
	return errors.Join(restoreErr, f.node.Write(importedMark, "", 0))
}

// editsIn returns what a slurm.conf has beyond vcn's own settings.
func (f *frontend) editsIn(text string) (edits []entry) {
	old, _ := f.parser.parse(editedCopy, text, 0) // formerFile also gets the whole text
	standards := strings.Split(format(slices.Concat(f.main, f.nodes)), "\n")
	standards = append(standards, formerStandards...)
	for _, e := range old {
		switch {
		case e[0].is(fixedKeys...) || slices.Contains(standards, e.String()):
		case e[0].is(nodeKey):
			if own := e.without(sizeKeys...); len(own) > 1 {
				edits = append(edits, own)
			}
		default:
			edits = append(edits, e)
		}
	}
	return edits
}
