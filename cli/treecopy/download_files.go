package treecopy

import (
	"archive/tar"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"vcn/internal/shellquote"
)

// localPartPrefix begins the name of a file on this machine that is not whole yet.
const localPartPrefix = ".vcn-part-"

// smallRequest packs the files of its input. Its status does not tell of a file that has grown meanwhile.
const smallRequest = "tar -c -f - -b 128 -P -h --hard-dereference --no-recursion --no-unquote --null -T - || [ $? = 1 ]"

// rangeRequest prints a word, a range of a file, and the file's entry as it is then. If the range is short, it ends
// the shell, because nothing else could tell where the bytes end.
const rangeRequest = `[ -f "$file" ] && [ -r "$file" ] || { printf '\0'; exit; }
printf 'range\0'
{ said=$(dd if="$file" bs=1M iflag=skip_bytes,count_bytes skip="$offset" count="$length" 2>&1 >&3); } 3>&1
case $said in
*"records out"?"$length byte"*) find -H "$file" -maxdepth 0 ` + listingFormat + ` ;;
*) echo "$file: it became shorter, or cannot be read" >&2; kill $$ ;;
esac`

func (e *downloadEntry) id() partID {
	return newPartID(path.Base(e.name), path.Clean(e.path), e.stamp, e.changed)
}

// copyStamp returns the size and time of the file that has the entry's name here, or nothing.
func (e *downloadEntry) copyStamp() string {
	info, err := e.root.Lstat(e.name)
	if err != nil || !info.Mode().IsRegular() {
		return ""
	}
	return fmt.Sprintf("%d:%d", info.Size(), info.ModTime().UnixNano())
}

// missing returns the files to fetch: all but those that an earlier run has copied, and that have not changed on
// either side.
func (d *downloader) missing() (small, large []*downloadEntry) {
	for _, e := range d.files {
		d.Progress.TotalBytes.Add(e.Size)
		switch earlier := d.Progress.notes[e.id().String()]; {
		case e.root == nil:
			small = append(small, e)
		case earlier != "" && earlier == e.copyStamp():
			d.Progress.DoneBytes.Add(e.Size)
		case e.Size >= resumableBytesMin:
			large = append(large, e)
		default:
			small = append(small, e)
		}
	}
	return small, large
}

// receiveSmall fetches files in one archive.
func (d *downloader) receiveSmall(files []*downloadEntry) error {
	if len(files) == 0 {
		return nil
	}
	paths := make([]string, len(files))
	for i, e := range files {
		paths[i] = e.path
	}
	d.shell.start(smallRequest, paths)
	buffer := make([]byte, 128<<10)
	for in := tar.NewReader(d.shell.in); ; files = files[1:] {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return ErrCutOff
		}
		for ; len(files) > 0 && path.Clean(files[0].path) != path.Clean(h.Name); files = files[1:] { // tar keeps the order
			d.skip(files[0].shown, errUnreadable)
		}
		if len(files) == 0 {
			return fmt.Errorf("the node sends %.100q, which was not asked for", h.Name)
		}
		if err = errKind; h.Typeflag == tar.TypeReg {
			err = d.writeSmall(files[0], io.TeeReader(in, d.Progress.counting(io.Discard)), buffer)
		}
		if errors.Is(err, ErrCutOff) {
			return err
		} else if err != nil {
			d.skip(files[0].shown, err)
		}
	}
	d.shell.skipPadding()
	status, err := d.shell.finish(nil)
	if err != nil {
		return err
	}
	for _, e := range files {
		d.skip(e.shown, errUnreadable)
	}
	d.failed = d.failed || status != 0
	return nil
}

func (d *downloader) writeSmall(e *downloadEntry, content io.Reader, buffer []byte) error {
	if e.root == nil {
		f, err := os.OpenFile(e.shown, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, e.Mode.Perm())
		if err != nil {
			return err
		}
		return fill(f, content, buffer)
	}
	err := e.replace(func(part string) error {
		f, err := e.root.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL, e.partMode())
		if err == nil {
			err = fill(f, content, buffer)
		}
		if err != nil {
			return err
		}
		return d.setMode(e, part)
	})
	if err == nil {
		d.Progress.note(e.id().String(), e.copyStamp())
	}
	return err
}

// replace makes an entry under a temporary name, and renames it. This replaces a link of that
// name instead of following it, and fails for a directory.
func (e *downloadEntry) replace(create func(part string) error) error {
	part := path.Join(path.Dir(e.name), localPartPrefix+rand.Text())
	err := create(part)
	if err == nil {
		err = e.root.Rename(part, e.name)
	}
	if err != nil {
		_ = e.root.Remove(part) // it may not be there
	}
	return err
}

// replacedMode returns the mode of the file that the entry replaces, if there is one.
func (e *downloadEntry) replacedMode() (mode fs.FileMode, exists bool) {
	old, err := e.root.Lstat(e.name)
	if err != nil || !old.Mode().IsRegular() {
		return 0, false
	}
	return old.Mode().Perm(), true
}

// partMode lets nobody read a part who could not read the file.
func (e *downloadEntry) partMode() fs.FileMode {
	if mode, exists := e.replacedMode(); exists {
		return mode
	}
	return e.Mode.Perm()
}

// setMode gives a whole part the mode of the file that it replaces, unless that of the source is to be kept.
func (d *downloader) setMode(e *downloadEntry, part string) error {
	if d.Preserve {
		return e.stampAs(part)
	}
	if mode, exists := e.replacedMode(); exists {
		return e.root.Chmod(part, mode)
	}
	return nil
}

// openPart opens the part of a large file at its end, and removes those of the file's other versions.
func (e *downloadEntry) openPart() (part string, f *os.File, offset int64, err error) {
	dir, id := path.Dir(e.name), e.id()
	part = path.Join(dir, localPartPrefix+id.String())
	if d, err := e.root.Open(dir); err == nil {
		neighbours, _ := d.ReadDir(-1) // what is not seen stays
		d.Close()
		for _, other := range neighbours {
			name := path.Join(dir, other.Name())
			isOwn := name == part && other.Type().IsRegular()
			if !isOwn && strings.HasPrefix(other.Name(), localPartPrefix+id.destination) {
				_ = e.root.Remove(name)
			}
		}
	}
	if f, err = e.root.OpenFile(part, os.O_WRONLY|os.O_CREATE, e.partMode()|0o200); err != nil {
		return part, nil, 0, err
	}
	if offset, err = f.Seek(0, io.SeekEnd); err != nil {
		f.Close()
	}
	return part, f, offset, err
}

// receiveLarge fetches what this machine lacks of a file. An error ends the copy, and the part stays for the next run.
func (d *downloader) receiveLarge(e *downloadEntry) error {
	part, f, offset, err := e.openPart()
	if err != nil {
		d.skip(e.shown, err)
		return nil
	}
	d.Progress.DoneBytes.Add(offset)
	now, err := d.receiveRange(e, f, offset)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	switch {
	case now == nil:
		err = errUnreadable
	case offset > e.Size, !isWholeCopy(e.stamp, now.stamp, offset):
		err = errChanged
	default:
		err = d.placePart(e, part)
	}
	if err != nil {
		_ = e.root.Remove(part)
		d.skip(e.shown, err)
	}
	return nil
}

// receiveRange writes a file from an offset on. It returns the file's entry afterwards, or nil if the node cannot read it.
func (d *downloader) receiveRange(e *downloadEntry, f *os.File, offset int64) (now *nodeEntry, err error) {
	length := max(0, e.Size-offset)
	d.shell.start(fmt.Sprintf("file=%s offset=%d length=%d\n%s", shellquote.Quote(e.path), offset, length, rangeRequest), nil)
	begins, err := word(d.shell.in)
	if err != nil {
		return nil, err
	}
	if begins != "" {
		written, err := io.CopyBuffer(d.Progress.counting(f), io.LimitReader(d.shell.in, length), make([]byte, 128<<10))
		if isLocalFailure(err) {
			return nil, fmt.Errorf("write %s: %w", e.shown, errors.Unwrap(err))
		} else if written < length {
			return nil, ErrCutOff
		}
		if err := f.Sync(); err != nil {
			return nil, err
		}
	}
	_, err = d.shell.finish(func(first string) error {
		entry, err := d.shell.readEntry(first)
		now = &entry
		return err
	})
	return now, err
}

func (d *downloader) placePart(e *downloadEntry, part string) error {
	if info, err := e.root.Lstat(part); err == nil && e.Mode&0o200 == 0 { // it was only for the next run
		_ = e.root.Chmod(part, info.Mode().Perm()&^0o200)
	}
	if err := d.setMode(e, part); err != nil {
		return err
	}
	if err := e.root.Rename(part, e.name); err != nil {
		return err
	}
	d.Progress.note(e.id().String(), e.copyStamp())
	return nil
}

// fill writes what the node sends into f, and closes it. buffer may be nil.
func fill(f *os.File, content io.Reader, buffer []byte) error {
	_, err := io.CopyBuffer(struct{ io.Writer }{f}, content, buffer) // a file would make a buffer of its own
	if err != nil && !isLocalFailure(err) {
		err = ErrCutOff
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	return err
}

// isLocalFailure reports whether a copy into a file has failed at the file, and not at its source.
func isLocalFailure(err error) bool {
	here, isOfFile := errors.AsType[*fs.PathError](err)
	return isOfFile && here.Op == "write"
}
