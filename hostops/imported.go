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

// ErrNoLoader refuses a disk that a BIOS cannot start.
var ErrNoLoader = &DiskError{"the file is no disk with a boot loader for BIOS",
	"import a cloud image for x86-64, raw or qcow2, that boots by BIOS; nodes have no UEFI"}

// SectorBytes is the size of a disk's first sector.
const SectorBytes = 512

// HasLoader reports whether a disk's first sector has a BIOS's signature, and code before the table of partitions.
func HasLoader(sector []byte) bool {
	const codeBytes = 440
	return len(sector) >= SectorBytes && sector[510] == 0x55 && sector[511] == 0xaa && [codeBytes]byte(sector) != [codeBytes]byte{}
}
