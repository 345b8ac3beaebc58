package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/version"
	"vcn/internal/vitals"
)

const (
	// clockApartMax is how far a host's clock may be from this one's. Gossip may have been slow
	// to carry its reading.
	clockApartMax = time.Minute
	// silentMax is how long a living host may send no report. Hosts report every minute.
	silentMax = 150 * time.Second
)

var (
	journal       = api.Verbatim("journalctl -u vcnd")
	remedyNetwork = api.Textf("look at the firewall and the network between the hosts, and at %s there", journal)
)

// host finds what is wrong with one host.
//
// Findings of the kind host:
//   - "which is too old for this site": The vcnd on this host cannot read the format of the site's Raft log.
//   - "it reboots since": The host is down for a reboot that `vcnctl host reboot` has planned.
//   - "this host cannot reach it": The host that you asked reaches neither a leader nor the named host. The host that
//     you asked may be the one that is cut off.
//   - "it is … since", "it does not answer": The host is dead, has left, or does not answer gossip. The finding begins
//     as soon as gossip misses the host, so it also appears while vcnd restarts.
//   - "it answers gossip, and has not reported on its assignment": The host is up, but the leader has had no current
//     report from it for 150 seconds. Check TCP port 7444 in the firewall first.
//   - "and the host that leads runs": The host runs another version of vcnd than the leader.
//   - "vcn is not tested with that system": The host runs an operating system other than Debian 12 or 13.
//   - "it takes no new nodes or disks, because it has no KVM": Other hosts have KVM, and this host could only emulate
//     nodes, which is slow.
//   - "it takes no frontends, because the site has public addresses": The host has the class `gateway`, but no
//     `network.publicBridge`.
//   - "it builds no images": The host lacks something that image builds need, such as a working bubblewrap. Other hosts
//     build the images if they can.
//   - "it does not offer the share": The host cannot use the directory of a share.
//   - "has lost the share": The `virtiofsd` process that served a share to a node has ended. The node gets the share
//     back when it restarts.
//   - "its clock is": The clock of the host differs from the clock of the leader by more than a minute.
func (e *exam) host(h *model.Host) {
	m := e.Members[h.ID]
	about := func(problem, remedy string, args ...any) api.Finding {
		return api.Finding{Kind: api.FindingHost, Host: h.Name, Problem: problem}.WithRemedy(remedy, args...)
	}
	runs := cmp.Or(m.Version, h.Version)
	start := api.Textf("start it; %s there says why it stopped. If it runs, check the network between the hosts. If it is lost for good: %s",
		journal, api.Verbatim("vcnctl host forget %s", h.Name))
	switch {
	case e.View.Excludes(m.Reads):
		e.alarm(about(fmt.Sprintf("it runs vcnd %s, which is too old for this site", version.Display(runs)),
			"install release %s of vcn there, and run: %s", version.Number, api.Verbatim("systemctl restart vcnd")))
		return
	case m.Blind && !m.Away:
		e.alarm(about(unobserved(m.Vitals), "look at libvirtd and at the volume store there; %s says what fails", journal))
		return
	case (m.Away || h.Status != model.HostAlive) && h.RebootState() == api.RebootRebooting:
		e.find(about("it reboots since "+utc(h.Reboot.Since), "wait for it: %s", api.Verbatim("vcnctl host reboot --wait")))
		return
	case m.Away && e.Leader == "":
		e.find(about("this host cannot reach it", "check this host's network, and ask another host first. If no host reaches it, start it; %s there says why it stopped", journal))
		return
	case h.Status != model.HostAlive:
		e.find(about("it is "+h.Status+" since "+utc(h.StatusSince), "%s", start))
		return
	case m.Away:
		e.find(about("it does not answer", "%s", start))
		return
	}
	faults, warnings := own(m.Vitals, slices.Contains(e.vitals(e.Leader).Lagging, h.ID))
	if len(faults) == 0 && m.Silent > silentMax {
		faults = append(faults, about(fmt.Sprintf("it answers gossip, and has not reported on its assignment for %s", m.Silent.Round(time.Second)), "%s", remedyNetwork))
	}
	for _, f := range faults {
		f.Kind, f.Host = api.FindingHost, h.Name
		e.alarm(f)
	}
	for _, f := range warnings {
		f.Kind, f.Host = api.FindingHost, h.Name
		e.warn(f)
	}
	if runs != e.Version {
		e.find(about(fmt.Sprintf("it runs vcnd %s, and the host that leads runs %s", version.Display(runs), e.Version), "upgrade the older one"))
	}
	if h.System != "" && !slices.Contains(api.Systems(), h.System) {
		e.find(about("its system is "+h.System+": vcn is not tested with that system's kernel, QEMU, libvirt and LVM", "install Debian 13 or 12 there"))
	}
	if e.View.LacksKVM(h) {
		e.find(about("it takes no new nodes or disks, because it has no KVM: "+h.NoKVM,
			"turn virtualisation on in its firmware, or set %s to tcg there to accept slow nodes", api.Verbatim("libvirt.accel")))
	}
	if meta, _ := e.View.Meta(); h.NoPublicBridge && meta.Pools.NeedPublicBridge() {
		e.find(about("it takes no frontends, because the site has public addresses and this host has no public bridge",
			"set %s there, or remove gateway from its classes, and restart vcnd", api.Verbatim("network.publicBridge")))
	}
	if h.NoBuilds != "" {
		remedy := api.Words("mend that and restart vcnd there")
		if why := m.Vitals.Sandbox.NoBubblewrap; why != "" && strings.HasSuffix(h.NoBuilds, why) {
			remedy = remedyBubblewrap
		}
		e.find(about("it builds no images: "+h.NoBuilds, "%s. Until then other hosts build them, if one can", remedy))
	}
	for _, s := range m.Vitals.Shares {
		if s.Fault != "" {
			e.find(about("it does not offer the share "+s.Name+": "+s.Fault, "mend that; the host offers the share again by itself"))
		} else if r, ok := e.View.Reservation(s.Reservation); ok {
			e.find(about(s.Node+" of "+r.Project+"/"+r.Name+" has lost the share "+s.Name+", because its virtiofsd has ended",
				"%s", api.Verbatim("vcnctl node restart %s %s", r.ID, s.Node)))
		}
	}
	if apart := m.ClockAhead.Abs(); apart > clockApartMax {
		e.find(about(fmt.Sprintf("its clock is %s from that of the host that leads", apart.Round(time.Second)), "let both use the same time servers"))
	}
}

// unobserved says that a host cannot read its nodes and disks, and why if it has said so.
//
// Findings of the kind host:
//   - "it cannot see its nodes and disks": The host gets no answer from libvirtd or from its volume store. The finding
//     quotes the last error.
func unobserved(v vitals.Vitals) string {
	if v.Unobserved == "" {
		return "it cannot see its nodes and disks"
	}
	return "it cannot see its nodes and disks: " + v.Unobserved
}

// own returns what keeps a host from its work, and what soon will. lags says that the leader misses it
// in the log.
//
// Findings of the kind host:
//   - "it cannot write to its data directory": The disk of the data directory is full or broken. `vcnctl volume move`
//     and `vcnctl volume delete --purge` still work on a full disk, because 32 MiB are set aside for the Raft log.
//     Btrfs and ZFS do not keep that reserve.
//   - "it answers gossip, and does not follow the log", "its reports do not reach the state": The host is up, but its
//     connection to the leader does not work. Check TCP port 7444 in the firewall first.
//   - "its iSCSI target does not answer": Nodes with disks on this host may hang until vcnd has replaced the target
//     process. If the finding lasts longer than a minute, the process is blocked in the kernel, which points to the
//     disks of the store or of the data directory.
//   - "the file system of its data directory has": Less than a tenth of that file system is free, and less than 1 GiB.
func own(v vitals.Vitals, lags bool) (faults, warnings []api.Finding) {
	switch {
	case v.Unwritable != "":
		faults = append(faults, api.Finding{Problem: "it cannot write to its data directory: " + v.Unwritable,
			Remedy: "make room there, or mend the disk. Until then it can do little but give up volumes, and a spare votes in its place if there is one"})
	case lags:
		faults = append(faults, api.Finding{Problem: "it answers gossip, and does not follow the log"}.WithRemedy("%s", remedyNetwork))
	}
	if v.SilentTarget {
		faults = append(faults, api.Finding{Problem: "its iSCSI target does not answer, so nodes with disks there may stand still"}.
			WithRemedy("vcnd replaces the target within a minute. If this lasts, look at the disks of the store, and at %s there", api.Verbatim("journalctl -u vcnd -u vcnd-target")))
	}
	if v.Unreported != "" {
		faults = append(faults, api.Finding{Problem: "its reports do not reach the state: " + v.Unreported}.WithRemedy("%s", remedyNetwork))
	}
	if r := v.Room; r != nil && v.Unwritable == "" {
		warnings = append(warnings, api.Finding{Remedy: "make room there: a host that cannot write stands still"}.
			WithProblem("the file system of its data directory has %s of %s free", api.Quantity(r.FreeBytes), api.Quantity(r.SizeBytes)))
	}
	return faults, warnings
}

// Health returns why the host with this id cannot serve, and warnings of what does not keep it from serving.
// It needs no replicated state, so every host can call it about itself.
//
// Findings of the kind mtu:
//   - "packets from this host to": `/healthz` says this when packets of full size from its host are lost.
//
// Findings of the kind leader:
//   - "changes do not commit": `/healthz` says this when too few voters can write the Raft log.
func Health(id, leader string, members map[string]Member) (faults, warnings []string) {
	v, lead := members[id].Vitals, members[leader].Vitals
	bad, soon := own(v, slices.Contains(lead.Lagging, id))
	if len(v.Narrow) > 0 {
		p := v.Narrow[0]
		f := api.Finding{Problem: fmt.Sprintf("packets from this host to %s are lost: %s", wording.Count(len(v.Narrow), "other host"), sizes(p)), Remedy: remedyMTU(p)}
		if len(v.Narrow) > 1 || p.To == leader { // else the fault may well be that of the other host
			bad = slices.Insert(bad, 0, f)
		} else {
			soon = append(soon, f)
		}
	}
	if lead.Stalled {
		bad = append(bad, api.Finding{Problem: "changes do not commit", Remedy: "vcnctl doctor names the voters that fail"})
	}
	for _, f := range bad {
		faults = append(faults, f.Problem+"; "+f.Remedy)
	}
	for _, f := range soon {
		warnings = append(warnings, f.Problem+"; "+f.Remedy)
	}
	return faults, warnings
}

// copies finds machines that were refused because they have the data directory of a host.
//
// Findings of the kind copy:
//   - "has a copy of its data directory, and was refused": In the last 15 minutes, a second machine has tried to
//     connect with the identity of this host. That happens after a disk or a virtual machine was cloned.
func (e *exam) copies() {
	var told []vitals.Copy
	for _, h := range e.hosts {
		for _, c := range e.vitals(h.ID).Copies {
			if slices.Contains(told, c) {
				continue
			}
			told = append(told, c)
			at := c.Address
			if a, err := netip.ParseAddrPort(at); err == nil {
				at = a.Addr().String()
			}
			e.warn(api.Finding{Kind: api.FindingCopy, Host: e.name(c.Host), Problem: "a machine at " + at + " has a copy of its data directory, and was refused",
				Remedy: "on that machine stop vcnd, empty the data directory, and join as a new host"})
		}
	}
}
