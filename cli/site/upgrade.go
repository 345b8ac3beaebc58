package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/internal/version"
)

// rejoinMax is how long a leader that has just restarted may take to find the other hosts.
const rejoinMax = 30 * time.Second

// These times bound how long the news of an installed program takes to reach the leader. Released daemons cannot be
// asked to look now, and do not say when they last did.
const (
	noticeMax     = 15 * time.Second       // a daemon looks every 5 s, hashes both programs and runs the new one
	noticePerHost = 250 * time.Millisecond // the pause between two adverts of a host grows with the site
	resendMax     = 30 * time.Second       // gossip's full exchange makes up for a lost advert
)

// upgradeStep is the restart of one process of one host.
type upgradeStep struct {
	Host   string `json:"host"`
	Raft   string `json:"raft"`
	Target bool   `json:"target"`           // the process that serves disks, and not the daemon
	From   string `json:"from"`             // versions
	To     string `json:"to"`               //
	ByHand bool   `json:"byHand,omitempty"` // the operator restarts it, together with all others
	Done   bool   `json:"done"`

	before api.Host
}

func (s *upgradeStep) process() string {
	if s.Target {
		return "vcnd-target"
	}
	return "vcnd"
}

func UpgradeCommand(a *app.App) *cobra.Command {
	var dryRun, targets bool
	timeout := 5 * time.Minute
	c := &cobra.Command{
		Use: "upgrade", Short: "Restart hosts one after the other, as the program that is installed on them",
		Long: `Install the new package on the hosts first. Each host goes on with the old program until it is restarted.
Hosts take some seconds to notice the package. This command waits for that, so a script can run it at once.

It restarts the daemons one at a time, that of the leader last. It waits until each is well, and stops at the
first that is not. No guest stops. Ctrl-C leaves the remaining hosts as they are; the same command goes on later.

Hosts that are more than one release behind cannot run beside upgraded ones. The command then asks you to restart all daemons
together, and waits until they are back.

It first shows which settings of the policy the upgrade changes, and ends with the steps that are left for you.

The process that serves a host's disks goes on with the old program. --targets restarts these processes too, when all
daemons are done. Guests with a disk there pause for a moment.`,
		Example: app.Examples("What would be restarted, and in which order", "vcnctl upgrade --dry-run", "Restart all daemons that run an old program", "vcnctl upgrade",
			"Also the processes that serve disks", "vcnctl upgrade --targets"),
		Args: app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			if timeout <= 0 {
				return app.Usage("invalid flag value", "", api.FieldError{Field: "--timeout", Value: timeout.String(), Want: "a time above 0, such as 5m"})
			}
			return a.WithClient(ctx, func(c *client.Client) error { return upgrade(ctx, a, c, targets, dryRun, timeout) })
		}),
	}
	c.Flags().BoolVar(&dryRun, "dry-run", false, "show the steps and the changes of the policy, and restart nothing")
	c.Flags().BoolVar(&targets, "targets", false, "restart the processes that serve disks too")
	c.Flags().Var((*app.DurationValue)(&timeout), "timeout", "longest time until a host is well again")
	app.AlwaysWaits(c)
	return c
}

// upgradeSteps returns what is to restart, in order: hosts outside the Raft group first and the
// leader last, then the processes that serve disks.
func upgradeSteps(hosts []api.Host, targets bool) []upgradeStep {
	hosts = slices.SortedFunc(slices.Values(hosts), func(a, b api.Host) int {
		return cmp.Or(cmp.Compare(raftRank(a), raftRank(b)), cmp.Compare(a.Name, b.Name))
	})
	var daemons, disks []upgradeStep
	for _, h := range hosts {
		if h.Status != "alive" {
			continue
		}
		if h.Newer != "" {
			daemons = append(daemons, upgradeStep{Host: h.Name, Raft: h.Raft, From: h.Version, To: h.Newer, before: h})
		}
		if targets && h.NewerForTarget != "" {
			disks = append(disks, upgradeStep{Host: h.Name, Raft: h.Raft, Target: true, From: "older", To: h.NewerForTarget, before: h})
		}
	}
	return append(daemons, disks...)
}

func upgrade(ctx context.Context, a *app.App, c *client.Client, targets, dryRun bool, timeout time.Duration) error {
	hosts, err := awaitInstalled(ctx, a, c)
	if err != nil {
		return err
	}
	from, isEarlier := oldestRelease(hosts)
	if isEarlier {
		if err := previewPolicy(ctx, a, c); err != nil {
			return err
		}
	}
	isJoint := isEarlier && from != version.Previous
	var steps []upgradeStep
	if isJoint {
		steps = jointSteps(a, hosts, from)
	}
	if dryRun {
		if !isJoint {
			steps = upgradeSteps(hosts, targets)
		}
		if len(steps) == 0 {
			upgradeNotes(a, hosts, 0, targets)
		}
		return showUpgrade(a, steps)
	}
	if isJoint {
		if hosts, err = awaitJointRestart(ctx, a, c, steps, timeout); err != nil {
			return err
		}
	}
	if hosts, steps, err = restartInTurn(ctx, a, c, hosts, steps, targets, timeout); err != nil {
		return err
	}
	upgradeNotes(a, hosts, len(steps), targets)
	if err := showUpgrade(a, steps); err != nil {
		return err
	}
	if !isEarlier || len(steps) == 0 {
		return nil
	}
	return stepsLeft(ctx, a, c, hosts, from)
}

// restartInTurn restarts each process for which another program is installed, and appends its step to done. It returns
// the hosts as they are afterwards.
func restartInTurn(ctx context.Context, a *app.App, c *client.Client, hosts []api.Host, done []upgradeStep, targets bool, timeout time.Duration) ([]api.Host, []upgradeStep, error) {
	for steps := upgradeSteps(hosts, targets); len(steps) > 0; steps = upgradeSteps(hosts, targets) { // another host may lead each time
		s := steps[0]
		a.Note("%s: restarting %s, %s → %s (%d to go)", s.Host, s.process(), version.Display(s.From), version.Display(s.To), len(steps))
		began := a.Now()
		err := upgradeOne(ctx, a, c, &s, timeout)
		if err != nil {
			return nil, nil, upgradeStopped(ctx, a, s, targets, err)
		}
		a.Note("%s: well again after %s", s.Host, wording.Elapsed(a.Now().Sub(began)))
		s.Done = true
		done = append(done, s)
		if hosts, err = hostsAgain(ctx, a, c, hosts, min(timeout, rejoinMax)); err != nil {
			return nil, nil, err
		}
	}
	return hosts, done, nil
}

// awaitInstalled lists the hosts when each has reported a new program, or has had the time to. A host that runs
// another version than vcnctl probably has one, and gets more time.
func awaitInstalled(ctx context.Context, a *app.App, c *client.Client) ([]api.Host, error) {
	hosts, err := c.ListHosts(ctx)
	if err != nil || !slices.ContainsFunc(hosts, reportsNoNewProgram) {
		return hosts, err
	}
	a.Note("waiting for the hosts to notice what is installed on them")
	wait := noticeMax + time.Duration(len(hosts))*noticePerHost
	if _, err := pollHosts(ctx, a, c, wait, reportsNoNewProgram); err != nil {
		return nil, err
	}
	return pollHosts(ctx, a, c, resendMax, func(h api.Host) bool { return keepsOtherVersion(h, a.Version) })
}

// reportsNoNewProgram is true of a host that could report an installed program, and does not. Release 0.1 cannot.
func reportsNoNewProgram(h api.Host) bool {
	return h.Status == "alive" && h.Started != nil && h.Newer == ""
}

// keepsOtherVersion is true of a host that runs another version than own, and reports no new program.
func keepsOtherVersion(h api.Host, own string) bool {
	return reportsNoNewProgram(h) && h.Version != own
}

// hostsAgain lists the hosts after a restart. It waits a while for those that were alive before: the restarted host
// may lead now, and know nothing of them yet.
func hostsAgain(ctx context.Context, a *app.App, c *client.Client, before []api.Host, wait time.Duration) ([]api.Host, error) {
	alive := map[string]bool{}
	for _, h := range before {
		alive[h.ID] = h.Status == "alive"
	}
	missing := func(h api.Host) bool { return alive[h.ID] && h.Status != "alive" }
	return pollHosts(ctx, a, c, wait, missing)
}

// pollHosts lists the hosts until none is pending or wait has passed, and returns the last list.
func pollHosts(ctx context.Context, a *app.App, c *client.Client, wait time.Duration, pending func(api.Host) bool) (hosts []api.Host, err error) {
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for range app.Poll(limited, a.PollEvery) {
		if hosts, err = c.ListHosts(ctx); err != nil || !slices.ContainsFunc(hosts, pending) {
			break
		}
	}
	return hosts, cmp.Or(err, context.Cause(ctx))
}

func showUpgrade(a *app.App, steps []upgradeStep) error {
	if len(steps) == 0 && a.Flags.Output == app.OutputTable {
		return nil
	}
	return app.PrintList(a, steps, []string{"HOST", "RAFT", "RESTARTS", "FROM", "TO", "BY"}, func(s upgradeStep) []string {
		by := "vcnctl"
		if s.ByHand {
			by = "hand"
		}
		return []string{s.Host, s.Raft, s.process(), version.Display(s.From), version.Display(s.To), by}
	})
}

// upgradeNotes says what is left to do.
func upgradeNotes(a *app.App, hosts []api.Host, done int, targets bool) {
	if done == 0 {
		a.Note("nothing to restart: each host runs the program that is installed on it")
	}
	old := 0
	var others []string
	for _, h := range hosts {
		if keepsOtherVersion(h, a.Version) {
			others = append(others, fmt.Sprintf("%s (%s)", h.Name, version.Display(h.Version)))
		}
		switch release, isEarlier := version.Earlier(h.Version); {
		case h.Status != "alive" && isEarlier:
			a.Note("%s has last run %s, and is away or refused. Install the new package there, and run: systemctl restart vcnd", h.Name, release)
		case h.Status != "alive":
			a.Note("%s is away; it runs the program that is installed there when it starts", h.Name)
		case h.NewerForTarget != "":
			old++
		}
	}
	if len(others) > 0 {
		a.Note("vcnctl is %s, and another version is installed on %s", a.Version, strings.Join(others, ", "))
	}
	if old > 0 && !targets {
		a.Note("on %s the process that serves disks goes on with the old program. To restart them too, with a short pause for guests: vcnctl upgrade --targets", wording.Count(old, "host"))
	}
}

// upgradeOne restarts one process and waits until its host is well. It goes on asking while the host
// or another one is away for a moment.
func upgradeOne(ctx context.Context, a *app.App, c *client.Client, s *upgradeStep, timeout time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	asked, seen := false, ""
	for range app.Poll(limited, a.PollEvery) {
		hosts, err := c.ListHosts(limited)
		i := slices.IndexFunc(hosts, func(h api.Host) bool { return h.ID == s.before.ID })
		switch {
		case err != nil:
			seen = cmp.Or(seen, err.Error())
		case i >= 0 && s.well(hosts[i]):
			return nil
		case i >= 0:
			seen = fmt.Sprintf("it is %s and runs %s", hosts[i].Status, version.Display(hosts[i].Version))
		}
		if !asked {
			req := api.RestartRequest{Target: s.Target}
			if s.before.Started != nil && !s.Target {
				req.Started = s.before.Started.Format(time.RFC3339Nano)
			}
			err := c.RestartHost(limited, s.before.ID, req)
			var p *api.Problem
			if errors.As(err, &p) && p.Status < http.StatusInternalServerError {
				return err
			}
			if asked = err == nil; !asked && limited.Err() == nil {
				seen = err.Error()
			}
		}
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: fmt.Sprintf("%s is not well %s after its restart: %s", s.Host, wording.Elapsed(timeout), seen)}
}

// well reports whether a host has come back with the new program.
func (s *upgradeStep) well(h api.Host) bool {
	switch {
	case h.Status != "alive":
		return false
	case s.Target:
		return h.NewerForTarget == "" && h.Ready
	case h.Started == nil:
		return false
	}
	return h.Ready && h.Newer == "" && (s.before.Started == nil || h.Started.After(*s.before.Started))
}

// upgradeStopped says how to go on, or back.
func upgradeStopped(ctx context.Context, a *app.App, s upgradeStep, targets bool, err error) error {
	again := "vcnctl upgrade"
	if targets {
		again += " --targets"
	}
	if ctx.Err() != nil {
		a.Note("%s comes back by itself, and the other hosts go on as they are; to go on: %s", s.Host, again)
		return err
	}
	p := a.ProblemOf(err)
	p.Next = fmt.Sprintf(`The other hosts go on as they are. See on %s: journalctl -u %s
To go back, install the old package there and run: systemctl restart %s
To go on when it is mended: %s`, s.Host, s.process(), s.process(), again)
	var told *api.Problem
	if errors.As(err, &told) && told.Next != "" {
		p.Next = told.Next + "\n" + p.Next
	}
	return p
}

// versionOf tells what a host runs, and what it would run after a restart.
func versionOf(h api.Host) string {
	if h.Newer == "" {
		return version.Display(h.Version)
	}
	return version.Display(h.Version) + " (installed: " + version.Display(h.Newer) + ")"
}
