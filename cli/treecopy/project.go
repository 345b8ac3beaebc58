package treecopy

import (
	"archive/tar"
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"vcn/internal/plaintext"
)

// ext4 gives out blocks of blockBytes, and has one inode for each inodeBytes of its size.
const blockBytes, inodeBytes = 4 << 10, 16 << 10

// Project is the directory of a run, without what .gitignore and .vcnignore name.
type Project struct {
	Dir     string
	Files   int
	Bytes   int64
	Ignored []string // of a directory only its own name

	entries stamps
	blocks  int64
}

// ScanProject lists a directory. It fails if an entry that is to be sent cannot be read.
func ScanProject(ctx context.Context, dir string) (*Project, error) {
	p := &Project{Dir: dir, entries: stamps{}}
	return p, p.scan(ctx, ".", nil, nil)
}

// DiskBytes returns the size of the smallest disk that holds it. A file system takes up to a fifth for itself.
func (p *Project) DiskBytes() int64 {
	return max(p.blocks*blockBytes, int64(len(p.entries))*inodeBytes) * 5 / 4
}

// isPrivate reports whether entries of this name stay on their side. What is in .git can run programs.
func isPrivate(name string) bool {
	name, _, _ = strings.Cut(strings.ToLower(name), ":") // the other spellings are those of Windows and macOS
	return slices.Contains([]string{".git", "git~1", stateDir}, strings.TrimRight(name, ". "))
}

// scan adds the entries below dir. The rules of vcn override those of git.
func (p *Project) scan(ctx context.Context, dir string, ofGit, ofVCN []ignoreRule) error {
	entries, err := os.ReadDir(filepath.Join(p.Dir, dir))
	if err != nil {
		return err
	}
	ofGit, gitErr := p.addRules(ofGit, dir, ".gitignore")
	ofVCN, vcnErr := p.addRules(ofVCN, dir, ".vcnignore")
	if err := errors.Join(gitErr, vcnErr, ctx.Err()); err != nil {
		return err
	}
	rules := slices.Concat(ofGit, ofVCN)
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		special := e.Type()&^(fs.ModeDir|fs.ModeSymlink) != 0
		switch {
		case isPrivate(e.Name()):
		case special || isIgnored(rules, name, e.IsDir()):
			p.Ignored = append(p.Ignored, name)
		case e.IsDir():
			err = errors.Join(p.addEntry(name, e), p.scan(ctx, name, ofGit, ofVCN))
		default:
			err = p.addEntry(name, e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *Project) addRules(rules []ignoreRule, dir, file string) ([]ignoreRule, error) {
	text, err := os.ReadFile(filepath.Join(p.Dir, dir, file))
	if errors.Is(err, fs.ErrNotExist) {
		return rules, nil
	}
	return slices.Concat(rules, parseIgnoreRules(dir, string(plaintext.Decode(text)))), err
}

func (p *Project) addEntry(name string, e fs.DirEntry) error {
	info, err := e.Info()
	if err != nil {
		return err
	}
	p.entries[name] = stampOf(info)
	p.blocks += (info.Size() + blockBytes - 1) / blockBytes
	if !e.Type().IsRegular() {
		return nil
	}
	p.Files, p.Bytes = p.Files+1, p.Bytes+info.Size()
	f, err := os.Open(filepath.Join(p.Dir, name))
	if err != nil {
		return err
	}
	return f.Close()
}

// Send copies a project into a directory of a node, which it makes. Files keep their times, by which make decides.
type Send struct {
	Project     *Project
	Destination string
}

const sendScript = `cd && mkdir -p "$1" && CDPATH= cd "$1" && printf "vcn-copy\\0" &&
exec tar -x -f - --no-same-owner --no-same-permissions --warning=no-timestamp`

// Command implements Copy.
func (s Send) Command() string { return command(sendScript, onNode(s.Destination)) }

// Run implements Copy.
func (s Send) Run(from io.Reader, to io.Writer) (Report, error) {
	if _, err := awaitGreeting(from); err != nil {
		return Report{}, err
	}
	out := bufio.NewWriterSize(cutOffWriter{to}, 64<<10)
	p := packer{out: tar.NewWriter(out), source: s.Project.Dir, name: ".", only: s.Project.entries}
	if err := p.pack("."); err != nil {
		return p.Report, err
	}
	if err := p.out.Close(); err != nil {
		return p.Report, fmt.Errorf("end the archive: %w", err)
	}
	return p.Report, out.Flush()
}
