package agent

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// slicesProgram is of the roll users. The guest agent runs it, so it needs no login, and works while accounts are at their limits.
const slicesProgram = "/usr/lib/vcn/slices"

// AccountUsage asks a frontend of this host what its accounts use. Errors are *api.Problem.
func (a *Agent) AccountUsage(ctx context.Context, reservation string) ([]api.AccountUsage, error) {
	out, c, err := a.askSlices(ctx, reservation, "usage")
	wanted := map[string]bool{}
	for _, u := range c.Users {
		wanted[u.Name] = !u.Gone
	}
	var all []api.AccountUsage
	for line := range strings.Lines(out) {
		if u, ok := parseAccountUsage(line); ok && wanted[u.Account] {
			all, wanted[u.Account] = append(all, u), false
		}
	}
	return all, err
}

func parseAccountUsage(line string) (u api.AccountUsage, ok bool) {
	var cause api.AccountLimit
	var secondsAgo int32
	_, err := fmt.Sscan(line, &u.Account, &u.MemoryBytes, &u.MemoryShareBytes, &u.Tasks, &u.TasksMax, &u.CPUPercent, &u.HomeBytes, &u.HomeQuotaBytes, &cause, &secondsAgo)
	if cause == api.AccountMemory || cause == api.AccountTasks {
		u.Exceeded, u.ExceededAt = cause, time.Now().Add(-time.Duration(secondsAgo)*time.Second).Truncate(time.Second)
	}
	near := func(limit api.AccountLimit, used, most int64) {
		if most > 0 && used >= most-most/10 {
			u.Near = append(u.Near, limit)
		}
	}
	near(api.AccountMemory, u.MemoryBytes, u.MemoryShareBytes)
	near(api.AccountTasks, u.Tasks, u.TasksMax)
	near(api.AccountHome, u.HomeBytes, u.HomeQuotaBytes)
	return u, err == nil && min(u.MemoryBytes, u.MemoryShareBytes, u.Tasks, u.TasksMax, u.CPUPercent, u.HomeBytes, u.HomeQuotaBytes) >= 0
}

// EndPrograms ends all programs of an account on a frontend of this host. Errors are *api.Problem.
func (a *Agent) EndPrograms(ctx context.Context, reservation, account string) error {
	_, _, err := a.askSlices(ctx, reservation, "end", account)
	return err
}

func (a *Agent) askSlices(ctx context.Context, reservation string, args ...string) (string, model.ClusterWork, error) {
	a.mu.Lock()
	nodes, c := a.assign.Nodes, a.assign.Clusters[reservation]
	a.mu.Unlock()
	p := &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "the frontend does not answer"}
	next := wording.Do("it may be starting or overloaded; try again in a moment")
	if c.Imported {
		p.Detail = "vcn sets no limits for the accounts of an imported image"
		return "", c, p
	}
	if i := slices.IndexFunc(nodes, func(n model.NodeWork) bool { return n.Reservation == reservation && n.Frontend && askable(n) }); i >= 0 {
		switch out, err := a.inGuest(ctx, nodes[i], nil, append([]string{slicesProgram}, args...)...); {
		case err == nil:
			return out, c, nil
		case absent(err):
			p.Detail, next = "this frontend has no limits for each account", wording.Do("it needs the roll users in version 1.3 or later")
		case !unanswered(err):
			p.Detail = "the frontend reports: " + err.Error()
		}
	}
	return "", c, p.Advise(next)
}
