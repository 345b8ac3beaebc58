package structure

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"vcn/internal/version"
)

var (
	releasesPage = filepath.Join("..", "..", "docs", "howto", "upgrade.md")
	releaseRow   = regexp.MustCompile(`(?m)^\| (\d+\.\d+) \| ([^|]+) \|.*$`)
	commitHash   = regexp.MustCompile(`\b[0-9a-f]{7,40}\b`)
)

func TestTableOfReleasesHasEachNumberWithItsCommit(t *testing.T) {
	listed := map[string]string{}
	for _, row := range releaseRow.FindAllStringSubmatch(readDocs(t)[releasesPage].text, -1) {
		listed[row[1]] = row[2]
	}
	for number, commit := range version.Commits {
		if version.Display(listed[number]) != number {
			t.Errorf("%s gives release %s the commit %q, want %.8s", releasesPage, number, listed[number], commit)
		}
	}
	if listed[version.Number] == "" {
		t.Errorf("%s has no row for release %s", releasesPage, version.Number)
	}
}

func TestChangelogHasASectionForEachRelease(t *testing.T) {
	changelog := readDocs(t)[filepath.Join("..", "..", "CHANGELOG.md")].text
	headings := []string{"## " + version.Number + " (unreleased)"}
	for number := range version.Commits {
		headings = append(headings, "## "+number)
	}
	for _, heading := range headings {
		if !strings.Contains(changelog, "\n"+heading+"\n") {
			t.Errorf("CHANGELOG.md lacks the heading %q", heading)
		}
	}
}

func TestPagesNameReleasesByNumber(t *testing.T) {
	check := func(path, text string) {
		for _, commit := range commitHash.FindAllString(text, -1) {
			if number := version.Display(commit); number != commit {
				t.Errorf("%s names the commit %s: write release %s", path, commit, number)
			}
		}
	}
	for path, d := range readDocs(t) {
		if path == releasesPage {
			d.text = releaseRow.ReplaceAllString(d.text, "")
		}
		check(path, d.text)
	}
	openapi, err := os.ReadFile(filepath.Join("..", "..", "docs", "openapi.json"))
	if err != nil {
		t.Fatal(err)
	}
	check("docs/openapi.json", string(openapi))
}
