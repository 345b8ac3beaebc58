// Package search finds people, clusters and projects in the state by a text that somebody has typed.
//
// A hit is always something that the caller could also find in a list. The package only reads, and keeps no index:
// a search looks at each person and each reservation once.
package search
