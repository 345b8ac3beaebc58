// Package seff tells how much of its cores and memory a job of Slurm has used. Computing centres have a command of
// this name, and scripts read its lines. Debian does not package it.
package seff
