package treecopy

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// Bounds of one archive.
const (
	batchBytesMax   = 8 << 20
	batchEntriesMax = 2000
)

// batchRequest takes a list with the size, the hidden name and the name of each file, and then an archive that has the
// hidden names. It renames the files that are whole and removes the others, also after a break or on a full disk. Perl
// only saves two processes for each file.
const batchRequest = `trap '' PIPE
list=$(head -c "$listBytes" | base64)
tar -x -f - -b 128 --no-same-owner --keep-directory-symlink --warning=no-timestamp $options
status=$?
printf %s "$list" | base64 -d | if command -v perl >/dev/null; then
	perl -0 -e 'chomp(@w = <STDIN>); while (($size, $part, $name) = splice @w, 0, 3) {
		if (!-f $part or -s _ != $size) { unlink $part }
		elsif (rename $part, $name) { print "$name\0" }
		else { warn "$name: $!\n"; unlink $part } }'
else
	xargs -0rn3 sh -c '[ "$(stat -c %s "$2" 2>/dev/null)" = "$1" ] && mv -fT "$2" "$3" && printf "%s\0" "$3" || rm -f "$2"' sh
fi | ` + statRequest + `
exit $status`

// batch is an archive in the making.
type batch struct {
	list, archive bytes.Buffer
	files         []*uploadEntry
}

// sendSmall sends entries in archives. Directories get the bits of openMode beside their own.
func (u *uploader) sendSmall(entries []*uploadEntry, openMode int64) error {
	var b batch
	for len(entries) > 0 {
		out := tar.NewWriter(&b.archive)
		for count := 0; len(entries) > 0 && b.hasRoom(count); count, entries = count+1, entries[1:] {
			if err := u.pack(&b, out, entries[0], openMode); err != nil {
				return err
			}
		}
		if err := errors.Join(out.Close(), u.sendBatch(&b)); err != nil {
			return err
		}
		b.list.Reset()
		b.archive.Reset()
		b.files = nil
	}
	return nil
}

func (b *batch) hasRoom(entries int) bool {
	return entries < batchEntriesMax && b.archive.Len() < batchBytesMax
}

func (u *uploader) pack(b *batch, out *tar.Writer, e *uploadEntry, openMode int64) error {
	h := e.Header
	if h.Typeflag == tar.TypeDir {
		h.Mode |= openMode
	}
	if h.Typeflag != tar.TypeReg {
		return out.WriteHeader(&h)
	}
	content, err := readSmall(e.here, e.Size)
	if err != nil {
		u.skip(e.here, err)
		return nil
	}
	h.Name = e.part()
	if err := out.WriteHeader(&h); err != nil {
		return err
	}
	fmt.Fprintf(&b.list, "%d\x00%s\x00./%s\x00", e.Size, e.part(), e.Name)
	b.files = append(b.files, e)
	_, err = out.Write(content)
	return err
}

// readSmall returns the first bytes of a file.
func readSmall(name string, size int64) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content := make([]byte, size)
	if _, err = io.ReadFull(file, content); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errChanged
	}
	return content, err
}

func (u *uploader) sendBatch(b *batch) error {
	options := "--touch --no-same-permissions"
	if u.Preserve {
		options = "--same-permissions"
	}
	request := fmt.Sprintf("listBytes=%d options='%s'\n%s", b.list.Len(), options, batchRequest)
	u.shell.startWith(u.inDir(request), b.list.String()+b.archive.String())
	copies, status, err := u.readStats()
	if err != nil {
		return err
	}
	u.failed = u.failed || status != 0
	for _, e := range b.files {
		if u.noteCopy(e, copies) {
			u.Progress.DoneBytes.Add(e.Size)
		}
	}
	return nil
}

// noteCopy reports whether a file is among the copies that the node has made, and notes the outcome.
func (u *uploader) noteCopy(e *uploadEntry, copies map[string]string) bool {
	sizeAndTime, isThere := copies[e.Name]
	if isThere {
		u.Progress.note(e.id.String(), sizeAndTime)
	} else {
		u.skip(e.here, errNotWritten)
	}
	return isThere
}
