// Package hostlist writes and reads lists of node names in Slurm's form, such as compute-[0-97,99],login-0.
// It imports nothing of ours.
package hostlist
