package event

import (
	"time"

	"vcn/api"
)

var _ = register(HostCordoned{}, HostUncordoned{}, HostCordonLifted{}, HostDrainStarted{}, HostDrainCancelled{},
	HostMaintenancePlanned{}, HostMaintenanceCancelled{}, HostMaintenanceAnnounced{}, HostMaintenanceWithdrawn{}, RebootsPlanned{},
	RebootPostponed{}, RebootOrdered{}, RebootDone{}, RebootFailed{}, RebootsCancelled{},
	RebootRestartsAnnounced{}, RebootRestartsWithdrawn{}, RebootStopsNodes{}, RebootPausesNodes{})

// RebootCancelCause says why reboots were cancelled.
type RebootCancelCause string

// The causes of a cancellation.
const (
	RebootCancelRequested    RebootCancelCause = "request"
	RebootCancelAfterFailure RebootCancelCause = "failure"
	RebootCancelAfterRestore RebootCancelCause = "restore"
	RebootCancelForShutdown  RebootCancelCause = "shutdown"
)

// MaintenanceTime is the time of the maintenance for which vcn has cordoned a host. It is zero for any other cordon.
// Start is also zero if the maintenance is no longer planned.
type MaintenanceTime struct{ Start, End time.Time }

// with returns the reason of a cordon. typed is what the operator gave as the reason of the cordon or the maintenance.
func (m MaintenanceTime) with(typed string) api.Text {
	if m.End.IsZero() {
		return api.Words(typed)
	}
	return api.Textf("maintenance%s until %s: %s", when(!m.Start.IsZero(), api.Textf(" from %s", m.Start)), m.End, typed)
}

// HostCordoned says that a host takes no new nodes or disks.
type HostCordoned struct {
	Host   string
	By     Actor
	Reason string
}

func (HostCordoned) Kind() string { return "host.cordoned" }

func (e HostCordoned) Text() api.Text {
	return sentences(api.Textf("Host %s was cordoned%s, so it gets no new nodes or disks.", e.Host, e.By), labelled("Reason", api.Words(e.Reason)))
}

// HostUncordoned says that a host's last cordon was lifted.
type HostUncordoned struct {
	Host   string
	By     Actor
	Reason string
}

func (HostUncordoned) Kind() string { return "host.uncordoned" }

func (e HostUncordoned) Text() api.Text {
	return sentences(api.Textf("Host %s was uncordoned%s, so it can get new nodes and disks again.", e.Host, e.By),
		labelled("Reason", api.Words(e.Reason)))
}

// HostCordonLifted says that one of several cordons of a host was lifted.
type HostCordonLifted struct {
	Host        string
	By          Actor
	Remaining   string // the reason of a cordon that stays
	Maintenance MaintenanceTime
}

func (HostCordonLifted) Kind() string { return "host.cordon.lifted" }

func (e HostCordonLifted) Text() api.Text {
	return sentences(api.Textf("One cordon of host %s was lifted%s, but the host stays cordoned.", e.Host, e.By),
		labelled("Reason of the remaining cordon", e.Maintenance.with(e.Remaining)))
}

// HostDrainStarted says that nodes and disks begin to leave a host.
type HostDrainStarted struct {
	Host        string
	By          Actor
	Reason      string
	Maintenance MaintenanceTime
}

func (HostDrainStarted) Kind() string { return "host.drain" }

func (e HostDrainStarted) Text() api.Text {
	return sentences(api.Textf("Host %s is being drained%s.", e.Host, e.By), labelled("Reason", e.Maintenance.with(e.Reason)))
}

// HostDrainCancelled says that one drain of a host was cancelled.
type HostDrainCancelled struct {
	Host        string
	By          Actor
	Continues   bool   // another drain has not ended
	Remaining   string // the reason of that drain
	Maintenance MaintenanceTime
}

func (HostDrainCancelled) Kind() string { return "host.drain.cancelled" }

func (e HostDrainCancelled) Text() api.Text {
	return sentences(api.Textf("The drain of host %s was cancelled%s.", e.Host, e.By),
		when(e.Continues, sentences(api.Words("Another drain of the host continues."), labelled("Its reason", e.Maintenance.with(e.Remaining)))))
}

// HostMaintenancePlanned says that an operator has planned the maintenance of a host.
type HostMaintenancePlanned struct {
	Host       string
	Start, End time.Time
	By         Actor
	Reason     string
}

func (HostMaintenancePlanned) Kind() string { return "host.maintenance" }

func (e HostMaintenancePlanned) Text() api.Text {
	return sentences(api.Textf("Maintenance of host %s from %s to %s was planned%s.", e.Host, e.Start, e.End, e.By),
		labelled("Reason", api.Words(e.Reason)))
}

// HostMaintenanceCancelled says that a maintenance was cancelled, or ended early.
type HostMaintenanceCancelled struct {
	Host       string
	Start, End time.Time
	By         Actor
}

func (HostMaintenanceCancelled) Kind() string { return "host.maintenance.cancelled" }

func (e HostMaintenanceCancelled) Text() api.Text {
	return api.Textf("Maintenance of host %s from %s to %s was cancelled%s.", e.Host, e.Start, e.End, e.By)
}

// HostMaintenanceAnnounced tells a cluster's owner about the maintenance of one of its hosts.
type HostMaintenanceAnnounced struct {
	Cluster, Host string
	Start, End    time.Time
	Reason        string
}

func (HostMaintenanceAnnounced) Kind() string { return "reservation.maintenance" }

func (e HostMaintenanceAnnounced) Text() api.Text {
	return sentences(api.Textf("Cluster %s has nodes or disks on host %s, which is under maintenance from %s to %s.", e.Cluster, e.Host, e.Start, e.End),
		labelled("Reason", api.Words(e.Reason)),
		api.Words("Before then, vcn moves them to other hosts, and tells you if a node has to restart for that."),
		api.Words("Whatever cannot move stops while the host is off, so let important jobs end before the maintenance."))
}

// HostMaintenanceWithdrawn tells a cluster's owner that the maintenance of one of its hosts is cancelled.
type HostMaintenanceWithdrawn struct {
	Cluster, Host string
	Start, End    time.Time
}

func (HostMaintenanceWithdrawn) Kind() string { return "reservation.maintenance" }

func (e HostMaintenanceWithdrawn) Text() api.Text {
	return api.Textf("The maintenance of host %s is cancelled. It was planned from %s to %s. Nothing of cluster %s stops for it any more, and you need not do anything.",
		e.Host, e.Start, e.End, e.Cluster)
}

// RebootsPlanned says that an operator has planned reboots of hosts.
type RebootsPlanned struct {
	Hosts string // a folded list, such as h[1-4]
	By    Actor
}

func (RebootsPlanned) Kind() string { return "host.reboot.planned" }

func (e RebootsPlanned) Text() api.Text {
	return api.Textf("The reboot of %s was planned%s.", e.Hosts, e.By)
}

// RebootPostponed says that a host's reboot has got a later time.
type RebootPostponed struct {
	Host  string
	Until time.Time
}

func (RebootPostponed) Kind() string { return "host.reboot.postponed" }

func (e RebootPostponed) Text() api.Text {
	return api.Textf("The reboot of host %s is postponed until %s.", e.Host, e.Until)
}

// RebootOrdered says that a drained host was told to reboot.
type RebootOrdered struct{ Host string }

func (RebootOrdered) Kind() string { return "host.reboot.ordered" }

func (e RebootOrdered) Text() api.Text {
	return api.Textf("Host %s is drained, and vcn has told it to reboot.", e.Host)
}

// RebootDone says that a host is back from its reboot, and healthy.
type RebootDone struct {
	Host   string
	Result api.Stored
}

func (RebootDone) Kind() string { return "host.reboot.done" }

func (e RebootDone) Text() api.Text {
	return sentences(api.Textf("Host %s has rebooted.", e.Host), labelled("Result", e.Result.Text()))
}

// RebootFailed says that a host's reboot has failed, which ends the plan.
type RebootFailed struct {
	Host  string
	Cause api.Stored
}

func (RebootFailed) Kind() string { return "host.reboot.failed" }

func (e RebootFailed) Text() api.Text {
	return sentences(api.Textf("The reboot of host %s has failed.", e.Host), labelled("Cause", e.Cause.Text()),
		api.Words("vcn cancels the reboots that are still waiting. Check the host before you plan them again."))
}

// RebootsCancelled says that hosts were taken out of the plan of reboots.
type RebootsCancelled struct {
	Hosts  string // a folded list
	Cause  RebootCancelCause
	By     Actor  // who requested it
	Failed string // the host whose reboot has failed
}

func (RebootsCancelled) Kind() string { return "host.reboot.cancelled" }

func (e RebootsCancelled) Text() api.Text {
	switch e.Cause {
	case RebootCancelAfterFailure:
		return api.Textf("The reboot of %s was cancelled, because the reboot of host %s has failed.", e.Hosts, e.Failed)
	case RebootCancelAfterRestore:
		return api.Textf("The reboot of %s was cancelled, because the control state was restored.", e.Hosts)
	case RebootCancelForShutdown:
		return api.Textf("The reboot of %s was cancelled, because the site is shut down.", e.Hosts)
	}
	return api.Textf("The reboot of %s was cancelled%s.", e.Hosts, e.By)
}

// RebootRestartsAnnounced tells a cluster's owner which nodes restart for the reboot of their host.
type RebootRestartsAnnounced struct {
	Cluster  string
	Nodes    string // a folded list
	Start    time.Time
	Takes    time.Duration
	JobsEnd  time.Time // zero if no worker is among the nodes
	Frontend bool      // it is among the nodes
}

func (RebootRestartsAnnounced) Kind() string { return "reservation.maintenance" }

func (e RebootRestartsAnnounced) Text() api.Text {
	return sentences(
		api.Textf("Nodes of cluster %s are powered off for the reboot of their host on %s or later, unless they can migrate then.", e.Cluster, e.Start),
		api.Textf("This affects %s. The reboot takes about %s.", e.Nodes, e.Takes),
		when(e.Frontend, api.Words("All that runs on the frontend ends, including interactive jobs. Batch jobs wait until it is back.")),
		when(!e.JobsEnd.IsZero(), api.Textf("A worker stops only when no job runs on it, so make sure that jobs there end by %s.", e.JobsEnd)))
}

// RebootRestartsWithdrawn tells a cluster's owner that announced restarts will not happen.
type RebootRestartsWithdrawn struct {
	Cluster string
	Nodes   string // a folded list
}

func (RebootRestartsWithdrawn) Kind() string { return "reservation.maintenance" }

func (e RebootRestartsWithdrawn) Text() api.Text {
	return api.Textf("In cluster %s, the restart of %s is called off. It was announced for the reboot of a host.", e.Cluster, e.Nodes)
}

// RebootStopsNodes tells a cluster's owner that nodes begin to shut down for the reboot of their host.
type RebootStopsNodes struct {
	Cluster string
	Nodes   string // a folded list
}

func (RebootStopsNodes) Kind() string { return "reservation.maintenance" }

func (e RebootStopsNodes) Text() api.Text {
	return api.Textf("Nodes of cluster %s are off while their host reboots. This affects %s. A worker stops only when no job runs on it.",
		e.Cluster, e.Nodes)
}

// RebootPausesNodes tells a cluster's owner that the host of its disks reboots.
type RebootPausesNodes struct{ Cluster string }

func (RebootPausesNodes) Kind() string { return "reservation.maintenance" }

func (e RebootPausesNodes) Text() api.Text {
	return api.Textf("Nodes of cluster %s will pause for some minutes, because the host of their disks reboots. They then continue by themselves.", e.Cluster)
}
