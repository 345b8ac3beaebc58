package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unicode/utf8"

	"vcn/api"
	"vcn/daemon/agent/terminal"
	"vcn/hostops"
	"vcn/internal/pause"
)

// consoleName is the console log among a node's files.
const consoleName = "console.log"

// Limits of console reads.
const (
	consoleWaitBytes  = 4 << 10 // in which the last word of a node that boots is looked for
	consoleReadersMax = 64
	consoleBytesMax   = 1 << 20 // of one answer
	consoleLookEvery  = 250 * time.Millisecond
	terminalBeforeMax = 64 << 10 // bytes of the log that a terminal begins with
)

// Console returns the last lines that a node of this host wrote to its serial console, or
// the text after the position that an earlier answer gave. If there is no such text yet,
// Console waits for it, at most as long as wait.
//
// Errors: hostops.ErrNotFound while nothing of the node is here, ErrBusy if too many read
// already, ErrInvalid.
func (a *Agent) Console(ctx context.Context, reservation, node, after string, lines int, wait time.Duration) (api.Console, error) {
	fail := func(err error) (api.Console, error) {
		return api.Console{}, fmt.Errorf("read console of node %s: %w", node, err)
	}
	if err := hostops.CheckNode(reservation, node); err != nil {
		return fail(err)
	}
	select {
	case a.consoles <- struct{}{}:
		defer func() { <-a.consoles }()
	default:
		return fail(fmt.Errorf("%d are being read here: %w", consoleReadersMax, hostops.ErrBusy))
	}
	_, path := a.nodeFiles(reservation, node)
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		part, err := readConsole(path, after, lines)
		if err != nil {
			return fail(err)
		}
		if part.Text != "" || after == "" || ctx.Err() != nil {
			return part, nil
		}
		after = part.Position // perhaps of the next file
		pause.For(ctx, consoleLookEvery)
	}
}

// Terminal gives somebody a seat at the serial console of a node of this host. The caller has to
// leave it. Errors: as those of Console, and ErrBusy if all seats are taken.
func (a *Agent) Terminal(ctx context.Context, reservation, node, name string) (*terminal.Seat, error) {
	before, err := a.Console(ctx, reservation, node, "", api.ConsoleLinesDefault, 0)
	if err != nil {
		return nil, err
	}
	text := before.Text[max(0, len(before.Text)-terminalBeforeMax):]
	seat, err := a.terminals.Sit(ctx, reservation, node, name, strings.ToValidUTF8(text, ""))
	if err != nil {
		return nil, fmt.Errorf("open terminal of node %s: %w", node, err)
	}
	return seat, nil
}

// consoleFile is the log that virtlogd writes. When it is too long, virtlogd renames it to
// console.log.0 and begins a new one.
type consoleFile struct {
	*os.File
	inode uint64
	size  int64
}

// openConsole returns nil if there is no such file.
func openConsole(path string) (*consoleFile, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = errors.New("it is no regular file")
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &consoleFile{f, info.Sys().(*syscall.Stat_t).Ino, info.Size()}, nil
}

// read returns at most limit bytes from an offset on.
func (f *consoleFile) read(offset, limit int64) ([]byte, error) {
	b := make([]byte, max(0, min(limit, f.size-offset)))
	n, err := f.ReadAt(b, offset)
	if errors.Is(err, io.EOF) { // it has been cut since
		err = nil
	}
	return b[:n], err
}

func (f *consoleFile) position(offset int64) string {
	return strconv.FormatUint(f.inode, 10) + "-" + strconv.FormatInt(offset, 10)
}

func parsePosition(text string) (inode uint64, offset int64, err error) {
	first, second, ok := strings.Cut(text, "-")
	inode, err1 := strconv.ParseUint(first, 10, 64)
	offset, err2 := strconv.ParseInt(second, 10, 64)
	if !ok || err1 != nil || err2 != nil || offset < 0 {
		return 0, 0, fmt.Errorf("position %.40q is of no earlier answer: %w", text, hostops.ErrInvalid)
	}
	return inode, offset, nil
}

// readConsole reads the end of the log, or a part of it.
func readConsole(path, after string, lines int) (api.Console, error) {
	now, err := openConsole(path)
	if err != nil {
		return api.Console{}, err
	}
	if now == nil {
		return api.Console{}, fmt.Errorf("it has not been started here, or is gone: %w", hostops.ErrNotFound)
	}
	defer now.Close()
	old, err := openConsole(path + ".0")
	if err != nil {
		return api.Console{}, err
	}
	if old != nil {
		defer old.Close()
		if old.inode == now.inode { // renamed just now
			old = nil
		}
	}
	if after == "" {
		return consoleEnd(now, old, lines)
	}
	inode, offset, err := parsePosition(after)
	if err != nil {
		return api.Console{}, err
	}
	from := now
	switch {
	case inode == now.inode && offset <= now.size:
	case old != nil && inode == old.inode && offset < old.size:
		from = old
	default: // all of the old one has been read, or it is gone
		offset = 0
	}
	b, err := from.read(offset, consoleBytesMax)
	if err != nil {
		return api.Console{}, err
	}
	if from == now || offset+int64(len(b)) < from.size {
		b = wholeRunes(b)
	}
	return api.Console{Text: strings.ToValidUTF8(string(b), "\uFFFD"), Position: from.position(offset + int64(len(b)))}, nil
}

// consoleEnd returns the last lines. If the present file has too few, it takes more from the
// old one.
func consoleEnd(now, old *consoleFile, lines int) (api.Console, error) {
	start := max(0, now.size-consoleBytesMax)
	b, err := now.read(start, consoleBytesMax)
	if err != nil {
		return api.Console{}, err
	}
	b = wholeRunes(b)
	position := now.position(start + int64(len(b)))
	if room := consoleBytesMax - int64(len(b)); old != nil && room > 0 && bytes.Count(b, []byte("\n")) < lines {
		before, err := old.read(max(0, old.size-room), room)
		if err != nil {
			return api.Console{}, err
		}
		b = append(before, b...)
	}
	return api.Console{Text: strings.ToValidUTF8(string(lastLines(b, lines)), "\uFFFD"), Position: position}, nil
}

// lastLines returns the last n lines; the end of the text ends one, too.
func lastLines(b []byte, n int) []byte {
	for i := len(b) - 1; i > 0; i-- {
		if b[i-1] != '\n' {
			continue
		}
		if n--; n == 0 {
			return b[i:]
		}
	}
	return b
}

// wholeRunes cuts off an incomplete character at the end: the rest of it is still to be
// written.
func wholeRunes(b []byte) []byte {
	for i := len(b) - 1; i >= max(0, len(b)-utf8.UTFMax); i-- {
		if utf8.RuneStart(b[i]) {
			if !utf8.FullRune(b[i:]) {
				return b[:i]
			}
			break
		}
	}
	return b
}

// waitsFor returns what a node says that it waits for, if that is the last thing that vcn's
// programs in it have said; see /usr/lib/vcn/ready. A console that cannot be read says nothing.
func waitsFor(path string) string {
	f, err := openConsole(path)
	if err != nil || f == nil {
		return ""
	}
	defer f.Close()
	b, err := f.read(max(0, f.size-consoleWaitBytes), consoleWaitBytes)
	if err != nil {
		return ""
	}
	b = b[max(bytes.LastIndex(b, []byte("] vcn-init: ")), 0):] // an earlier boot waits for nothing
	for {
		i := bytes.LastIndex(b, []byte("] vcn: "))
		if i < 0 {
			return ""
		}
		line, _, whole := bytes.Cut(b[i+len("] vcn: "):], []byte("\n"))
		if whole {
			if !bytes.HasPrefix(line, []byte("waiting for ")) {
				return ""
			}
			return words(string(line))
		}
		b = b[:i] // it is still being written
	}
}
