//go:build rooted

package e2e

import "testing"

// The stories begin in the order of this file, so the longest stands first.

// TestClustersSurviveFaults runs two clusters side by side, while processes and hosts fail and disks move.
func TestClustersSurviveFaults(t *testing.T) {
	l := newLife(t)
	need(t, "a cluster comes up", l.comesUp)
	need(t, "a second cluster is booked for a time to come", l.bookBeta)
	need(t, "the leader is killed while one cluster is active and one is booked", l.leaderWhileActive)
	need(t, "the second cluster is provisioned before its slot and active at its start", l.betaStarts)
	step(t, "two clusters do not reach each other", l.isolation)
	step(t, "a target process is killed during I/O", l.targetDuringIO)
	need(t, "the second cluster ends by itself", l.betaEnds)
	need(t, "a host is lost, and its worker runs elsewhere with its disk", l.hostLost)
	step(t, "a data volume comes, grows, is saved, moves and goes while the cluster runs", l.volumeComesAndGoes)
	step(t, "a worker keeps to a disk rate that comes while it runs", l.diskRate)
	need(t, "a worker moves to another host, and what runs in it goes on", l.moved)
	step(t, "every vcnd is killed in turn during a job", l.everyDaemon)
	need(t, "a released cluster leaves nothing", l.leavesNothing)
	step(t, "the control state is lost and restored", controlStateIsLost)
}

// TestPeopleWorkInACluster uses a cluster as its owner and its users do.
func TestPeopleWorkInACluster(t *testing.T) {
	l := newLife(t)
	need(t, "a cluster comes up", l.comesUp)
	step(t, "nodes are what their rolls promise", l.promised)
	step(t, "people's habits work, and a full home does not stop the scheduler", l.habits)
	step(t, "an application learns who really asks", l.appGuard)
	step(t, "a quota holds on workers", l.homeQuota)
	step(t, "the results of an array job are copied out", func(t *testing.T) { renderFrames(t, l.login, "alpha") })
	step(t, "Ansible reaches a worker by the cluster's inventory", l.ansible)
	step(t, "ssh goes through a host", l.throughAHost)
	step(t, "people type at the consoles of nodes", l.console)
	step(t, "one can work in a browser by keyboard alone", l.keyboard)
	step(t, "a person without a key works in a browser until she is removed", l.personalLink)
	step(t, "a worker finds names and packages through its frontend", l.outside)
	step(t, "every host knows a cluster's address by its name", l.names)
	step(t, "only exposed ports answer from outside", l.ports)
	step(t, "the scheduler's hook says idle only when it is certain", l.drainHook)
	step(t, "notices are shown until they are taken away", l.notices)
	step(t, "whoever leaves the project is out of its cluster", l.memberLeaves)
	step(t, "a full disk is told, and keeps no removed account alive", l.fullDisk)
	need(t, "nodes that their owner reboots keep what he has changed", l.reboots)
	step(t, "a worker is restarted, stopped and started from outside", l.power)
	step(t, "the owner's kernel setting has outlived the reboot", l.addressesStayFixed)
	step(t, "a released cluster leaves nothing", l.leavesNothing)
}

// TestClusterOutlivesItsLeader is the story of "make test".
func TestClusterOutlivesItsLeader(t *testing.T) {
	l := newLife(t, fetchingImages)
	step(t, "bad input is refused and changes nothing", l.badInput)
	need(t, "the leader is killed while a cluster is provisioning", l.leaderWhileProvisioning)
	step(t, "nodes have random addresses", l.randomAddresses)
	need(t, "the leader is killed while a cluster is active", l.leaderWhileActive)
	need(t, "a released cluster leaves nothing", l.leavesNothing)
	step(t, "a token that expired is refused", l.expired)
}
