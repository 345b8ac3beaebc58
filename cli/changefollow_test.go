package cli

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/cli/app"
	"vcn/fsm/model"
)

const addCarol = "user add mine carol --key KEY"

// A mishap befalls the cluster mine before it is changed.
type mishap func(*testing.T, *realHost)

// reports has the host of a node report it with a state of its configuration.
func reports(node, config, message, full string) mishap {
	return func(_ *testing.T, h *realHost) {
		h.agents.report(func(o *model.Object) {
			if o.Kind == model.KindNode && o.Node == node {
				o.Config, o.Message, o.Measured, o.Full = config, message, true, full
			}
		})
	}
}

var nodeFailed = reports("frontend", api.ConfigFailed, "update failed: no room", "the disk at / is full")

func nodeLost(_ *testing.T, h *realHost)    { h.setStatus(h.mine().Nodes[2].Host, model.HostDead) }
func nodeStopped(t *testing.T, h *realHost) { h.prepare(t, "node stop mine compute-1 --wait") }

func TestCommandsSayWhatTheNodesMadeOfAChange(t *testing.T) {
	const failure = "frontend: update failed: no room; the disk at / is full"
	for name, c := range map[string]struct {
		line   string
		mishap mishap
		code   int
		says   string
	}{
		"all have it":     {addCarol, nil, 0, "Every node has the change.\nTo log in: ssh carol@192.0.2.10\nHost key:  SHA256:"},
		"user list":       {"user list mine", nil, 0, "@192.0.2.10\nHost key:  SHA256:"},
		"user add":        {addCarol, nodeFailed, 1, failure},
		"as JSON":         {addCarol + " -o json", nodeFailed, 1, `"` + failure + `"`},
		"expose":          {"change mine --expose 80", nodeFailed, 1, failure},
		"extend":          {"extend mine 1h", nodeFailed, 1, failure},
		"grow":            {"grow mine --workers 3", nodeFailed, 1, failure},
		"shrink and wait": {"shrink mine --workers 1 --wait", nodeFailed, 1, failure},
		"no waiting":      {addCarol + " --no-wait", nodeFailed, 0, "In progress: 3 of 3 nodes have yet to take the change"},
		"wait is false":   {"extend mine 1h --wait=false", nodeFailed, 0, "In progress: 1 of 3 nodes"},
		"both":            {"extend mine 1h --wait --no-wait", nil, 2, "--no-wait excludes"},
		"too slow": {addCarol + " --wait-timeout 1s", reports("compute-1", api.ConfigUpdating, "updating", ""), 1,
			"the change of mine has not reached 1 of its 3 nodes"},
		"stopped": {addCarol, nodeStopped, 0,
			"compute-1: gets the change when it is ready; it was stopped by project studio"},
		"lost, with accounts":  {addCarol, nodeLost, 1, "compute-1: host h2 is dead"},
		"lost, and no account": {"grow mine --workers 3", nodeLost, 0, "compute-1: gets the change when it is ready; host h2 is dead"},
		"an edited file": {"extend mine 1h", reports("frontend", "", "kept as /etc/hosts.vcn-saved", ""), 0,
			"frontend: kept as /etc/hosts.vcn-saved"},
		"a shorter slot": {"change mine --for 15m", nil, 0, "jobs that still run at the end are cut off, and its disks are deleted with all homes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inVirtualTime(t, func(t *testing.T, h *realHost) {
				h.prepare(t, reserveMine+" --wait")
				if c.mishap != nil {
					c.mishap(t, h)
				}
				code, stdout, stderr := h.asMember(t.Context(), c.line)
				if code != c.code || !strings.Contains(stdout+stderr, c.says) || code != 0 && stdout != "" {
					t.Errorf("exit code %d, want %d and %q:\n%s%s", code, c.code, c.says, stdout, stderr)
				}
			})
		})
	}
}

func TestNodeThatLacksAChangeIsShown(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine+" --wait")
		nodeFailed(t, h)
		h.asMember(t.Context(), addCarol)
		for line, want := range map[string]string{
			"show mine":      " lacks the latest change: update failed: no room; the disk at / is full\n",
			"node list mine": " lacks the latest change: update failed: no room; the disk at / is full\n",
			"list":           "without the latest change: frontend; little room on the disks of frontend",
			"user list mine": "frontend: lacks the latest change: update failed: no room\n",
		} {
			if _, stdout, stderr := h.asMember(t.Context(), line); !strings.Contains(stdout+stderr, want) {
				t.Errorf("%s:\n%s%s", line, stdout, stderr)
			}
		}
	})
}

func TestCtrlCSaysThatTheChangeStands(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine+" --wait")
		for _, line := range []string{addCarol, "grow mine --workers 3 --wait"} {
			if code, _, stderr := h.asMember(ctrlC(t), line); code != app.ExitInterrupted || !strings.Contains(stderr, "the change stands") {
				t.Errorf("%s: exit code %d:\n%s", line, code, stderr)
			}
		}
	})
}

func TestWorkerThatTakesNoJobsIsShown(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine+" --wait")
		h.agents.report(func(o *model.Object) {
			if o.Kind == model.KindNode && o.Node == api.FrontendName {
				o.Workers = "drained compute-1 bad fan\n"
			}
		})
		h.asMember(t.Context(), addCarol) // the hosts report again
		for line, want := range map[string]string{
			"show mine": " takes no jobs: drained in its scheduler (bad fan)\n",
			"list":      "taking no jobs: compute-1",
		} {
			if _, stdout, stderr := h.asMember(t.Context(), line); !strings.Contains(stdout, want) {
				t.Errorf("%s:\n%s%s", line, stdout, stderr)
			}
		}
	})
}
