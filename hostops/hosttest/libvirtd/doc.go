// Package libvirtd runs private libvirtd processes, each in a network and a mount
// namespace of its own, for tests and the demo. So several "physical hosts" fit on one
// machine, and none of them touches the machine's own libvirt.
//
//	Dir/run  ── bound over ─▶ /run/libvirt        (sockets; state of running guests)
//	Dir/etc  ── bound over ─▶ /etc/libvirt        (so no network or guest autostarts)
//	Dir/lib, cache, log ────▶ /var/{lib,cache,log}/libvirt
//
// Stop ends libvirtd and leaves its guests; KillGuests ends them. A libvirtd does not die
// with the process that started it: StopDir ends it from another one.
//
// Decisions: docs/design/agent.md.
package libvirtd
