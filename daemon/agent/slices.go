package agent

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// slicesProgram is of the roll users. The guest agent runs it, so it needs no login, and works while accounts are at their limits.
const slicesProgram = guestapi.Dir + string(guestapi.Slices)

// AccountUsage asks a frontend of this host what its accounts use. Errors are *api.Problem.
func (a *Agent) AccountUsage(ctx context.Context, reservation string) ([]api.AccountUsage, error) {
	out, c, err := a.askSlices(ctx, reservation, "usage")
	wanted := map[string]bool{}
	for _, u := range c.Users {
		wanted[u.Name] = !u.Gone
	}
	var all []api.AccountUsage
	for line := range strings.Lines(out) {
		if u, ok := guestapi.ParseAccountUsage(line); ok && wanted[u.Account] {
			all, wanted[u.Account] = append(all, presentAccountUsage(u)), false
		}
	}
	return all, err
}

// exceededLimits has the causes of a kill that are limits.
var exceededLimits = map[guestapi.KillCause]api.AccountLimit{guestapi.KilledForMemory: api.AccountMemory, guestapi.KilledForTasks: api.AccountTasks}

func presentAccountUsage(said guestapi.AccountUsage) api.AccountUsage {
	u := api.AccountUsage{Account: said.Account, MemoryBytes: said.MemoryBytes, MemoryShareBytes: said.MemoryShareBytes,
		Tasks: said.Tasks, TasksMax: said.TasksMax, CPUPercent: said.CPUPercent, HomeBytes: said.HomeBytes, HomeQuotaBytes: said.HomeQuotaBytes}
	if limit, ok := exceededLimits[said.Killed]; ok {
		u.Exceeded, u.ExceededAt = limit, time.Now().Add(-time.Duration(said.KilledSecondsAgo)*time.Second).Truncate(time.Second)
	}
	near := func(limit api.AccountLimit, used, most int64) {
		if most > 0 && used >= most-most/10 {
			u.Near = append(u.Near, limit)
		}
	}
	near(api.AccountMemory, u.MemoryBytes, u.MemoryShareBytes)
	near(api.AccountTasks, u.Tasks, u.TasksMax)
	near(api.AccountHome, u.HomeBytes, u.HomeQuotaBytes)
	return u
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
