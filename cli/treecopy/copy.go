package treecopy

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"vcn/internal/shellquote"
)

const (
	// greeting begins the output of the node's command. The login's own scripts may print before it.
	greeting      = "vcn-copy\x00"
	noiseBytesMax = 1 << 20
	faultsMax     = 20
)

// ErrCutOff means that the node's command ended early. Its standard error and exit code say why.
var ErrCutOff = errors.New("the node ended the copy early")

// ErrOnNode means that the node could not do a part of the copy, and has said why on its standard error.
var ErrOnNode = errors.New("the node names the reason above")

// Copy is an Upload, a Download, a Send or a Fetch.
type Copy interface {
	// Command returns the command line for the node's login shell.
	Command() string
	// Run copies, given the command's standard output and input.
	Run(from io.Reader, to io.Writer) (Report, error)
}

// Report says what a copy left out, and which links may not work at the destination.
type Report struct {
	Skipped int
	Faults  []string // the reasons for the first skipped entries
	Outward int      // links that point outside the copied directory
	Example string   // the first of these links
}

func (r *Report) skip(name string, err error) {
	if errors.Is(err, errRepeated) {
		return
	}
	var pathErr *fs.PathError
	var linkErr *os.LinkError
	if errors.As(err, &pathErr) {
		err = pathErr.Err
	} else if errors.As(err, &linkErr) {
		err = linkErr.Err
	}
	if r.Skipped++; r.Skipped <= faultsMax {
		r.Faults = append(r.Faults, fmt.Sprintf("%.300s: %v", name, err))
	}
}

// noteLink counts the link at rel below the directory top if it points outside of top.
func (r *Report) noteLink(top, rel, target string) {
	if !filepath.IsAbs(target) && filepath.IsLocal(filepath.Join(filepath.Dir(rel), target)) {
		return
	}
	if r.Outward++; r.Outward == 1 {
		r.Example = fmt.Sprintf("%.300s -> %.300s", filepath.Join(top, rel), target)
	}
}

var errKind = errors.New("it is not a file, a directory or a link")

// command runs a script with sh, whichever login shell the account has.
func command(script string, args ...string) string {
	words := append([]string{strings.Join(strings.Fields(script), " "), "vcnctl"}, args...)
	for i, w := range words {
		words[i] = shellquote.Quote(w)
	}
	return "sh -c " + strings.Join(words, " ")
}

// onNode returns a path as the node's command needs it: from the home, and without ~.
func onNode(path string) string {
	path = strings.ReplaceAll(path, `\ `, " ") // as people write it for scp
	switch {
	case path == "~" || strings.HasPrefix(path, "~/"):
		return "." + path[1:]
	case strings.HasPrefix(path, "~"):
		return "/home/" + path[1:]
	case path == "":
		return "."
	case strings.HasPrefix(path, "-"):
		return "./" + path
	}
	return path
}

// copyName returns the name that a source has inside a destination directory. It is "." for
// sources such as "project/.", whose content is copied.
func copyName(source string) string {
	if name := filepath.Base(source); name != ".." && name != "/" {
		return name
	}
	return "."
}

type cutOffWriter struct{ io.Writer }

func (w cutOffWriter) Write(b []byte) (int, error) {
	n, err := w.Writer.Write(b)
	if err != nil {
		err = ErrCutOff
	}
	return n, err
}

// awaitGreeting skips what the login printed.
func awaitGreeting(from io.Reader) (*bufio.Reader, error) {
	in := bufio.NewReaderSize(from, 64<<10)
	for range noiseBytesMax {
		head, err := in.Peek(len(greeting))
		if err != nil {
			return nil, ErrCutOff
		}
		if string(head) == greeting {
			_, err = in.Discard(len(greeting))
			return in, err
		}
		_, _ = in.Discard(1) // it is in the buffer
	}
	return nil, errors.New("the login on the node prints without end")
}

// word reads a text that ends with a zero byte.
func word(in *bufio.Reader) (string, error) {
	b, err := in.ReadSlice(0)
	if err != nil {
		return "", ErrCutOff
	}
	return string(b[:len(b)-1]), nil
}
