// Package images builds, keeps and moves images: a root disk with software and no
// identity, the kernel and the tiny initrd that start it, and the manifest that says
// what is in it. It implements hostops.Images with the host's own tools: apt-get,
// mmdebstrap, bubblewrap and mke2fs.
//
//	Recipe ─▶ resolve with its system's sources ─▶ pool of .deb files ─▶ Lock
//	Lock ─▶ flat repository ─▶ base tree (mmdebstrap, kept by digest)
//	     ─▶ overlay: packages ─▶ vcn-guest, roll files, units, scripts ─▶ strip secrets
//	     ─▶ mke2fs -d (sparse) + kernel + initrd (cpio) + manifest
//	     ─▶ Dir/<digest>/   by one rename
//	Export: Dir/<digest> ─▶ one zstd stream, data only ─▶ Import elsewhere
//	TakeDisk: a stranger's raw or qcow2 ─▶ qemu-img as nobody ─▶ Dir/<digest>/, without kernel and initrd
//
// On the disk:
//
//	Dir/<digest>/{manifest.json lock.json contents.json root.img kernel initrd}
//	Dir/.build-*, Dir/.import-*    not finished; never listed
//	Dir/.damaged-<digest>/         files that have lost their digest, and when that was found
//	Dir/.sources-<release>.json    why the last build could not read its package sources
//	CacheDir/{lock apt*/ names*/ base-<digest>/ work-*/}
//
// An image is listed only when it is whole. Once the packages are in the pool, a build
// touches no network. A build that is cancelled leaves no mount, process or cgroup behind.
//
// Decisions: docs/design/images.md.
package images
