package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/cli/app"
)

const smallTrace = "simulate/swf/testdata/small.swf"

// hostsFile writes a file of one host.
func hostsFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "hosts.yaml")
	text := "hosts:\n- {name: box, classes: [gateway, compute, storage], cpus: 10, memory: 64GiB, storage: 1TiB}\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// simulateOffline runs vcnctl simulate without any host to ask.
func simulateOffline(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	env := map[string]string{"TZ": "UTC"}
	code = Main(t.Context(), append([]string{"simulate"}, args...), strings.NewReader("1 2 3\n"), &out, &errs, func(k string) string { return env[k] })
	return code, out.String(), errs.String()
}

func TestATraceIsReplayedOnHostsOfAFile(t *testing.T) {
	hosts := hostsFile(t)
	code, stdout, stderr := simulateOffline(t, "--trace", smallTrace, "--hosts", hosts, "--cpus-per-worker", "4", "-o", "json",
		"--compare", "scale=2", "--compare", "add=1:cpus=64,memory=256GiB,classes=compute")
	if code != app.ExitOK {
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	var answer struct {
		Items []struct {
			Name                              string
			Hosts, Requests, Refused, Cut     int
			AcceptedAtOnce, AcceptedAfterWait int
			Reasons                           []struct{ Class string }
		}
	}
	if err := json.Unmarshal([]byte(stdout), &answer); err != nil || len(answer.Items) != 3 {
		t.Fatalf("%v: %s", err, stdout)
	}
	// Of five jobs one wants four workers of four cores: too many for ten cores.
	// On two such hosts it finds places, and leaves none for who comes after it.
	one, two, more := answer.Items[0], answer.Items[1], answer.Items[2]
	if one.Hosts != 1 || one.Requests != 5 || one.AcceptedAtOnce != 4 || one.Refused != 1 || one.Reasons[0].Class != "compute" {
		t.Errorf("%+v", one)
	}
	if two.Hosts != 2 || two.Name != "scale=2" || two.AcceptedAtOnce != 3 { // the last two come while that one fills them
		t.Errorf("%+v", two)
	}
	if more.Hosts != 2 || more.AcceptedAtOnce != 5 {
		t.Errorf("%+v", more)
	}
	if !strings.Contains(stderr, "2 jobs are left out") || !strings.Contains(stderr, "simulated 15 requests") {
		t.Errorf("%s", stderr)
	}
}

func TestTheTableComparesCases(t *testing.T) {
	hosts := hostsFile(t)
	code, stdout, stderr := simulateOffline(t, "--trace", smallTrace, "--hosts", hosts, "--cpus-per-worker", "4", "--days", "--compare", "policy=wait")
	if code != app.ExitOK {
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	for _, line := range []string{"CASE book policy=wait", "accepted 80.0% 80.0%", "no room for workers 1 1",
		"from 2024-01-01T00:00Z 2024-01-01T00:00Z", "USE OF CORES book policy=wait"} {
		found := false
		for l := range strings.Lines(stdout) {
			found = found || strings.Join(strings.Fields(l), " ") == line
		}
		if !found {
			t.Errorf("no line %q in\n%s", line, stdout)
		}
	}
}

func TestABadTraceIsAUsageErrorWithItsLine(t *testing.T) {
	hosts := hostsFile(t)
	code, _, stderr := simulateOffline(t, "--trace", "-", "--hosts", hosts)
	if code != app.ExitUsage || !strings.Contains(stderr, "line 1: want 18 fields, and there are 3") {
		t.Errorf("%d %s", code, stderr)
	}
}

func TestHostsThatCannotBeAreAUsageError(t *testing.T) {
	hosts := hostsFile(t)
	code, _, stderr := simulateOffline(t, "--trace", smallTrace, "--hosts", hosts, "--add", "1:cpus=4,memory=1GiB,name=box")
	if code != app.ExitUsage || !strings.Contains(stderr, "box") {
		t.Errorf("%d %s", code, stderr)
	}
}

func TestCtrlCEndsASimulation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var stderr bytes.Buffer
	code := Main(ctx, []string{"simulate", "--trace", "-", "--hosts", hostsFile(t)}, &endlessTrace{end: cancel}, io.Discard, &stderr, func(string) string { return "" })
	if code != app.ExitInterrupted {
		t.Errorf("exit code %d: %s", code, stderr.String())
	}
}

// endlessTrace is a header that never ends. Somebody presses Ctrl-C while it is read.
type endlessTrace struct {
	reads int
	end   func()
}

func (e *endlessTrace) Read(b []byte) (int, error) {
	if e.reads++; e.reads == 3 {
		e.end()
	}
	return copy(b, "; Note: more\n"), nil
}
