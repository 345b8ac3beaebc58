package cli

import (
	"context"
	"strings"
	"testing"

	"vcn/api"
)

// reconfigure has the nodes begin to take a change.
func (f *fakeAPI) reconfigure(r *api.Reservation) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; f.follows != nil && n.Config != "" {
			n.Config, n.ConfigMessage = api.ConfigUpdating, "updating its configuration"
		}
	}
}

// stepConfig ends the updates of nodes, if there are any.
func (f *fakeAPI) stepConfig(r *api.Reservation) (stepped bool) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Config == api.ConfigUpdating {
			n.Config, n.ConfigMessage, stepped = api.ConfigCurrent, "", true
			f.follows(n)
		}
	}
	return stepped
}

// following returns hosts with a running cluster. After a change, one of its nodes becomes as given.
func following(t *testing.T, node string, becomes api.Node) *fakeAPI {
	f := newFakeAPI(t, "c1")
	if code, _, stderr := runWith(t.Context(), t, f, reserveWaitArgs...); code != 0 {
		t.Fatal(stderr)
	}
	for len(f.polled) > 0 {
		<-f.polled
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.res[0].Frontend.HostKey = testKey
	f.follows = func(n *api.Node) {
		if n.Name == node {
			n.State, n.Message, n.Config, n.ConfigMessage, n.DiskWarning = becomes.State, becomes.Message, becomes.Config, becomes.ConfigMessage, becomes.DiskWarning
		}
	}
	return f
}

func runWith(ctx context.Context, t *testing.T, f *fakeAPI, args ...string) (code int, stdout, stderr string) {
	var out, errs safeBuffer
	code = testApp(t, f, &out, &errs).main(ctx, args)
	return code, out.String(), errs.String()
}

var (
	addCarol   = "user add mine carol --key " + strings.ReplaceAll(testKey, " ", "\t")
	nodeFailed = api.Node{State: "ready", Message: "update failed: no room", Config: api.ConfigFailed, ConfigMessage: "update failed: no room", DiskWarning: "the disk at / is full"}
	nodeLost   = api.Node{State: "lost", Config: api.ConfigDeferred, ConfigMessage: "host h2 is dead"}
)

func argsOf(line string) []string {
	args := strings.Split(line, " ")
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "\t", " ")
	}
	return args
}

func TestCommandsSayWhatTheNodesMadeOfAChange(t *testing.T) {
	const failure = "frontend: update failed: no room; the disk at / is full"
	for name, c := range map[string]struct {
		line, node string
		becomes    api.Node
		code       int
		says       string
	}{
		"all have it":     {addCarol, "", api.Node{}, 0, "All 3 nodes have the change.\nTo log in: ssh carol@192.0.2.50\nHost key:  SHA256:"},
		"user list":       {"user list mine", "", api.Node{}, 0, "@192.0.2.50\nHost key:  SHA256:"},
		"user add":        {addCarol, "frontend", nodeFailed, 1, failure},
		"as JSON":         {addCarol + " -o json", "frontend", nodeFailed, 1, `"` + failure + `"`},
		"expose":          {"change mine --expose 80", "frontend", nodeFailed, 1, failure},
		"extend":          {"extend mine 1h", "frontend", nodeFailed, 1, failure},
		"grow":            {"grow mine --workers 3", "frontend", nodeFailed, 1, failure},
		"shrink and wait": {"shrink mine --workers 1 --wait", "frontend", nodeFailed, 1, failure},
		"no waiting":      {addCarol + " --no-wait", "frontend", nodeFailed, 0, "Going on: 3 of 3 nodes have yet to take the change"},
		"wait is false":   {"extend mine 1h --wait=false", "frontend", nodeFailed, 0, "Going on: 3 of 3 nodes"},
		"both":            {"extend mine 1h --wait --no-wait", "", api.Node{}, 2, "--no-wait excludes"},
		"too slow": {addCarol + " --wait-timeout 1s", "compute-1", api.Node{State: "ready", Config: api.ConfigUpdating, ConfigMessage: "updating"}, 1,
			"the change of mine has not reached 1 of its 3 nodes"},
		"stopped": {addCarol, "compute-1", api.Node{State: "stopping", Config: api.ConfigDeferred, ConfigMessage: "it was stopped by t0"}, 0,
			"compute-1: gets the change when it is ready; it was stopped by t0"},
		"lost, with accounts":  {addCarol, "compute-1", nodeLost, 1, "compute-1: host h2 is dead"},
		"lost, and no account": {"grow mine --workers 3", "compute-1", nodeLost, 0, "compute-1: gets the change when it is ready; host h2 is dead"},
		"an edited file": {"extend mine 1h", "frontend", api.Node{State: "ready", Config: api.ConfigCurrent, Message: "kept as /etc/hosts.vcn-saved"}, 0,
			"frontend: kept as /etc/hosts.vcn-saved"},
		"a shorter slot": {"change mine --for 15m", "", api.Node{}, 0, "jobs that still run at the end are cut off, and its disks are deleted with all homes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := runWith(t.Context(), t, following(t, c.node, c.becomes), argsOf(c.line)...)
			if code != c.code || !strings.Contains(stdout+stderr, c.says) || code != 0 && stdout != "" {
				t.Errorf("exit code %d, want %d and %q:\n%s%s", code, c.code, c.says, stdout, stderr)
			}
		})
	}
}

func TestNodeThatLacksAChangeIsShown(t *testing.T) {
	f := following(t, "frontend", nodeFailed)
	runWith(t.Context(), t, f, argsOf(addCarol)...)
	for line, want := range map[string]string{
		"show mine":      " lacks the latest change: update failed: no room; the disk at / is full\n",
		"node list mine": " lacks the latest change: update failed: no room; the disk at / is full\n",
		"list":           "without the latest change: frontend; little room on the disks of frontend",
		"user list mine": "frontend: lacks the latest change: update failed: no room\n",
	} {
		if _, stdout, stderr := runWith(t.Context(), t, f, argsOf(line)...); !strings.Contains(stdout+stderr, want) {
			t.Errorf("%s:\n%s%s", line, stdout, stderr)
		}
	}
}

func TestCtrlCSaysThatTheChangeStands(t *testing.T) {
	for _, line := range []string{addCarol, "grow mine --workers 3 --wait"} {
		f := following(t, "", api.Node{})
		f.mu.Lock()
		f.hold = true
		f.mu.Unlock()
		ctx, cancel := context.WithCancel(t.Context())
		go func() { <-f.polled; cancel() }()
		if code, _, stderr := runWith(ctx, t, f, argsOf(line)...); code != ExitInterrupted || !strings.Contains(stderr, "the change stands") {
			t.Errorf("%s: exit code %d:\n%s", line, code, stderr)
		}
	}
}

func TestOlderHostsAreNotWaitedFor(t *testing.T) {
	f := following(t, "", api.Node{})
	f.mu.Lock()
	for i := range f.res[0].Nodes {
		f.res[0].Nodes[i].Config = ""
	}
	f.mu.Unlock()
	code, stdout, stderr := runWith(t.Context(), t, f, argsOf(addCarol)...)
	if code != 0 || !strings.Contains(stderr, "do not say whether the nodes have the change") || strings.Contains(stdout, "have the change") {
		t.Errorf("exit code %d:\n%s%s", code, stdout, stderr)
	}
}
