package rolls

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Limits of one roll.
const (
	RollFileBytesMax   = 64 << 10 // roll.yaml
	FileBytesMax       = 1 << 20  // each of its files
	RollBytesMax       = 8 << 20  // all its files
	FilesMax           = 256      // files in its directory
	ListMax            = 512      // entries in any list of roll.yaml
	SecretBytesMax     = 4096     // a random secret
	SecretBytesDefault = 32       // where bytes is not given
)

const rollFile = "roll.yaml"

// Load reads the roll in directory dir of fsys: roll.yaml, strictly, and every
// other file below dir but those of git. Errors wrap ErrInvalid (with one *FieldError for each
// wrong field, joined), ErrTooLarge, or what fsys says.
func Load(fsys fs.FS, dir string) (*Roll, error) { return loadBefore(fsys, dir, nil) }

// unchangedFile lists the files that an earlier version of a built-in roll shares with the next version.
const unchangedFile = "unchanged.txt"

// loadBefore is Load for the version before next. If next is nil, dir has all files.
func loadBefore(fsys fs.FS, dir string, next *Roll) (*Roll, error) {
	b, err := readLimited(fsys, path.Join(dir, rollFile), RollFileBytesMax)
	if err != nil {
		return nil, fmt.Errorf("load roll %s: %w", dir, err)
	}
	r, err := readRoll(dir, b, fromUser)
	if err != nil {
		return nil, fmt.Errorf("load %w", err)
	}
	if r.Files, err = readFiles(fsys, dir); err != nil {
		return nil, fmt.Errorf("load roll %s: %w", dir, err)
	}
	if next != nil {
		for _, name := range strings.Fields(string(r.Files[unchangedFile])) {
			r.Files[name] = next.Files[name]
		}
		delete(r.Files, unchangedFile)
	}
	if err := r.checkUses(); err != nil {
		return nil, fmt.Errorf("load roll %s: %w", dir, err)
	}
	r.readTexts()
	if err := r.validate(dir); err != nil {
		return nil, fmt.Errorf("load roll:\n%w", withLines(err, b))
	}
	return r, nil
}

// readTexts mends scripts and templates that were saved on Windows: with "\r" at its
// end no first line names a program that exists, and a mark before it hides it.
func (r *Roll) readTexts() {
	text := func(name string, always bool) {
		b, ok := r.Files[name]
		if !ok {
			return
		}
		plain := decodeText(b)
		if bytes.IndexByte(plain, 0) < 0 && (always || bytes.HasPrefix(plain, []byte("#!"))) {
			r.Files[name] = plain
		}
	}
	for _, a := range r.Apply {
		for _, name := range slices.Concat(a.Scripts, a.FirstRun) {
			text(name, true)
		}
		for _, f := range a.Seed {
			text(f.Source, true)
		}
		for _, f := range a.Files {
			text(f.Source, false)
		}
	}
}

func readFiles(fsys fs.FS, dir string) (map[string][]byte, error) {
	files := map[string][]byte{}
	total := 0
	err := fs.WalkDir(fsys, dir, func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel := strings.TrimPrefix(strings.TrimPrefix(p, dir), "/")
		if dir == "." {
			rel = p
		}
		if path.Base(rel) == ".git" { // a roll may be kept in a repository of its own
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if d.IsDir() || rel == rollFile {
			return nil
		}
		if !d.Type().IsRegular() {
			return &FieldError{Roll: dir, Field: rel, Value: d.Type().String(), Want: "a regular file (no links, no devices)"}
		}
		if len(files) >= FilesMax {
			return fmt.Errorf("%w: more than %d files", ErrTooLarge, FilesMax)
		}
		b, err := readLimited(fsys, p, FileBytesMax)
		if err != nil {
			return err
		}
		if total += len(b); total > RollBytesMax {
			return fmt.Errorf("%w: files of more than %d bytes", ErrTooLarge, RollBytesMax)
		}
		files[rel] = b
		return nil
	})
	return files, err
}

func readLimited(fsys fs.FS, name string, max int64) ([]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) && path.Base(name) == rollFile {
			return nil, fmt.Errorf("%w: no %s: %w", ErrInvalid, rollFile, err)
		}
		return nil, fmt.Errorf("read roll's file: %w", err)
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, max+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	if int64(len(b)) > max {
		return nil, fmt.Errorf("%w: %s has more than %d bytes", ErrTooLarge, name, max)
	}
	return b, nil
}
