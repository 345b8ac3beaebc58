// Package treecopy copies files, directories and links between this machine and a node. The
// caller runs a command of this package on the node, and connects its standard input and output.
//
//	Upload:   paths here ──tar──▶ the node's tar
//	Download: the node's tar ──▶ checked here, entry by entry ──▶ paths here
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
//   - A downloaded file appears whole or not at all.
//   - Each entry that is not copied is in the Report.
//
// Decisions: docs/design/cli.md and docs/design/runs.md.
package treecopy
