package treecopy

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

// Bounds of one archive.
const (
	batchBytesMax   = 8 << 20
	batchEntriesMax = 2000
)

// batchRequest takes two lists and an archive of parts and links. The first list has the size, the part and the name of
// each file, and the second has arguments for attributesScript. The request syncs the parts, renames those that are whole
// and removes the others, also after a break or on a full disk. Perl only saves two processes for each file.
const batchRequest = `trap '' PIPE
list=$(head -c "$listBytes" | base64)
attributes=$(head -c "$attributesBytes" | base64)
` + extractCommand + ` --same-permissions $options
status=$?
printf %s "$attributes" | base64 -d | xargs -0rn4 sh -c '` + attributesScript + `' sh
syncParts || { printf %s "$list" | base64 -d | xargs -0rn3 sh -c 'rm -f "$2"' sh; exit 1; }
printf %s "$list" | base64 -d | if command -v perl >/dev/null; then
	perl -0 -e 'chomp(@w = <STDIN>); while (($size, $part, $name) = splice @w, 0, 3) {
		if (!-f $part or -s _ != $size) { unlink $part }
		elsif (rename $part, $name) { print "$name\0" }
		else { warn "$name: $!\n"; unlink $part } }'
else
	xargs -0rn3 sh -c '[ "$(stat -c %s "$2" 2>/dev/null)" = "$1" ] && mv -fT "$2" "$3" && printf "%s\0" "$3" || rm -f "$2"' sh
fi | ` + inspectRequest + `
exit $status`

const extractCommand = "tar -x -f - -b 128 -P --no-same-owner --warning=no-timestamp"

// batch is an archive in the making.
type batch struct {
	list, attributes, archive bytes.Buffer
	files                     []*uploadEntry
}

// sendSmall sends files and links in archives.
func (u *uploader) sendSmall(entries []*uploadEntry) error {
	var b batch
	for len(entries) > 0 {
		out := tar.NewWriter(&b.archive)
		for count := 0; len(entries) > 0 && b.hasRoom(count); count, entries = count+1, entries[1:] {
			if err := u.pack(&b, out, entries[0]); err != nil {
				return err
			}
		}
		if err := errors.Join(out.Close(), u.sendBatch(&b)); err != nil {
			return err
		}
		b.list.Reset()
		b.attributes.Reset()
		b.archive.Reset()
		b.files = nil
	}
	return nil
}

func (b *batch) hasRoom(entries int) bool {
	return entries < batchEntriesMax && b.archive.Len() < batchBytesMax
}

func (u *uploader) pack(b *batch, out *tar.Writer, e *uploadEntry) error {
	h := e.Header
	if h.Typeflag == tar.TypeSymlink {
		return out.WriteHeader(&h)
	}
	content, err := readSmall(e.here, e.Size)
	if err != nil {
		u.skip(e.here, err)
		return nil
	}
	h.Name, h.Mode = e.part(), int64(u.finalMode(e))
	if u.needsAttributes(e) {
		h.Mode = 0o600 // until the part has the right group
		b.attributes.WriteString(strings.Join(u.attributeArguments(e), "\x00") + "\x00")
	}
	if err := out.WriteHeader(&h); err != nil {
		return err
	}
	fmt.Fprintf(&b.list, "%d\x00%s\x00%s\x00", e.Size, h.Name, asArgument(e.Name))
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

// timeOption returns the option with which tar ignores the times of an archive, unless they are to be kept.
func (u *uploader) timeOption() string {
	if u.Preserve {
		return ""
	}
	return "--touch"
}

func (u *uploader) sendBatch(b *batch) error {
	request := fmt.Sprintf("listBytes=%d attributesBytes=%d options=%s\nsyncParts() { %s; }\n%s",
		b.list.Len(), b.attributes.Len(), u.timeOption(), u.sync, batchRequest)
	u.shell.startWith(u.inDir(request), b.list.String()+b.attributes.String()+b.archive.String())
	copies, status, err := u.readFiles()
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
func (u *uploader) noteCopy(e *uploadEntry, copies map[string]*nodeFile) bool {
	file, isThere := copies[e.Name]
	if isThere {
		u.Progress.note(e.id.String(), file.sizeAndTime)
	} else {
		u.skip(e.here, errNotWritten)
	}
	return isThere
}
