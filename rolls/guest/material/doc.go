// Package material gives each student a writable copy of what teachers put into /home/Material.
//
//	in /home/Material    the student's copy    result
//	new                  -                     it is copied
//	changed              untouched             it is replaced
//	changed              edited                the new version comes beside it: "sheet (new).ipynb"
//	removed              untouched             it is removed
//	removed              edited                it stays
//	unchanged            anything              nothing happens
//
// All work in a home is done with its owner's rights. Decisions: docs/design/access.md.
package material
