package warning

import (
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// newf returns a warning whose message is formatted by api.Textf.
func newf(kind, format string, args ...any) api.Warning {
	w := api.Warning{Kind: kind}
	w.Message, w.Parts = api.Textf(format, args...).Fields()
	return w
}

// OfHost returns a host's warning with the name of that host in front.
func OfHost(host string, w api.Warning) api.Warning { return newf(w.Kind, "%s: %s", host, w) }

// Finding repeats a finding of the doctor.
func Finding(f api.Finding) api.Warning {
	w := newf("finding", "%s", api.JoinTexts("; ", f.ProblemText(), f.RemedyText()))
	if f.Host != "" {
		return OfHost(f.Host, w)
	}
	return w
}

// Summary stands for findings whose details only operators may read.
func Summary(text string) api.Warning {
	return newf("summary", "%s; %s tells an operator more", api.Stored(text), api.Verbatim("vcnctl doctor"))
}

// Reported is a warning in a host's own words.
func Reported(message string) api.Warning { return newf("reported", "%s", api.Stored(message)) }

// DeviceFault says that a device of a host cannot be used.
func DeviceFault(d api.HostDevice) api.Warning {
	return newf("device_fault", "%s %s is out of service: %s; see %s on the host", d.Pool, d.Address, d.Fault, api.Verbatim("vcnd devices"))
}

// DisksLow says that little of a host's store for local disks is unbooked.
func DisksLow(free, size api.Quantity) api.Warning {
	return newf("disks_low", "%s of %s for local disks are free; give it a larger store", free, size)
}

// VolumesLow says that little of a storage host's store is unbooked.
func VolumesLow(free, size api.Quantity) api.Warning {
	return newf("volumes_low", "%s of %s for volumes are free; give it a larger store, or add a storage host", free, size)
}

// HostsLost says that too many hosts were lost together for a failover. message is the state machine's.
func HostsLost(message string) api.Warning {
	return newf("hosts_lost", "%s", api.Stored(message).With(api.Verbatim("vcnctl host cordon HOST")))
}

// PoolOverbooked says that more clusters are booked than a pool has identifiers. message is the stored one.
func PoolOverbooked(message string) api.Warning {
	return newf("pool_overbooked", "%s", api.Stored(message).With(api.Verbatim("vcnctl pool add")))
}

// PoolLow says that few identifiers of a pool are free.
func PoolLow(free, size int, identifiers string) api.Warning {
	return newf("pool_low", "%s of %s %s are free, and each cluster needs one until it ends; %s gives more",
		api.Number(free), api.Number(size), identifiers, api.Verbatim("vcnctl pool add"))
}

// UpgradeUnfinished names the hosts that run an older program than is installed.
func UpgradeUnfinished(hosts []string) api.Warning {
	return newf("upgrade_unfinished", "an older program than is installed runs on %s; to finish the upgrade, run: %s", strings.Join(hosts, ", "), api.Verbatim("vcnctl upgrade"))
}

// MixedVersions lists the versions that hosts run, each with its hosts.
func MixedVersions(versions []string) api.Warning {
	return newf("mixed_versions", "hosts run several versions: %s. What is new waits until all run the newest one; install it everywhere, and then: %s",
		strings.Join(versions, "; "), api.Verbatim("vcnctl upgrade"))
}

// RebootSkips says that a plan leaves out a host that is not alive.
func RebootSkips(host, status string) api.Warning {
	return newf("reboot_skips", "%s is %s, and is left out", host, status)
}

// RebootOfVoter says that a small site has no leader while a host reboots.
func RebootOfVoter(host string, voters int) api.Warning {
	return newf("reboot_of_voter", "the site has only %s: nothing can be booked or changed while %s reboots", wording.Count(voters, "voter"), host)
}

// RebootBehindJobs says that jobs may outlast the deadline of a reboot.
func RebootBehindJobs(host string, until time.Time) api.Warning {
	return newf("reboot_behind_jobs", "jobs on %s may run until %s; the plan fails unless they end, or their owners cancel them, before the deadline", host, until.UTC())
}

// RebootShortNotice says that owners learn late of the restart of their nodes.
func RebootShortNotice(notice time.Duration) api.Warning {
	if notice == 0 {
		return newf("reboot_short_notice", "nodes restart at once, so their owners get no notice")
	}
	return newf("reboot_short_notice", "owners are told only %s before their nodes restart", notice)
}

// RebootBehindCeph says that Ceph cannot spare a host yet.
func RebootBehindCeph(host, refusal string) api.Warning {
	return newf("reboot_behind_ceph", "%s waits for Ceph, which the times do not count: %s", host, refusal)
}

// CephNotAsked says why hosts reboot without Ceph's consent.
func CephNotAsked(message string) api.Warning { return newf("ceph_not_asked", "%s", message) }
