package control

import (
	"cmp"
	"fmt"
	"maps"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

func (c *Control) membersByID() map[string]Member {
	members := map[string]Member{}
	for _, m := range c.cfg.Members.Members() {
		members[m.HostID] = m
	}
	return members
}

// staysUp reports whether a host answers, and is not shutting down.
func (m Member) staysUp() bool { return m.Status == model.HostAlive && m.Shutdown == "" }

// rebootWaitsFor says what keeps a reboot that is under way from its next step. It returns "" if nothing does.
func (c *Control) rebootWaitsFor(v *fsm.View, h *model.Host) string {
	switch h.Reboot.State {
	case api.RebootDraining:
		return cmp.Or(v.WhyNotEmpty(h), c.whyUnsafe(v, h))
	case api.RebootRebooting:
		return c.whyNotBack(v, h)
	}
	return c.whyUnhealthy(v, h)
}

// whyUnsafe says why the site cannot spare a host now. A host that is away counts unless it is cordoned, which shows that
// an operator knows.
func (c *Control) whyUnsafe(v *fsm.View, h *model.Host) string {
	members := c.membersByID()
	for other := range v.EachHost() {
		alive := other.Status == model.HostAlive && members[other.ID].staysUp()
		switch {
		case alive, other.Shared, other.Status == model.HostForgotten:
		case other.ID == h.ID:
			return "it does not answer"
		case !other.IsCordoned():
			return "host " + other.Name + " is away, and is not cordoned"
		}
	}
	return c.WhyVoterMustStay(h.ID)
}

func (c *Control) hostFault(id string) string {
	if c.cfg.HostFault == nil {
		return ""
	}
	return c.cfg.HostFault(id)
}

// whyNotBack says how far a host is with its order. It returns "" once the host has registered after a new boot.
func (c *Control) whyNotBack(v *fsm.View, h *model.Host) string {
	switch {
	case h.Boot.ID != h.Reboot.BootID:
		return ""
	case c.membersByID()[h.ID].Status != model.HostAlive:
		return "it is down"
	case c.membersByID()[h.ID].Shutdown != "":
		return "it shuts down"
	}
	return cmp.Or(rebootReport(v, h).Message, "it has reported no new boot yet")
}

// rebootReport returns what a host has last reported of its order; zero if nothing.
func rebootReport(v *fsm.View, h *model.Host) model.Object {
	report, _ := v.HostStatus(h.ID)
	for _, o := range report.Objects {
		if o.Kind == model.KindReboot && o.ID == h.Reboot.ID {
			return o
		}
	}
	return model.Object{}
}

// whyUnhealthy says what is wrong with a host that has rebooted. It returns "" if nothing is.
func (c *Control) whyUnhealthy(v *fsm.View, h *model.Host) string {
	report, _ := v.HostStatus(h.ID)
	switch {
	case h.Status != model.HostAlive || !c.membersByID()[h.ID].staysUp():
		return "it does not answer, or cannot see its nodes and disks"
	case report.Applied < h.Reboot.Index:
		return "it has not reported on its nodes and disks"
	case h.Accel != h.Reboot.Accel && h.Accel != "kvm":
		return fmt.Sprintf("it runs nodes with %s, and had %s before", h.Accel, h.Reboot.Accel)
	}
	devices := maps.Collect(h.Pools().All())
	for pool, before := range h.Reboot.Devices.All() {
		if devices[pool] < before {
			return fmt.Sprintf("only %d of its %d devices of the pool %s are in service", devices[pool], before, pool)
		}
	}
	for _, o := range report.Objects {
		if o.State == model.ObjFailed && (o.Kind == model.KindVolume || o.Kind == model.KindNetwork) {
			return o.Kind + " " + o.ID + ": " + o.Message
		}
		if o.Kind == model.KindTestGuest && o.State != model.ObjReady {
			return o.Message
		}
	}
	return c.hostFault(h.ID)
}
