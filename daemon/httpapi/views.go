package httpapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/caller"
)

// What the API shows is built here, field by field, from the state's rows:
// nothing secret can slip out by being added to a row. CHAP secrets, private
// keys and token hashes are in no type of the API.

// shower builds API types from one view.
type shower struct {
	v       *fsm.View
	names   map[string]string // hosts by id
	hostKey func(r model.Reservation, node string) string
	apps    func(r model.Reservation) []api.RollApp
	stores  map[string]storeFacts // by host ID
	waiting map[string]int        // places in the waitlist by id, once one was asked for
	reader  *caller.Caller        // set on routes that viewers may call
	brief   bool                  // see BriefIn
}

type storeFacts struct {
	class  string
	copies int
}

func (srv *Server) newShower(v *fsm.View) *shower {
	s := &shower{v: v, names: map[string]string{}, stores: map[string]storeFacts{}, hostKey: srv.cfg.Control.HostKey, apps: srv.cfg.Control.Apps}
	for _, h := range v.Forgotten() {
		s.names[h.ID] = h.Name
	}
	for _, h := range v.Hosts() {
		if s.names[h.ID] = h.Name; h.Status != model.HostForgotten {
			s.stores[h.ID] = storeFacts{h.Class(), h.DiskCopies()}
		}
	}
	return s
}

// to makes the shower leave out the secrets of what a caller may see but not change.
func (s *shower) to(who caller.Caller) *shower {
	s.reader = &who
	return s
}

func (s *shower) host(id string) string { return cmp.Or(s.names[id], id) }

func (s *shower) reservation(r model.Reservation) api.Reservation {
	out := api.Reservation{
		ID: r.ID, Name: r.Name, Project: r.Project, Owner: r.Owner, State: r.State, Message: r.Message,
		Conditions: r.Conditions, Start: r.Start, End: r.End, Provision: r.Provision, Created: r.Created,
		Zone: r.Zone, Lead: api.FormatDuration(r.Lead), Held: r.Bound && r.Live(), Series: r.Series, ParkedUntil: timeOrNil(r.ParkedUntil),
		ReadyAt: timeOrNil(r.ReadyAt), VLAN: r.VLAN, Subnet: r.Subnet, Phases: r.Phases,
		Rolls: orEmpty(r.Rolls), Spec: r.Spec.ForAnswer(), Removed: r.Removed(), Data: s.data(&r), Nodes: make([]api.Node, 0, len(r.Nodes)),
	}
	if d, ok := s.v.HomeDisk(&r); ok {
		out.HomeDisk = api.Quantity(d.SizeBytes)
	} else if r.OwnsHomes() {
		out.HomeDisk = r.Spec.HomeSize()
	}
	outdated := map[string]bool{}
	if out.Rollout = s.v.Rollout(&r); out.Rollout != nil {
		for _, name := range out.Rollout.Outdated {
			outdated[name] = true
		}
	}
	for _, n := range r.Nodes {
		state, stopped := n.Shown()
		if n.Role == api.RoleFrontend && n.Renewal != nil && state == model.NodeReady {
			n.Message = "it packs the state of its services"
		}
		config, why := s.v.Config(&r, &n)
		out.Nodes = append(out.Nodes, api.Node{
			Name: n.Name, Role: n.Role, Host: s.host(n.Host), Storage: s.host(n.Location().Server()),
			PrivateIP: n.PrivateIP, PublicIP: n.PublicIP, MAC: n.PrivateMAC, HostKey: s.hostKey(r, n.Name),
			CPUs: n.CPUs, Memory: api.Quantity(n.MemoryBytes), Disk: api.Quantity(n.DiskBytes), MemoryBytes: n.MemoryBytes, DiskBytes: n.DiskBytes,
			Generation: n.Generation, State: state, Stopped: stopped, Renewing: n.Renews() || n.Queued != nil, Since: n.Since, Message: n.Message,
			Config: config, ConfigMessage: why, DiskWarning: n.Full, Outdated: outdated[n.Name], NotRenewed: n.Unrenewed,
			Devices: n.Devices, Dedicated: n.Dedicated, Limits: n.Limits, Copies: s.copies(n.Location()), Until: n.Until,
		})
		if n.Role == api.RoleFrontend && n.PublicIP != "" {
			out.Frontend = &api.Frontend{Address: n.PublicIP, HostKey: s.hostKey(r, n.Name), Former: r.FormerAddress}
		}
	}
	out.Spec.Rolls, out.Periods = slices.Clone(r.Spec.Rolls), s.periods(&r)
	out.Spec.Users = orEmpty(r.Spec.Users)
	if s.brief {
		out.Accounts, out.Spec.Users, out.Removed = len(r.Spec.Users), []api.User{}, nil
	}
	if a, ok := s.v.PromisedAddress(&r); ok {
		out.KeptAddress = a.Value
	}
	if s.reader != nil && !s.reader.May(caller.Change, r.Project) && r.Spec.Notify != nil {
		out.Spec.Notify = new(r.Spec.Notify.WithoutSecrets())
	}
	if s.reader == nil || !s.reader.May(caller.Change, r.Project) {
		out.Spec.UserData = ""
	}
	if r.Waiting.Reason != "" {
		out.Waiting = &r.Waiting
	}
	if !r.Idle.Since.IsZero() {
		out.Idle = &r.Idle
	}
	s.imageNews(&out, &r)
	s.times(&out, &r)
	out.Change, out.Apps = pending(s.v, &r), appsFor(s.apps(r), true)
	return out
}

// periods returns the times in which a reservation ran. The last one may still be open.
func (s *shower) periods(r *model.Reservation) []api.Period {
	var out []api.Period
	for i := range r.Periods {
		p := &r.Periods[i]
		ran := p.RanUntil(s.v.Clock())
		out = append(out, api.Period{Start: p.Start, End: timeOrNil(p.End), Reason: p.Reason, PlannedStart: p.PlannedStart, PlannedEnd: p.PlannedEnd,
			Seconds: ran.Seconds, NodeSeconds: ran.NodeSeconds, CPUSeconds: ran.CPUSeconds, MemoryMiBSeconds: ran.MemoryMiBSeconds})
	}
	return out
}

// times adds what is said about the slot beyond its start and end.
func (s *shower) times(out *api.Reservation, r *model.Reservation) {
	switch {
	case !r.ReadyAt.IsZero() && r.Provision.Before(r.Start): // what started at once was neither
		early := int64(r.Start.Sub(r.ReadyAt) / time.Second)
		out.Early = &early
	case r.State == api.StateBooked || r.State == api.StateProvisioning:
		out.Expected = new(r.Expected(ledgerNow(s.v)))
	case r.State == api.StateWaitlisted:
		w := &api.Wait{Earliest: r.Wait.Earliest, Latest: r.Wait.Latest, Passed: r.Wait.Passed, Message: r.Wait.Message}
		if s.waiting == nil {
			s.waiting = map[string]int{}
			for i, o := range s.v.Waitlist() {
				s.waiting[o.ID] = i + 1
			}
		}
		w.Position = s.waiting[r.ID]
		out.Wait = w
	}
	if r.State != api.StateParked && !r.Kept {
		out.ParkedUntil = nil
	}
}

// pending is the change of a running cluster that is still under way.
func pending(v *fsm.View, r *model.Reservation) *api.PendingChange {
	p := &api.PendingChange{}
	for i := range r.Nodes {
		n := &r.Nodes[i]
		switch {
		case n.Extra(): // nobody has asked for it
		case n.Leaving:
			p.Leaving = append(p.Leaving, n.Name)
			if !n.LeaveBy.IsZero() {
				p.Deadline = &n.LeaveBy
			}
			p.Message = cmp.Or(p.Message, n.Message)
		case n.Joining:
			p.Joining = append(p.Joining, n.Name)
		}
	}
	plugging := v.Plugging(r)
	p.Message = strings.Trim(p.Message+"; "+plugging, "; ")
	if !r.Live() || len(p.Leaving)+len(p.Joining) == 0 && plugging == "" {
		return nil
	}
	return p
}

func timeOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// orEmpty keeps lists from being null in JSON.
func orEmpty[T any](s []T) []T {
	if s == nil {
		return []T{}
	}
	return s
}

func (s *shower) hosts(members []Member) []api.Host {
	sight := map[string]Member{}
	for _, m := range members {
		sight[m.HostID] = m
	}
	out := []api.Host{}
	for _, h := range s.v.Machines() {
		if h.Status == model.HostForgotten {
			continue
		}
		free, m := h.Offered().Minus(s.v.Used(h.ID)).Max(fsm.Amounts{}), sight[h.ID]
		freeMemory, freeStorage := free[calendar.Memory], h.Room.Bound(free[calendar.Storage])
		accel, hypervisor := h.Accel, ""
		if h.Paravirtual() { // released clients know only the accelerators of QEMU
			accel, hypervisor = "tcg", h.Accel
		}
		out = append(out, api.Host{
			ID: h.ID, Name: h.Name, Classes: orEmpty(h.Classes), Address: h.Internal, APIAddress: h.API, FailureDomain: h.FailureDomain,
			// Gossip knows first; the state's word is for hosts it has lost.
			Status: cmp.Or(m.Status, h.Status), Raft: cmp.Or(m.Raft, "follower"),
			CPUs: h.CPUs, Memory: api.Quantity(h.OfferedMemory()), Storage: api.Quantity(h.StorageBytes),
			FreeCPUs:    int(free[calendar.Cores]),
			FreeMemory:  api.Quantity(freeMemory),
			FreeStorage: api.Quantity(freeStorage),
			MemoryBytes: h.OfferedMemory(), StorageBytes: h.StorageBytes, FreeMemoryBytes: freeMemory, FreeStorageBytes: freeStorage,
			ReservedMemoryBytes: h.ReserveBytes,
			Accel:               accel, Hypervisor: hypervisor, Network: h.Network, VolumeDriver: h.VolumeDriver, TargetEngine: h.TargetEngine, Initiator: h.Initiator, Images: s.v.ImagesOn(h.ID), Version: h.Version, Warnings: m.Warnings,
			Cordon: cordonOf(h), Maintenance: maintenanceOf(h), System: h.System, Labels: h.Labels, Rates: h.Rates,
		})
		s.devices(&out[len(out)-1], &h)
		showProgram(&out[len(out)-1], m)
	}
	slices.SortFunc(out, func(a, b api.Host) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return out
}

// devices adds the devices of a host, and a warning for each that is out of service.
func (s *shower) devices(out *api.Host, h *model.Host) {
	free := map[string]int{}
	for pool, n := range h.Pools().All() {
		free[pool] = max(n-int(s.v.Used(calendar.Kind(pool).StockOf(h.ID))[calendar.Units]), 0)
	}
	out.FreeDevices = api.DevicesOf(free)
	for _, d := range h.Devices {
		out.Devices = append(out.Devices, api.HostDevice{Pool: d.Pool, Address: d.Address, Fault: d.Fault})
		if d.Fault != "" {
			out.Warnings = append(slices.Clip(out.Warnings), fmt.Sprintf("%s %s is out of service: %s; see vcnd devices on the host", d.Pool, d.Address, d.Fault))
		}
	}
}

func (s *shower) event(e model.Event) api.Event {
	out := api.Event{Index: e.Index, Time: e.Time, Reservation: e.Reservation, Kind: e.Kind, Message: e.Message}
	if e.Host != "" {
		out.Host = s.host(e.Host)
	}
	if r, ok := s.v.Reservation(e.Reservation); ok {
		out.Cluster = r.Name
	}
	return out
}

// scarce reports whether less than a tenth is free.
func scarce(size, free int64) bool { return free < (size+9)/10 }

// status returns the cluster of hosts at a glance. The doctor's warnings come first.
func (s *Server) status() api.Status {
	v := s.cfg.State.View()
	out, found := s.plainStatus(v), s.examine(v, false)
	out.Trouble, out.Warnings = found.Trouble, append(found.Warnings, out.Warnings...)
	out.Rotation = s.cfg.Control.CA().Progress()
	return out
}

// plainStatus returns the status without the doctor's part.
func (s *Server) plainStatus(v *fsm.View) api.Status {
	meta, _ := v.Meta()
	out := api.Status{
		ClusterID: meta.ClusterID, Name: meta.Name, Host: s.cfg.HostName, Forming: !meta.Formed, Expect: meta.Expect,
		Reservations: v.ReservationCount(), Index: v.Index(), Version: s.cfg.Version, Addresses: []string{},
	}
	show := s.newShower(v)
	if s.cfg.Cluster.IsLeader() {
		out.Leader = s.cfg.HostName
	} else if id, _, ok := s.cfg.Cluster.Leader(); ok {
		out.Leader = show.host(id)
	}
	hosts := show.hosts(s.cfg.Cluster.Members())
	out.Warnings = append(upgradeWarnings(hosts), tokenWarnings(v, time.Now())...)
	for _, h := range hosts {
		out.Hosts++
		if h.Status == model.HostAlive {
			out.HostsAlive++
			out.Addresses = append(out.Addresses, h.APIAddress)
		}
		if votes(h.Raft) {
			out.Seats++
			if h.Status == model.HostAlive {
				out.Voters++
			}
		}
		if h.Cordon != nil {
			out.OutOfService = append(out.OutOfService, h.Name+" is "+h.Cordon.String())
		}
		for _, m := range h.Maintenance {
			if now := v.Clock(); !m.Start.After(now) && m.End.After(now) {
				out.OutOfService = append(out.OutOfService, fmt.Sprintf("%s is under maintenance until %s: %s", h.Name, m.End.Format(time.RFC3339), m.Reason))
			}
		}
		for _, text := range h.Warnings {
			out.Warnings = append(out.Warnings, h.Name+": "+text)
		}
		// The doctor warns of what is really left.
		if size, free := h.StorageBytes, max(h.StorageBytes-v.Used(h.ID)[calendar.Storage], 0); h.Status == model.HostAlive && size > 0 && scarce(size, free) {
			what := "local disks are free; give it a larger store"
			if slices.Contains(h.Classes, api.ClassStorage) {
				what = "volumes are free; give it a larger store, or add a storage host"
			}
			out.Warnings = append(out.Warnings, fmt.Sprintf("%s: %s of %s for %s", h.Name, api.Quantity(free).Short(), h.Storage.Short(), what))
		}
	}
	if lost := v.LostTogether(); len(lost) > 0 {
		out.Warnings = append(out.Warnings, fsm.ManyLost(lost))
	}
	for _, p := range v.PoolUses() {
		if scarce(int64(p.Size), int64(p.Free)) {
			out.Warnings = append(out.Warnings, fmt.Sprintf("%d of %d %s are free, and each cluster needs one until it ends; vcnctl pool add gives more", p.Free, p.Size, fsm.PoolNames[p.Kind]))
		}
	}
	return out
}
