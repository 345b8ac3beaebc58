package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// access has a manager give access and take it away. What the manager was told is taken away must stay so, in the
// state and on the hosts, until the manager asks to give it back.
type access struct {
	w       *World
	used    bool
	busy    bool              // the manager waits for each answer
	denials map[denial]uint64 // with the index at which each was acknowledged
	idle    []denial          // asked for after a restore, when they held already
}

// denial is access that was taken away. id is that of a cluster or token, or the name of a project.
type denial struct {
	kind denialKind
	id   string
}

type denialKind string

const (
	closedProject    denialKind = "closed project"
	closedCluster    denialKind = "closed cluster"
	suspendedProject denialKind = "suspended project"
	revokedToken     denialKind = "revoked token"
	removedMember    denialKind = "removed member of"
	removedPerson    denialKind = "removed person of"
	removedAccount   denialKind = "removed account of"
)

// mallory has an account with sudo until the manager removes it.
var mallory = api.User{Name: "mallory", Keys: []string{aliceKey}, Admin: true}

// partner is a project that only has tokens.
const partner = "partner"

// begin has the manager come now and then, in worlds with members or restores. It leaves out those with quotas,
// whose check needs the project's description.
func (a *access) begin() {
	w := a.w
	a.used = (w.staffed || slices.ContainsFunc(w.faults, fault.restores)) && w.quotas.meant == nil
	if !a.used {
		return
	}
	w.operator("create a token", a.createToken)
	for at := w.some(2 * time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(3 * time.Hour))) {
		w.sched.after(at, "a manager", a.sendManager)
	}
}

// sendManager has the manager change somebody's access.
func (a *access) sendManager() {
	w := a.w
	if !a.used || w.healed {
		return
	}
	requests := []func(context.Context, *control.Control) error{a.toggleProject, a.toggleCluster, a.toggleSuspension, a.replaceToken, a.removeAccount}
	if w.staffed {
		requests = append(requests, a.moveBen)
	}
	if w.staffed {
		requests = append(requests, a.toggleBensRemoval)
	}
	w.operator("change access", pick(w, requests))
}

// setDenial makes a request that takes access away, or gives it back.
func (a *access) setDenial(d denial, denied bool, request func() error) error {
	if a.busy {
		return nil
	}
	a.w.note(fmt.Sprintf("%s %s: %t", d.kind, d.id, denied))
	if !denied {
		delete(a.denials, d)
	}
	a.busy = true
	held := !d.brokenIn(a.w.log.view)
	err := request()
	a.busy = false
	if denied && err == nil {
		a.denials[d] = a.w.log.index
		if held && a.w.gaps.era > 0 {
			a.idle = append(a.idle, d)
		}
	}
	return err
}

func (a *access) toggleDenial(d denial, request func(denied bool) error) error {
	denied := a.denials[d] == 0
	return a.setDenial(d, denied, func() error { return request(denied) })
}

func (a *access) toggleProject(ctx context.Context, c *control.Control) error {
	return a.toggleDenial(denial{closedProject, "studio"}, func(closed bool) error {
		rules := []string{api.ReachAll}
		if closed {
			rules = []string{api.ReachNone}
		}
		return c.ApplyProject(ctx, operator(), api.ProjectSpec{Name: "studio", Reach: rules, ReachFrom: rules}, false)
	})
}

func (a *access) toggleCluster(ctx context.Context, c *control.Control) error {
	id := a.someCluster()
	return a.toggleDenial(denial{closedCluster, id}, func(closed bool) error {
		rules := []string{}
		if closed {
			rules = []string{api.ReachNone}
		}
		_, err := c.Change(ctx, somebody(), id, api.Change{Reach: &rules, ReachFrom: &rules}, "")
		return err
	})
}

func (a *access) toggleSuspension(ctx context.Context, c *control.Control) error {
	return a.toggleDenial(denial{suspendedProject, partner}, func(suspended bool) error {
		if suspended {
			return c.SuspendProject(ctx, operator(), partner, "abuse")
		}
		return c.SuspendProject(ctx, operator(), partner, "")
	})
}

func (a *access) createToken(ctx context.Context, c *control.Control) error {
	_, err := c.CreateToken(ctx, operator(), api.TokenRequest{Kind: api.TokenProject, Project: partner, For: api.FormatDuration(tokenLife)})
	return err
}

// replaceToken revokes a token, and makes another.
func (a *access) replaceToken(ctx context.Context, c *control.Control) error {
	all := a.w.log.view.Tokens()
	if i := slices.IndexFunc(all, func(k model.Token) bool { return k.Project == partner }); i >= 0 {
		id := all[i].ID
		if err := a.setDenial(denial{revokedToken, id}, true, func() error { return c.RevokeToken(ctx, operator(), id) }); err != nil {
			return err
		}
	}
	return a.createToken(ctx, c)
}

func (a *access) removeAccount(ctx context.Context, c *control.Control) error {
	id := a.someCluster()
	return a.setDenial(denial{removedAccount, id}, true, func() error {
		_, err := c.Change(ctx, somebody(), id, api.Change{RemoveUsers: []string{mallory.Name}}, "")
		return err
	})
}

// someCluster returns the id of a live reservation, or one that vcn refuses.
func (a *access) someCluster() string {
	all := a.w.log.view.Reservations(fsm.ReservationFilter{Project: "studio"})
	all = slices.DeleteFunc(all, func(r model.Reservation) bool { return !r.Live() })
	if len(all) == 0 {
		return "none"
	}
	return pick(a.w, all).ID
}

// checkState returns an error if a state grants what was taken away.
func (a *access) checkState(v *fsm.View) (err error) {
	for d := range a.denials {
		if !d.brokenIn(v) {
			continue
		}
		if a.w.excuseIf(a.w.gaps.era > 1 && slices.Contains(a.idle, d), idleDenial) {
			delete(a.denials, d)
		} else {
			err = least(err, fmt.Errorf("the state gives access back: %s %s", d.kind, d.id))
		}
	}
	return err
}

func (d denial) brokenIn(v *fsm.View) bool {
	r, known := v.Reservation(d.id)
	live := known && r.Live()
	p, _ := v.Project(d.id)
	switch d.kind {
	case closedProject:
		return isOpen(p.Perimeter())
	case closedCluster:
		return live && isOpen(v.Perimeter(r.Project, &r.Spec))
	case suspendedProject:
		return v.HasProject(d.id) && p.Suspended == ""
	case removedMember:
		return benIsMember(v)
	case removedPerson:
		return benIsMember(v) || benCanLogIn(v)
	case removedAccount:
		return live && r.HasAccount(mallory.Name)
	default:
		token, known := v.TokenByID(d.id)
		return known && time.Now().Before(token.Expires)
	}
}

func isOpen(p *api.Perimeter) bool { return p == nil || len(p.Reach)+len(p.From) > 0 }

// checkAssignment returns an error if a host is told to grant what was taken away before. old is its last assignment.
func (a *access) checkAssignment(old, as *model.Assignment) (err error) {
	for _, n := range as.Nodes {
		for d, index := range a.denials {
			c := as.Clusters[n.Reservation]
			if as.Index < index || d.id != c.ID && d.id != c.Project {
				continue
			}
			broken := false
			switch d.kind {
			case closedProject, closedCluster:
				broken = n.Frontend && isOpen(c.Closed)
			case removedPerson:
				broken = hasUser(c, "ben")
			case removedAccount:
				broken = hasUser(c, mallory.Name)
			case removedMember: // his account goes a moment later; see accountDebts
				was, had := old.Clusters[c.ID]
				removed := had && old.Index >= index && !hasUser(was, "ben")
				broken = removed && hasUser(c, "ben")
			}
			if broken {
				err = least(err, fmt.Errorf("%s gives access to %s back: %s %s", as.Host, c.Name, d.kind, d.id))
			}
		}
	}
	return err
}

func hasUser(c model.ClusterWork, name string) bool {
	return slices.ContainsFunc(c.Users, func(u model.User) bool { return u.Name == name && !u.Gone })
}
