package files

import (
	"archive/zip"
	"bufio"
	"cmp"
	"compress/flate"
	_ "embed"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"vcn/api"
)

//go:embed pack.pl
var packProgram string

const (
	packSilenceMax = 3 * time.Minute // the frontend lists all files before it sends one
	// A zip file ends with an index, which stays in memory until then.
	indexBytesMax    = 192 << 20
	allIndexBytesMax = 512 << 20
	entryBytes       = 400
)

// allIndexBytes is the memory of the archives under way.
var allIndexBytes atomic.Int64

// omissions words the records of pack.pl that stand for something missing.
var omissions = map[string]string{
	"absent":     "has no such folder or file",
	"twice":      "is left out: the top of that home has the same name. To get it, put Material/ before the name",
	"running":    "was not held up for the instant: what has changed since is named here",
	"link":       "is left out: it is a symbolic link",
	"special":    "is left out: it is a pipe, a socket, a device or another disk",
	"unreadable": "is left out: it cannot be read",
	"foreign":    "is left out: it belongs to another account",
	"sparse":     "is left out: it is far larger than the room that it takes on the disk",
	"deep":       "is left out: its path is too long",
	"changed":    "is left out: it was changed before it could be copied",
	"cut":        "is incomplete: it was changed, or could not be read, while it was copied",
	"many":       "is incomplete: there are too many files",
	"moving":     "may be incomplete: it was changed while it was listed",
}

// Archive says what goes into a zip file.
type Archive struct {
	Folder   string
	Accounts []string // of a collection, which takes Folder from each of their homes
	Removed  []string // accounts that the report names, because they are left out
	Homes    string   // where these homes are, if in a snapshot
	Zone     *time.Location
}

// Command returns the command whose input and output Write needs.
func (a Archive) Command() string {
	if len(a.Accounts) > 0 {
		return "sudo -n perl -"
	}
	return "perl -"
}

// Write streams the zip file. It calls begin once the frontend has found the folder. After an error the
// file lacks its index.
func (a Archive) Write(command io.ReadWriteCloser, endInput func() error, begin func() io.Writer) error {
	silence := time.AfterFunc(packSilenceMax, func() { command.Close() })
	defer silence.Stop()
	input := []byte(packProgram)
	for _, arg := range append([]string{a.Folder, a.Homes}, a.Accounts...) {
		input = fmt.Appendf(input, "%x\n", arg)
	}
	if _, err := command.Write(input); err != nil || endInput() != nil {
		return ErrBroken
	}
	in := bufio.NewReader(watchedReader{command, silence})
	first := readRecord(in)
	if first.kind != "begin" {
		return cmp.Or(map[string]error{"absent": fs.ErrNotExist, "special": ErrNoFolder, "unreadable": fs.ErrPermission}[first.kind], ErrBroken)
	}
	out := zip.NewWriter(begin())
	deflate, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	out.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { deflate.Reset(w); return deflate, nil })
	notes, err := a.copyEntries(out, in)
	if err != nil {
		return err
	}
	for _, account := range a.Removed {
		notes = append(notes, fmt.Sprintf("%q is left out: the account was removed. Its home stays", account))
	}
	slices.Sort(notes)
	if notes = append(a.heading(first.time), notes...); len(notes) > 0 {
		report, err := a.create(out, api.ArchiveReport, 0o644, first.time)
		if err != nil {
			return err
		}
		_, _ = io.WriteString(report, strings.Join(notes, "\r\n")+"\r\n") // Close fails, too
	}
	return out.Close()
}

// heading returns the first lines of a collection's report.
func (a Archive) heading(instant time.Time) []string {
	when := "on " + instant.In(a.Zone).Format("2 January 2006 at 15:04:05 MST")
	if a.Homes != "" {
		when = fmt.Sprintf("in %q", a.Homes)
	}
	switch {
	case len(a.Accounts) == 0:
		return nil
	case a.Folder == ".":
		return []string{"This is each home, as it was " + when + ".", "The names at the top of a home that begin with a dot are left out: they hold keys and settings."}
	}
	return []string{fmt.Sprintf("This is %q of each home, as it was %s.", a.Folder, when)}
}

func (a Archive) create(out *zip.Writer, name string, mode fs.FileMode, modified time.Time) (io.Writer, error) {
	h := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: modified.In(a.Zone)}
	if h.SetMode(mode); mode.IsDir() {
		h.Name += "/"
	}
	return out.CreateHeader(h)
}

// copyEntries copies records up to the last one, and returns the lines of the report.
func (a Archive) copyEntries(out *zip.Writer, in *bufio.Reader) (notes []string, err error) {
	var file io.Writer
	var held int64
	defer func() { allIndexBytes.Add(-held) }()
	for names := newNames(); err == nil; {
		r, name := readRecord(in), ""
		switch {
		case r.kind == "end":
			return notes, nil
		case r.kind == "data" && file != nil:
			_, err = io.CopyN(file, in, r.number)
			continue
		case r.kind == "file", r.kind == "folder":
			mode, renamed := 0o644|fs.FileMode(r.number)&0o111, false
			if r.kind == "folder" {
				mode = fs.ModeDir | 0o755
			}
			if name, renamed = names.add(r.path, mode.IsDir()); renamed {
				notes = append(notes, fmt.Sprintf("%q is named %q here", r.path, name))
			}
			file, err = a.create(out, name, mode, r.time)
		case omissions[r.kind] != "":
			notes = append(notes, fmt.Sprintf("%q %s", r.path, omissions[r.kind]))
		default:
			return nil, ErrBroken
		}
		size := int64(entryBytes + len(r.path) + 2*len(name))
		if held += size; allIndexBytes.Add(size) > allIndexBytesMax || held > indexBytesMax {
			return nil, ErrBroken
		}
	}
	return nil, err
}

type record struct {
	kind, path string
	number     int64
	time       time.Time
}

// readRecord returns the next record, or one without a kind.
func readRecord(in *bufio.Reader) (r record) {
	const zipTimeMin, zipTimeMax = 315619200, 1<<32 - 1 // 1980 and 2106
	var seconds int64
	line, err := in.ReadSlice('\n')
	if n, _ := fmt.Sscan(string(line), &r.kind, &r.number, &seconds, &r.path); err != nil || n < 4 {
		return record{}
	}
	path, err := hex.DecodeString(r.path[1:])
	if err != nil {
		return record{}
	}
	r.path, r.time = string(path), time.Unix(min(max(seconds, zipTimeMin), zipTimeMax), 0)
	return r
}

// watchedReader starts a timer anew with each read.
type watchedReader struct {
	io.Reader
	silence *time.Timer
}

func (w watchedReader) Read(b []byte) (int, error) {
	w.silence.Reset(packSilenceMax)
	return w.Reader.Read(b)
}
