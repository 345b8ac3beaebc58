// Package jobids keeps Slurm from giving a job an id that has been used on the same files. Jobs append to their
// output files, which are named by their ids.
//
// Each writable volume, the homes among them, has a mark: an id above all that clusters have given while they had the
// volume. The mark travels with the files through keeping, snapshots, backups and restores. A controller starts at the
// highest mark of its volumes.
//
// While a controller runs, the marks are far ahead of it, so they also hold after a crash and in a snapshot. When it
// stops in order they are set back to its next id.
package jobids
