package site

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/internal/version"
)

// oldestRelease returns the oldest release that a living host runs, if that is before this one.
func oldestRelease(hosts []api.Host) (release string, ok bool) {
	var releases []string
	for _, h := range hosts {
		if release, ok := version.Earlier(h.Version); ok && h.Status == "alive" {
			releases = append(releases, release)
		}
	}
	if len(releases) == 0 {
		return "", false
	}
	return slices.Min(releases), true
}

// jointSteps asks the operator to restart all daemons together, and returns these restarts.
func jointSteps(a *app.App, hosts []api.Host, from string) (steps []upgradeStep) {
	var names, lacking []string
	for _, h := range hosts {
		if _, isEarlier := version.Earlier(h.Version); !isEarlier || h.Status != "alive" {
			continue
		}
		names = append(names, h.Name)
		if reportsNoNewProgram(h) {
			lacking = append(lacking, h.Name)
		}
		steps = append(steps, upgradeStep{Host: h.Name, Raft: h.Raft, From: h.Version, To: a.Version, ByHand: true, before: h})
	}
	a.Note("hosts of release %s cannot run beside upgraded ones, so all daemons must restart together. Guests keep running, and the API is away meanwhile", from)
	if len(lacking) > 0 {
		a.Note("first install the new package on %s", strings.Join(lacking, ", "))
	}
	a.Note("run on %s at the same time: systemctl restart vcnd", strings.Join(names, ", "))
	return steps
}

// awaitJointRestart waits until the host of each step is back, and marks the steps as done. It returns all hosts.
func awaitJointRestart(ctx context.Context, a *app.App, c *client.Client, steps []upgradeStep, timeout time.Duration) ([]api.Host, error) {
	a.Note("waiting for that, at most %s", wording.Elapsed(timeout))
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for range app.Poll(limited, a.PollEvery) {
		hosts, err := c.ListHosts(limited)
		if err != nil {
			continue // the API is away while the daemons restart
		}
		for i := range steps {
			s := &steps[i]
			s.Done = slices.ContainsFunc(hosts, func(h api.Host) bool { return h.ID == s.before.ID && s.well(h) && h.Version != s.From })
		}
		if len(awaitedHosts(steps)) == 0 {
			return hosts, nil
		}
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return nil, &api.Problem{
		Status: http.StatusConflict, Code: api.CodeConflict,
		Detail: fmt.Sprintf("after %s these hosts are not back with the new program: %s", wording.Elapsed(timeout), strings.Join(awaitedHosts(steps), ", ")),
		Next:   "Install the new package there, and run: systemctl restart vcnd\nIf that fails, see: journalctl -u vcnd\nThen run vcnctl upgrade again.",
	}
}

func awaitedHosts(steps []upgradeStep) (names []string) {
	for _, s := range steps {
		if !s.Done {
			names = append(names, s.Host)
		}
	}
	return names
}
