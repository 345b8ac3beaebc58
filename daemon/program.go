package daemon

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
	answerTime      = 100 * time.Millisecond // for the answer to whoever asks for a restart
)

// doesNotRun begins the version of a program that fails when it is asked for its version.
const doesNotRun = "a program that does not run"

// program compares the program that a process runs with the file that it came from.
type program struct {
	path string // of the file

	mu   sync.Mutex
	seen map[string]string // what was found out, by process and both files
}

func openProgram() (*program, error) {
	path, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the program of this process: %w", err)
	}
	return &program{path: path, seen: map[string]string{}}, nil
}

// newer returns the version of the file if a process runs another program, else "". It begins
// with doesNotRun if the file does not run.
func (p *program) newer(ctx context.Context, pid int) string {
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

func (p *program) compare(ctx context.Context, runs string) string {
	a, err := digest(runs)
	b, err2 := digest(p.path)
	if err != nil || err2 != nil || a == b { // the same package was installed again
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, versionTimeMax)
	defer cancel()
	out, err := exec.CommandContext(ctx, p.path, "--version").Output()
	if err != nil {
		return fmt.Sprintf("%s: %v", doesNotRun, err)
	}
	words := strings.Fields(string(out)) // vcnd version X
	if len(words) == 0 {
		return "unknown"
	}
	return words[len(words)-1]
}

func digest(path string) (sum [sha256.Size]byte, err error) {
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
