// Package pci is hostops.Devices on Linux's sysfs and VFIO.
//
//	List     /sys/bus/pci/devices ──pools' matches──▶ devices, each with what stands in its way
//	Prepare  take from the host's driver ─▶ reset ─▶ [host's driver ─▶ operator's check ─▶ take ─▶ reset]
//
// A device that no pool matches is never touched. One that was prepared stays with vfio-pci, so that the host
// does not read what a tenant has left on it. A failure is a file with the reason, which outlives a reboot.
//
// Decisions: docs/design/agent.md.
package pci
