package present

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/version"
)

// Status returns what the state and gossip say of the cluster of hosts.
func (pr *Presenter) Status(members []Member) api.Status {
	meta, _ := pr.v.Meta()
	out := api.Status{
		ClusterID: meta.ClusterID, Name: meta.Name, Forming: !meta.Formed, Expect: meta.Expect,
		Reservations: pr.v.ReservationCount(), Index: pr.v.Index(), Addresses: []string{},
		Upgrading: meta.ClusterID != "" && pr.v.Format() < fsm.FormatReads,
	}
	hosts := pr.Hosts(members)
	out.Warn(upgradeWarnings(hosts)...)
	for _, h := range hosts {
		out.Hosts++
		if h.Status == model.HostAlive {
			out.HostsAlive++
			out.Addresses = append(out.Addresses, cmp.Or(h.UserAPIAddress, h.APIAddress))
		}
		if Votes(h.Raft) {
			out.Seats++
			if h.Status == model.HostAlive {
				out.Voters++
			}
		}
		if h.Cordon != nil {
			out.OutOfService = append(out.OutOfService, h.Name+" is "+h.Cordon.String())
		}
		for _, m := range h.Maintenance {
			if now := pr.v.Clock(); !m.Start.After(now) && m.End.After(now) && !m.Reboot {
				out.OutOfService = append(out.OutOfService, fmt.Sprintf("%s is under maintenance until %s: %s", h.Name, m.End.Format(time.RFC3339), m.Reason))
			}
		}
		for _, w := range h.AllWarnings() {
			out.Warn(warning.OfHost(h.Name, w))
		}
		// The doctor warns of what is really left.
		if size, free := h.StorageBytes, max(h.StorageBytes-h.BookedStorageBytes, 0); h.Status == model.HostAlive && size > 0 && scarce(size, free) {
			low := warning.DisksLow
			if slices.Contains(h.Classes, api.ClassStorage) {
				low = warning.VolumesLow
			}
			out.Warn(warning.OfHost(h.Name, low(api.Quantity(free), h.Storage)))
		}
	}
	for _, s := range pr.v.Shutdowns() {
		text := s.Text()
		if s.Stage == api.ShutdownPlanned {
			text = "not yet; " + text
		}
		out.OutOfService = append(out.OutOfService, text)
	}
	if lost := pr.v.LostTogether(); len(lost) > 0 && pr.v.Shutdown() == nil {
		out.Warn(warning.HostsLost(fsm.ManyLost(lost)))
	}
	if shortage := pr.v.PoolShortage(); shortage != "" {
		out.Warn(warning.PoolOverbooked(shortage))
	}
	for _, p := range pr.v.PoolUses() {
		if scarce(int64(p.Size), int64(p.Free)) {
			out.Warn(warning.PoolLow(p.Free, p.Size, fsm.PoolNames[p.Kind]))
		}
	}
	return out
}

// scarce reports whether less than a tenth is free.
func scarce(size, free int64) bool { return free < (size+9)/10 }

// upgradeWarnings tells of hosts that run another program than is installed on them, or than others
// run.
func upgradeWarnings(hosts []api.Host) []api.Warning {
	var old []string
	versions := map[string][]string{}
	for _, h := range hosts {
		if h.Status != model.HostAlive {
			continue
		}
		versions[h.Version] = append(versions[h.Version], h.Name)
		if h.Newer != "" {
			old = append(old, h.Name)
		}
	}
	switch {
	case len(old) > 0:
		return []api.Warning{warning.UpgradeUnfinished(old)}
	case len(versions) > 1:
		var all []string
		for _, v := range slices.Sorted(maps.Keys(versions)) {
			all = append(all, version.Display(v)+" on "+strings.Join(versions[v], ", "))
		}
		return []api.Warning{warning.MixedVersions(all)}
	}
	return nil
}

// Events returns events with the names of their hosts and clusters.
func (pr *Presenter) Events(rows []model.Event) []api.Event {
	out := []api.Event{}
	for _, e := range rows {
		out = append(out, pr.Event(e, e.Text()))
	}
	return out
}

// Event returns an event with a text, and with the names of its host and its cluster.
func (pr *Presenter) Event(e model.Event, text api.Text) api.Event {
	r, _ := pr.v.Reservation(e.Reservation)
	return api.Event{Index: e.Index, Time: e.Time, Reservation: e.Reservation, Cluster: r.Name, Host: pr.HostName(e.Host), Kind: e.Kind,
		Message: text.String(), Parts: text}
}

// Pools returns the pools of identifiers.
func Pools(v *fsm.View) []api.Pool {
	var out []api.Pool
	for _, use := range v.PoolUses() {
		p := api.Pool{Kind: use.Kind, Name: fsm.PoolNames[use.Kind], Size: use.Size, Free: use.Free, Booked: v.ClustersBooked()}
		for _, r := range use.Ranges {
			p.Ranges = append(p.Ranges, poolRange(v, r))
		}
		for _, r := range use.Retiring {
			p.Retiring = append(p.Retiring, api.RetiringRange{PoolRange: poolRange(v, r.PoolRange), Holders: r.Holders})
		}
		out = append(out, p)
	}
	return out
}

func poolRange(v *fsm.View, r fsm.PoolRange) api.PoolRange {
	return api.PoolRange{Range: r.Text, Gateway: r.Gateway, BehindNAT: v.BehindNAT(r.Gateway)}
}

// Leases returns the identifiers of the reservations that a caller reaches.
func Leases(v *fsm.View, reaches func(reservation string) bool) []api.Lease {
	var out []api.Lease
	kept := map[string]time.Time{}
	for _, a := range v.PromisedAddresses() {
		kept[a.Value] = a.Until
	}
	for _, l := range append(v.Leases(), v.RestingAddresses()...) {
		if reaches(l.Reservation) {
			out = append(out, api.Lease{Kind: l.Kind, Value: l.Value, Reservation: l.Reservation, Node: l.Node, KeptUntil: kept[l.Value]})
		}
	}
	return out
}
