package present

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/vitals"
)

// Member is a host as gossip sees it.
type Member struct {
	HostID string
	Status string // alive, suspect, dead, left
	Raft   string // leader, voter, spare, follower
	// ClockAhead is how far its wall clock is before that of this host; 0 if unknown.
	ClockAhead time.Duration
	// Warnings are the host's own sentences. Each says what is wrong and what to do.
	Warnings []string
	Program  Program
	Reads    byte // the newest log format that its program reads; 0 if unknown
	Blind    bool // it does not see yet, or any more, which nodes and disks it runs
	Installs bool // it has a card in an installation network, and installs machines there
	Vitals   vitals.Vitals
}

// Program is what a host says of the programs that it runs. It is empty while the host is away.
type Program struct {
	Version string
	Started time.Time
	// Newer is the version that is installed if the daemon runs another one, and NewerTarget if the
	// process that serves disks does.
	Newer, NewerTarget string
}

// Votes reports whether a host with this Member.Raft is a voter.
func Votes(raft string) bool { return raft == "leader" || raft == "voter" }

// WithoutLeader returns the members as a host may show them that reaches no leader. That host may be the one that is cut
// off, so it does not know whether the others are dead.
func WithoutLeader(members []Member) []Member {
	members = slices.Clone(members)
	for i, m := range members {
		if m.Status == model.HostDead {
			members[i].Status = "unknown"
		}
	}
	return members
}

// HostName returns the name of a host, also of a forgotten one, or else its id.
func (pr *Presenter) HostName(id string) string { return cmp.Or(pr.host(id).name, id) }

// Hosts returns the machines, ordered by name.
func (pr *Presenter) Hosts(members []Member) []api.Host {
	sight := map[string]Member{}
	for _, m := range members {
		sight[m.HostID] = m
	}
	out := []api.Host{}
	for _, h := range pr.v.Machines() {
		if h.Status == model.HostForgotten {
			continue
		}
		used := pr.v.Used(h.ID)
		free, m := h.Offered().Minus(used).Max(fsm.Amounts{}), sight[h.ID]
		freeMemory, freeStorage := free[calendar.Memory], h.Room.Bound(free[calendar.Storage])
		accel, hypervisor := h.Accel, ""
		if h.Paravirtual() { // released clients know only the accelerators of QEMU
			accel, hypervisor = "tcg", h.Accel
		}
		out = append(out, api.Host{
			ID: h.ID, Name: h.Name, Classes: OrEmpty(h.Classes), Address: h.Internal, APIAddress: h.API, UserAPIAddress: h.UserAPI, FailureDomain: h.FailureDomain,
			// Gossip knows first; the state's word is for hosts it has lost.
			Status: cmp.Or(m.Status, h.Status), Raft: cmp.Or(m.Raft, "follower"),
			CPUs: h.CPUs, Memory: api.Quantity(h.OfferedMemory()), Storage: api.Quantity(h.StorageBytes),
			FreeCPUs:    int(free[calendar.Cores]),
			FreeMemory:  api.Quantity(freeMemory),
			FreeStorage: api.Quantity(freeStorage),
			MemoryBytes: h.OfferedMemory(), StorageBytes: h.StorageBytes, FreeMemoryBytes: freeMemory, FreeStorageBytes: freeStorage,
			ReservedMemoryBytes: h.ReserveBytes, BookedStorageBytes: used[calendar.Storage],
			Accel: accel, Hypervisor: hypervisor, Network: h.Network, VolumeDriver: h.VolumeDriver, TargetEngine: h.TargetEngine, Initiator: h.Initiator, Images: pr.v.ImagesOn(h.ID), Version: h.Version,
			Cordon: Cordon(h), Cordons: cordonsOf(h), KnownOff: h.KnownOff(),
			Maintenance: maintenanceOf(h), System: h.System, Labels: h.Labels, Shares: h.Shares, Rates: h.Rates,
			Kernel: h.Boot.Kernel, PendingKernel: h.Boot.PendingKernel, PendingMicrocode: h.Boot.PendingMicrocode, PeerBar: pr.peerBar(&h),
		})
		for _, message := range m.Warnings {
			out[len(out)-1].Warn(warning.Reported(message))
		}
		pr.devices(&out[len(out)-1], &h)
		showProgram(&out[len(out)-1], m)
		if isRefused := pr.v.Excludes(m.Reads) && !pr.v.NeedsJointRestart(); isRefused && m.Status == model.HostAlive {
			out[len(out)-1].Status, out[len(out)-1].Ready = model.HostDead, false
		}
	}
	slices.SortFunc(out, func(a, b api.Host) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return out
}

// devices adds the devices of a host, and a warning for each that is out of service.
func (pr *Presenter) devices(out *api.Host, h *model.Host) {
	free := map[string]int{}
	for pool, n := range h.Pools().All() {
		free[pool] = max(n-int(pr.v.Used(calendar.Kind(pool).StockOf(h.ID))[calendar.Units]), 0)
	}
	out.FreeDevices = api.DevicesOf(free)
	for _, d := range h.Devices {
		device := api.HostDevice{Pool: d.Pool, Address: d.Address, Fault: d.Fault}
		out.Devices = append(out.Devices, device)
		if d.Fault != "" {
			out.Warn(warning.DeviceFault(device))
		}
	}
}

func (pr *Presenter) peerBar(h *model.Host) *api.PeerBar {
	b, barred := pr.v.PeerBar(h.ID)
	if !barred {
		return nil
	}
	return &api.PeerBar{Cause: string(b.Cause), Reason: b.Reason, By: b.By, Since: b.Since, NeverPeer: h.NeverPeer}
}

// showProgram adds to a host what it gossips of its programs.
func showProgram(h *api.Host, m Member) {
	h.Version = cmp.Or(m.Program.Version, h.Version)
	h.HostProgram = api.HostProgram{Ready: m.Status == model.HostAlive && !m.Blind, Started: timeOrNil(m.Program.Started), Newer: m.Program.Newer, NewerForTarget: m.Program.NewerTarget}
}

// Cordon returns the first reason why a host takes nothing new, or nil.
func Cordon(h model.Host) *api.Cordon {
	if all := cordonsOf(h); len(all) > 0 {
		return &api.Cordon{Reason: all[0].Reason, By: all[0].By, Since: all[0].Since}
	}
	return nil
}

func cordonsOf(h model.Host) (out []api.HostCordon) {
	for _, c := range h.AllCordons() {
		shown := api.HostCordon{Owner: c.Owner, Maintenance: c.ID, Reason: c.Reason, By: c.By, Since: c.Since, Drains: c.Drains}
		if i := slices.IndexFunc(h.Maintenance, func(m model.Maintenance) bool { return m.ID == c.ID }); i >= 0 {
			shown.Until = h.Maintenance[i].End
		}
		out = append(out, shown)
	}
	return out
}

func maintenanceOf(h model.Host) []api.Maintenance {
	var out []api.Maintenance
	for _, m := range h.Maintenance {
		out = append(out, api.Maintenance{ID: m.ID, Host: h.Name, Start: m.Start, End: m.End, Reason: m.Reason, By: m.By, Reboot: m.Reboot})
	}
	return out
}

// Guests returns the nodes of running clusters on a host, without counters.
func Guests(v *fsm.View, h model.Host) (out []api.Guest) {
	for _, id := range v.OwnersOn(h.ID) {
		r, ok := v.Reservation(id)
		if !ok || !r.Running() && r.State != api.StateEnding {
			continue
		}
		for _, n := range r.Nodes {
			if state, stopped := n.Shown(); n.Host == h.ID && state != model.NodeGone {
				out = append(out, api.Guest{NodeUsage: api.NodeUsage{Name: n.Name, Host: h.Name, State: state, DiskWarning: n.Full}, Stopped: stopped,
					Reservation: r.ID, Cluster: r.Name, Project: r.Project, CPUs: n.CPUs, MemoryBytes: n.MemoryBytes, DiskBytes: n.DiskBytes})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b api.Guest) int {
		return cmp.Or(cmp.Compare(a.Project, b.Project), cmp.Compare(a.Cluster, b.Cluster))
	})
	return out
}
