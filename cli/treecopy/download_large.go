package treecopy

import (
	"archive/tar"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"vcn/internal/shellquote"
)

// rangeRequest prints a form, the rest of a file from an offset on, and the file's entry as it is then. The form is
// empty if the file cannot be read. Only tar can leave holes out, and it cannot begin at an offset. So the form is
// "archive" for all of a sparse file, "sparse" for its plain bytes from an offset on, and "plain" for any other file.
// If plain bytes are missing, the request ends the shell, because nothing else could tell where the bytes end.
const rangeRequest = `[ -f "$file" ] && [ -r "$file" ] || { printf '\0'; exit; }
form=plain
[ $(($(stat -L -c '%b * %B < %s' "$file" || echo 0))) = 0 ] || form=sparse
if [ $form = sparse ] && [ "$offset" = 0 ]; then
	printf 'archive\0'
	printf '%s\0' "$file" | ` + packCommand + ` || [ $? = 1 ] || exit
else
	printf '%s\0' $form
	{ said=$(dd if="$file" bs=1M iflag=skip_bytes,count_bytes skip="$offset" count="$length" 2>&1 >&3); } 3>&1
	case $said in
	*"records out"?"$length byte"*) ;;
	*) echo "$file: it became shorter, or cannot be read" >&2; kill $$; exit ;;
	esac
fi
find -H "$file" -maxdepth 0 ` + listingFormat

// partAccess is added to the mode of a large file's part, so that another run can verify and continue it.
const partAccess = 0o600

// openPart opens the part of a large file, and removes those of the file's other versions.
func (e *downloadEntry) openPart() (*os.File, error) {
	dir, part := path.Dir(e.name), e.part()
	if d, err := e.root.Open(dir); err == nil {
		neighbours, _ := d.ReadDir(-1) // what is not seen stays
		d.Close()
		prefix := localPartPrefix + e.id().destination
		for _, other := range neighbours {
			name := path.Join(dir, other.Name())
			isOwn := name == part && other.Type().IsRegular()
			if !isOwn && strings.HasPrefix(other.Name(), prefix) {
				_ = e.root.Remove(name)
			}
		}
	}
	return e.root.OpenFile(part, os.O_RDWR|os.O_CREATE, e.partMode()|partAccess)
}

// resume cuts a part back to the bytes that are known to be right, syncs them, and returns their number.
func (d *downloader) resume(e *downloadEntry, part *os.File) (offset int64, err error) {
	info, err := part.Stat()
	if err != nil || info.Size() == 0 {
		return 0, err
	}
	if offset, err = resumeOffset(d.shell, part, e.path, min(info.Size(), e.Size)); err != nil {
		return 0, err
	}
	if err := part.Truncate(offset); err != nil {
		return 0, err
	}
	return offset, part.Sync()
}

// receiveLarge fetches what this machine lacks of a file. An error ends the copy, and the part stays for the next run.
func (d *downloader) receiveLarge(e *downloadEntry) error {
	part, err := e.openPart()
	if err != nil {
		d.skip(e.shown, err)
		return nil
	}
	defer part.Close()
	offset, err := d.resume(e, part)
	if err != nil {
		return err
	}
	d.Progress.DoneBytes.Add(offset)
	w := &partWriter{file: part, offset: offset, synced: offset}
	now, err := d.receiveRange(e, w)
	if err := w.sync(); err != nil {
		return fmt.Errorf("write %s: %w", e.shown, cmp.Or(errors.Unwrap(err), err))
	}
	switch {
	case err != nil:
		return err
	case now == nil:
		err = errUnreadable
	case w.offset != e.Size, !isWholeCopy(e.stamp, now.stamp, offset):
		err = errChanged
	default:
		err = d.placePart(e, part)
	}
	if err != nil {
		part.Close() // Windows removes no open file
		_ = e.root.Remove(e.part())
		d.skip(e.shown, err)
	}
	return nil
}

// receiveRange writes a file from the writer's offset on. It returns the file's entry afterwards, or nil if the node
// cannot read the file.
func (d *downloader) receiveRange(e *downloadEntry, w *partWriter) (now *nodeEntry, err error) {
	length := e.Size - w.offset
	d.shell.start(fmt.Sprintf("file=%s offset=%d length=%d\n%s", shellquote.Quote(e.path), w.offset, length, rangeRequest), nil)
	form, err := word(d.shell.in)
	if err != nil {
		return nil, err
	}
	w.skipsZeros = form == "archive" || form == "sparse"
	out, buffer := d.Progress.counting(w), make([]byte, 128<<10)
	switch form {
	case "archive":
		in := tar.NewReader(d.shell.in)
		if _, err = in.Next(); err == nil {
			_, err = io.CopyBuffer(out, io.LimitReader(in, length), buffer)
		}
		if err == nil {
			_, err = in.Next() // it skips what the file has grown by
		}
		if !errors.Is(err, io.EOF) {
			return nil, ErrCutOff
		}
		d.shell.skipPadding()
	case "sparse", "plain":
		if written, _ := io.CopyBuffer(out, io.LimitReader(d.shell.in, length), buffer); written < length {
			return nil, ErrCutOff
		}
	}
	_, err = d.shell.finish(func(first string) error {
		entry, err := d.shell.readEntry(first)
		now = &entry
		return err
	})
	return now, err
}

// placePart gives a whole part its attributes and its name, and closes it.
func (d *downloader) placePart(e *downloadEntry, part *os.File) error {
	if info, err := part.Stat(); err == nil && e.Mode&partAccess != partAccess {
		_ = part.Chmod(info.Mode() &^ (partAccess &^ e.Mode)) // not each file system has modes
	}
	if err := d.setAttributes(e, part); err != nil {
		return err
	}
	if err := part.Close(); err != nil {
		return err
	}
	return d.rename(e, e.part())
}
