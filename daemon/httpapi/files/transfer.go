package files

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"time"

	"github.com/pkg/sftp"

	"vcn/api"
)

// Content is a regular file that is open for reading. It ends at the size that the file had then, and is valid until
// the session ends.
type Content struct {
	*io.SectionReader
	line *line
}

// Read asks for all of b at once, in several requests.
func (c Content) Read(b []byte) (int, error) {
	defer c.line.silence.Stop() // the server owes no answer now
	n, err := c.SectionReader.Read(b)
	if n > 0 { // a server may answer with less than it was asked for
		return n, nil
	}
	return 0, err
}

// Download opens a regular file.
func (s *Session) Download(name string) (Content, error) {
	info, err := s.client.Stat(name)
	if err != nil {
		return Content{}, plain(err)
	}
	if !info.Mode().IsRegular() || info.Size() < 0 { // opening a pipe would hang
		return Content{}, ErrNoFile
	}
	file, err := s.client.Open(name)
	if err != nil {
		return Content{}, plain(err)
	}
	return Content{io.NewSectionReader(file, 0, info.Size()), s.line}, nil
}

// Upload writes all of content to a file, or nothing. size is negative if it is not known. A file that is
// replaced keeps its permissions. Errors of content are returned as they are.
func (s *Session) Upload(name string, content io.Reader, size int64, replace bool) (err error) {
	old, err := s.replaced(name, replace)
	if err != nil {
		return err
	}
	if room, err := s.client.StatVFS(path.Dir(name)); err == nil && size > 0 && uint64(size) > room.Bavail*room.Frsize {
		return ErrFull
	}
	// From here on the session outlasts its context for a moment, to remove the part.
	s.unhook()
	s.unhook = context.AfterFunc(s.ctx, func() { time.AfterFunc(cleanupTimeMax, func() { s.line.Close() }) })
	part := path.Join(path.Dir(name), api.PartPrefix+rand.Text())
	file, err := s.client.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL)
	if err != nil {
		return s.orFull(plain(err), name)
	}
	defer func() {
		if err != nil {
			s.discard(part)
		}
	}()
	if old != nil && old.Mode().IsRegular() {
		if err := file.Chmod(old.Mode().Perm()); err != nil {
			return plain(err)
		}
	}
	if err := s.write(file, content); err != nil {
		return err
	}
	if err := s.rename(part, name, replace); err != nil {
		return err
	}
	return s.syncFolder(path.Dir(name))
}

// rename gives a whole part its name.
func (s *Session) rename(part, name string, replace bool) error {
	if replace {
		return plain(s.client.PosixRename(part, name))
	}
	if _, err := s.replaced(name, false); err != nil { // it may have come meanwhile
		return err
	}
	return plain(s.client.Rename(part, name)) // OpenSSH's replaces nothing
}

// syncFolder makes the names in a folder durable.
func (s *Session) syncFolder(name string) error {
	folder, err := s.client.Open(name)
	if errors.Is(err, fs.ErrPermission) { // the account may only write there
		return nil
	} else if err != nil {
		return plain(err)
	}
	defer folder.Close()
	return s.sync(folder)
}

// sync makes a file durable. That is an extension of SFTP, which OpenSSH has.
func (s *Session) sync(file *sftp.File) error {
	if _, canSync := s.client.HasExtension("fsync@openssh.com"); !canSync {
		return nil
	}
	return plain(file.Sync())
}

// replaced returns the file that an upload replaces, or nil if the name is free.
func (s *Session) replaced(name string, replace bool) (fs.FileInfo, error) {
	info, err := s.client.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, plain(err)
	case info.IsDir():
		return nil, fs.ErrExist
	case !replace:
		return nil, ErrWouldReplace
	}
	return info, nil
}

// write copies content to a file, and syncs and closes the file.
func (s *Session) write(file *sftp.File, content io.Reader) error {
	buffer := make([]byte, WindowBytes)
	for ended := false; !ended; {
		// io.ReadFull would make a broken body and a short last part the same error.
		n := 0
		for n < len(buffer) && !ended {
			s.line.silence.Stop() // the server owes no answer now
			read, err := content.Read(buffer[n:])
			if n, ended = n+read, err == io.EOF; err != nil && !ended {
				return err
			}
			if s.ctx.Err() != nil {
				return context.Cause(s.ctx)
			}
		}
		if _, err := file.Write(buffer[:n]); err != nil {
			return fullIfFailed(plain(err))
		}
	}
	if err := s.sync(file); err != nil {
		return fullIfFailed(err)
	}
	return fullIfFailed(plain(file.Close()))
}

// fullIfFailed names the usual cause of a failed write: a full disk or quota.
func fullIfFailed(err error) error {
	if errors.Is(err, ErrFailed) {
		return ErrFull
	}
	return err
}

// orFull returns ErrFull if making name has failed on a disk without room, and else err.
func (s *Session) orFull(err error, name string) error {
	if errors.Is(err, ErrFailed) {
		if room, err := s.client.StatVFS(path.Dir(name)); err == nil && (room.Bavail == 0 || room.Files > 0 && room.Favail == 0) {
			return ErrFull
		}
	}
	return err
}

// discard removes the part of an upload, in a new session if this one has broken.
func (s *Session) discard(part string) {
	if !errors.Is(plain(s.client.Remove(part)), ErrBroken) {
		return
	}
	if again, err := Open(s.ctx, s.open); err == nil {
		_ = again.client.Remove(part) // else the part stays, under its hidden name
		again.Close()
	}
}
