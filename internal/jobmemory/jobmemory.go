package jobmemory

const (
	// kernelShare is the divisor of what grows with a node's memory. The kernel's record of each page takes 1/64. The
	// rest is for its hash tables and free reserves. The page tables of a job count as the job's own memory.
	kernelShare = 32
	// systemMiB is for the kernel's data of each processor, and for the services of all rolls with their caches.
	systemMiB = 1024
)

// Offered returns the MiB that jobs may ask for on a worker of some MiB. It is never less than OfferedByOldRolls, so
// that each job which fitted still fits.
func Offered(workerMiB int) int {
	return max(workerMiB-workerMiB/kernelShare-systemMiB, OfferedByOldRolls(workerMiB))
}

// OfferedByOldRolls is Offered for the rolls of releases up to 0.5.
func OfferedByOldRolls(workerMiB int) int { return workerMiB * 7 / 8 }
