package boltguard

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
	"golang.org/x/sys/unix"
)

// ErrDamaged follows the name of a file in a sentence.
var ErrDamaged = errors.New("is damaged")

// Damaged returns the error that says what is wrong with a file.
func Damaged(path string, why error) error { return fmt.Errorf("%s %w (%v)", path, ErrDamaged, why) }

// Use calls a function that reads or writes the database at path. Its panic or fault becomes ErrDamaged.
func Use(path string, use func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if why := recover(); why != nil {
			err = Damaged(path, fmt.Errorf("%v", why))
		}
	}()
	return use()
}

// Open is bbolt.Open, which waits for the file's lock at most lockWait. After ErrDamaged the file is not locked.
// It creates a missing file. An empty one is damaged, although bbolt would take it for a new database.
func Open(path string, lockWait time.Duration) (db *bbolt.DB, err error) {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		if err := create(path, lockWait); err != nil {
			return nil, err
		}
	case err != nil:
		return nil, err
	case info.Size() == 0:
		return nil, Damaged(path, errors.New("it is empty"))
	}
	var file *os.File
	options := &bbolt.Options{Timeout: lockWait, OpenFile: func(name string, flag int, mode os.FileMode) (f *os.File, err error) {
		file, err = os.OpenFile(name, flag, mode)
		return file, err
	}}
	err = Use(path, func() (err error) {
		db, err = bbolt.Open(path, 0o600, options)
		return err
	})
	switch {
	case errors.Is(err, ErrDamaged) && file != nil:
		// bbolt has left its mapping of the file, which would hold the lock for as long as the process lives.
		return nil, errors.Join(err, unix.Flock(int(file.Fd()), unix.LOCK_UN), file.Close())
	case saysDamaged(err):
		return nil, Damaged(path, err)
	case err != nil:
		return nil, err
	}
	if err := checkLength(db, file); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// create makes a database under another name and renames it, so that a crash leaves no empty or partial file at path.
func create(path string, lockWait time.Duration) error {
	making := path + ".making"
	if err := os.RemoveAll(making); err != nil {
		return err
	}
	db, err := bbolt.Open(making, 0o600, &bbolt.Options{Timeout: lockWait}) // it writes and syncs the first pages
	if err != nil {
		return err
	}
	if err := db.Close(); err != nil {
		return err
	}
	return os.Rename(making, path)
}

// saysDamaged reports whether bbolt refuses a file for its content. It has no error value for a short file.
func saysDamaged(err error) bool {
	for _, known := range []error{bolterrors.ErrInvalid, bolterrors.ErrChecksum, bolterrors.ErrVersionMismatch} {
		if errors.Is(err, known) {
			return true
		}
	}
	return err != nil && strings.Contains(err.Error(), "file size too small")
}

func checkLength(db *bbolt.DB, file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	return db.View(func(tx *bbolt.Tx) error {
		if info.Size() < tx.Size() {
			return Damaged(db.Path(), fmt.Errorf("it ends after %d of %d bytes", info.Size(), tx.Size()))
		}
		return nil
	})
}

// Verify reads all keys and values of a database without nested buckets that no process has open.
func Verify(path string, lockWait time.Duration) error {
	db, err := Open(path, lockWait)
	if err != nil {
		return err
	}
	defer db.Close()
	return Use(path, func() error {
		return db.View(func(tx *bbolt.Tx) error {
			return tx.ForEach(func(name []byte, b *bbolt.Bucket) error {
				if b == nil {
					return Damaged(path, fmt.Errorf("%q is no bucket", name))
				}
				return b.ForEach(func(key, value []byte) error {
					crc32.Update(crc32.ChecksumIEEE(key), crc32.IEEETable, value) // it faults at a wrong length
					return nil
				})
			})
		})
	})
}

// AsideName returns a name for a damaged file or directory that no earlier one has.
func AsideName(path string) string {
	return path + asideInfix + time.Now().UTC().Format("20060102-150405.000")
}

// AsidePattern matches each AsideName of a path, for filepath.Glob.
func AsidePattern(path string) string { return path + asideInfix + "*" }

const asideInfix = ".damaged-"
