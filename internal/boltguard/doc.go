// Package boltguard turns what bbolt does with a damaged file into an error.
//
// bbolt has no checksums for its pages. It panics at a wrong page header, and faults beyond the end of a truncated file.
package boltguard
