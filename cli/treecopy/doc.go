// Package treecopy copies files, directories and links between this machine and a node. The
// caller runs a command of this package on the node, and connects its standard input and output.
//
//	Upload:   list here ──▶ check the targets ──▶ small files in archives, large ones from an offset ──▶ sync ──▶ rename
//	Download: the node's list, checked here ──▶ the same steps
//
// The directory of a run is a Project. For it, the node lists its files, and this machine decides:
//
//	ScanProject ──▶ RecordUpload ──▶ Send:  list ──▶ move what is in the way ──▶ unpack
//	git, .vcnignore   copies in .vcn  Fetch: list ──▶ select ──▶ stage in .vcn ──▶ merge ──▶ survey
//
// What callers may rely on:
//
//   - A link inside a directory is copied as a link. A link that is named as a source is followed,
//     and so is a result whose target does not come along.
//   - A download writes only the names that were asked for, and never through a link below its
//     destination, whatever the node sends.
//   - A file of an Upload or a Download, and a result, appears whole or not at all.
//   - When an Upload or a Download succeeds, its files are on the disk.
//   - An Upload or a Download treats existing targets, modes and holes as GNU cp -R does, and no source
//     overwrites another. docs/howto/files.md lists the differences.
//   - With the same Progress, another run leaves out the files that have arrived and not changed. A large
//     file goes on after the bytes that are synced or verified, if its source has the same size and time.
//   - A Fetch keeps each file that it replaces in .vcn/results.
//   - A Send leaves env files out, and fails if a file differs from its record.
//   - Each entry that is not copied is in the Report.
//
// Decisions: docs/design/access.md.
package treecopy
