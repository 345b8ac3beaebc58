//go:build rooted

package libvirt

import (
	"os"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

// restlessSector counts its rounds in each page from 4 to 20 MiB. It prints X after a round in which a page had another
// count than its register, and a dot after 64 good ones. It drops each page from the TLB, so that no version of the
// emulator misses a write.
const restlessSector = "\xfa\xe4\x92\x0c\x02\xe6\x92" + // cli; open the gate A20
	"\x0f\x01\x16\x51\x7c\x0f\x20\xc0\x40\x0f\x22\xc0\xea\x18\x7c\x08\x00" + // lgdt; enter protected mode
	"\x66\xb8\x10\x00\x8e\xd8\x66\xba\xf8\x03\x31\xc9" + // mov ds,10h; mov dx,3f8h; xor ecx,ecx
	"\xbb\x00\x00\x40\x00\xb0." + // round: mov ebx,400000h; mov al,'.'
	"\x39\x0b\x74\x02\xb0X\xff\x03\x0f\x01\x3b" + // page: if [ebx] != ecx, mov al,'X'; inc dword [ebx]; invlpg [ebx]
	"\x81\xc3\x00\x10\x00\x00\x81\xfb\x00\x00\x40\x01\x72\xe7" + // add ebx,1000h; cmp ebx,1400000h; jb page
	"\x41\x3cX\x74\x05\xf6\xc1\x3f\x75\xd6\xee\xeb\xd3" + // inc ecx; if al == 'X' or ecx%64 == 0, out dx,al; jmp round
	"\x17\x00\x4f\x7c\x00\x00\xff\xff\x00\x00\x00\x9a\xcf\x00\xff\xff\x00\x00\x00\x92\xcf\x00" // a table of two flat segments

// startRestless boots that sector from s.Disk, and lets it run during migrations as a guest of KVM does.
func startRestless(t *testing.T, d *Driver, s *hostops.DomainSpec) {
	d.liveFrom = 0
	disk := make([]byte, 1<<20)
	copy(disk, restlessSector)
	copy(disk[510:], "\x55\xaa")
	succeeds(t, os.WriteFile(s.Disk.Path, disk, 0o600), d.Ensure(t.Context(), *s))
	awaitGoodRounds(t, *s)
}

// awaitGoodRounds waits until the guest has checked all its pages once more. None may ever have been wrong.
func awaitGoodRounds(t *testing.T, s hostops.DomainSpec) {
	t.Helper()
	before, _ := os.ReadFile(s.ConsolePath)
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		text, err := os.ReadFile(s.ConsolePath)
		if strings.Contains(string(text), "X") {
			t.Fatal("the guest has found a wrong page")
		} else if len(text) >= len(before)+2 {
			return
		} else if time.Since(began) > hosttest.Patience {
			t.Fatalf("the guest does not run: it has printed %q, %v", text, err)
		}
	}
}
