package treecopy

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"vcn/api"
)

// newDirectoryKey notes that the copy has made its destination. The next run must not copy into it.
const newDirectoryKey = "new-directory"

// Progress is how far an Upload or a Download has come, over all its runs. The zero value lasts as long as the process.
type Progress struct {
	// TotalBytes is the size of all files, and DoneBytes how much of it has arrived. Each run counts them anew.
	TotalBytes, DoneBytes atomic.Int64
	// Resumable says that the node has answered, and that another run would repeat nothing in the output.
	Resumable bool

	notes map[string]string // for the digest of a file's name and version: the size and time of its copy
	path  string            // of the journal, which has a line for each note
	file  *os.File
}

// OpenProgress returns the progress of the copy that words describe, with its journal in dir. It removes old journals.
// A journal that cannot be read or written only makes the next process copy more.
func OpenProgress(dir string, words ...string) *Progress {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > api.PartLifetime {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
	p := &Progress{notes: map[string]string{}, path: filepath.Join(dir, digest(words...))}
	text, _ := os.ReadFile(p.path)
	for line := range strings.Lines(string(text)) {
		if key, value, _ := strings.Cut(line, " "); strings.HasSuffix(value, "\n") {
			p.notes[key] = strings.TrimSuffix(value, "\n")
		}
	}
	return p
}

// Close closes the journal, and removes it if the copy is complete.
func (p *Progress) Close(complete bool) {
	p.file.Close()
	if complete && p.path != "" {
		_ = os.Remove(p.path) // a short copy has none
	}
}

// begin starts a run. It returns new progress for nil.
func (p *Progress) begin() *Progress {
	if p == nil {
		p = new(Progress)
	}
	if p.notes == nil {
		p.notes = map[string]string{}
	}
	p.TotalBytes.Store(0)
	p.DoneBytes.Store(0)
	p.Resumable = true
	return p
}

func (p *Progress) note(key, value string) {
	p.notes[key] = value
	if p.file == nil && p.path != "" {
		_ = os.MkdirAll(filepath.Dir(p.path), 0o700)
		p.file, _ = os.OpenFile(p.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	}
	if p.file != nil {
		fmt.Fprintln(p.file, key, value)
	}
}

// noteMadeDestination records that the copy makes its destination. It syncs the journal, because a run without this
// note would copy into the destination.
func (p *Progress) noteMadeDestination() {
	p.note(newDirectoryKey, "yes")
	_ = p.file.Sync() // there may be no journal
}

// noteRestricted records that the copy makes an entry whose mode restricts its owner. A later run may replace such a
// file although it is read-only. Such a directory has ownerAccess until the run that ends the copy takes that away.
func (p *Progress) noteRestricted(name string) { p.note(digest("restricted", name), "yes") }

func (p *Progress) isRestricted(name string) bool { return p.notes[digest("restricted", name)] != "" }

func (p *Progress) madeDestination() bool { return p.notes[newDirectoryKey] != "" }

// counting returns a writer that counts the bytes of a file as done.
func (p *Progress) counting(to io.Writer) io.Writer { return countingWriter{to, &p.DoneBytes} }

type countingWriter struct {
	io.Writer
	count *atomic.Int64
}

func (w countingWriter) Write(b []byte) (int, error) {
	n, err := w.Writer.Write(b)
	w.count.Add(int64(n))
	return n, err
}

// digest returns 16 hexadecimal digits for some words.
func digest(words ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", words))
	return fmt.Sprintf("%x", sum[:8])
}
