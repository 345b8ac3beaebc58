package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// reprieveAhead is how near its expiry data gets a reprieve while a host has been away for less than
	// model.LongOutage. It covers the time between a look and the command that advances the clock.
	reprieveAhead = time.Minute
	// reprieveStep is added to model.ReprieveLength, so that a reprieve is renewed about once a day.
	reprieveStep = 24 * time.Hour
	// reprieveLookEvery is the longest pause between two looks while a host is away.
	reprieveLookEvery = time.Hour
)

// absence is why nobody can reach some data. The zero value says that they can.
type absence struct {
	cause string
	since time.Time
}

// longer returns the absence that began first.
func (a absence) longer(b absence) absence {
	if a.cause == "" || b.cause != "" && b.since.Before(a.since) {
		return b
	}
	return a
}

// keepsUntil returns the time before which the absence lets nothing expire.
func (a absence) keepsUntil(now time.Time) time.Time {
	if now.Sub(a.since) < model.LongOutage {
		return now.Add(reprieveAhead)
	}
	return now.Add(model.ReprieveLength + reprieveLookEvery)
}

// absences are the hosts that do not answer. A forgotten host is none of them: what it had is lost.
type absences struct {
	v        *fsm.View
	hosts    map[string]absence
	gateways absence // set if no gateway answers
}

func absencesIn(v *fsm.View) absences {
	out := absences{v: v, hosts: map[string]absence{}}
	gatewayAnswers := false
	for _, h := range v.Hosts() {
		isGateway := slices.Contains(h.Classes, api.ClassGateway)
		switch h.Status {
		case model.HostAlive:
			gatewayAnswers = gatewayAnswers || isGateway
			continue
		case model.HostForgotten:
			continue
		}
		what := "host "
		if h.Shared {
			what = "the store "
		}
		out.hosts[h.ID] = absence{what + h.Name + " was out of service", h.StatusSince}
		if isGateway {
			out.gateways = absence{"all gateways were out of service", model.Latest(out.gateways.since, h.StatusSince)}
		}
	}
	if gatewayAnswers {
		out.gateways = absence{}
	}
	return out
}

// ofCluster returns what keeps people from the files of a cluster.
func (a absences) ofCluster(r *model.Reservation) absence {
	if len(r.Nodes) == 0 {
		return absence{}
	}
	frontend := &r.Nodes[0]
	worst := a.gateways.longer(a.hosts[frontend.Location().Server()])
	if r.Running() || r.InGrace() {
		worst = worst.longer(a.hosts[frontend.Host])
	}
	if homes, ok := a.v.HomesOf(r); ok {
		worst = worst.longer(a.hosts[homes.Location().Server()])
	}
	return worst
}

// ofVolume returns what keeps people from the files of a data volume.
func (a absences) ofVolume(d *model.DataVolume) absence {
	worst := a.gateways.longer(a.hosts[d.Location().Server()])
	if r, ok := a.v.Reservation(d.Reservation); ok {
		worst = worst.longer(a.ofCluster(&r))
	}
	return worst
}

// nextLook returns how long it takes until time alone may call for another reprieve. It is 0 if no host is away.
func (a absences) nextLook(now time.Time) (wait time.Duration) {
	for _, h := range a.hosts {
		left := h.since.Add(model.LongOutage).Sub(now)
		if left <= 0 {
			left = reprieveLookEvery
		}
		if wait == 0 || left < wait {
			wait = left
		}
	}
	return wait
}

// Reprieves returns the command that keeps the data which nobody can reach, or nil if no such data is about to expire.
// Data is kept if it would expire now. Once a host has been away for model.LongOutage, it is also kept if it would
// expire within model.ReprieveLength. wait is the longest pause until the next call, or 0 if only a change of hosts calls for one.
func Reprieves(v *fsm.View, now time.Time) (cmd *fsm.DataReprieve, wait time.Duration) {
	if v.Shutdown() != nil { // a shutdown has its own reprieve
		return nil, 0
	}
	away := absencesIn(v)
	if len(away.hosts) == 0 {
		return nil, 0
	}
	cmd = &fsm.DataReprieve{Until: now.Add(model.ReprieveLength + reprieveStep).Truncate(time.Minute)}
	for r := range v.EachReservation() {
		if !r.Live() || !hasDisksToKeep(r) {
			continue
		}
		a := away.ofCluster(r)
		if until := a.keepsUntil(now); a.cause != "" && r.Reprieve.Until.Before(until) && v.LosesDisksBefore(r, until) {
			cmd.Clusters = append(cmd.Clusters, fsm.Unreachable{ID: r.ID, Cause: a.cause})
		}
	}
	for _, d := range v.DataVolumes("") {
		if !d.Named() || d.Expires.IsZero() || !d.Made {
			continue
		}
		if a := away.ofVolume(&d); a.cause != "" && goesAt(v, &d).Before(a.keepsUntil(now)) {
			cmd.Volumes = append(cmd.Volumes, fsm.Unreachable{ID: d.ID, Cause: a.cause})
		}
	}
	if len(cmd.Clusters)+len(cmd.Volumes) == 0 {
		cmd = nil
	}
	return cmd, away.nextLook(now)
}

// hasDisksToKeep reports whether the end of a cluster would delete something that its owner may want. Homes on a data
// volume have their own reprieve, and a cluster that was never ready has no files.
func hasDisksToKeep(r *model.Reservation) bool {
	if r.Kept || model.Resumed(r) {
		return true
	}
	return !r.ReadyAt.IsZero() && (r.Spec.HomeVolume() == "" || model.Parks(r))
}

// goesAt returns when time deletes a data volume: at its expiry, or with the last cluster that names it.
func goesAt(v *fsm.View, d *model.DataVolume) time.Time {
	at := d.Expires
	for _, r := range v.DataUsers(*d) {
		if r.State != api.StateWaitlisted {
			at = model.Latest(at, model.StorageUntil(&r).Add(-model.Turnaround))
		}
	}
	return at
}
