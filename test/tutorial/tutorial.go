package tutorial

import (
	_ "embed"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Page is the text of a tutorial.
type Page string

// Released has the examples of the last release's manual, as the script pin has written them.
//
//go:embed testdata/released.txt
var Released Page

// dir returns docs/tutorial, from the directory of any package.
func dir(t *testing.T) string {
	t.Helper()
	for _, root := range []string{"..", "../.."} {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			return filepath.Join(root, "docs", "tutorial")
		}
	}
	t.Fatal("no go.mod is one or two directories above this test")
	return ""
}

// Read returns the tutorial in a file such as mpi.md.
func Read(t *testing.T, file string) Page {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir(t), file))
	if err != nil {
		t.Fatal(err)
	}
	return Page(text)
}

// With returns the page with a test's own values. Each pair is a text of the page and its replacement.
func (p Page) With(t *testing.T, pairs ...string) Page {
	t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if !strings.Contains(string(p), pair[0]) {
			t.Fatalf("the tutorial does not say %q", pair[0])
		}
	}
	return Page(strings.NewReplacer(pairs...).Replace(string(p)))
}

var (
	block = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")
	word  = regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)
)

// section returns the text below a heading of the second level. It is empty if the page has no such heading.
func (p Page) section(heading string) string {
	_, text, _ := strings.Cut(string(p), "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	return text
}

// Block returns the n-th block of code below a heading, counted from 0.
func (p Page) Block(t *testing.T, heading string, n int) string {
	t.Helper()
	blocks := block.FindAllStringSubmatch(p.section(heading), -1)
	if n >= len(blocks) {
		t.Fatalf("the tutorial has no block %d below %q", n, heading)
	}
	return blocks[n][2]
}

// Commands returns the arguments of each call of a program in all tutorials.
func Commands(t *testing.T, program string) (calls [][]string) {
	t.Helper()
	files, err := os.ReadDir(dir(t))
	for _, f := range files {
		calls = append(calls, Read(t, f.Name()).Commands(program)...)
	}
	if len(calls) == 0 {
		t.Fatalf("no tutorial calls %s: %v", program, err)
	}
	return calls
}

// Commands returns the arguments of each call of a program on the page.
func (p Page) Commands(program string) (calls [][]string) {
	for _, text := range p.Blocks("sh") {
		for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", "")) {
			if rest, ok := strings.CutPrefix(line, program+" "); ok {
				calls = append(calls, arguments(rest))
			}
		}
	}
	return calls
}

// Blocks returns the page's blocks of code in one language.
func (p Page) Blocks(language string) (texts []string) {
	for _, b := range block.FindAllStringSubmatch(string(p), -1) {
		if b[1] == language {
			texts = append(texts, b[2])
		}
	}
	return texts
}

// arguments returns the words of a line up to its first operator or comment.
func arguments(line string) (args []string) {
	for _, w := range word.FindAllString(line, -1) {
		if strings.ContainsAny(w[:1], "#<>|&") {
			break
		}
		args = append(args, strings.Trim(w, `'"`))
	}
	return args
}
