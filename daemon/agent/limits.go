package agent

import (
	"context"
	"fmt"
	"maps"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

func diskLimits(n model.NodeWork) hostops.DiskLimits {
	return hostops.DiskLimits{IOPS: int64(n.Limits.IOPS), BytesPerSecond: int64(n.Limits.DiskRate)}
}

// diffLimits brings the disks of a node that runs to their limits. It returns false if they have them. It comes
// before all steps in the guest, which the guest's owner could keep from ever ending.
func diffLimits(in diffInput, n model.NodeWork, act *action) bool {
	want := diskLimits(n)
	if in.seen.domains[nodeKey(n.Reservation, n.Node)].Limits == want {
		return false
	}
	act.what, act.run = fmt.Sprint("limit disks to ", want), func(ctx context.Context, a *Agent, _ func(string)) error {
		return a.cfg.Domains.Limit(ctx, n.Reservation, n.Node, n.Generation, want)
	}
	if act.object.State == model.ObjReady {
		act.object.Config, act.object.Message = api.ConfigUpdating, "changing its limits"
	}
	return true
}

// throttleAgain is how long network rates stand before they are set again. Somebody may have flushed the firewall.
const throttleAgain = 5 * time.Minute

// throttled records the network rates that were set last. Only Look uses it.
type throttled struct {
	rates map[hostops.LeasedNode]int64
	at    time.Time
}

// throttle sets the network rates of an assignment. A failure stops nothing else, and the next look tries again.
func (a *Agent) throttle(ctx context.Context, as model.Assignment) {
	if a.cfg.Throttles == nil || as.Host == "" {
		return
	}
	rates := map[hostops.LeasedNode]int64{}
	for _, n := range as.Nodes {
		if n.Limits.NetRate > 0 {
			rates[leasedNode(n)] = int64(n.Limits.NetRate)
		}
	}
	last := &a.throttled
	if last.rates != nil && maps.Equal(rates, last.rates) && (len(rates) == 0 || time.Since(last.at) < throttleAgain) {
		return
	}
	if err := a.cfg.Throttles.Throttle(ctx, rates); err != nil {
		a.log.Error("nodes may exceed their network rates", "err", err)
		return
	}
	*last = throttled{rates, time.Now()}
}
