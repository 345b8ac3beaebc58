// Package extents handles the content of sparse disks.
//
//	Pack, Unpack   carry only the data, with its offsets, through a stream: between hosts, and to and from Ceph
//	Layout         divides the data into the pieces of a backup
//	Unarchive      reads the pieces of a backup from a tar archive
//	Sparsify       reads every byte of a raw image
//
// The packed form is Ceph's "rbd diff v1". It and the archive have an end mark, so a stream that breaks off is an error.
package extents
