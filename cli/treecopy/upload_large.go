package treecopy

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strconv"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"vcn/api"
	"vcn/internal/shellquote"
)

// beginRequest makes the hidden part of a file, removes those of its other versions, and prints the part's size. The
// record lets the page Files show the part, and delete it when it has expired.
const beginRequest = `umask 077
for old in "${part%"$version"}"* "${record%"$version"}"*; do
	[ "$old" = "$part" ] || rm -f "$old"
done
[ ! -L "$part" ] && true >>"$part" || exit
{ mkdir -p "${record%/*}" && printf '%s\0' "$size" 1 "$target" >"$record"; } 2>/dev/null
stat --printf '%s\0' "$part"`

// partCheck fails if the part is shorter than what was written to it, because another copy has begun it again.
const partCheck = `[ "$(stat -c %s "$part")" -ge "$written" ] || exit
`

// chunkRequest writes its input to the extents of a part, and syncs the previous chunk meanwhile. If that sync fails, it
// drops both chunks. It writes at offsets, so the writer of a broken connection, which may wake up later, only writes
// the same bytes to the same place again.
const chunkRequest = partCheck + `sync "$part" &
status=0
for extent in $extents; do
	dd of="$part" bs=128K seek="${extent%+*}" count="${extent#*+}" iflag=count_bytes,fullblock oflag=seek_bytes \
		conv=notrunc,nocreat status=none || { status=1; break; }
done
wait $! || { truncate -c -s "<$synced" "$part"; exit 1; }
exit $status`

// completeRequest adds the hole at the end of a part, if there is one, and syncs the part.
const completeRequest = partCheck + `sync "$part" && truncate -c -s "$size" "$part" &&
	{ [ -z "$time" ] || touch -c -m -d "@$time" "$part"; } && sync "$part" ||
	{ truncate -c -s "<$synced" "$part"; exit 1; }
`

// renameRequest gives a whole part its name, and prints it as inspectRequest does.
const renameRequest = `mv -fT "$part" "$name" || exit
rm -f "$record"
printf '%s\0' "$name" | ` + inspectRequest

// largeUpload is the upload of one file in chunks.
type largeUpload struct {
	*uploader
	entry   *uploadEntry
	file    *os.File
	written int64 // the end of the last extent that the part has
	synced  int64 // the part is on the disk up to this offset
}

// request returns a request with the variables that describe the file.
func (l *largeUpload) request(request string) string {
	e, quote := l.entry, shellquote.Quote
	time := ""
	if l.Preserve {
		time = strconv.FormatInt(e.ModTime.Unix(), 10)
	}
	return l.inDir(fmt.Sprintf("part=%s name=%s target=%s record=%s version=%s size=%d time=%s written=%d synced=%d\n%s",
		quote(e.part()), quote(asArgument(e.Name)), quote(l.absolute(e.Name)), quote(path.Join(l.shell.home, api.PartRecords, e.id.String())),
		e.id.version, e.Size, time, l.written, l.synced, request))
}

// sendLarge sends what the node lacks of a file. An error ends the copy.
func (u *uploader) sendLarge(e *uploadEntry) error {
	file, err := os.Open(e.here)
	if err != nil {
		u.skip(e.here, err)
		return nil
	}
	defer file.Close()
	l := &largeUpload{uploader: u, entry: e, file: file}
	status, err := l.begin()
	arrived := l.written
	u.Progress.DoneBytes.Add(arrived)
	if succeeded(status, err) {
		status, err = l.sendChunks()
	}
	if err != nil {
		return err
	}
	if status != 0 {
		u.skip(e.here, fmt.Errorf("%w; a part that has arrived stays there as .vcn-upload-*, for the next try", errNotWritten))
		return nil
	}
	if now, err := file.Stat(); err != nil || !isWholeCopy(e.version, stampOf(now), arrived) {
		u.skip(e.here, errChanged)
		return u.shell.do("remove a part", l.request(`rm -f "$part" "$record"`), nil)
	}
	return l.finish()
}

func succeeded(status int, err error) bool { return err == nil && status == 0 }

// begin makes the part, or keeps as much of an earlier one as is known to be right.
func (l *largeUpload) begin() (status int, err error) {
	var partBytes int64
	l.shell.start(l.request(beginRequest), nil)
	status, err = l.shell.finish(func(size string) (err error) {
		if partBytes, err = strconv.ParseInt(size, 10, 64); err != nil || partBytes < 0 {
			return fmt.Errorf("the node says that it has %.20q bytes of %s", size, l.entry.here)
		}
		return nil
	})
	if !succeeded(status, err) || partBytes == 0 {
		return status, err
	}
	if l.written, err = resumeOffset(l.shell, l.file, l.absolute(l.entry.part()), partBytes); err != nil {
		return 0, err
	}
	request := `sync "$part"`
	if l.written < partBytes {
		request = `truncate -c -s "<$written" "$part" && ` + request
	}
	l.synced = l.written
	l.shell.start(l.request(request), nil)
	return l.shell.finish(nil)
}

// sendChunks sends the rest of the file, without its holes.
func (l *largeUpload) sendChunks() (status int, err error) {
	for offset := l.written; offset < l.entry.Size && succeeded(status, err); offset += chunkBytesMax {
		chunk := extent{offset, min(chunkBytesMax, l.entry.Size-offset)}
		extents := []extent{chunk}
		if l.entry.isSparse {
			if extents, err = dataExtents(l.file, chunk); err != nil {
				return 0, err
			}
		}
		// The first chunk of a long hole is sent although it is empty, so that the data before it is synced.
		if len(extents) > 0 || l.synced < l.written {
			status, err = l.sendChunk(extents)
		}
		l.Progress.DoneBytes.Add(chunk.length - totalLength(extents))
	}
	return status, err
}

func totalLength(extents []extent) (total int64) {
	for _, x := range extents {
		total += x.length
	}
	return total
}

func (l *largeUpload) sendChunk(extents []extent) (status int, err error) {
	var list strings.Builder
	for _, x := range extents {
		fmt.Fprintf(&list, " %d+%d", x.offset, x.length)
	}
	request := l.request("extents='" + list.String() + "'\n" + chunkRequest)
	if _, err := fmt.Fprintf(l.shell.out, "%d %d\n%s", len(request), totalLength(extents), request); err != nil {
		return 0, err
	}
	l.synced = l.written
	buffer := make([]byte, 128<<10)
	for _, x := range extents {
		sent, err := io.CopyBuffer(l.Progress.counting(l.shell.out), io.NewSectionReader(l.file, x.offset, x.length), buffer)
		if err == nil && sent < x.length {
			err = errors.New(l.entry.here + " became shorter while it was copied")
		}
		if err != nil {
			return 0, err
		}
		l.written = x.end()
	}
	return l.shell.finish(nil)
}

// finish syncs the whole part, and gives it its mode and its name.
func (l *largeUpload) finish() error {
	setMode := fmt.Sprintf(`chmod %o "$part" || exit`, l.finalMode(l.entry))
	if l.needsAttributes(l.entry) {
		setMode = "set -- " + shellescape.QuoteCommand(l.attributeArguments(l.entry)) + "\n" + attributesScript
	}
	l.shell.start(l.request(completeRequest+setMode+"\n"+renameRequest), nil)
	copies, _, err := l.readFiles()
	if err == nil {
		l.noteCopy(l.entry, copies)
	}
	return err
}
