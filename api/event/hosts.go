package event

import (
	"strings"

	"vcn/api"
)

var _ = register(HostRegistered{}, HostAddressChanged{}, HostAdopted{}, HostCopyRefused{}, HostChecked{},
	HostAlive{}, HostDown{}, HostsLostTogether{}, HostShuttingDown{}, HostOfClusterShuttingDown{},
	HostForgotten{}, HostTookFrontendDisk{}, HostOverbooked{}, HostNoLongerOverbooked{},
	HostDeviceFailed{}, HostDeviceRestored{}, HostStoreFull{}, HostStoreLow{}, HostStoreRecovered{},
	HostPeerBarred{}, HostPeerAllowed{}, HostFenced{}, HostUnfenced{})

// HostCheckOutcome is the state of a host's check, as in api.CheckState.
type HostCheckOutcome string

// The states of a check.
const (
	HostCheckRunning    HostCheckOutcome = "running"
	HostCheckPassed     HostCheckOutcome = "passed"
	HostCheckIncomplete HostCheckOutcome = "incomplete"
	HostCheckFailed     HostCheckOutcome = "failed"
)

// HostAbsence is the planned work for which a host is off.
type HostAbsence string

// The causes of an absence.
const (
	HostAbsenceUnplanned   HostAbsence = ""
	HostAbsenceReboot      HostAbsence = "reboot"
	HostAbsenceMaintenance HostAbsence = "maintenance"
	HostAbsenceShutdown    HostAbsence = "shutdown"
)

// HostBarCause says what bars a host from the Raft group.
type HostBarCause string

// The causes of a bar.
const (
	HostBarByOperator HostBarCause = "operator"
	HostBarByConfig   HostBarCause = "config"
	HostBarByPolicy   HostBarCause = "policy"
)

// HostRegistered says that a new host has joined the site.
type HostRegistered struct {
	Host            string
	Cores           int
	Memory, Storage Size
	Classes         []string
}

func (HostRegistered) Kind() string { return "host.registered" }

func (e HostRegistered) Text() api.Text {
	return sentences(api.Textf("Host %s has joined the site.", e.Host),
		api.Textf("It offers %s, %v of memory and %v of storage.", count(e.Cores, "core"), e.Memory, e.Storage),
		labelled("Classes", api.Words(strings.Join(e.Classes, ", "))))
}

// HostAddressChanged says that a host has registered from another address.
type HostAddressChanged struct{ Host, From, To string }

func (HostAddressChanged) Kind() string { return "host.address_changed" }

func (e HostAddressChanged) Text() api.Text {
	return api.Textf("Host %s has changed its address from %s to %s.", e.Host, e.From, e.To)
}

// HostAdopted says that another machine has taken over a host's data directory.
type HostAdopted struct{ Host string }

func (HostAdopted) Kind() string { return "host.adopted" }

func (e HostAdopted) Text() api.Text {
	return api.Textf("Host %s has moved to another machine.", e.Host)
}

// HostCopyRefused says that vcnd did not start on a machine with a copy of a host's data directory.
type HostCopyRefused struct{ Host, Address string }

func (HostCopyRefused) Kind() string { return "host.copy_refused" }

func (e HostCopyRefused) Text() api.Text {
	return api.Textf("The machine at %s was refused, because it has a copy of the data directory of host %s. "+
		"Empty the directory on that machine, and let it join as a new host.", e.Address, e.Host)
}

// HostChecked is the result of a host's check.
type HostChecked struct {
	Host    string
	Outcome HostCheckOutcome
	Problem api.Stored // the first one
}

func (e HostChecked) Kind() string { return "host.check." + string(e.Outcome) }

func (e HostChecked) Text() api.Text {
	result := api.Textf("Host %s has failed its check.", e.Host)
	switch e.Outcome {
	case HostCheckRunning:
		result = api.Textf("Host %s is being checked.", e.Host)
	case HostCheckPassed:
		result = api.Textf("Host %s has passed its check.", e.Host)
	case HostCheckIncomplete:
		result = api.Textf("The check of host %s is incomplete, because a part was skipped.", e.Host)
	}
	return sentences(result, labelled("First problem", e.Problem.Text()))
}

// HostAlive says that a host is back.
type HostAlive struct{ Host string }

func (HostAlive) Kind() string { return "host.alive" }

func (e HostAlive) Text() api.Text {
	return api.Textf("Host %s is alive again.", e.Host)
}

// HostDown says that a host no longer answers, or has left. A planned absence has its own kind, which is no failure.
type HostDown struct {
	Host string
	Left bool // it has announced that it stops
	For  HostAbsence
}

func (e HostDown) Kind() string {
	switch {
	case e.For != HostAbsenceUnplanned:
		return "host.off"
	case e.Left:
		return "host.left"
	}
	return "host.dead"
}

func (e HostDown) Text() api.Text {
	switch {
	case e.For == HostAbsenceReboot:
		return api.Textf("Host %s is off for its reboot.", e.Host)
	case e.For == HostAbsenceMaintenance:
		return api.Textf("Host %s is off for maintenance.", e.Host)
	case e.For == HostAbsenceShutdown:
		return api.Textf("Host %s is off for the shutdown of the site.", e.Host)
	case e.Left:
		return api.Textf("Host %s has left: it has told the other hosts that it stops.", e.Host)
	}
	return api.Textf("Host %s is dead: it does not answer, or cannot see its nodes.", e.Host)
}

// HostsLostTogether says that so many hosts are lost at once that their nodes do not fail over.
type HostsLostTogether struct{ Hosts Names }

func (HostsLostTogether) Kind() string { return "host.many_lost" }

func (e HostsLostTogether) Text() api.Text {
	return api.Textf("More than a third of all hosts vanished together: %v. vcn therefore does not start their nodes on other hosts. "+
		"The nodes continue when their hosts are back. Check what these hosts share, such as power or a switch. "+
		"If a host stays away, cordon it to let its nodes start elsewhere%s.", e.Hosts, api.Hint("vcnctl host cordon HOST"))
}

// HostShuttingDown says that a host has begun to reboot or to power off.
type HostShuttingDown struct{ Host string }

func (HostShuttingDown) Kind() string { return "host.shutting_down" }

func (e HostShuttingDown) Text() api.Text {
	return api.Textf("Host %s shuts down.", e.Host)
}

// HostOfClusterShuttingDown tells a cluster's owner that one of its hosts has begun to reboot or to power off.
type HostOfClusterShuttingDown struct{ Cluster, Host string }

func (HostOfClusterShuttingDown) Kind() string { return "reservation.host_shutting_down" }

func (e HostOfClusterShuttingDown) Text() api.Text {
	return api.Textf("Cluster %s has nodes or disks on host %s, which shuts down. Nodes on that host are powered off, "+
		"and start on other hosts if they can. Nodes with a disk there wait until the host is back.", e.Cluster, e.Host)
}

// HostForgotten says that an operator has removed a host permanently.
type HostForgotten struct {
	Host   string
	By     Actor
	Reason string
}

func (HostForgotten) Kind() string { return "host.forgotten" }

func (e HostForgotten) Text() api.Text {
	return sentences(api.Textf("Host %s was forgotten%s, which removes it from the site permanently.", e.Host, e.By),
		labelled("Reason", api.Words(e.Reason)))
}

// HostTookFrontendDisk says that a frontend's system disk is lost with a forgotten host.
type HostTookFrontendDisk struct {
	Cluster, Host   string
	Homes           bool // the homes were on that disk
	Running, Booked bool // the cluster is parked if neither is set
}

func (HostTookFrontendDisk) Kind() string { return "node.disk_lost" }

func (e HostTookFrontendDisk) Text() api.Text {
	next := api.Textf("Cluster %s stays parked.", e.Cluster)
	if e.Running {
		next = api.Textf("All nodes restart, and cluster %s keeps its slot and its address.", e.Cluster)
	} else if e.Booked {
		next = api.Textf("Cluster %s keeps its slot.", e.Cluster)
	}
	return api.Textf("The system disk of the frontend of cluster %s is lost, with %sthe job queue and all that was installed there by hand. "+
		"It was on host %s, which is gone for good. The frontend gets a new disk. %s",
		e.Cluster, when(e.Homes, api.Words("the homes, ")), e.Host, next)
}

// HostOverbooked says that a host offers less than is booked on it.
type HostOverbooked struct {
	Host     string
	Shortage api.Stored // such as "offers 4 cores, and 6 are booked"
}

func (HostOverbooked) Kind() string { return "host.short" }

func (e HostOverbooked) Text() api.Text {
	return api.Textf("Host %s is overbooked. It %s.", e.Host, e.Shortage)
}

// HostNoLongerOverbooked says that a host offers all that is booked on it again.
type HostNoLongerOverbooked struct{ Host string }

func (HostNoLongerOverbooked) Kind() string { return "host.short.cleared" }

func (e HostNoLongerOverbooked) Text() api.Text {
	return api.Textf("Host %s has enough capacity for its bookings again.", e.Host)
}

// HostDeviceFailed says that a host has reported a fault of a device.
type HostDeviceFailed struct {
	Host, Pool, Address string
	Fault               api.Stored
}

func (HostDeviceFailed) Kind() string { return "host.device.failed" }

func (e HostDeviceFailed) Text() api.Text {
	return sentences(api.Textf("Device %s (%s) of host %s is out of service.", e.Address, e.Pool, e.Host), labelled("Cause", e.Fault.Text()))
}

// HostDeviceRestored says that the fault of a device is over.
type HostDeviceRestored struct{ Host, Pool, Address string }

func (HostDeviceRestored) Kind() string { return "host.device.restored" }

func (e HostDeviceRestored) Text() api.Text {
	return api.Textf("Device %s (%s) of host %s is in service again.", e.Address, e.Pool, e.Host)
}

// HostStoreFull says that a store has too little free space for new disks.
type HostStoreFull struct {
	Store string
	Free  Size
}

func (HostStoreFull) Kind() string { return "host.store_full" }

func (e HostStoreFull) Text() api.Text {
	return api.Textf("Store %s is nearly full, and takes no new disks. It has %v left. Free some space, or move disks to other stores.", e.Store, e.Free)
}

// HostStoreLow warns that a store fills up.
type HostStoreLow struct {
	Store string
	Free  Size
}

func (HostStoreLow) Kind() string { return "host.store_low" }

func (e HostStoreLow) Text() api.Text {
	return api.Textf("Store %s has only %v left. Free some space, or move disks to other stores.", e.Store, e.Free)
}

// HostStoreRecovered says that a store has enough free space again.
type HostStoreRecovered struct {
	Store string
	Free  Size
}

func (HostStoreRecovered) Kind() string { return "host.store_low.cleared" }

func (e HostStoreRecovered) Text() api.Text {
	return api.Textf("Store %s has enough free space again: %v.", e.Store, e.Free)
}

// HostPeerBarred says that a host may not be a Raft peer.
type HostPeerBarred struct {
	Host   string
	Cause  HostBarCause
	By     Actor
	Reason string
}

func (HostPeerBarred) Kind() string { return "host.barred" }

func (e HostPeerBarred) Text() api.Text {
	switch e.Cause {
	case HostBarByConfig:
		return api.Textf("Host %s is barred from the Raft group by its own configuration%s.", e.Host, api.Hint("raft.neverPeer"))
	case HostBarByPolicy:
		return api.Textf("Host %s is barred from the Raft group by the policy for new hosts. An operator can allow it%s.",
			e.Host, api.Hint("vcnctl host peer allow %s", e.Host))
	}
	return sentences(api.Textf("Host %s was barred from the Raft group%s.", e.Host, e.By), labelled("Reason", api.Words(e.Reason)))
}

// HostPeerAllowed says that a host's bar from the Raft group was lifted.
type HostPeerAllowed struct {
	Host   string
	By     Actor
	Reason string
}

func (HostPeerAllowed) Kind() string { return "host.allowed" }

func (e HostPeerAllowed) Text() api.Text {
	return sentences(api.Textf("Host %s was allowed%s to be a Raft peer.", e.Host, e.By), labelled("Reason", api.Words(e.Reason)))
}

// HostFenced says that a lost host may not use a shared store.
type HostFenced struct{ Host, Store string }

func (HostFenced) Kind() string { return "host.barred" }

func (e HostFenced) Text() api.Text {
	return api.Textf("Host %s is fenced off from the shared store %s until it is back and has removed its old nodes.", e.Host, e.Store)
}

// HostUnfenced says that a host is no longer fenced off from the shared store.
type HostUnfenced struct{ Host string }

func (HostUnfenced) Kind() string { return "host.unbarred" }

func (e HostUnfenced) Text() api.Text {
	return api.Textf("Host %s may use the shared store again.", e.Host)
}
