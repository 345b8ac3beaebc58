package libvirt

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"vcn/hostops"
	"vcn/hostops/facts"
)

func TestLimitOfAIORisesBeforeBlockDevicesUseItUp(t *testing.T) {
	for name, c := range map[string]struct {
		accel, disk, used, limit string
		want                     uint64
	}{
		"the first node":         {facts.KVM, "/dev/vg/a", "0\n", "65536\n", 65536},
		"the 33rd node":          {facts.KVM, "/dev/vg/a", "65536\n", "65536\n", 65536 + aioStep},
		"the operator's is high": {facts.KVM, "/dev/vg/a", "65536\n", "9000000\n", 9000000},
		"a file":                 {facts.KVM, "/var/a", "65536\n", "65536\n", 65536},
		"emulation":              {facts.TCG, "/dev/vg/a", "65536\n", "65536\n", 65536},
	} {
		d := &Driver{accel: c.accel, sysctl: t.TempDir()}
		dir := filepath.Join(d.sysctl, "fs")
		err := errors.Join(os.Mkdir(dir, 0o700),
			os.WriteFile(dir+"/aio-nr", []byte(c.used), 0o600),
			os.WriteFile(dir+"/aio-max-nr", []byte(c.limit), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		d.reserveAIO(hostops.Disk{}, hostops.Disk{Path: c.disk})
		if got, err := readSysctl(dir + "/aio-max-nr"); got != c.want {
			t.Errorf("%s: the limit is %d, want %d (%v)", name, got, c.want, err)
		}
	}
}
