package recovery

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Records of different ages can claim one name, address, host key or data volume. The state has never allowed that, so the
// older record is outdated. It yields as little as it can, and keeps its disks.

// claim is something that only one holder can have, for a time.
type claim struct {
	what        string
	holder      string
	from, until time.Time
}

// claims has those that are granted, by what.
type claims map[string][]claim

// grant grants all of some claims or none. It returns what another holder has, or "".
func (granted claims) grant(wanted ...claim) (taken string) {
	for _, w := range wanted {
		for _, g := range granted[w.what] {
			if g.holder != w.holder && g.from.Before(w.until) && w.from.Before(g.until) {
				return w.what
			}
		}
	}
	for _, w := range wanted {
		granted[w.what] = append(granted[w.what], w)
	}
	return ""
}

func forever(what, holder string) claim { return claim{what: what, holder: holder, until: fsm.Forever} }

// grantName returns the name that a row gets: its own if that is free, or else a numbered one.
func (granted claims) grantName(scope, name, holder string) string {
	free := name
	for i := 1; granted.grant(forever(scope+"/"+free, holder)) != ""; i++ {
		free = fmt.Sprintf("%.24s-old%d", name, i)
	}
	return free
}

func (m *merger) resolveConflicts() {
	granted := claims{}
	for _, v := range m.volumes {
		if v.gone || !v.Named() {
			continue
		}
		if name := granted.grantName("volume "+v.Project, v.Name, v.ID); name != v.Name {
			v.notes = append(v.notes, "it is renamed, because a newer volume has the name "+v.Name)
			v.Name = name
		}
	}
	byID := map[string]*cluster{}
	for _, c := range m.clusters {
		if c.ended == "" {
			m.dropLostMounts(c)
		}
		if c.ended == "" {
			m.claimResources(c, granted)
		}
		if c.ended == "" {
			byID[c.Reservation.ID] = c
			m.detachFromLostCourse(c)
		}
	}
	for _, v := range m.volumes {
		if v.Of != "" && byID[v.Of] == nil {
			v.gone = true // if its store still has it, it waits for an operator
		}
		if user := byID[v.Reservation]; user == nil || !user.mayUse(v) {
			v.Reservation, v.Node, v.User, v.Secret = "", 0, "", ""
		}
	}
}

// detachFromLostCourse makes an ordinary cluster of an opening whose course the restored state lacks.
func (m *merger) detachFromLostCourse(c *cluster) {
	if r := &c.Reservation; r.Opens != "" && len(m.state.Course(r.Opens).Dates) == 0 {
		r.Opens, r.ByStaff = "", false
		c.notes = append(c.notes, "it goes on by itself, because the course that it opens is lost")
	}
}

// hasNodes reports whether hosts are to have the cluster's nodes.
func (c *cluster) hasNodes() bool {
	return c.ended+c.parked == "" && c.Reservation.Bound && !c.Reservation.NodesGone
}

func (c *cluster) mayUse(v *volume) bool {
	mounts := v.Named() && c.Reservation.Names(&v.DataVolume)
	return c.hasNodes() && (v.Of == c.Reservation.ID || mounts)
}

// dropLostMounts takes the data volumes from a cluster that it must have given back.
func (m *merger) dropLostMounts(c *cluster) {
	r := &c.Reservation
	for _, mount := range r.Mounts() {
		v := m.volume(func(v *volume) bool { return v.Named() && v.Project == r.Project && v.Name == mount.Name })
		if v == nil || v.Reservation != r.ID && r.StageOf(mount) != model.PlugWaiting {
			r.Plugs = slices.DeleteFunc(slices.Clone(r.Plugs), func(p model.Plug) bool { return p.VolumeMount == mount })
		}
		switch {
		case v != nil || r.State == api.StateEnding && !r.KeepsDisks():
		case mount.Mount == api.HomeMount:
			c.ended = "its data volume " + mount.Name + " was deleted in the time that the restored control state has missed"
		default:
			r.Spec.Volumes = model.MountsWithout(r.Spec.Volumes, []api.VolumeMount{mount})
			c.notes = append(c.notes, "it goes on without the data volume "+mount.Name+", which was deleted")
		}
	}
}

// claimResources gives a cluster its name and what it needs to run, or has it yield to a newer one.
func (m *merger) claimResources(c *cluster, granted claims) {
	r := &c.Reservation
	taken := ""
	if name := granted.grantName("cluster "+r.Project, r.Name, r.ID); name != r.Name {
		c.notes = append(c.notes, "it is renamed, because a newer cluster has the name "+r.Name)
		r.Name, r.Spec.Name = name, name
	}
	if a := c.Address; a.Promised() && granted.grant(forever("address "+a.Value, a.ID)) != "" {
		c.Address, r.Spec.KeepAddress, taken = model.Address{}, false, "address "+a.Value
	}
	if r.HeldNetwork != nil && granted.grant(c.heldNetworkClaims()...) != "" {
		r.HeldNetwork = nil // its hosts have reported since
	}
	if !c.claimHostKey(granted) {
		taken = cmp.Or(taken, "SSH host key")
	}
	if taken == "" {
		taken = granted.grant(c.claims()...)
	}
	switch why := "after a restore of the control state, a newer cluster has its " + taken; {
	case taken == "":
	case !r.KeepsDisks() || r.OnDemand():
		c.ended = why
	case r.State == api.StateParked:
		c.notes = append(c.notes, why)
	default:
		c.parked = why
	}
}

// claimHostKey reports whether the cluster keeps the host key of its frontend. It loses one that a newer cluster has
// inherited, and gets another when it resumes. The dates of a course share theirs.
func (c *cluster) claimHostKey(granted claims) bool {
	const private = model.FrontendHostKey
	const public = private + ".pub"
	r := &c.Reservation
	key, has := r.Secrets[public]
	if !has || granted.grant(forever("host key "+string(key), r.Course())) == "" {
		return true
	}
	r.Secrets = maps.Clone(r.Secrets)
	delete(r.Secrets, private)
	delete(r.Secrets, public)
	return false
}

// heldNetworkClaims returns the identifiers that a parked cluster holds for lost hosts.
func (c *cluster) heldNetworkClaims() []claim {
	id, held := c.Reservation.ID, c.Reservation.HeldNetwork
	out := []claim{forever("VLAN "+strconv.Itoa(held.VLAN), id), forever("subnet "+held.Subnet, id)}
	if ip := held.PublicIP; ip != "" {
		out = append(out, forever("frontend's address "+ip, id), forever("address "+ip, cmp.Or(c.Address.ID, id)))
	}
	return out
}

// claims returns the identifiers and data volumes that a cluster has, or is promised.
func (c *cluster) claims() (out []claim) {
	r := &c.Reservation
	own := func(kind, value string) {
		if value != "" {
			out = append(out, forever(kind+" "+value, r.ID))
		}
	}
	if r.Bound {
		own("VLAN", strconv.Itoa(r.VLAN))
		own("subnet", r.Subnet)
		for i := range r.Nodes {
			own("MAC", r.Nodes[i].PrivateMAC)
			own("MAC", r.Nodes[i].PublicMAC)
		}
	}
	if ip := r.Nodes[0].PublicIP; ip != "" {
		own("frontend's address", ip)
		out = append(out, forever("address "+ip, cmp.Or(c.Address.ID, r.ID)))
	}
	if r.State != api.StateBooked && !r.Running() && !r.InGrace() {
		return out
	}
	if r.IsFileAccess() {
		own("place as the access to files of", r.Files.Asker)
	}
	if c.Address.Promised() {
		out = append(out, claim{"kept address " + c.Address.Value, r.ID, r.Provision, model.HeldUntil(r)})
	}
	for _, mount := range r.Mounts() {
		out = append(out, claim{"data volume " + r.Project + "/" + mount.Name, r.ID, r.Provision, model.HeldUntil(r)})
	}
	return out
}
