package world

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// tree is the files of one host, by path. It is in memory, because system calls would take a third of a
// world's time.
type tree struct {
	data map[string][]byte
	dirs []string // sorted
	// copies is how often it was copied, by a backup or into a clone of its host.
	copies     int
	assignment *storedAssignment // that the agent has learned last
}

func (t *tree) clone() *tree {
	return &tree{maps.Clone(t.data), slices.Clone(t.dirs), t.copies + 1, t.assignment}
}

func parent(path string) string { return path[:max(strings.LastIndexByte(path, '/'), 0)] }

func within(path, dir string) bool {
	rest, ok := strings.CutPrefix(path, dir)
	return ok && (rest == "" || rest[0] == '/')
}

// below returns the sorted paths of everything in a directory.
func (t *tree) below(dir string) []string {
	all := slices.AppendSeq(slices.Clone(t.dirs), maps.Keys(t.data))
	all = slices.DeleteFunc(all, func(p string) bool { return p == dir || !within(p, dir) })
	slices.Sort(all)
	return all
}

var errDied = errors.New("the process has died")

// dies is asked before each change of a file, and reports whether the process is dead by then. Nothing waits
// between two such changes, so no other fault can part them. The process changes no more files, and
// stopDying ends it before its next call of a driver takes effect.
func (p *process) dies() bool {
	p.dying = p.dying || p.h.brittle && p.h.w.rng.IntN(4) == 0
	return p.dying
}

// stopDying ends the processes that died in the last step. They are started again soon.
func (w *World) stopDying() {
	for _, h := range w.hosts {
		if h.proc != nil && h.proc.dying {
			w.note(h.id + " dies at a file")
			w.stir()
			h.crash()
			h.brittle = false
			w.sched.after(w.some(10*time.Second), "start "+h.id, h.start)
		}
	}
}

// files is how a process uses its host's tree. It implements agent.Files.
type files struct {
	*tree
	p *process
}

func (f files) Read(path string) ([]byte, error) {
	if b, ok := f.data[path]; ok {
		return b, nil
	}
	return nil, fs.ErrNotExist
}

func (f files) Write(path string, data []byte) error {
	if !slices.Contains(f.dirs, parent(path)) {
		return fs.ErrNotExist
	}
	if f.p.h.full {
		return syscall.ENOSPC
	}
	if f.p.dies() {
		return errDied
	}
	f.data[path] = data
	return nil
}

func (f files) Stamp(string) (string, error) { return strconv.Itoa(f.copies), nil }

func (f files) Find(path string) error {
	if _, ok := f.data[path]; ok || slices.Contains(f.dirs, path) {
		return nil
	}
	return fs.ErrNotExist
}

func (f files) Mkdir(dir string) error {
	for ; dir != ""; dir = parent(dir) {
		if i, there := slices.BinarySearch(f.dirs, dir); !there {
			f.dirs = slices.Insert(f.dirs, i, dir)
		}
	}
	return nil
}

// List returns directories only: the agent lists none that holds files.
func (f files) List(dir string) (out []string, _ error) {
	for _, d := range f.dirs {
		if parent(d) == dir {
			out = append(out, d)
		}
	}
	return out, nil
}

func (f files) Remove(path string) error {
	if len(f.below(path)) > 0 {
		return syscall.ENOTEMPTY
	}
	if err := f.Find(path); err != nil {
		return err
	}
	return f.RemoveAll(path)
}

func (f files) RemoveAll(path string) error {
	if f.p.dies() {
		return errDied
	}
	maps.DeleteFunc(f.data, func(p string, _ []byte) bool { return within(p, path) })
	f.dirs = slices.DeleteFunc(f.dirs, func(p string) bool { return within(p, path) })
	return nil
}
