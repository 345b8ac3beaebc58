package reference

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/api"
)

const doctorIntro = `# Findings of the doctor

Written by ` + "`make update`" + `; do not edit.

` + "`vcnctl doctor`" + ` prints each problem of the site as a *finding*, together with its remedy. This page explains what each
finding means. [Monitoring](../howto/monitor.md) shows how to run the doctor, and how to report a bug.

To look up a finding, search this page for a few of its words. They are printed in bold, and "…" stands for a name or a
value. If a finding begins with the name of a host, "it" means that host. Each heading is a value of the field ` + "`kind`" + ` in
the output of ` + "`vcnctl doctor -o json`" + `.
`

// doctorSection introduces the findings of one kind. The findings themselves are described in the comments of the
// functions that make them.
type doctorSection struct{ kind, intro string }

var doctorSections = []doctorSection{
	{api.FindingLeader, "The site has no leader that works correctly. If most voters are lost for good, see [recovery](../howto/recover.md)."},
	{api.FindingDiverged, "The Raft peers have different copies of the control state. See [recovery](../howto/recover.md)."},
	{api.FindingPeer, "The Raft group does not have the members that it should have. See [planning a site](../howto/plan-site.md)."},
	{api.FindingHost, "A host is down, or cannot do all of its work. See [the loss of a host](../howto/lost-host.md) and " +
		"[installation](../howto/install.md)."},
	{api.FindingMTU, "The network between hosts drops large packets. See [networks](../howto/networks.md)."},
	{api.FindingNetwork, "The private network of a cluster does not work between its hosts. See [networks](../howto/networks.md)."},
	{api.FindingCheck, "A host has failed its check. See [installation](../howto/install.md)."},
	{api.FindingMaintenance, "A host is still in use during its maintenance. See [maintenance](../howto/maintenance.md)."},
	{api.FindingReboot, "A host needs a reboot, or its reboot does not go as planned. See [maintenance](../howto/maintenance.md)."},
	{api.FindingCopy, "Two machines claim to be the same host. See [the loss of a host](../howto/lost-host.md)."},
	{api.FindingImage, "An image cannot be built safely, is damaged, or lacks updates. See [updating images](../howto/update-images.md)."},
	{api.FindingRoll, "Clusters have a roll with a known security problem. The finding lists the commands for each cluster.\n\n" +
		"For a running cluster, `vcnctl change --rolls` selects the latest versions of its rolls, and `vcnctl node reinstall` renews " +
		"the frontend. That ends logins and notebooks, but keeps homes and jobs. See [software](../howto/software.md).\n\n" +
		"A booking that has not begun gets the latest versions automatically within a minute. If it stays in the list, it will fail at" +
		" its start. A parked cluster keeps the problem on its disks, so reinstall its frontend right after `vcnctl resume`. An " +
		"on-demand cluster only needs to be released, because the next one gets the latest versions.\n\n" +
		"A cluster may keep `jupyter@1.3`, because `users` 1.5 alone solves the problem. If a cluster stays in the list, one of the " +
		"site's own rolls requires an old version of `users`. Add a version of that roll without this requirement."},
	{api.FindingStill, "A reservation makes no progress. See [troubleshooting](../howto/troubleshooting.md)."},
	{api.FindingStranded, "A cluster has not fully recovered from [the loss of a host](../howto/lost-host.md)."},
	{api.FindingLate, "A cluster is not ready on time. See [troubleshooting](../howto/troubleshooting.md)."},
	{api.FindingBehind, "Nodes lack a change of their cluster. See [troubleshooting](../howto/troubleshooting.md)."},
	{api.FindingJobs, "A cluster runs, but its scheduler does not use all workers. vcn detects this only for [Slurm](schedulers.md). A finding ends " +
		"a minute or two after its cause."},
	{api.FindingKept, "Hosts delete nothing that a restored control state may not know about. See [recovery](../howto/recover.md)."},
	{api.FindingRecovery, "A restored control state has not yet been merged with what the hosts know. See [recovery](../howto/recover.md)."},
	{api.FindingUnknown, "Stores have data that a restored control state does not know about. See [recovery](../howto/recover.md)."},
	{api.FindingShutdown, "An operator has shut the whole site down with `vcnctl host maintenance --all`."},
	{api.FindingFailed, "A host cannot carry out a task. It tries again automatically."},
	{api.FindingHeld, "A VLAN cannot be reused yet. See [the loss of a host](../howto/lost-host.md)."},
	{api.FindingSnapshot, "The snapshots of the control state are missing or not protected. In the first two hours of a new site, the doctor does not " +
		"check whether snapshots exist or are sealed. See [recovery](../howto/recover.md)."},
	{api.FindingStore, "A store of disks is unreachable or low on disk space. See [host storage](../howto/host-storage.md) and " +
		"[Ceph](../howto/ceph.md)."},
	{api.FindingBackup, "Backups or snapshots of volumes are missing, or the backup repository has a fault. See [backups](../howto/backups.md)."},
	{api.FindingRestore, "A volume could not be restored. See [backups](../howto/backups.md)."},
	{api.FindingSole, "Data exists on only one host. See [backups](../howto/backups.md)."},
	{api.FindingLost, "Data was destroyed by [the loss of a host](../howto/lost-host.md)."},
	{api.FindingLeft, "Runs are booked for a person who has left the project. See [projects](../howto/projects.md)."},
	{api.FindingBooking, "Future bookings cannot start. See [the loss of a host](../howto/lost-host.md)."},
	{api.FindingMail, "Mail is not configured. See [logins and notifications](../howto/login.md)."},
	{api.FindingRecords, "Projects take too much space in the control state. See [quotas and costs](../howto/costs.md)."},
	{api.FindingWarning, "Something needs attention soon. The status warns in these cases, among others:\n\n" +
		"| warning | where to read more |\n" +
		"|---|---|\n" +
		"| Hosts run several versions, or an older program than is installed. | [upgrades](../howto/upgrade.md) |\n" +
		"| Less than a tenth of a pool is free, or more clusters are booked than a pool allows. | [networks](../howto/networks.md) |\n" +
		"| Less than a tenth of a host's disk space for volumes is unbooked, or `capacity.storage` is larger than the store. | [host storage](../howto/host-storage.md) |\n" +
		"| Many hosts were lost at the same time, which points to a switch or the power supply. | [the loss of a host](../howto/lost-host.md) |\n" +
		"| A host takes no frontends, because its own address is on the public bridge. | [networks](../howto/networks.md) |\n" +
		"| The frames of nodes get two VLAN tags, or the firewall of a host blocks the traffic of nodes. | [networks](../howto/networks.md) |\n" +
		"| A device is out of service. | [offering GPUs](../howto/offer-gpus.md) |\n" +
		"| The certificate of a host expires within half a year, and was not renewed. | [keys and certificates](../howto/rotate-keys.md) |\n" +
		"| The certificate of the web UI cannot be obtained, expires soon, or lacks a name. | [logins and the web UI](../howto/login.md) |\n" +
		"| A host cannot encrypt its Raft data, or cannot write the audit trail. | [keys and certificates](../howto/rotate-keys.md) |"},
	{api.FindingAdvice, "Advice is not a fault, and does not change the exit status of the doctor. With `-o json`, it is listed apart from `items`. " +
		"The advice about configuration is based on the leader's `vcnd.yaml`."},
}

func TestDoctorPageIsFresh(t *testing.T) {
	items := map[string]string{}
	for _, f := range readDoctorSource(t).functions {
		for _, d := range f.described {
			if !hasSection(d.kind) {
				t.Errorf("%s: the page has no section for the kind %q", f.position, d.kind)
			}
			items[d.kind] += d.markdown()
		}
	}
	var b strings.Builder
	b.WriteString(doctorIntro)
	for _, s := range doctorSections {
		if items[s.kind] == "" {
			t.Errorf("no comment describes a finding of the kind %q", s.kind)
		}
		fmt.Fprintf(&b, "\n## `%s`\n\n%s\n\n%s", s.kind, s.intro, items[s.kind])
	}
	keepFresh(t, filepath.Join("..", "..", "docs", "reference", "doctor.md"), b.String())
}

// Each finding links to the section of its kind.
func TestEachKindOfFindingHasASection(t *testing.T) {
	kinds := readDoctorSource(t).kinds
	for name, kind := range kinds {
		if !hasSection(kind) {
			t.Errorf("add %s to doctorSections", name)
		}
	}
	if len(kinds) < len(doctorSections) {
		t.Errorf("found only %d kinds of findings: the search is broken", len(kinds))
	}
}

func hasSection(kind string) bool {
	return slices.ContainsFunc(doctorSections, func(s doctorSection) bool { return s.kind == kind })
}

func (d description) markdown() string {
	if len(d.quotes) == 0 {
		return "* " + d.meaning + "\n"
	}
	return "* **" + strings.Join(d.quotes, "**, **") + "**: " + d.meaning + "\n"
}
