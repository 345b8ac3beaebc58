//go:build rooted

package targetd

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	suiteInitiator = "iqn.2007-10.com.github:sahlberg:libiscsi:iscsi-test"
	suiteCases     = 230 // of libiscsi 1.19
	suiteNewest    = 238 // of libiscsi 1.20; the list may name cases that only this has
	suiteFamily    = "ALL"
	suiteTimeout   = 5 * time.Minute // for one suite
)

const (
	casePassed     = "pass"
	caseFailed     = "fail"
	caseSkipped    = "skip"
	caseOutOfScope = "out of scope" // the target does not serve what a whole suite tests
	caseNotRun     = "not run"      // iscsi-test-cu would never end
)

// TestSuiteOfLibiscsi runs the cases of iscsi-test-cu against the target process.
// testdata/libiscsi-expected.txt lists the cases that do not pass, with the cause, and
// the suites that are out of scope. (The test is slow because some cases sleep. It is
// tagged rooted for that; it needs no root.)
func TestSuiteOfLibiscsi(t *testing.T) {
	t.Parallel()
	want := expectedCases(t, filepath.Join("testdata", "libiscsi-expected.txt"))
	d := newDaemon(t)
	e := testExport("suite", newVolume(t, 100<<20), 1)
	first := e.Access[0]
	e.Access = nil
	for _, name := range []string{suiteInitiator, suiteInitiator + "-2"} {
		first.Initiator = name
		e.Access = append(e.Access, first)
	}
	if err := d.client.Publish(t.Context(), e); err != nil {
		t.Fatal(err)
	}
	url := fmt.Sprintf("iscsi://%s%%%s@%s/%s/1", testUser, testSecret, d.portal, e.IQN)
	got := map[string]string{}
	suites, cases := listSuites(t)
	if cases < suiteCases {
		t.Errorf("iscsi-test-cu has %d cases, want %d or more: did the suite change?", cases, suiteCases)
	}
	for _, suite := range slices.Sorted(maps.Keys(suites)) {
		if all := suite + ".*"; want[all] == caseOutOfScope {
			got[all] = caseOutOfScope
			continue
		}
		// A process for each: a case that is skipped half-way can leave a hook that
		// changes the commands of all later ones. In 1.20 those of the protocol even end the session.
		if cases < suiteNewest || !strings.HasPrefix(suite, "iSCSI") {
			runSuite(t, url, suite, suite, got)
			continue
		}
		for _, name := range suites[suite] {
			if got[name] = caseNotRun; want[name] != caseNotRun {
				runSuite(t, url, suite, name, got)
			}
		}
	}
	passed := 0
	for name, result := range got {
		if result == casePassed {
			passed++
		}
		switch x := want[name]; {
		case x == "" && result != casePassed:
			t.Errorf("%s: %s; it is not in the list of what may", name, result)
		case x != "" && result == casePassed:
			t.Errorf("%s passes: remove it from the list", name)
		case x != "" && result != x:
			t.Errorf("%s: %s, the list says %s", name, result, x)
		}
	}
	for name := range want {
		if got[name] == "" && cases >= suiteNewest {
			t.Errorf("%s is in the list, and iscsi-test-cu does not have it", name)
		}
	}
	t.Logf("%d of %d cases pass", passed, cases)
}

// expectedCases reads lines of case, result and cause, by tabs.
func expectedCases(t *testing.T, path string) map[string]string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	m := map[string]string{}
	for i, l := range strings.Split(string(b), "\n") {
		if l == "" || l[0] == '#' {
			continue
		}
		f := strings.Split(l, "\t")
		if len(f) != 3 || !slices.Contains([]string{caseFailed, caseSkipped, caseOutOfScope, caseNotRun}, f[1]) || f[2] == "" || m[f[0]] != "" {
			t.Fatalf("%s:%d: want case, result and cause, by tabs, each case once: %q", path, i+1, l)
		}
		m[f[0]] = f[1]
	}
	return m
}

var caseLine = regexp.MustCompile(`^\s+Test: (\S+) \.\.\.(.*)`)

// listSuites returns the cases of each suite as "suite.case", and how many there are.
func listSuites(t *testing.T) (suites map[string][]string, cases int) {
	t.Helper()
	suites = map[string][]string{}
	out, err := exec.CommandContext(t.Context(), "iscsi-test-cu", "--list").CombinedOutput()
	if err != nil {
		t.Fatalf("iscsi-test-cu (package libiscsi-bin) is needed by this test: %v\n%s", err, out)
	}
	for l := range strings.Lines(string(out)) {
		name, ok := strings.CutPrefix(strings.TrimSpace(l), suiteFamily+".") // other families repeat these
		if suite, _, isCase := strings.Cut(name, "."); ok && isCase {
			suites[suite] = append(suites[suite], name)
			cases++
		}
	}
	return suites, cases
}

// runSuite adds the results of a suite, or of one case of it, to got, by "suite.case".
func runSuite(t *testing.T, url, suite, selection string, got map[string]string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), suiteTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, "iscsi-test-cu", "--dataloss", "--verbose", "--test="+suiteFamily+"."+selection, url).CombinedOutput()
	// Its exit status counts the failures, which the list knows better.
	if !strings.Contains(string(out), "Tests completed with return value: 0") {
		t.Fatalf("the suite did not end: %v\n%s", err, tail(string(out)))
	}
	var name string
	for l := range strings.SplitSeq(string(out), "\n") {
		if m := caseLine.FindStringSubmatch(l); m != nil {
			name, l = suite+"."+m[1], m[2]
			got[name] = "" // until it says how it ended
		}
		if name == "" {
			continue
		}
		// What is printed after the verdict is the suite's tidying up.
		switch {
		case strings.HasPrefix(l, "passed"):
			if got[name] == "" {
				got[name] = casePassed
			}
			name = ""
		case strings.HasPrefix(l, "FAILED"):
			got[name], name = caseFailed, ""
		case strings.Contains(l, "[SKIPPED]"):
			got[name] = caseSkipped
		}
	}
	var open []string
	for name, r := range got {
		if r == "" {
			open = append(open, name)
		}
	}
	if slices.Sort(open); len(open) > 0 {
		t.Fatalf("cases without a verdict: %v", open)
	}
}

func tail(s string) string {
	const most = 4 << 10
	return s[max(0, len(s)-most):]
}
