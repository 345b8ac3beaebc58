package treecopy

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
)

// localPartPrefix begins the name of a file on this machine that is not whole yet.
const localPartPrefix = ".vcn-part-"

// packCommand packs files, without their holes. Its status is 1 if a file has changed meanwhile.
const packCommand = "tar -c -f - -b 128 -P -h --sparse --hard-dereference --no-recursion --no-unquote --null -T -"

func (e *downloadEntry) id() partID {
	return newPartID(path.Base(e.name), path.Clean(e.path), e.stamp, e.changed)
}

// part returns the name under which a file arrives.
func (e *downloadEntry) part() string {
	return path.Join(path.Dir(e.name), localPartPrefix+e.id().String())
}

// missing returns the files to fetch. It reports those that must not replace their targets. It leaves out those that an
// earlier run has copied, and that have not changed on either side.
func (d *downloader) missing() (small, large []*downloadEntry) {
	byFoldedName := map[string]*downloadEntry{}
	for _, e := range d.files {
		if e.root == nil {
			d.Progress.TotalBytes.Add(e.Size)
			small = append(small, e)
			continue
		}
		if info, err := e.root.Lstat(e.name); err == nil {
			e.replaced = info
			// On a file system that ignores case, two names can lead to one file.
			folded := strings.ToLower(e.shown)
			if first := byFoldedName[folded]; first != nil && os.SameFile(first.replaced, info) {
				d.skip(e.path, sameTargetError{first.path})
				continue
			}
			byFoldedName[folded] = e
		}
		if e.replaced != nil && d.Progress.notes[e.id().String()] == sizeAndTime(e.replaced) {
			d.Progress.DoneBytes.Add(e.Size)
		} else if err := d.checkFile(e); err != nil {
			d.skip(e.shown, err)
			continue
		} else if e.Size >= resumableBytesMin {
			large = append(large, e)
		} else {
			small = append(small, e)
		}
		d.Progress.TotalBytes.Add(e.Size)
	}
	return small, large
}

// smallPart is a small file that has arrived, and still has its hidden name.
type smallPart struct {
	*downloadEntry
	name  string
	bytes int64
}

// receiveSmall fetches files in archives. The files of an archive are synced together, and then get their names.
func (d *downloader) receiveSmall(files []*downloadEntry) error {
	for len(files) > 0 {
		count, bytes := 0, int64(0)
		for ; count < min(len(files), batchEntriesMax) && bytes < chunkBytesMax; count++ {
			bytes += files[count].Size
		}
		parts, err := d.receiveArchive(files[:count])
		if commitErr := d.commit(parts); commitErr != nil {
			return commitErr
		}
		if err != nil {
			return err
		}
		files = files[count:]
	}
	return nil
}

// receiveArchive fetches files in one archive. It returns the whole parts, also after a break.
func (d *downloader) receiveArchive(files []*downloadEntry) (parts []smallPart, err error) {
	paths := make([]string, len(files))
	for i, e := range files {
		paths[i] = e.path
	}
	d.shell.start(packCommand, paths)
	buffer := make([]byte, 128<<10)
	for in := tar.NewReader(d.shell.in); ; files = files[1:] {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return parts, ErrCutOff
		}
		for ; len(files) > 0 && path.Clean(files[0].path) != path.Clean(h.Name); files = files[1:] { // tar keeps the order
			d.skip(files[0].shown, errUnreadable)
		}
		if len(files) == 0 {
			return parts, fmt.Errorf("the node sends %.100q, which was not asked for", h.Name)
		}
		e, content := files[0], io.TeeReader(in, d.Progress.counting(io.Discard))
		switch {
		case h.Typeflag != tar.TypeReg && h.Typeflag != tar.TypeGNUSparse:
			err = errKind
		case e.root == nil:
			err = e.writeStream(content, buffer)
		default:
			part := smallPart{e, e.part(), h.Size}
			if err = d.writeSmall(part, content, h.Typeflag == tar.TypeGNUSparse, buffer); err == nil {
				parts = append(parts, part)
			}
		}
		if errors.Is(err, ErrCutOff) {
			return parts, err
		} else if err != nil {
			d.skip(e.shown, err)
		}
	}
	d.shell.skipPadding()
	status, err := d.shell.finish(nil)
	if err != nil {
		return parts, err
	}
	for _, e := range files {
		d.skip(e.shown, errUnreadable)
	}
	if status == 0 {
		return parts, nil
	}
	d.failed = d.failed || status != 1
	return d.dropShrunk(parts)
}

// dropShrunk removes the parts of files that are shorter on the node by now. tar pads such a file with zeros.
func (d *downloader) dropShrunk(parts []smallPart) (whole []smallPart, err error) {
	paths := make([]string, len(parts))
	for i, p := range parts {
		paths[i] = p.path
	}
	entries, _, err := d.shell.entries(`xargs -0r sh -c 'find -H "$@" -maxdepth 0 -printf "f %s 0 0 0\0%p\0\0"' sh 2>/dev/null`, paths)
	sizes := map[string]int64{}
	for _, e := range entries {
		sizes[e.path] = e.Size
	}
	for _, p := range parts {
		if sizes[p.path] >= p.bytes {
			whole = append(whole, p)
			continue
		}
		_ = p.root.Remove(p.name)
		d.skip(p.shown, errChanged)
	}
	return whole, err
}

func (e *downloadEntry) writeStream(content io.Reader, buffer []byte) error {
	f, err := os.OpenFile(e.shown, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, e.Mode.Perm())
	if err != nil {
		return err
	}
	return fill(f, content, buffer)
}

// writeSmall writes a part, and removes it again if that fails.
func (d *downloader) writeSmall(p smallPart, content io.Reader, isSparse bool, buffer []byte) error {
	const flags = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	f, err := p.root.OpenFile(p.name, flags, p.partMode())
	if errors.Is(err, fs.ErrExist) && p.root.Remove(p.name) == nil { // a run that was killed has left it
		f, err = p.root.OpenFile(p.name, flags, p.partMode())
	}
	if err != nil {
		return err
	}
	w := &partWriter{file: f, skipsZeros: isSparse}
	if _, err = io.CopyBuffer(w, content, buffer); err != nil && w.err == nil {
		err = ErrCutOff
	}
	if endErr := w.end(); err == nil {
		err = endErr
	}
	if err == nil {
		err = d.setAttributes(p.downloadEntry, f)
	}
	if err == nil {
		err = flushFile(f)
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		_ = p.root.Remove(p.name)
	}
	return err
}

// commit syncs parts, and then gives them their names. It removes those that do not get one.
func (d *downloader) commit(parts []smallPart) error {
	if len(parts) == 0 {
		return nil
	}
	syncErr := d.sync()
	for _, p := range parts {
		if syncErr != nil {
			_ = p.root.Remove(p.name)
		} else if err := d.rename(p.downloadEntry, p.name); err != nil {
			_ = p.root.Remove(p.name)
			d.skip(p.shown, err)
		}
	}
	return syncErr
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
