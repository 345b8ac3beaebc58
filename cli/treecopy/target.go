package treecopy

import (
	"errors"
	"fmt"
	"io/fs"
)

// Reasons why an Upload or a Download leaves an existing target as it is.
var (
	errTargetIsDirectory  = errors.New("the target is a directory")
	errTargetNotDirectory = errors.New("the target is not a directory")
	errTargetNotFile      = errors.New("the target is not a regular file")
	errTargetReadOnly     = errors.New("the target is not writable; change its mode, or delete it")
	errTargetDanglingLink = errors.New("the target is a link that does not lead to a regular file")
	errTargetLink         = errors.New("the target is a link; name it as the destination, or delete it")
)

// errRepeated means that the sources name an entry twice. The entry is copied once, and that is no fault.
var errRepeated = errors.New("it is named more than once")

// targetClaims records which source is copied to each target, so that no entry of a copy overwrites another.
type targetClaims map[string]targetClaim

type targetClaim struct {
	source string
	isDir  bool
}

// claim gives a target to a source, unless an earlier source has it. Directories share a target, and are merged.
func (c targetClaims) claim(target, source string, isDir bool) error {
	first, isTaken := c[target]
	switch {
	case !isTaken:
		c[target] = targetClaim{source, isDir}
		return nil
	case first == targetClaim{source, isDir}:
		return errRepeated
	case first.isDir && isDir:
		return nil
	}
	return sameTargetError{first.source}
}

// sameTargetError means that an earlier source of the copy has the same target.
type sameTargetError struct{ first string }

func (e sameTargetError) Error() string {
	return fmt.Sprintf("it would overwrite the copy of %.300s", e.first)
}

const (
	// ownerAccess is added to the mode of a new directory while the copy fills it.
	ownerAccess = 0o700
	ownerWrite  = 0o200
)

// groupMatters reports whether a mode gives the file's group other rights than everybody else.
func groupMatters(mode fs.FileMode) bool { return mode>>3&7 != mode&7 }
