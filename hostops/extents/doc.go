// Package extents carries the content of a sparse disk through a stream.
//
//	Pack, Unpack         only the data, with its places; between hosts, and to and from Ceph
//	Archive, Unarchive   the same as a tar archive that changes little when the disk does; for backups
//	Sparsify             reads every byte of a raw image; for volumes, and for the backups of earlier releases
//
// The packed form is Ceph's "rbd diff v1". It and the archive have an end mark, so a stream that breaks off is an error.
package extents
