package facts

import (
	"fmt"
	"strings"
)

// SlowFeatures are the features of QEMU's maximal processor that an emulated machine does without.
// Copies are slower with erms. With la57 each walk through the page tables has a fifth level.
// QEMU 10 has fsrm, with which Linux 6.1 hangs at its start unless it has erms too.
var SlowFeatures = []string{"erms", "fsrm", "la57"}

// EmulatedCPU returns QEMU's option -cpu for an emulated machine.
func EmulatedCPU() string { return "max," + strings.Join(SlowFeatures, "=off,") + "=off" }

// emulatedCmdline skips what is slow or useless in an emulated machine. docs/design/agent.md has the
// reasons. The IDE drivers are not in the list, because a node's seed is on an IDE CD-ROM.
const emulatedCmdline = "quiet mitigations=off random.trust_cpu=on no_timer_check cryptomgr.notests norandmaps " +
	"rcupdate.rcu_expedited=1 8250.nr_uarts=1 init_on_alloc=0 initcall_blacklist=tracer_init_tracefs,trace_eval_init " +
	"lsm=landlock,lockdown,yama,apparmor modprobe.blacklist=kvm_amd,kvm,aesni_intel,ghash_clmulni_intel,sha512_ssse3,sha256_ssse3,sha1_ssse3," +
	"crct10dif_pclmul,crc32_pclmul,powernow_k8,acpi_cpufreq,serio_raw,pcspkr"

// EmulatedCmdline returns the kernel options of an emulated machine. tscKHz is the result of TSCKHz.
func EmulatedCmdline(tscKHz int64) string {
	if tscKHz <= 0 {
		return emulatedCmdline
	}
	// The time stamp counter is the host's. A kernel that measures it while the host is busy may be
	// wrong by any factor, and "reliable" alone would let its clock run so for ever.
	return fmt.Sprintf("%s tsc=reliable tsc_early_khz=%d", emulatedCmdline, tscKHz)
}
