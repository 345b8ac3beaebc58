package jobmemory

import (
	"testing"

	"vcn/test/refsite"
)

func TestJobsGetNoLessThanOldRollsGaveAndLeaveTheKernelItsPages(t *testing.T) {
	for mib := 256; mib <= 4<<20; mib += 1 + mib/1000 {
		offered := Offered(mib)
		if offered < mib*7/8 || offered < Offered(mib-1) {
			t.Fatalf("%d MiB offer %d, and one less offers %d", mib, offered, Offered(mib-1))
		}
		if pageRecords := mib * 64 / 4096; mib-offered < 2*pageRecords {
			t.Fatalf("%d MiB offer %d, and the kernel's records of pages alone take %d", mib, offered, pageRecords)
		}
		if mib >= 2<<10 && Limit(mib) < offered {
			t.Fatalf("%d MiB offer %d, and jobs are ended at %d", mib, offered, Limit(mib))
		}
	}
}

// The figures are MemAvailable of Debian 13's cloud kernel, before any service has started.
func TestLimitLeavesRoomForTheServices(t *testing.T) {
	const servicesMiB = 50
	for mib, available := range map[int]int{256: 191, 512: 432, 640: 518, 1024: 870, 2048: 1873, 4096: 3773} {
		if fills := min(Limit(mib), Offered(mib)); fills <= 0 || fills > available-servicesMiB {
			t.Errorf("jobs can fill %d of %d MiB, and the kernel leaves %d", fills, mib, available)
		}
	}
}

func TestReferenceSiteWithholdsLessThanFourPercent(t *testing.T) {
	const mib = int(refsite.WorkerMemoryBytes >> 20)
	if withheld := mib - Offered(mib); withheld > mib*4/100 {
		t.Errorf("%d of %d MiB are withheld", withheld, mib)
	}
}
