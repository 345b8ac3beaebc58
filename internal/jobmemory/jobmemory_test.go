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
	}
}

func TestReferenceSiteWithholdsLessThanFourPercent(t *testing.T) {
	const mib = int(refsite.WorkerMemoryBytes >> 20)
	if withheld := mib - Offered(mib); withheld > mib*4/100 {
		t.Errorf("%d of %d MiB are withheld", withheld, mib)
	}
}
