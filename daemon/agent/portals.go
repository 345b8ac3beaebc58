package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

const (
	portalsEvery = 5 * time.Second
	// portalStopGrace is how long a node that has lost only a data volume may take to write to its other disks.
	portalStopGrace = 20 * time.Second
)

// session is how a running node reaches a disk of another host.
type session struct {
	volume           string
	portal, assigned netip.AddrPort
	kernel           bool   // it is this host's, and not the hypervisor's
	trouble          string // what the kernel says of it
}

func (s session) outdated() bool { return s.portal != s.assigned }

// sessionsOf returns the iSCSI sessions of the assigned disks that a node's machine has, that of its own disk first.
func (s seen) sessionsOf(n model.NodeWork) (all []session) {
	d := s.domains[nodeKey(n.Reservation, n.Node)]
	for i, w := range n.Disks() {
		assigned, err := netip.ParseAddrPort(w.Portal)
		plugged := i == 0 || slices.Contains(d.Data, w.Volume)
		if err != nil || w.Shared != 0 || !plugged {
			continue
		}
		iqn := hostops.TargetIQN(w.Volume)
		if portal := d.Targets[iqn]; portal.IsValid() {
			all = append(all, session{volume: w.Volume, portal: portal, assigned: assigned})
		} else if at := s.attached[iqn]; at.Path != "" && at.Portal.IsValid() {
			all = append(all, session{volume: w.Volume, portal: at.Portal, assigned: assigned, kernel: true, trouble: at.Detail})
		}
	}
	return all
}

// diskFault names a disk that does not answer.
func diskFault(sessions []session, dead map[netip.AddrPort]error) fault {
	for _, s := range sessions {
		if dead[s.portal] != nil {
			return fault{volume: s.volume, why: fmt.Sprintf("its host cannot reach the portal %s", s.portal)}
		}
		if s.trouble != "" {
			return fault{volume: s.volume, why: s.trouble}
		}
	}
	return fault{}
}

// portalFault names a disk whose store has a new portal.
func portalFault(sessions []session) fault {
	for _, s := range sessions {
		if s.outdated() {
			return fault{volume: s.volume, why: fmt.Sprintf("the portal of its disk has changed from %s to %s", s.portal, s.assigned)}
		}
	}
	return fault{}
}

// probePortals notes which portals of running nodes do not answer.
func (a *Agent) probePortals(ctx context.Context) time.Duration {
	a.mu.Lock()
	portals := slices.Collect(maps.Keys(a.drift.portals))
	a.mu.Unlock()
	var dead map[netip.AddrPort]error
	if len(portals) > 0 {
		dead = a.cfg.Connections.PortalFaults(ctx, portals)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !maps.EqualFunc(dead, a.drift.deadPortals, func(error, error) bool { return true }) {
		a.log.Info("portals that do not answer", "now", fmt.Sprint(dead))
		a.poke()
	}
	a.drift.deadPortals = dead
	return portalsEvery
}

// diffPortals replaces the action of a node whose disk has a new portal. No initiator follows such a change, so the
// node is powered off, and the next look starts it. A portal that is only silent is never a reason for that.
func diffPortals(in diffInput, n model.NodeWork, act action) action {
	f := in.drifts[leasedNode(n)].portal
	if !f.lasts(in.now) || act.object.State == model.ObjStopping {
		return act
	}
	if !in.live || nodeWaits(in, n) != "" { // it could not start again
		return act
	}
	return action{
		key: act.key, object: waitingForDisk(act.object, f), overtakes: true, pool: stopSteps,
		what: "power off node for a new portal", run: powerOffForPortal(n, in.seen.sessionsOf(n), f.why),
	}
}

func powerOffForPortal(n model.NodeWork, sessions []session, why string) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		stop := powerOff(n, portalStopGrace, stopTimeMax)
		for _, s := range sessions {
			if a.cfg.Connections.PortalFaults(ctx, []netip.AddrPort{s.assigned})[s.assigned] != nil {
				return fmt.Errorf("%s; it restarts when its host can reach %s", why, s.assigned)
			}
			if s.outdated() && s.volume == n.Volume {
				stop = cutPower(n)
			}
		}
		err := stop(ctx, a, progress)
		if err != nil { // a killed hypervisor may wait for I/O that only the end of its session ends
			err = errors.Join(a.detachOutdated(ctx, sessions), cutPower(n)(ctx, a, progress))
		}
		if err == nil {
			a.noteRepair(n, "it was restarted, because "+why)
		}
		return err
	}
}

func (a *Agent) detachOutdated(ctx context.Context, sessions []session) error {
	var errs []error
	for _, s := range sessions {
		if s.outdated() && s.kernel {
			errs = append(errs, a.cfg.Initiators.Detach(ctx, hostops.TargetIQN(s.volume)))
		}
	}
	return errors.Join(errs...)
}
