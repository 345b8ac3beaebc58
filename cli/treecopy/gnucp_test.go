//go:build programs

package treecopy

import (
	"flag"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"vcn/api"
)

var copySeeds = flag.Uint64("copy-seeds", 40, "how many random copies are compared with GNU cp, in each direction")

// treeMaker makes random trees. Its names are few, so that sources often meet targets.
type treeMaker struct {
	t *testing.T
	*rand.Rand
	names    []string
	dirModes []fs.FileMode
	outside  string // a directory for what links lead to
	isTidy   bool   // a name has the same kind everywhere, so that most copies succeed
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

var longAgo = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)

func (m treeMaker) age(name string) {
	must(m.t, os.Chtimes(name, time.Time{}, longAgo.Add(time.Duration(m.IntN(1e6))*time.Second)))
}

func (m treeMaker) file(name string) {
	f, err := os.Create(name)
	must(m.t, err)
	write := func(offset, length int) {
		_, err := f.WriteAt([]byte(strings.Repeat(string(rune('a'+m.IntN(26))), length)), int64(offset))
		must(m.t, err)
	}
	switch m.IntN(20) {
	case 0:
		write(0, resumableBytesMin+m.IntN(5000))
	case 1: // zeros that are no hole
		_, err = f.Write(make([]byte, 5*4096))
	case 2, 3, 4:
		blocks := pick(m.Rand, 50, 2000)
		for range m.IntN(4) {
			write(m.IntN(blocks)*4096, (1+m.IntN(3))*4096)
		}
		err = f.Truncate(int64(blocks*4096 + m.IntN(2)*100))
	default:
		write(0, m.IntN(3)*m.IntN(3000))
	}
	must(m.t, err, f.Chmod(pick[fs.FileMode](m.Rand, 0o644, 0o600, 0o755, 0o666, 0o640, 0o444)), f.Close())
	m.age(name)
}

// link makes a link to a file of its own, to a directory, or to nothing.
func (m treeMaker) link(name string) {
	target := filepath.Join(m.outside, fmt.Sprint(m.Uint32()))
	switch m.IntN(4) {
	case 0, 1:
		m.file(target)
	case 2:
		target += "-directory"
		must(m.t, os.Mkdir(target, 0o755))
	}
	relative, err := filepath.Rel(filepath.Dir(name), target)
	must(m.t, err, os.Symlink(relative, name))
}

func (m treeMaker) directory(name string, depth int) {
	must(m.t, os.Mkdir(name, 0o700))
	for i, child := range m.names {
		kind := m.IntN(10)
		if m.isTidy && kind < 9 {
			kind = []int{0, 5, 5, 8}[i]
		}
		switch {
		case kind < 3 && depth > 0:
			m.directory(name+"/"+child, depth-1)
		case kind < 7:
			m.file(name + "/" + child)
		case kind < 9:
			m.link(name + "/" + child)
		}
	}
	must(m.t, os.Chmod(name, pick(m.Rand, m.dirModes...)))
}

// describe returns what is compared of each entry below dir.
func describe(t *testing.T, dir string) map[string]string {
	entries := map[string]string{}
	must(t, filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		text := info.Mode().String()
		if info.ModTime().Before(longAgo.AddDate(1, 0, 0)) {
			text += fmt.Sprint(" time ", info.ModTime().Unix())
		}
		if target, err := os.Readlink(name); err == nil {
			text = "link to " + target
		} else if info.Mode().IsRegular() {
			content, err := os.ReadFile(name)
			must(t, err)
			text += fmt.Sprintf(" size %d sum %x data %v", len(content), crc32.ChecksumIEEE(content), dataBounds(t, name))
		}
		entries[strings.TrimPrefix(name, dir)] = text
		return nil
	}))
	return entries
}

// dataBounds returns the offsets at which a file's data and holes begin.
func dataBounds(t *testing.T, name string) (bounds []int64) {
	f, err := os.Open(name)
	must(t, err)
	defer f.Close()
	for offset := int64(0); ; {
		for _, whence := range []int{unix.SEEK_DATA, unix.SEEK_HOLE} {
			if offset, err = f.Seek(offset, whence); err != nil {
				return bounds
			}
			bounds = append(bounds, offset)
		}
	}
}

// randomCopy is the arguments of a copy from the directory "from" to the directory "to".
type randomCopy struct {
	sources     []string
	destination string
	preserve    bool
}

var (
	sharedNames = []string{"a", "b c", "-d", "é\n"}
	openModes   = []fs.FileMode{0o755, 0o700, 0o775, 0o750}
)

// makeSources fills dir with sources, and chooses a copy of them.
func makeSources(t *testing.T, dir string, r *rand.Rand, isTidy bool) randomCopy {
	m := treeMaker{t, r, sharedNames, append(openModes, 0o555, 0o500), plant(t, dir+"/outside", "/"), isTidy}
	plant(t, dir, "one/, two/")
	c := randomCopy{destination: ".", preserve: r.IntN(2) == 0}
	for i, name := range sharedNames[:1+r.IntN(3)] {
		first, second, hasTwin := "one/"+name, "two/"+name, r.IntN(4) == 0
		c.sources = append(c.sources, first)
		if hasTwin {
			c.sources = append(c.sources, second)
		}
		isFile := r.IntN(3) == 0
		if isTidy {
			isFile = i > 0
		}
		switch {
		case isFile:
			m.file(dir + "/" + first)
			m.file(dir + "/" + second)
		case hasTwin: // with other names inside: see TestNoSourceOverwritesAnother
			treeMaker{t, r, sharedNames, openModes, m.outside, isTidy}.directory(dir+"/"+first, 1)
			treeMaker{t, r, []string{"x", "y"}, openModes, m.outside, isTidy}.directory(dir+"/"+second, 1)
			m.age(dir + "/" + second)
		default:
			m.directory(dir+"/"+first, 2)
			m.age(dir + "/" + first)
			if !c.preserve && len(c.sources) == 1 && r.IntN(3) == 0 {
				c.sources[0] += "/."
				return c
			}
		}
	}
	if len(c.sources) == 1 {
		c.destination = pick(r, ".", "new", "a", "b c")
	}
	return c
}

func isTidy(seed uint64) bool { return seed%2 == 0 }

func makeTargets(t *testing.T, dir string, seed uint64) {
	m := treeMaker{t, rand.New(rand.NewPCG(seed, 2)), sharedNames, openModes, plant(t, dir+"/outside", "/"), isTidy(seed)}
	m.directory(dir+"/to", 3)
}

func TestCopiesDoWhatGNUcpDoes(t *testing.T) {
	for seed := range *copySeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { compareWithGNUcp(t, seed) })
	}
}

func compareWithGNUcp(t *testing.T, seed uint64) {
	dir, r := t.TempDir(), rand.New(rand.NewPCG(seed, 1))
	defer func() { must(t, exec.Command("chmod", "-R", "u+rwX", dir).Run()) }()
	defer syscall.Umask(syscall.Umask(pick(r, 0o022, 0o077, 0o002)))
	c := makeSources(t, dir+"/from", r, isTidy(seed))

	makeTargets(t, dir+"/gnu", seed)
	before := describe(t, dir+"/gnu")
	destination, _ := os.Lstat(dir + "/gnu/to/" + c.destination)
	args := []string{"-R", "-H", "--reflink=never", "--sparse=auto"}
	if c.preserve {
		args = append(args, "--preserve=mode,timestamps")
	}
	cp := exec.Command("cp", slices.Concat(args, c.sources, []string{dir + "/gnu/to/" + c.destination})...)
	cp.Dir = dir + "/from"
	gnuSaid, gnuErr := cp.CombinedOutput()

	for _, direction := range []string{"up", "down"} {
		want, wantOK := describe(t, dir+"/gnu"), gnuErr == nil
		for name, old := range before {
			// A download writes through no link but the one that is named as its destination.
			isLinked := strings.HasPrefix(name, "/outside/") && !strings.Contains(name, "-directory")
			isNamed := destination != nil && destination.Mode().Type() == fs.ModeSymlink
			if direction == "down" && isLinked && !isNamed && want[name] != old {
				want[name], wantOK = old, false
			}
		}
		to := dir + "/" + direction
		makeTargets(t, to, seed)
		ok, said := copyBetween(t, direction == "up", dir+"/from", to+"/to", c.preserve, c.destination, c.sources...)
		got := describe(t, to)
		delete(got, "/to/"+api.PartRecords)
		if ok == wantOK && maps.Equal(got, want) {
			continue
		}
		t.Errorf("%s, %+v: complete is %v, want %v\n%s\nGNU cp says:\n%s", direction, c, ok, wantOK, said, gnuSaid)
		all := maps.Clone(got)
		maps.Copy(all, want)
		for name := range all {
			if got[name] != want[name] {
				t.Errorf("%q was %q\n  is %q\nwant %q", name, before[name], got[name], want[name])
			}
		}
	}
}
