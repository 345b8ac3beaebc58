package guestapi

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strings"
)

// Live reads a tar of files. Two kinds of its entries are special.
const (
	// ReloadDir has the reload script of each roll. These are run, and not written to the disk.
	ReloadDir = "etc/vcn/reload.d/"
	// TailSuffix ends the name of an entry that has only the new end of a file. See EncodeTail.
	TailSuffix = ".vcn-tail"
)

// EncodeTail returns what a node needs to make whole of its first n bytes: a line with the SHA-256 of whole,
// and then the rest.
func EncodeTail(whole []byte, n int) []byte {
	return fmt.Appendf(nil, "%x\n%s", sha256.Sum256(whole), whole[n:])
}

// AppendTail appends a tail to head, and reports whether the result is the file that the host meant.
func AppendTail(head, tail []byte) (whole []byte, ok bool) {
	digest, rest, _ := bytes.Cut(tail, []byte("\n"))
	whole = append(head, rest...)
	return whole, fmt.Sprintf("%x", sha256.Sum256(whole)) == string(digest)
}

// SavedFile says that Live has replaced an edited file, and has kept a copy.
type SavedFile struct{ Path, Copy string }

func (s SavedFile) String() string { return "saved " + s.Path + " " + s.Copy }

// ParseSavedFile reads a line of Live's output.
func ParseSavedFile(line string) (s SavedFile, ok bool) {
	fields := strings.Fields(line)
	if len(fields) != 3 || fields[0] != "saved" || !strings.HasPrefix(fields[2], "/") {
		return s, false
	}
	return SavedFile{Path: fields[1], Copy: fields[2]}, true
}
