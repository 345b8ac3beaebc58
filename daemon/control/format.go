package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/version"
)

// behind returns the living hosts whose program reads only the log's present format. A host that names an older format
// is left out, because the site refuses it. A host that names none counts as behind: a leader that has just restarted
// may lack its advert.
func behind(v *fsm.View, members []Member) (hosts []model.Host) {
	reads, heard := map[string]byte{}, map[string]bool{}
	for _, m := range members {
		reads[m.HostID] = m.Reads
		heard[m.HostID] = m.Status == model.HostAlive
	}
	for _, h := range v.Machines() {
		// The state calls a host dead some seconds after gossip. So a restart lets nobody get ahead.
		back := h.Status == model.HostDead && heard[h.ID] // the state says so in a second
		if (h.Status == model.HostAlive || back) && cmp.Or(reads[h.ID], v.Format()) == v.Format() {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// raiseFormat ends a rolling upgrade: the log goes on in this program's format as soon as all living hosts read it.
func (c *Control) raiseFormat(ctx context.Context, v *fsm.View) {
	if m, ok := v.Meta(); !ok || !m.Formed && m.Expect > 1 || v.Format() == fsm.FormatReads {
		return
	}
	if len(behind(v, c.cfg.Members.Members())) > 0 {
		return
	}
	if now, err := c.stampCommand(ctx); err == nil { // otherwise the next round tries again
		c.commitRaise(ctx, now)
	}
}

// commitRaise commits the first entry in this program's format, and logs the result.
func (c *Control) commitRaise(ctx context.Context, at time.Time) {
	entry, err := fsm.Encode(fsm.FormatRaise{}, at)
	if err == nil {
		_, err = c.applyEntry(ctx, fsm.FormatRaise{}, entry)
	}
	if err != nil {
		c.cfg.Log.Warn("cannot raise the log's format", "to", fsm.FormatReads, "err", err)
		return
	}
	c.heartbeats.reset() // hosts may have said what could not be written
	c.cfg.Log.Info("all hosts read a newer log", "format", fsm.FormatReads)
}

// problem does what the function of this name does, and knows which hosts are still to be upgraded.
func (c *Control) problem(err error) error {
	var known *api.Problem
	if errors.Is(err, fsm.ErrFormat) && !errors.As(err, &known) {
		return c.formatProblem(err)
	}
	refused := refusalIn(err)
	if refused == nil || errors.As(err, &known) {
		return problem(err)
	}
	v := c.cfg.State.View()
	if refused.Pools {
		refused = refused.WithPromisedAddresses(v)
	}
	return problem(refused.WithPastRuns(v))
}

// formatProblem refuses a change that hosts with an older program could not follow, and names them.
func (c *Control) formatProblem(err error) error {
	v := c.cfg.State.View()
	if v.NeedsJointRestart() {
		return &causedProblem{c.jointRestartProblem(v), err}
	}
	hosts := behind(v, c.cfg.Members.Members())
	p := refuse(api.CodeConflict, "this is new, and some hosts still run an older program that cannot follow it", "try again in some seconds")
	p.Reasons = []string{err.Error()}
	if len(hosts) > 0 {
		p.Advise(wording.Do("wait until these hosts are upgraded: "+withVersions(hosts)), wording.RunWith("the operator does it", "upgrade"))
	}
	return &causedProblem{p, err}
}

// withVersions lists hosts by name, each with the version that it runs.
func withVersions(hosts []model.Host) string {
	var names []string
	for _, h := range hosts {
		names = append(names, fmt.Sprintf("%s (%s)", h.Name, version.Display(h.Version)))
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
