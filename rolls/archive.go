package rolls

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
)

// ArchiveBytesMax bounds a packed roll.
const ArchiveBytesMax = 1 << 20

// Pack returns the files of the roll in directory dir of fsys as a compressed tar. The same
// files give the same bytes. It checks sizes only; see Load. ErrTooLarge if the archive is over
// ArchiveBytesMax.
func Pack(fsys fs.FS, dir string) ([]byte, error) {
	files, err := readFiles(fsys, dir)
	if err != nil {
		return nil, fmt.Errorf("pack roll %s: %w", dir, err)
	}
	if files[rollFile], err = readLimited(fsys, path.Join(dir, rollFile), RollFileBytesMax); err != nil {
		return nil, fmt.Errorf("pack roll %s: %w", dir, err)
	}
	return pack(files)
}

// Repack returns an archive as Pack makes it.
func Repack(archive []byte) ([]byte, error) {
	files, err := unpack(archive, fromUser)
	if err != nil {
		return nil, fmt.Errorf("unpack roll: %w", err)
	}
	return pack(files)
}

func pack(files map[string][]byte) ([]byte, error) {
	var out bytes.Buffer
	z, err := gzip.NewWriterLevel(&out, gzip.BestCompression)
	if err != nil {
		return nil, fmt.Errorf("pack roll: %w", err)
	}
	w := tar.NewWriter(z)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		h := &tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o644, Size: int64(len(files[name])), ModTime: seedTime}
		if err := w.WriteHeader(h); err != nil {
			return nil, fmt.Errorf("pack %s: %w", name, err)
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, fmt.Errorf("pack %s: %w", name, err)
		}
	}
	if err := errors.Join(w.Close(), z.Close()); err != nil {
		return nil, fmt.Errorf("pack roll: %w", err)
	}
	if out.Len() > ArchiveBytesMax {
		return nil, fmt.Errorf("%w: its files have %d bytes when compressed, at most %d", ErrTooLarge, out.Len(), ArchiveBytesMax)
	}
	return out.Bytes(), nil
}

// LoadArchive reads a packed roll as strictly as Load reads a directory, with the same errors.
func LoadArchive(archive []byte) (*Roll, error) {
	r, yaml, err := openArchive(archive, fromUser)
	if err != nil {
		return nil, err
	}
	if err := r.checkUses(); err != nil {
		return nil, fmt.Errorf("load roll: %w", err)
	}
	r.readTexts()
	if err := r.validate(r.Name); err != nil {
		return nil, fmt.Errorf("load roll:\n%w", withLines(err, yaml))
	}
	return r, nil
}

// OpenArchive reads a packed roll that LoadArchive accepted once. What later releases want of new
// rolls does not matter to it.
func OpenArchive(archive []byte) (*Roll, error) {
	r, _, err := openArchive(archive, fromStore)
	if err != nil {
		return nil, err
	}
	r.readTexts()
	return r, nil
}

// openArchive returns the roll with its files as they are packed, and the text of its roll.yaml.
func openArchive(archive []byte, from origin) (*Roll, []byte, error) {
	files, err := unpack(archive, from)
	if err != nil {
		return nil, nil, fmt.Errorf("unpack roll: %w", err)
	}
	yaml, ok := files[rollFile]
	if !ok {
		return nil, nil, fmt.Errorf("unpack roll: %w: no %s", ErrInvalid, rollFile)
	}
	delete(files, rollFile)
	r, err := readRoll("", yaml, from)
	if err != nil {
		return nil, nil, fmt.Errorf("load %w", err)
	}
	r.Files = files
	return r, yaml, nil
}

// unpack reads the files of an archive within the limits of a roll.
func unpack(archive []byte, from origin) (map[string][]byte, error) {
	bad := func(err error) error {
		return fmt.Errorf("%w: want a tar, compressed with gzip: %w", ErrInvalid, err)
	}
	if len(archive) > ArchiveBytesMax {
		return nil, fmt.Errorf("%w: archive of %d bytes, at most %d", ErrTooLarge, len(archive), ArchiveBytesMax)
	}
	z, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil, bad(err)
	}
	files, total := map[string][]byte{}, 0
	stream := &io.LimitedReader{R: z, N: from.tarBytesMax}
	for r := tar.NewReader(stream); ; {
		h, err := r.Next()
		if stream.N == 0 {
			return nil, fmt.Errorf("%w: the tar has more than %d bytes when it is uncompressed", ErrTooLarge, from.tarBytesMax)
		}
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, bad(err)
		}
		name := path.Clean(h.Name)
		switch {
		case h.Typeflag == tar.TypeDir:
			continue
		case h.Typeflag != tar.TypeReg || !fs.ValidPath(name) || files[name] != nil:
			return nil, &FieldError{Field: h.Name, Want: "a regular file below the roll's directory, once"}
		case len(name) > from.nameBytesMax:
			return nil, fmt.Errorf("%w: a file's name has %d bytes, at most %d", ErrTooLarge, len(name), from.nameBytesMax)
		case len(files) > FilesMax:
			return nil, fmt.Errorf("%w: more than %d files", ErrTooLarge, FilesMax)
		}
		most := FileBytesMax
		if name == rollFile {
			most = RollFileBytesMax
		}
		b, err := io.ReadAll(io.LimitReader(r, int64(most)+1))
		if err != nil && stream.N > 0 {
			return nil, bad(err)
		}
		if total += len(b); len(b) > most || total > RollBytesMax+RollFileBytesMax {
			return nil, fmt.Errorf("%w: %s has more than %d bytes, or all files more than %d", ErrTooLarge, name, most, RollBytesMax)
		}
		files[name] = b
	}
}
