// Package bench measures the whole: what no single room can say about itself. Every
// figure stands beside a peer or a physical limit of the same run.
//
//	BenchmarkReserve      clients ─▶ control ─▶ Node.Apply ─▶ 3 × (boltdb, FSM)
//	                      beside     the same bytes ─▶ Node.Apply ─▶ 3 × (boltdb, nothing)
//	                      and        the same bytes ─▶ hashicorp/raft as its manual has it
//	BenchmarkProvision    vcnctl reserve ─▶ 3 vcnd ─▶ 1+2 guests ─▶ srun     ─┐ one
//	                      beside     one QEMU, the same image from a file     │ testbed
//	BenchmarkDaemonIdle   /proc of each vcnd and target, beside its libvirtd ─┘
//
// The last two need root and are behind the build tag "rooted". They find vcnd, vcnctl
// and vcn-init in build/, and keep images and packages in the directory named by VCN_CACHE
// (default .cache). The first run of BenchmarkProvision builds the images, outside of what
// is timed. The idle hosts need none.
//
// BenchmarkBookingBesideSlurm compares a booking with "scontrol create reservation". It needs root, too.
// BenchmarkBookingRateBesideSlurm does the same with 16 clients at once.
// BenchmarkNodes has the processor time of nodes beside that with the released rolls. It is behind the tag "scenarios".
//
// BenchmarkAppWebsockets compares websockets through a host with direct ones, and with ssh tunnels.
//
// BenchmarkRollsAdd, BenchmarkFiveRolls, BenchmarkSize and BenchmarkQuiet take long, and are also behind the
// tag "scenarios". The last two run up to 200 vcnd, whose nodes are stand-ins.
//
// Decisions: docs/design/testing.md. Results: docs/figures.md.
package bench
