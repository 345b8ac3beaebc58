package bootdisk

import (
	"bytes"
	"net/http"
	"strings"

	"vcn/hostops"
)

// HeadBytes is how much of a file's beginning CheckHead needs.
const HeadBytes = 68 << 10

// Remedies for wrong files.
const (
	ConvertFirst = "convert it first: qemu-img convert -O qcow2 FILE NEW"
	FetchAgain   = "download it again, and compare its checksum"
	takeCloud    = "import a cloud image for x86-64, raw or qcow2; distributions call it \"generic cloud\""
)

var errNoLoader = &hostops.DiskError{Why: "the file is no disk with a boot loader for BIOS or UEFI", Next: takeCloud}

// format is a kind of file that people take for an image.
type format struct {
	at                int
	magic, what, next string
}

// bootableFormats may begin with a boot sector.
var bootableFormats = []format{
	{32768, "\x01CD001", "an ISO, such as an installer or a live system", takeCloud},
	{514, "HdrS", "a Linux kernel", takeCloud},
	{3, "mkfs.fat", "a bare FAT file system", takeCloud},
	{3, "NTFS    ", "a bare NTFS file system", takeCloud},
}

var otherFormats = []format{
	{0, "\xfd7zXZ\x00", "compressed with xz", "unpack it first: unxz FILE, or tar -xf FILE for a .tar.xz"},
	{0, "\x1f\x8b", "compressed with gzip", "unpack it first: gunzip FILE, or tar -xf FILE for a .tar.gz or a .box"},
	{0, "\x28\xb5\x2f\xfd", "compressed with zstd", "unpack it first: unzstd FILE"},
	{0, "\x04\x22\x4d\x18", "compressed with lz4", "unpack it first: unlz4 FILE"},
	{0, "BZh", "compressed with bzip2", "unpack it first: bunzip2 FILE"},
	{0, "PK\x03\x04", "a zip archive", "unpack it first: unzip FILE"},
	{0, "7z\xbc\xaf", "a 7z archive", "unpack it first: 7z x FILE"},
	{0, "Rar!", "a RAR archive", "unpack it first: unar FILE"},
	{257, "ustar", "a tar archive, such as an OVA or a container's image", "take the disk out with tar -xf FILE; a container has none"},
	{0, "KDMV", "a VMDK", ConvertFirst},
	{0, "# Disk DescriptorFile", "the descriptor of a VMDK", ConvertFirst},
	{0, "vhdxfile", "a VHDX", ConvertFirst},
	{0, "conectix", "a VHD", ConvertFirst},
	{0, "<<< ", "a VDI", ConvertFirst},
	{0, "QED\x00", "a QED", ConvertFirst},
	{0, "WithoutFreeSpace", "a disk of Parallels", ConvertFirst},
	{0, "WithouFreSpacExt", "a disk of Parallels", ConvertFirst},
	{0, "QFI\xfb", "a qcow2 within a qcow2", "import the file that it was converted from"},
	{0, "LUKS\xba\xbe", "encrypted with LUKS", takeCloud},
	{32, "SIF_MAGIC", "a container of Apptainer", takeCloud},
	{0, "hsqs", "a bare squashfs file system", takeCloud},
	{0, "XFSB", "a bare XFS file system", takeCloud},
	{65600, "_BHRfS_M", "a bare btrfs file system", takeCloud},
	{1080, "\x53\xef", "a bare ext4 file system", takeCloud},
	{0, "d8:announce", "a torrent", "download the image that it names"},
	{0, "version https://git-lfs", "a pointer of Git LFS", "download the image: git lfs pull"},
}

func hasAt(b []byte, at int, magic string) bool {
	return bytes.HasPrefix(b[min(at, len(b)):], []byte(magic))
}

// CheckHead refuses a file whose beginning shows that it is no raw disk. The error is a *hostops.DiskError.
func CheckHead(head []byte) error {
	is := func(what, next string) error {
		return &hostops.DiskError{Why: "the file is " + what + "; it is no disk with a boot loader for BIOS or UEFI", Next: next}
	}
	for _, f := range bootableFormats {
		if hasAt(head, f.at, f.magic) {
			return is(f.what, f.next)
		}
	}
	if hasAt(head, hostops.SectorBytes-2, "\x55\xaa") {
		return nil
	}
	for _, f := range otherFormats {
		if hasAt(head, f.at, f.magic) {
			return &hostops.DiskError{Why: "the file is " + f.what + ", and no raw or qcow2 image of a whole disk", Next: f.next}
		}
	}
	const readIt = "read it: the download may have failed, or fetched a file about the image"
	switch kind := http.DetectContentType(head); {
	case len(head) == 0:
		return is("empty", FetchAgain)
	case strings.HasPrefix(kind, "text/html"):
		return is("a web page", readIt)
	case strings.HasPrefix(kind, "text/"):
		return is("text", readIt)
	}
	return errNoLoader
}
