package treecopy

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"time"
)

// shellScript carries out requests. Each is a line with the sizes of a command and of its input, and then both. The
// answer is the command's output, and a word with its status. It needs only what each frontend has, also one of an
// earlier release.
const shellScript = `cd || exit; export LC_ALL=C;
printf "vcn-copy\\0%s\\0" "$(pwd -P)";
while read -r length size; do
	request=$(head -c "$length");
	[ "$size" != rest ] || { eval "$request"; exit; };
	head -c "$size" | { (eval "$request"); status=$?; cat >/dev/null; exit $status; };
	printf "vcn-done %d\\0" $?;
done`

const (
	doneWord = "vcn-done "
	// listingFormat prints a nodeEntry as three words. A directory that cannot be read has the type "?".
	listingFormat = `-type d ! \( -readable -executable \) -printf '? 0 0 %C@ 0\0%p\0\0' -prune -o -printf '%y %s %T@ %C@ %m\0%p\0%l\0'`
	entriesMax    = 20_000_000
)

// nodeShell is a login to a node that runs shellScript.
type nodeShell struct {
	in   *bufio.Reader
	out  io.Writer
	home string // without links
}

// nodeEntry is a file, a directory or a link on a node.
type nodeEntry struct {
	path string
	stamp
	changed int64 // its ctime, which no program can set back
}

// unreadableDir is the mode of a directory whose entries are not known.
const unreadableDir = fs.ModeDir | fs.ModeIrregular

var modesByLetter = map[string]fs.FileMode{"f": 0, "d": fs.ModeDir, "l": fs.ModeSymlink, "?": unreadableDir}

func (e nodeEntry) isLink() bool { return e.Mode.Type() == fs.ModeSymlink }

func openShell(from io.Reader, to io.Writer) (*nodeShell, error) {
	in, err := awaitGreeting(from)
	if err != nil {
		return nil, err
	}
	home, err := word(in)
	return &nodeShell{in: in, out: cutOffWriter{to}, home: home}, err
}

// start sends a request whose input is these words. It does not wait, because the node may answer before it has read all.
func (s *nodeShell) start(request string, words []string) {
	input := ""
	if len(words) > 0 {
		input = strings.Join(words, "\x00") + "\x00"
	}
	s.startWith(request, input)
}

// startWith is start for any input.
func (s *nodeShell) startWith(request, input string) {
	go fmt.Fprintf(s.out, "%d %d\n%s%s", len(request), len(input), request, input) // the reader notices a failure
}

// startLast sends a request that takes all further input.
func (s *nodeShell) startLast(request string) error {
	_, err := fmt.Fprintf(s.out, "%d rest\n%s", len(request), request)
	return err
}

// finish reads the rest of an answer, and returns its status. each gets the first word of each record.
func (s *nodeShell) finish(each func(first string) error) (status int, err error) {
	for range entriesMax {
		first, err := word(s.in)
		if err != nil {
			return 0, err
		}
		if text, isLast := strings.CutPrefix(first, doneWord); isLast {
			return strconv.Atoi(text)
		}
		if each == nil {
			return 0, fmt.Errorf("the node sends %.100q, which was not asked for", first)
		}
		if err := each(first); err != nil {
			return 0, err
		}
	}
	return 0, fmt.Errorf("the node lists more than %d entries", entriesMax)
}

// skipPadding drops the zeros with which tar fills its last record.
func (s *nodeShell) skipPadding() {
	for next, err := s.in.Peek(1); err == nil && next[0] == 0; next, err = s.in.Peek(1) {
		_, _ = s.in.Discard(1) // it is in the buffer
	}
}

// do runs a request that prints nothing. what is its purpose, for an error.
func (s *nodeShell) do(what, request string, words []string) error {
	s.start(request, words)
	status, err := s.finish(nil)
	if err == nil && status != 0 {
		return fmt.Errorf("the node cannot %s", what)
	}
	return err
}

// resolve returns paths as absolute ones without links. They need not exist.
func (s *nodeShell) resolve(paths []string) (real []string, err error) {
	s.start("xargs -0r realpath -zm --", paths)
	_, err = s.finish(func(path string) error {
		real = append(real, path)
		return nil
	})
	if err == nil && len(real) != len(paths) {
		err = errors.New("the node cannot resolve a path")
	}
	return real, err
}

// entries runs a request that prints entries, and reports whether it has succeeded.
func (s *nodeShell) entries(request string, words []string) (all []nodeEntry, complete bool, err error) {
	s.start(request, words)
	status, err := s.finish(func(first string) error {
		e, err := s.readEntry(first)
		all = append(all, e)
		return err
	})
	return all, status == 0, err
}

// find lists those paths that exist, and what is below them as the options of find(1) say. A directory comes before its
// entries.
func (s *nodeShell) find(paths []string, options string) (all []nodeEntry, complete bool, err error) {
	if len(paths) == 0 {
		return nil, true, nil
	}
	return s.entries("find -files0-from - -ignore_readdir_race "+options+" "+listingFormat+" 2>/dev/null", paths)
}

// stat returns the entries of those paths that exist.
func (s *nodeShell) stat(paths []string) (map[string]nodeEntry, error) {
	found, _, err := s.find(paths, "-maxdepth 0")
	byPath := make(map[string]nodeEntry, len(found))
	for _, e := range found {
		byPath[e.path] = e
	}
	return byPath, err
}

func (s *nodeShell) readEntry(first string) (e nodeEntry, err error) {
	fields := strings.Split(first, " ")
	if len(fields) != 5 {
		return e, fmt.Errorf("the node lists %.100q, which is no entry", first)
	}
	kind, known := modesByLetter[fields[0]]
	if !known {
		kind = fs.ModeIrregular
	}
	permissions, _ := strconv.ParseUint(fields[4], 8, 32)
	e.Size, _ = strconv.ParseInt(fields[1], 10, 64)
	e.Modified, e.changed, e.Mode = parseTime(fields[2]), parseTime(fields[3]), kind|fs.FileMode(permissions)&fs.ModePerm
	if e.path, err = word(s.in); err == nil {
		e.Link, err = word(s.in)
	}
	return e, err
}

// appendEntry appends a stamp as listingFormat would print it.
func appendEntry(text []byte, name string, s stamp) []byte {
	letter := "f"
	if s.Mode.IsDir() {
		letter = "d"
	} else if !s.Mode.IsRegular() {
		letter = "l"
	}
	at := time.Unix(0, s.Modified)
	return fmt.Appendf(text, "%s %d %d.%09d 0 %o\x00%s\x00%s\x00", letter, s.Size, at.Unix(), at.Nanosecond(), uint32(s.Mode.Perm()), name, s.Link)
}

// parseTime returns the nanoseconds of seconds with a fraction.
func parseTime(text string) int64 {
	whole, fraction, _ := strings.Cut(text, ".")
	seconds, _ := strconv.ParseInt(whole, 10, 64)
	nanoseconds, _ := strconv.ParseInt((fraction + "000000000")[:9], 10, 64)
	return seconds*int64(time.Second) + nanoseconds
}

// below returns the name of a path below a directory.
func below(dir, path string) (name string, ok bool) {
	name, ok = strings.CutPrefix(path, strings.TrimSuffix(dir, "/"))
	if !ok || !strings.HasPrefix(name, "/") {
		return "", false
	}
	return name[1:], true
}
