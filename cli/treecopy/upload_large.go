package treecopy

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strconv"

	"vcn/api"
	"vcn/internal/shellquote"
)

// chunkBytesMax is how much is sent before the node says whether it could write it.
const chunkBytesMax = 64 << 20

// beginRequest makes the hidden part of a file, removes those of its other versions, and prints the part's size. The
// record lets the page Files show the part, and delete it when it has expired.
const beginRequest = `umask 077
for old in "${part%"$version"}"* "${record%"$version"}"*; do
	[ "$old" = "$part" ] || rm -f "$old"
done
[ ! -L "$part" ] && true >>"$part" || exit
{ mkdir -p "${record%/*}" && printf '%s\0' "$size" 1 "$target" >"$record"; } 2>/dev/null
stat --printf '%s\0' "$part"`

// chunkRequest writes at an offset. So a writer of a broken connection, which may wake up later, only writes the same
// bytes to the same place again.
const chunkRequest = `[ "$(stat -c %s "$part")" -ge "$offset" ] &&
dd of="$part" bs=1M seek="$offset" oflag=seek_bytes conv=notrunc,nocreat status=none`

// finishRequest gives a whole part its name, and prints it as statRequest does.
const finishRequest = `[ "$(stat -c %s "$part")" = "$size" ] || exit
if [ -n "$time" ]; then touch -m -d "@$time" "$part"; else mode=$((mode & ~$(umask))); fi
sync "$part" && chmod "$(printf %o "$mode")" "$part" && mv -fT "$part" "$name" || exit
rm -f "$record"
printf '%s\0' "$name" | ` + statRequest

// forFile returns a request with the variables that describe a large file.
func (u *uploader) forFile(e *uploadEntry, offset int64, request string) string {
	time := ""
	if u.Preserve {
		time = strconv.FormatInt(e.ModTime.Unix(), 10)
	}
	quote := shellquote.Quote
	return u.inDir(fmt.Sprintf("part=%s name=%s target=%s record=%s version=%s size=%d mode=%d time=%s offset=%d\n%s",
		quote(e.part()), quote("./"+e.Name), quote(path.Join(u.dir, e.Name)), quote(path.Join(u.shell.home, api.PartRecords, e.id.String())),
		e.id.version, e.Size, e.Mode, time, offset, request))
}

// sendLarge sends what the node lacks of a file. An error ends the copy.
func (u *uploader) sendLarge(e *uploadEntry) error {
	file, err := os.Open(e.here)
	if err != nil {
		u.skip(e.here, err)
		return nil
	}
	defer file.Close()
	var arrived int64
	u.shell.start(u.forFile(e, 0, beginRequest), nil)
	status, err := u.shell.finish(func(size string) (err error) {
		if arrived, err = strconv.ParseInt(size, 10, 64); err != nil || arrived < 0 {
			return fmt.Errorf("the node says that it has %.20q bytes of %s", size, e.here)
		}
		return nil
	})
	u.Progress.DoneBytes.Add(arrived)
	for offset := arrived; offset < e.Size && succeeded(status, err); offset += chunkBytesMax {
		status, err = u.sendChunk(e, io.NewSectionReader(file, offset, min(chunkBytesMax, e.Size-offset)), offset)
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
		return u.shell.do("remove a part", u.forFile(e, 0, `rm -f "$part" "$record"`), nil)
	}
	u.shell.start(u.forFile(e, 0, finishRequest), nil)
	copies, _, err := u.readStats()
	if err == nil {
		u.noteCopy(e, copies)
	}
	return err
}

func succeeded(status int, err error) bool { return err == nil && status == 0 }

func (u *uploader) sendChunk(e *uploadEntry, chunk *io.SectionReader, offset int64) (status int, err error) {
	request := u.forFile(e, offset, chunkRequest)
	if _, err := fmt.Fprintf(u.shell.out, "%d %d\n%s", len(request), chunk.Size(), request); err != nil {
		return 0, err
	}
	sent, err := io.CopyBuffer(u.Progress.counting(u.shell.out), chunk, make([]byte, 128<<10))
	if err == nil && sent < chunk.Size() {
		err = errors.New(e.here + " became shorter while it was copied")
	}
	if err != nil {
		return 0, err
	}
	return u.shell.finish(nil)
}
