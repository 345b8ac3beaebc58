// Package imagestream writes the root disk of an image from the stream in which images travel.
//
//	stream ─▶ skip kernel and initrd ─▶ write the root disk ─▶ checksum right? ─▶ its first block
//
// hostops/images makes such streams, and describes them. This reader is apart from it because the
// guests' init uses it, which must stay small. It imports nothing of vcn.
package imagestream
