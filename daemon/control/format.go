package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/version"
)

// behind returns the living hosts whose program reads no newer log than format, and the newest
// format that all living hosts read. A host that names an older format than the one in use is left out:
// it has stopped, or will, until it is upgraded. A host that names none counts as reading the one in use:
// a leader that has just restarted may lack its advert.
func behind(v *fsm.View, members []Member, format byte) (hosts []model.Host, all byte) {
	all = fsm.FormatReads
	reads, heard := map[string]byte{}, map[string]bool{}
	for _, m := range members {
		reads[m.HostID] = m.Reads
		heard[m.HostID] = m.Status == model.HostAlive
	}
	for _, h := range v.Machines() {
		// The state calls a host dead some seconds after gossip. So a restart lets nobody get ahead.
		n := max(cmp.Or(reads[h.ID], v.Format()), fsm.FormatUnsaid)
		back := h.Status == model.HostDead && heard[h.ID] // the state says so in a second
		if h.Status != model.HostAlive && !back || n < v.Format() {
			continue
		}
		if all = min(all, n); n <= format {
			hosts = append(hosts, h)
		}
	}
	return hosts, all
}

// raiseFormat lets the log go on in a newer format as soon as all living hosts read it.
func (c *Control) raiseFormat(ctx context.Context, v *fsm.View) {
	if m, ok := v.Meta(); !ok || !m.Formed && m.Expect > 1 || v.Format() == fsm.FormatReads {
		return
	}
	_, all := behind(v, c.cfg.Members.Members(), v.Format())
	next := fsm.FormatFor(all)
	if next <= v.Format() {
		return
	}
	now, err := c.stampCommand(ctx)
	if err != nil {
		return // the next round tries again
	}
	entry, err := fsm.EncodeAs(fsm.FormatRaise{}, now, next)
	if err == nil {
		_, err = c.applyEntry(ctx, fsm.FormatRaise{}, entry)
	}
	if err != nil {
		c.cfg.Log.Warn("cannot raise the log's format", "to", next, "err", err)
		return
	}
	c.heartbeats.reset() // hosts may have said what could not be written
	c.cfg.Log.Info("all hosts read a newer log", "format", next)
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
	hosts, _ := behind(v, c.cfg.Members.Members(), v.Format())
	var names []string
	for _, h := range hosts {
		names = append(names, fmt.Sprintf("%s (%s)", h.Name, version.Display(h.Version)))
	}
	slices.Sort(names)
	p := refuse(api.CodeConflict, "this is new, and some hosts still run an older program that cannot follow it", "try again in some seconds")
	p.Reasons = []string{err.Error()}
	if len(names) > 0 {
		p.Next = "wait until these hosts are upgraded: " + strings.Join(names, ", ") + "; the operator does it with: vcnctl upgrade"
	}
	return &causedProblem{p, err}
}
