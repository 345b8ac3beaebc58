package run

import (
	"cmp"
	"errors"
	"os"
	"sync"
	"syscall"
)

// pipeBytesMax is the most that an account can have a pipe hold.
const pipeBytesMax = 1 << 20

// commandLog copies a pipe into a file. If the command had the file itself, opening /dev/stderr would truncate it.
type commandLog struct {
	input, output, file *os.File
	pipe                syscall.RawConn // of output
	copier              sync.WaitGroup

	mu     sync.Mutex // keeps the order of the bytes
	buffer [64 << 10]byte
	err    error // the first of writing
}

// createLog returns a log that belongs to an account. So does its pipe, or /dev/stderr could not be opened.
func createLog(name string, uid int) (*commandLog, error) {
	l := &commandLog{}
	var fileErr, pipeErr error
	l.file, fileErr = os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	l.output, l.input, pipeErr = os.Pipe()
	err := cmp.Or(fileErr, pipeErr, l.file.Chown(uid, -1), l.input.Chown(uid, -1))
	if err == nil {
		l.pipe, err = l.output.SyscallConn()
	}
	if err != nil {
		l.close()
		return nil, err
	}
	l.copier.Go(func() {
		for l.pipe.Read(l.copySome) == nil { // until it is closed
		}
	})
	return l, nil
}

// copySome copies what one read of the pipe gives, and reports whether that was anything. After an error it goes on
// reading, so that a full disk does not block the command.
func (l *commandLog) copySome(pipe uintptr) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	count, err := syscall.Read(int(pipe), l.buffer[:])
	if count <= 0 {
		return errors.Is(err, syscall.EINTR)
	}
	_, err = l.file.Write(l.buffer[:count])
	l.err = cmp.Or(l.err, err)
	return true
}

// flush copies all that has been written so far. It does not wait for programs in the background.
func (l *commandLog) flush() error {
	err := l.pipe.Control(func(pipe uintptr) {
		for range pipeBytesMax / len(l.buffer) {
			l.copySome(pipe)
		}
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	return cmp.Or(l.err, err)
}

func (l *commandLog) close() {
	l.output.Close()
	l.copier.Wait()
	l.input.Close()
	l.file.Close()
}
