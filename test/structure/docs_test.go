package structure

import (
	"cmp"
	"go/ast"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	docLink    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	docFile    = regexp.MustCompile("`((?:api|cli|cluster|daemon|deploy|docs|fsm|hostops|internal|placement|rolls|test)/[a-z0-9_/.-]+)`")
	docGoName  = regexp.MustCompile("`([a-z][a-z0-9_]*\\.go|(?:Test|Benchmark)[A-Z][A-Za-z0-9]*)`")
	pageInCode = regexp.MustCompile(`(docs/[A-Za-z0-9/.-]+)\.(?:md|html)(?:#([a-z0-9_-]+)|(?:,| under) "([^"\n]+)")?`)
	docHeading = regexp.MustCompile(`^#+ (.+)$`)
	generated  = regexp.MustCompile("^# .*\n\n(Written by `make update`|<!-- written by make update)")
	notInSlug  = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// document is a page of the documentation, without its blocks of code.
type document struct {
	path, text string
	anchors    []string
	lines      int // with the blocks of code
}

func anchorOf(heading string) string {
	return strings.ReplaceAll(notInSlug.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

func readDocs(t *testing.T) map[string]document {
	t.Helper()
	root := filepath.Join("..", "..")
	paths := []string{filepath.Join(root, "README.md"), filepath.Join(root, "CHANGELOG.md"), filepath.Join(root, "CONTRIBUTING.md")}
	err := filepath.WalkDir(filepath.Join(root, "docs"), func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".md") {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil || len(paths) < 10 {
		t.Fatalf("read only %d pages: %v", len(paths), err)
	}
	docs := map[string]document{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		d := document{path: path, lines: strings.Count(string(text), "\n")}
		code := false
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(strings.TrimSpace(line), "```") {
				code = !code
			} else if !code {
				d.text += line
				if m := docHeading.FindStringSubmatch(strings.TrimSpace(line)); m != nil {
					d.anchors = append(d.anchors, anchorOf(m[1]))
				}
			}
		}
		docs[path] = d
	}
	return docs
}

func TestLinksOfDocsLeadSomewhere(t *testing.T) {
	docs := readDocs(t)
	for _, d := range docs {
		for _, m := range docLink.FindAllStringSubmatch(d.text, -1) {
			to, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(to, ":") {
				continue // another site
			}
			path := d.path
			if to != "" {
				path = filepath.Join(filepath.Dir(d.path), to)
			}
			if _, err := os.Stat(path); err != nil {
				t.Errorf("%s links to %s, which is not there", d.path, m[1])
			} else if anchor != "" && !slices.Contains(docs[path].anchors, anchor) {
				t.Errorf("%s links to %s: the page has no such heading", d.path, m[1])
			}
		}
	}
}

func TestDocsNameFilesThatExist(t *testing.T) {
	for _, d := range readDocs(t) {
		for _, m := range docFile.FindAllStringSubmatch(d.text, -1) {
			if _, err := os.Stat(filepath.Join("..", "..", m[1])); err != nil {
				t.Errorf("%s names %s, which is not there: which file does this now?", d.path, m[1])
			}
		}
	}
}

// Design pages name files without their directory, and checklists name tests.
func TestDocsNameGoFilesAndTestsThatExist(t *testing.T) {
	exists := map[string]bool{}
	for _, f := range parseTree(t) {
		exists[filepath.Base(f.path)] = true
		for _, d := range f.ast.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok {
				exists[fn.Name.Name] = true
			}
		}
	}
	for _, d := range readDocs(t) {
		for _, m := range docGoName.FindAllStringSubmatch(d.text, -1) {
			if !exists[m[1]] {
				t.Errorf("%s names %s, which is not there: what is its name now?", d.path, m[1])
			}
		}
	}
}

// readSources returns the text of each file that can name a page, by its path. It leaves out the pages themselves,
// recorded data, and the rolls, whose released files can never change.
func readSources(t *testing.T) map[string]string {
	t.Helper()
	tree, sources := os.DirFS(filepath.Join("..", "..")), map[string]string{}
	err := fs.WalkDir(tree, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		hidden := strings.HasPrefix(d.Name(), ".") && path != ".github"
		if d.IsDir() && (hidden || d.Name() == "testdata" || slices.Contains([]string{"build", "rolls/builtin", "rolls/released"}, path)) {
			return fs.SkipDir
		}
		if d.Type().IsRegular() && !hidden && filepath.Ext(path) != ".md" {
			text, err := fs.ReadFile(tree, path)
			sources[path] = string(text)
			return err
		}
		return nil
	})
	if err != nil || len(sources) < 50 {
		t.Fatalf("read only %d files: %v", len(sources), err)
	}
	return sources
}

// Comments, help texts, error messages, templates and scripts send their readers to pages and to their sections.
func TestCodeNamesPagesAndSectionsThatExist(t *testing.T) {
	docs := readDocs(t)
	for path, text := range readSources(t) {
		for _, m := range pageInCode.FindAllStringSubmatch(text, -1) {
			page := strings.Replace(m[1], "/index", "/README", 1) + ".md" // the built site calls a README index.html
			anchor := cmp.Or(m[2], anchorOf(m[3]))
			if d, ok := docs[filepath.Join("..", "..", page)]; !ok {
				t.Errorf("%s names %s, which is not there", path, m[0])
			} else if anchor != "" && !slices.Contains(d.anchors, anchor) {
				t.Errorf("%s names %s: the page has no such heading", path, m[0])
			}
		}
	}
}

func TestEachPageIsInAnIndex(t *testing.T) {
	docs := readDocs(t)
	listed := map[string]bool{}
	for _, d := range docs {
		if filepath.Base(d.path) != "README.md" {
			continue
		}
		listed[d.path] = true
		for _, m := range docLink.FindAllStringSubmatch(d.text, -1) {
			listed[filepath.Join(filepath.Dir(d.path), m[1])] = true
		}
	}
	for path := range docs {
		if !listed[path] {
			t.Errorf("no index links to %s: add it to docs/README.md", path)
		}
	}
}

const pageLinesMax = 300

func TestWrittenPagesAreShort(t *testing.T) {
	for _, d := range readDocs(t) {
		growsWithReleases := filepath.Base(d.path) == "CHANGELOG.md"
		if d.lines > pageLinesMax && !growsWithReleases && !generated.MatchString(d.text) {
			t.Errorf("%s has %d lines, want at most %d: give each task or subject a page", d.path, d.lines, pageLinesMax)
		}
	}
}

// The compiler finds those in code.
func TestNoPageHasTheMarkersOfAConflict(t *testing.T) {
	marker := regexp.MustCompile(`(?m)^(<{7}|>{7}) .*`)
	for _, d := range readDocs(t) {
		if line := marker.FindString(d.text); line != "" {
			t.Errorf("%s has the line %q", d.path, line)
		}
	}
}
