// Package reservation has the commands that book, show, change and release clusters, and those for their
// nodes and accounts. The files spec*.go make a specification from flags.
package reservation
