// Package extents carries the content of a sparse disk through a stream.
//
//	Pack, Unpack        only the data, with its places; between hosts, and to and from Ceph
//	Flatten, Sparsify   every byte, as a raw image; to and from a repository of backups
//
// The packed form is Ceph's "rbd diff v1". It has an end mark, so a stream that breaks off is an error.
package extents
