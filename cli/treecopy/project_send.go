package treecopy

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"vcn/internal/shellquote"
	"vcn/rolls/guestapi"
)

// manifestFile, in the directory on the node, lists the last upload. Its first entry has that upload's name.
const manifestFile = stateDir + "/sent"

const unpackRequest = "exec tar -x -f - -b 128 --no-same-owner --no-same-permissions --warning=no-timestamp"

// ErrInputChanged means that a Send cannot send a file as it was recorded, because the file has changed and has no copy.
var ErrInputChanged = errors.New("a file has changed since the booking")

// Send copies an upload that RecordUpload has noted into a directory of a node, which it makes. Files keep their times,
// by which make decides. Nothing that the node alone has is destroyed: what is in the way is moved.
type Send struct {
	Destination string
	RunID       string
	Variables   []string // NAME=VALUE

	Files    int
	Bytes    int64
	EnvFiles []string // were recorded at the booking, and are left out

	// Run fills these in.
	Changed []string // the files that have caused ErrInputChanged
	Edited  []string // were changed or made on the node, and have moved to KeptIn
	Stale   []string // only the last upload had them, and they have moved to KeptIn
	Foreign []string // only the node has them, and they stay
	KeptIn  string   // below the home

	dir, upload string
	record      uploadRecord
}

// NewSend returns the Send of an upload that is pending. envFiles are as for ScanProject.
func NewSend(ctx context.Context, dir, upload string, envFiles []string) (*Send, error) {
	s := &Send{dir: dir, upload: upload}
	record, isRecorded := readState[uploadRecord](dir, upload+sentSuffix)
	if isRecorded { // the record of release 0.6 has env files, and --attach may name other ones than the booking
		s.record, s.EnvFiles = record, record.Entries.removeEnvFiles(dir, envFiles, nil)
	} else { // release 0.5 has booked it
		p, err := ScanProject(ctx, dir, envFiles)
		if err != nil {
			return nil, err
		}
		s.record, s.EnvFiles = uploadRecord{Taken: time.Now(), Entries: p.entries}, p.EnvFiles
	}
	s.Files, s.Bytes = s.record.Entries.countFiles()
	if isRecorded && len(s.EnvFiles) == 0 {
		return s, nil
	}
	return s, writeState(dir, upload+sentSuffix, s.record)
}

// Command implements Copy.
func (s *Send) Command() string { return command(shellScript) }

// Run implements Copy.
func (s *Send) Run(from io.Reader, to io.Writer) (Report, error) {
	shell, err := openShell(from, to)
	if err != nil {
		return Report{}, err
	}
	copies, err := os.Open(statePath(s.dir, s.upload+copiesSuffix))
	if err != nil {
		s.record.Copies = nil
	}
	defer copies.Close()
	if s.Changed = s.changedFiles(); len(s.Changed) > 0 {
		return Report{}, ErrInputChanged
	}
	current, err := s.clearDestination(shell)
	if err != nil {
		return Report{}, err
	}
	if !slices.Equal(s.Foreign, s.record.Foreign) {
		s.record.Foreign = s.Foreign
		if err := writeState(s.dir, s.upload+sentSuffix, s.record); err != nil {
			return Report{}, err
		}
	}
	if len(s.Variables) > 0 {
		request := fmt.Sprintf("umask 077; mkdir -p %s && cat >%s", guestapi.UploadsDir, shellquote.Quote(guestapi.RunVariablesFile(s.upload)))
		if err := shell.do("store the variables", request, s.Variables); err != nil {
			return Report{}, err
		}
	}
	if err := shell.startLast("CDPATH= cd " + shellquote.Quote(onNode(s.Destination)) + " && " + unpackRequest); err != nil {
		return Report{}, err
	}
	out := bufio.NewWriterSize(shell.out, 64<<10)
	if err := s.pack(tar.NewWriter(out), copies, current); err != nil {
		return Report{}, err
	}
	return Report{}, out.Flush()
}

// changedFiles returns the files without a copy that were edited or removed since the booking, in order.
func (s *Send) changedFiles() (names []string) {
	for name, recorded := range s.record.Entries {
		if _, copied := s.record.Copies[name]; copied || !recorded.Mode.IsRegular() {
			continue
		}
		if info, err := os.Lstat(filepath.Join(s.dir, name)); err != nil || !recorded.sameVersion(stampOf(info)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// pack writes the archive. current has the files that the node need not get again.
func (s *Send) pack(out *tar.Writer, copies io.ReaderAt, current map[string]bool) error {
	names := slices.Collect(maps.Keys(s.record.Entries))
	// tar gives a directory its time when it leaves it, so the entries of each must follow it directly.
	slices.SortFunc(names, compareByLevels)
	manifest := appendEntry(nil, s.upload, stamp{})
	for _, name := range names {
		manifest = appendEntry(manifest, name, s.record.Entries[name])
	}
	buffer := make([]byte, 64<<10)
	err := packFile(out, &tar.Header{Name: manifestFile, Size: int64(len(manifest)), Mode: 0o600, ModTime: time.Now()}, bytes.NewReader(manifest), buffer)
	for i := 0; i < len(names) && err == nil; i++ {
		if !current[names[i]] {
			err = s.packEntry(out, names[i], copies, buffer)
		}
	}
	if err != nil {
		return err
	}
	return out.Close()
}

// compareByLevels orders paths as a walk visits them.
func compareByLevels(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '/':
			return -1
		case b[i] == '/':
			return 1
		default:
			return int(a[i]) - int(b[i])
		}
	}
	return len(a) - len(b)
}

func (s *Send) packEntry(out *tar.Writer, name string, copies io.ReaderAt, buffer []byte) error {
	e := s.record.Entries[name]
	h := &tar.Header{Name: name, Mode: int64(e.Mode.Perm()), ModTime: time.Unix(0, e.Modified).Truncate(time.Second), Format: tar.FormatGNU}
	switch e.Mode.Type() {
	case fs.ModeDir:
		h.Typeflag = tar.TypeDir
		return out.WriteHeader(h)
	case fs.ModeSymlink:
		h.Typeflag, h.Linkname = tar.TypeSymlink, e.Link
		return out.WriteHeader(h)
	}
	h.Size = e.Size
	if offset, copied := s.record.Copies[name]; copied {
		return packFile(out, h, io.NewSectionReader(copies, offset, e.Size), buffer)
	}
	file, err := os.Open(filepath.Join(s.dir, name))
	if err != nil {
		return err
	}
	defer file.Close()
	err = packFile(out, h, recordedFile{file, e}, buffer)
	if errors.Is(err, ErrInputChanged) {
		s.Changed = []string{name}
	}
	return err
}

// recordedFile reads a file that must still be the recorded version. If the file has changed, the read of its last bytes
// fails with ErrInputChanged. So the node never has a mixture of two versions with the recorded size.
type recordedFile struct {
	file     *os.File
	recorded stamp
}

func (f recordedFile) ReadAt(b []byte, offset int64) (int, error) {
	n, err := f.file.ReadAt(b, offset)
	if err == nil && offset+int64(n) < f.recorded.Size {
		return n, nil
	}
	info, statErr := f.file.Stat()
	if statErr != nil {
		return 0, statErr
	}
	if !f.recorded.sameVersion(stampOf(info)) {
		return 0, ErrInputChanged
	}
	return n, err
}

func packFile(out *tar.Writer, h *tar.Header, content io.ReaderAt, buffer []byte) error {
	h.Typeflag = tar.TypeReg
	if runtime.GOOS == "windows" && isProgram(content) { // which has no bit for programs
		h.Mode |= 0o111
	}
	if err := out.WriteHeader(h); err != nil {
		return err
	}
	count, err := io.CopyBuffer(out, io.NewSectionReader(content, 0, h.Size), buffer)
	if err == nil && count < h.Size {
		return errors.New(h.Name + " became shorter while it was copied")
	}
	return err
}

// isProgram reports whether Linux could run a file.
func isProgram(content io.ReaderAt) bool {
	var start [4]byte
	_, _ = content.ReadAt(start[:], 0) // a short file matches less
	return string(start[:2]) == "#!" || string(start[:]) == "\x7fELF"
}
