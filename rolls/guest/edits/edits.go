package edits

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"iter"
	"strconv"
)

// RecordDir has, below each file's own path, a line with the Digest of what vcn last wrote there.
const RecordDir = "var/lib/vcn/written"

// Digest returns the SHA-256 of content in hex.
func Digest(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}

// File has the digests of three versions of a file. That of an absent version is empty.
type File struct {
	Current string // on the disk
	Written string // in RecordDir
	New     string
	// Enforced says that an edit is undone also if vcn has nothing new.
	Enforced bool
}

// Action is what is to be done with a file.
type Action int

const (
	UpToDate       Action = iota // only its record may be behind
	KeepEdit                     // it stays edited or deleted
	Replace                      // no edit is lost by that
	SaveAndReplace               // the edited file is kept under one of CopyNames
)

// Decide returns what is to be done with the file.
func (f File) Decide() Action {
	switch {
	case f.Current == f.New:
		return UpToDate
	case f.Written == f.New && !f.Enforced:
		return KeepEdit
	case f.Current == "" || f.Current == f.Written:
		return Replace
	}
	return SaveAndReplace
}

const copiesMax = 99

// ErrTooManyCopies says that all CopyNames are taken.
var ErrTooManyCopies = errors.New("it has too many copies named .vcn-saved: remove some")

// CopyNames yields the names under which an edited file may be kept, in the order to try.
func CopyNames(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for n := 1; n <= copiesMax; n++ {
			suffix := ".vcn-saved"
			if n > 1 {
				suffix += "-" + strconv.Itoa(n)
			}
			if !yield(name + suffix) {
				return
			}
		}
	}
}
