package rolls

import (
	"strings"
	"testing"
)

func TestSlurmGetsTheFileOfEachDeviceButNetworkCards(t *testing.T) {
	s := newShell(t)
	s.write("etc/vcn/devices", "0000:00:08.0 a100 gpu\n0000:00:09.0 ib card\n0000:00:0a.0 mi300 gpu\n")
	s.write("etc/slurm/slurm.conf", "")
	s.write("sys/bus/pci/devices/0000:00:08.0/0000:01:00.0/vendor", "")
	s.write("proc/driver/nvidia/gpus/0000:01:00.0/information", "Model: A100\nDevice Minor: \t 3\n")
	s.write("dev/nvidia3", "")
	if out, code := s.run(nil, "builtin/slurm/slurm-gres"); code == 0 || !strings.Contains(out, "mi300 behind 0000:00:0a.0 is missing") {
		t.Errorf("with a device that is missing: %q, %d", out, code)
	}
	s.write("sys/bus/pci/devices/0000:00:0a.0/0000:03:00.0/drm/card0/uevent", "DEVNAME=dri/card0\n")
	s.write("sys/bus/pci/devices/0000:00:0a.0/0000:03:00.0/drm/renderD128/uevent", "MAJOR=226\nDEVNAME=dri/renderD128\n")
	s.write("dev/dri/renderD128", "")
	if out, code := s.run(nil, "builtin/slurm/slurm-gres"); code != 0 {
		t.Fatalf("%q, %d", out, code)
	}
	s.want("etc/slurm/gres.conf", "# Written at each start of slurmd. Remove this line to keep changes.\n"+
		"Name=gpu Type=a100 File=/dev/nvidia3\nName=gpu Type=mi300 File=/dev/dri/renderD128\n")

	s.write("etc/slurm/gres.conf", "AutoDetect=nvml\n")
	s.run(nil, "builtin/slurm/slurm-gres")
	s.want("etc/slurm/gres.conf", "AutoDetect=nvml\n")
}
