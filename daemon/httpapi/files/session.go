package files

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"math"
	"sync/atomic"
	"time"

	"github.com/pkg/sftp"
)

const (
	// PartBytes is the size of one read or write. OpenSSH takes up to 255 KiB.
	PartBytes = 128 << 10
	// WindowBytes is how much of a file is under way at once. It is all the memory that a transfer needs.
	WindowBytes = 8 * PartBytes

	silenceTimeMax = time.Minute
	cleanupTimeMax = 10 * time.Second
)

// Errors of a session, beside fs.ErrNotExist, fs.ErrExist and fs.ErrPermission.
var (
	ErrWouldReplace = errors.New("the file exists")
	ErrNotEmpty     = errors.New("the folder is not empty")
	ErrNoFile       = errors.New("it is no regular file")
	ErrNoFolder     = errors.New("it is no folder")
	ErrFull         = errors.New("the disk is full")
	ErrFailed       = errors.New("the server reports a failure") // SFTP does not say which
	ErrBroken       = errors.New("the server has broken off")
)

// Session is one run of the frontend's SFTP server. It is for one goroutine.
type Session struct {
	ctx    context.Context
	open   func() (io.ReadWriteCloser, error)
	line   *line
	client *sftp.Client
	unhook func() bool
}

// Open starts a session on the channel that open returns. The session ends with ctx. It calls open once
// more if it has to clean up after its channel has broken.
func Open(ctx context.Context, open func() (io.ReadWriteCloser, error)) (*Session, error) {
	channel, err := open()
	if err != nil {
		return nil, err
	}
	l := &line{ReadWriteCloser: channel}
	l.allow(math.MaxInt64, math.MaxInt64)
	l.silence = time.AfterFunc(silenceTimeMax, func() { l.Close() })
	s := &Session{ctx: ctx, open: open, line: l, unhook: context.AfterFunc(ctx, func() { l.Close() })}
	if s.client, err = sftp.NewClientPipe(l, l, sftp.MaxPacketUnchecked(PartBytes), sftp.UseConcurrentWrites(true)); err != nil {
		s.Close()
		return nil, ErrBroken
	}
	return s, nil
}

// Close ends the session. The server closes the files that are open.
func (s *Session) Close() {
	s.unhook()
	s.line.Close()
	s.line.silence.Stop()
}

// line is the channel of a session.
type line struct {
	io.ReadWriteCloser
	silence   *time.Timer  // closes the channel
	allowance atomic.Int64 // bytes that may still be read
	entries   entryCounter
}

// allow sets how many more bytes, and entries of folders, may be read.
func (l *line) allow(bytes, entries int64) {
	l.allowance.Store(bytes)
	l.entries.allowance.Store(entries)
}

// isSpent reports whether the server has sent more than was allowed.
func (l *line) isSpent() bool { return l.allowance.Load() < 0 || l.entries.isSpent() }

func (l *line) Read(b []byte) (int, error) {
	n, err := l.ReadWriteCloser.Read(b)
	if l.allowance.Add(-int64(n)) < 0 || !l.entries.admit(b[:n]) {
		return 0, ErrBroken
	}
	return n, err
}

func (l *line) Write(b []byte) (int, error) {
	l.silence.Reset(silenceTimeMax)
	return l.ReadWriteCloser.Write(b)
}

// plain returns the error of this package for one of the SFTP client.
func plain(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return fs.ErrNotExist
	case errors.Is(err, fs.ErrPermission):
		return fs.ErrPermission
	case errors.As(err, new(*sftp.StatusError)):
		return ErrFailed
	}
	return ErrBroken
}
