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

// numberAsRelease matches a number after a word that introduces releases. Its second group matches what shows that the
// number is a figure, or the version of another program.
var numberAsRelease = regexp.MustCompile(`(?i)\b(?:releases?|version|vcn|vcnctl|vcnd|since|before|until|under|from|of|in|to|with|runs?)` +
	"`?" + `\s+(\d+\.\d+)(\.\d|\s*(?:%|×|[mµ]?s\b|[KMGT]i?B|to\s+\d))?`)

// oldReleasesIn returns the places at which a text names a release before this one.
func oldReleasesIn(text string) (places []string) {
	for _, m := range numberAsRelease.FindAllStringSubmatch(text, -1) {
		if version.Commits[m[1]] != "" && m[2] == "" {
			places = append(places, m[0])
		}
	}
	return places
}

func TestOnlyTheChangelogAndTheUpgradePageNameOldReleases(t *testing.T) {
	for path, d := range readDocs(t) {
		places := oldReleasesIn(d.text)
		switch hasHistory := path == releasesPage || filepath.Base(path) == "CHANGELOG.md"; {
		case hasHistory && len(places) == 0:
			t.Errorf("found no old release in %s: the pattern is broken", path)
		case !hasHistory && len(places) > 0:
			t.Errorf("%s says %q: describe today's vcn there, and move the history to CHANGELOG.md", path, places)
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
