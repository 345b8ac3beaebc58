package process

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	versionTimeMax  = 10 * time.Second // for a program to say its version
	programsSeenMax = 16
)

// DoesNotRun begins the version of a program that fails when it is asked for its version.
const DoesNotRun = "a program that does not run"

// Program compares the program that a process runs with the file that it came from.
type Program struct {
	path string // of the file

	mu   sync.Mutex
	seen map[string]string // what was found out, by process and both files
}

// OpenProgram finds the file of this process.
func OpenProgram() (*Program, error) {
	path, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the program of this process: %w", err)
	}
	return &Program{path: path, seen: map[string]string{}}, nil
}

// Newer returns the version of the file if a process runs another program, else "". It begins
// with DoesNotRun if the file does not run.
func (p *Program) Newer(ctx context.Context, pid int) string {
	runs := filepath.Join("/proc", strconv.Itoa(pid), "exe")
	old, err := os.Stat(runs)
	now, err2 := os.Stat(p.path)
	if err != nil || err2 != nil || os.SameFile(old, now) {
		return "" // also while a package is being unpacked
	}
	key := fmt.Sprint(pid, mark(old), mark(now))
	p.mu.Lock()
	defer p.mu.Unlock()
	version, known := p.seen[key]
	if !known {
		version = p.compare(ctx, runs)
		if ctx.Err() != nil {
			return ""
		}
		if len(p.seen) >= programsSeenMax {
			clear(p.seen)
		}
		p.seen[key] = version
	}
	return version
}

// mark tells a file from others that have had its name.
func mark(f os.FileInfo) string {
	s, _ := f.Sys().(*syscall.Stat_t)
	return fmt.Sprint(s.Dev, s.Ino, f.Size(), f.ModTime().UnixNano())
}

func (p *Program) compare(ctx context.Context, runs string) string {
	a, err := Digest(runs)
	b, err2 := Digest(p.path)
	if err != nil || err2 != nil || a == b { // the same package was installed again
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, versionTimeMax)
	defer cancel()
	out, err := exec.CommandContext(ctx, p.path, "--version").Output()
	if err != nil {
		return fmt.Sprintf("%s: %v", DoesNotRun, err)
	}
	words := strings.Fields(string(out)) // vcnd version X
	if len(words) == 0 {
		return "unknown"
	}
	return words[len(words)-1]
}

// Digest returns the SHA-256 of a file.
func Digest(path string) (sum [sha256.Size]byte, err error) {
	f, err := os.Open(path)
	if err != nil {
		return sum, err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return sum, err
	}
	return [sha256.Size]byte(h.Sum(nil)), nil
}
