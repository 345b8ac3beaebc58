package site

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/sitepolicy"
	"vcn/cli/app"
	"vcn/internal/version"
)

const (
	// changelogPath is where the package installs the changelog.
	changelogPath = "/usr/share/doc/vcn/CHANGELOG.md"
	// policyEventsMax is the most events that one request can list.
	policyEventsMax = 1000
	// migrationMax is how long the leader may take to migrate the state after the last restart.
	migrationMax = time.Minute
	// settleMax is how long hosts may take to register and report after their restart.
	settleMax = 15 * time.Second
)

// policyEffects says for each setting what its default does. The verb takes the new value.
var policyEffects = map[string]string{
	"os":          "new clusters get %s, unless they name a system",
	"freshImages": "images are built anew when they are %s old",
	"patchWithin": "running nodes get Debian's updates within %s, by new disks and announced restarts",
	"keepDeleted": "deleted volumes and homes can be taken back for %s, and book their store for that time",
	"snapshots":   "homes and volumes without a schedule get a snapshot every %s",
	"backups":     "homes and volumes without a schedule get a backup every %s, if the site has a repository",
	"lapseAfter":  "roles of people from an identity provider lapse after %s without a login",
	"extraFor":    "autoscaled workers are booked at most %s ahead, which also limits the time of jobs on them",
	"keepFree":    "autoscaled workers leave %s of the site free",
}

// policyChanges returns the settings that the upgrade will change.
func policyChanges(ctx context.Context, c *client.Client) ([]sitepolicy.Change, error) {
	policy, err := c.Policy(ctx)
	if err != nil {
		return nil, err
	}
	var history []string
	if policy.OS != "" { // releases before 0.3 have no events about these settings, and 0.1 cannot filter events
		events, err := c.FindEvents(ctx, client.EventFilter{Last: policyEventsMax, Kind: sitepolicy.EventKind})
		if err != nil {
			return nil, err
		}
		for _, e := range events.Items {
			history = append(history, e.Message)
		}
	}
	_, changes := sitepolicy.Upgrade(policy, history)
	return changes, nil
}

// previewPolicy says what the upgrade will change, and how the operator gets each old value back.
func previewPolicy(ctx context.Context, a *app.App, c *client.Client) error {
	changes, err := policyChanges(ctx, c)
	if err != nil || len(changes) == 0 {
		return err
	}
	a.Note("once all hosts run %s, the site gets these defaults, because it has no record of another choice:", version.Number)
	for _, change := range changes {
		flag := policyFlags[change.Field] + policyFlags[change.Field+".every"]
		a.Note("  %s (to undo: vcnctl policy set --%s %s)", fmt.Sprintf(policyEffects[change.Field], change.To), flag, change.From)
	}
	a.Note("to keep a setting off from the start, set it to another value and back before the upgrade: only a change is recorded")
	return nil
}

// stepsLeft ends an upgrade from an earlier release with what the operator still has to do.
func stepsLeft(ctx context.Context, a *app.App, c *client.Client, hosts []api.Host, from string) error {
	if _, isEarlier := oldestRelease(hosts); isEarlier {
		a.Note("the upgrade is not finished: install the new package on the remaining hosts, and run vcnctl upgrade again")
		return nil
	}
	if finished, err := awaitMigration(ctx, a, c); err != nil {
		return err
	} else if !finished {
		a.Note("the upgrade is not finished: it waits for a host that is away, until that is upgraded or counts as dead. "+
			"Then follow the upgrade steps of each release after %s in %s, and run vcnctl doctor", from, changelogPath)
		return nil
	}
	findings, err := settledFindings(ctx, a, c)
	if err != nil {
		return err
	}
	steps := []string{fmt.Sprintf("follow the upgrade steps of each release after %s in %s", from, changelogPath)}
	for _, f := range findings {
		steps = append(steps, findingStep(f))
	}
	a.Note("the site runs %s. These steps are left for you:", version.Number)
	for i, step := range slices.Compact(steps) {
		a.Note("  %d. %s", i+1, step)
	}
	return nil
}

// settledFindings returns the doctor's findings. It waits a while if there are any, because a restart causes some that
// end by themselves.
func settledFindings(ctx context.Context, a *app.App, c *client.Client) (findings []api.Finding, err error) {
	limited, cancel := context.WithTimeout(ctx, settleMax)
	defer cancel()
	for range app.Poll(limited, a.PollEvery) {
		if findings, err = c.Findings(ctx, client.DoctorQuery{Passive: true}); err == nil && len(findings) == 0 {
			break
		}
	}
	return findings, err
}

// findingStep words a finding of the doctor as one step.
func findingStep(f api.Finding) string {
	problem := f.Problem
	if f.Host != "" {
		problem = "host " + f.Host + ": " + problem
	}
	if len(f.Things) > 0 {
		problem += " (vcnctl doctor has the list)"
	}
	return problem + ": " + f.Remedy
}

// awaitMigration waits a while until the leader has migrated the state, and reports whether it has.
func awaitMigration(ctx context.Context, a *app.App, c *client.Client) (finished bool, err error) {
	limited, cancel := context.WithTimeout(ctx, migrationMax)
	defer cancel()
	for range app.Poll(limited, a.PollEvery) {
		if status, err := c.Status(limited, client.StatusQuery{}); err == nil && !status.Upgrading {
			return true, nil
		}
	}
	return false, context.Cause(ctx)
}
