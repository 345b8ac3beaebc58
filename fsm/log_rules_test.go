//go:build !race

package fsm

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// branch is one way in which a call of ruleSet.has can go.
type branch struct {
	file    string
	line    int
	applies bool
}

// TestEachRuleDecidesAPinnedLog_Slow switches each rule at each place that asks for it: on for older entries, and off
// for newer ones. Each time, an entry of a pinned log must have another effect. So TestEntriesDoWhatTheyDid
// notices if either behaviour is lost. This test sets switchRule, and cannot run in parallel with others.
func TestEachRuleDecidesAPinnedLog_Slow(t *testing.T) {
	open := ruleBranches(t)
	var pinned []recording
	for format := entryFormatMin; format <= entryFormat; format++ {
		pinned = append(pinned, recordings(t, format)...)
	}
	// An entry is applied once more for each open branch that it reaches, so the short logs go first.
	slices.SortStableFunc(pinned, func(a, b recording) int { return cmp.Compare(len(a.Entries), len(b.Entries)) })
	for _, r := range pinned {
		open.removeGuarded(t, r)
	}
	if *candidates != "" {
		open.pinCandidates(t, *candidates)
	}
	var failures []string
	for b, rule := range open {
		switched := "on for older entries"
		if b.applies {
			switched = "off"
		}
		failures = append(failures, fmt.Sprintf("%s:%d: %s is switched %s", b.file, b.line, rule, switched))
	}
	if len(failures) > 0 {
		slices.Sort(failures)
		t.Errorf("no pinned log has another result in these cases; see \"To record logs\" in docs/developing.md:\n%s", strings.Join(failures, "\n"))
	}
}

// unguarded has the branches that no log has been seen to depend on, each with the name of its rule.
type unguarded map[branch]string

// ruleNames reads the table of rules.
func ruleNames(t *testing.T) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), "log_rules.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.ValueSpec); ok {
			names = append(names, spec.Names[0].Name)
		}
	}
	return names
}

// ruleBranches finds the calls of ruleSet.has in this package.
func ruleBranches(t *testing.T) unguarded {
	call := regexp.MustCompile(`\.has\((` + strings.Join(ruleNames(t), "|") + `)\)`)
	all := unguarded{}
	for _, file := range sources(t, ".") {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(src), "\n") {
			calls := call.FindAllStringSubmatch(line, -1)
			if len(calls) > 1 {
				t.Errorf("%s:%d asks for several rules; give each a line, so that it can be switched alone", file, i+1)
			}
			for _, c := range calls {
				all[branch{filepath.Base(file), i + 1, false}] = c[1]
				all[branch{filepath.Base(file), i + 1, true}] = c[1]
			}
		}
	}
	if len(all) == 0 {
		t.Fatal("found no call of ruleSet.has")
	}
	return all
}

// removeGuarded replays a log, and removes each branch that decides the effect of an entry. It returns how many
// entries of the log were needed for that.
func (u unguarded) removeGuarded(t *testing.T, r recording) (needed int) {
	if len(u) == 0 {
		return 0
	}
	defer func() { switchRule = nil }()
	f := r.begin(t)
	for i, l := range r.Entries {
		before, reached := f.View(), map[branch]bool{}
		switchRule = func(applies bool) bool {
			if b := callingBranch(applies); u[b] != "" {
				reached[b] = true
			}
			return applies
		}
		f.Apply(l)
		if len(reached) == 0 {
			continue
		}
		switchRule = nil
		pinned := applyEntry(t, before.DryRun().f, l)
		for b := range reached {
			switchRule = func(applies bool) bool {
				if callingBranch(applies) == b {
					return !applies
				}
				return applies
			}
			if applyEntry(t, before.DryRun().f, l) != pinned {
				delete(u, b)
				needed = i + 1
			}
		}
	}
	return needed
}

// callSites saves looking up one program counter many thousand times.
var callSites = map[uintptr]runtime.Frame{}

// callingBranch tells switchRule where ruleSet.has was called.
func callingBranch(applies bool) branch {
	const skip = 4 // runtime.Callers, this function, switchRule and has
	pc := make([]uintptr, 1)
	runtime.Callers(skip, pc)
	site, known := callSites[pc[0]]
	if !known {
		site, _ = runtime.CallersFrames(pc).Next()
		callSites[pc[0]] = site
	}
	return branch{filepath.Base(site.File), site.Line, applies}
}
