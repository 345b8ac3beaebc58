// Package bootdisk finds out by which firmware a stranger's disk boots, or what the file is instead.
//
// It reads the first sectors and the table of partitions, and searches UEFI's partition for a name. It follows
// no structure of a file system. Decisions: docs/design/images.md.
package bootdisk
