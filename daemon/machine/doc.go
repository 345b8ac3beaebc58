// Package machine opens the drivers of this machine, as its configuration chooses them, and describes
// the machine for the replicated state. Open first checks what the operator must provide, so that a
// missing bridge or an unmounted store stops the start and not the first reservation.
//
//	config ──▶ check ──▶ facts, networks, libvirt, images, volumes, targets ──▶ Machine ──▶ Record
package machine
