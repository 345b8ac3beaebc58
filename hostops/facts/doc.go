// Package facts reads what a host can offer: processors, memory, how guests
// can run, versions. It also has the settings that make an emulated machine faster.
//
//	/proc/cpuinfo ─flags─▶ KVM? ─/dev/kvm opens─▶ kvm, else tcg (and why)
//	/proc/meminfo, osrelease, qemu --version ───▶ hostops.Facts
//	/etc/os-release ────────────────────────────▶ System
//
// Decisions: docs/design/agent.md.
package facts
