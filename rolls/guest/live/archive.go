package live

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"vcn/rolls/guest/edits"
	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// ErrBadInput says that the tar cannot be applied. Nothing has changed then.
var ErrBadInput = errors.New("what came is not what was sent")

// entry is a file of the tar.
type entry struct {
	path string // absolute
	node.File
}

// readArchive returns the regular files of a tar, sorted. It completes tails with the node's files.
func readArchive(n node.Node, archive []byte, digest string) ([]entry, error) {
	if edits.Digest(archive) != digest {
		return nil, ErrBadInput
	}
	var entries []entry
	reader := tar.NewReader(bytes.NewReader(archive))
	for {
		header, err := reader.Next()
		if err == io.EOF {
			slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.path, b.path) })
			return entries, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %v", ErrBadInput, err)
		}
		if header.Typeflag != tar.TypeReg {
			continue
		}
		e, err := readEntry(n, header, reader)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %v", ErrBadInput, header.Name, err)
		}
		entries = append(entries, e)
	}
}

func readEntry(n node.Node, header *tar.Header, r io.Reader) (entry, error) {
	if !filepath.IsLocal(header.Name) {
		return entry{}, errors.New("the path leaves the root")
	}
	content, err := io.ReadAll(r)
	if err != nil {
		return entry{}, err
	}
	path, isTail := strings.CutSuffix("/"+header.Name, guestapi.TailSuffix)
	if isTail {
		var fits bool
		if content, fits = guestapi.AppendTail([]byte(n.Text(path)), content); !fits {
			return entry{}, errors.New("the file has to be sent whole")
		}
	}
	file := node.File{Content: content, Mode: header.FileInfo().Mode(), UID: header.Uid, GID: header.Gid, ModTime: header.ModTime}
	return entry{path, file}, nil
}
