package hostops

import "io"

// DiskSpec asks to keep a stranger's disk image, raw or qcow2, as an image that boots by its own loader.
type DiskSpec struct {
	// ID becomes the image's Recipe.
	ID      string
	Content io.Reader
	// FileBytesMax bounds Content, DiskBytesMax the disk that it describes, and DataBytesMax the part of
	// that disk which is not zero.
	FileBytesMax, DiskBytesMax, DataBytesMax int64
}

// DiskError refuses a file as an image. Both texts are for whoever has sent it.
type DiskError struct{ Why, Next string }

func (e *DiskError) Error() string { return e.Why }

// SectorBytes is the size of a disk's first sector.
const SectorBytes = 512

// Loaders says for which kinds of firmware a disk has a boot loader.
type Loaders struct{ BIOS, UEFI bool }
