// Command vcninit is PID 1 of the tiny initrd: it gives a node its identity before
// systemd starts. It is linked statically.
//
//	kernel ─▶ load /modules in order ─▶ check /dev/vda if it has noted errors ─▶ mount it (ext4)
//	       ─▶ find the CD-ROM labelled VCNSEED, read seed.tar
//	       ─▶ digest differs from /var/lib/vcn/seed? unpack file by file, merge accounts, stamp
//	       ─▶ addresses from /etc/vcn/net ─▶ switch root ─▶ systemd
//
// With vcn.install on the kernel's command line, an empty /dev/vda is first filled with the image
// that the frontend serves.
//
// A seed is applied once. With another seed, files that people changed stay, or are kept
// beside the new ones as .vcn-saved. If anything fails, the console says so and the node
// restarts: a node without identity must not come up as somebody else.
//
// Decisions: docs/design/images.md.
package main
