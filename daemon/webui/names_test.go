package webui

import (
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// secondNames has, for the one name of a thing, what else pages might call it.
var secondNames = map[string]*regexp.Regexp{
	"Release":                            regexp.MustCompile(`\bEnd (it|cluster|the cluster)\b|\bGive\b[^<.]* back\b|\bTerminate\b`),
	"Extend":                             regexp.MustCompile(`\bMore time\b|\bProlong\b`),
	"Resize":                             regexp.MustCompile(`\bMake it larger\b|(^|[^.\w])(Grow|Enlarge)\b[^<.]*<`),
	"Start again":                        regexp.MustCompile(`\b(Reserve|Book)( it)? again\b`),
	"Create":                             regexp.MustCompile(`>Make (a|an|the) [^<.]*</(button|summary)>`),
	"Cores":                              regexp.MustCompile(`[>"](Processors?|v?CPUs?)[<"]`),
	"Size or Resources":                  regexp.MustCompile(`[>"]Has[<"]`),
	"Rolls or Packages":                  regexp.MustCompile(`[>"](Debian|More) packages[<"]`),
	"Settings":                           regexp.MustCompile(`\bSoftware and (settings|sizes)\b`),
	"Gateway, Compute and Storage hosts": regexp.MustCompile(`[>"]Frontends[<"]|\b([Ff]rontend|[Ww]orker) hosts\b`),
	"Audit trail":                        regexp.MustCompile(`[>"]Audit( log)?[<"]`),
	"Log in and Log out":                 regexp.MustCompile(`\bSign (in|out)\b`),
	"the cause of the error":             regexp.MustCompile(`This did not work`),
}

// pageTexts returns the templates, and the strings of the code, by their files.
func pageTexts(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, pattern := range []string{"pages/*.html", "pages/shared/*.html", "*.go"} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			text, err := os.ReadFile(file)
			switch {
			case err != nil:
				t.Fatal(err)
			case strings.HasSuffix(file, ".html"):
				texts[file] = string(text)
			case !strings.HasSuffix(file, "_test.go"):
				texts[file] = stringLiterals(text)
			}
		}
	}
	if len(texts) < 100 {
		t.Fatalf("read only %d files", len(texts))
	}
	return texts
}

func stringLiterals(source []byte) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	var all []string
	for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
		if kind == token.STRING {
			all = append(all, text)
		}
	}
	return strings.Join(all, ".\n")
}

func TestOneThingHasOneName(t *testing.T) {
	for file, text := range pageTexts(t) {
		for name, others := range secondNames {
			for _, other := range others.FindAllString(text, -1) {
				t.Errorf("%s says %q; the name is %s", file, other, name)
			}
		}
	}
}

var (
	actionLabel  = regexp.MustCompile(`(?s)<button.*?</button>|<a [^>]*class="button.*?</a>|<details class="action".*?</summary>`)
	notLabel     = regexp.MustCompile(`\{\{.*?\}\}|<[^>]*>`)
	pronoun      = regexp.MustCompile(`\b(it|them|that)\b`)
	foldedForm   = regexp.MustCompile(`<details([^>]*)>\s*<summary.*</summary>\s*<form`)
	ownNumber    = regexp.MustCompile(`\{\{printf "%\.[01]f"[^}]*\}\}[ <]|\.(Money|Cost)\.(String|Brief)|<meter`)
	progressOnly = regexp.MustCompile(`<progress [^>]*value="\{\{[^>]*>`)
	ofProgress   = regexp.MustCompile(`\.(Elapsed|Passed|Done|Percent)\}\}`)
)

func TestActionsAreButtonsThatNameTheirObject(t *testing.T) {
	for file, text := range pageTexts(t) {
		for _, action := range actionLabel.FindAllString(text, -1) {
			if label := notLabel.ReplaceAllString(action, " "); pronoun.MatchString(label) {
				t.Errorf("%s has the action %q, which needs a noun", file, strings.TrimSpace(label))
			}
		}
		for _, fold := range foldedForm.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(fold[1], `class="action`) && !strings.Contains(fold[1], `class="menu`) {
				t.Errorf(`%s folds a form away without the class "action": %s`, file, fold[0])
			}
		}
	}
}

func TestTemplatesLeaveAmountsToTheFormatter(t *testing.T) {
	for file, text := range pageTexts(t) {
		for _, own := range ownNumber.FindAllString(text, -1) {
			t.Errorf("%s has %s; use number, money or bar", file, own)
		}
		for _, bar := range progressOnly.FindAllString(text, -1) {
			if !ofProgress.MatchString(bar) {
				t.Errorf("%s has %s; use bar for an amount", file, bar)
			}
		}
	}
}
