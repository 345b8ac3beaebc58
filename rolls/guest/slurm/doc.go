// Package slurm runs Slurm's commands, and parses the times and sizes that they print.
package slurm
