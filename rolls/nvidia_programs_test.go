//go:build programs

package rolls

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// stubCUDA fails with the error in $ERROR until somebody has waited.
const stubCUDA = `#include <stdlib.h>
#include <unistd.h>
int cuInit(unsigned int flags) { return access(getenv("WAITED"), F_OK) ? atoi(getenv("ERROR")) : 0; }
int cuGetErrorString(int error, const char **text) { *text = error == 802 ? "system not yet initialized" : NULL; return 0; }
`

func TestAWorkerWaitsForCUDAAndSaysWhy(t *testing.T) {
	s := newShell(t)
	s.write("usr/lib/vcn/stub.c", stubCUDA)
	lib := filepath.Join(s.root, "usr/lib/vcn")
	if out, err := exec.Command("gcc", "-Wall", "-Werror", "-o", lib+"/cuda-check", "builtin/nvidia/cuda-check.c", lib+"/stub.c").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for device, class := range map[string]string{"first": "0x030000", "audio": "0x040300", "second": "0x030200"} {
		s.write("sys/bus/pci/devices/"+device+"/vendor", "0x10de\n")
		s.write("sys/bus/pci/devices/"+device+"/class", class+"\n")
	}
	s.write("run/vcn-nvidia", "")
	s.stub("nvidia-smi", `echo "GPU 0: H100"; [ $ERROR = gpu ] && [ ! -e $WAITED ] || echo "GPU 1: H100"`)
	s.stub("nvidia-modprobe", `[ $ERROR != uvm ] || [ -e $WAITED ]`)
	s.stub("sleep", `[ ! -e $WAITED ] || kill $PPID; tee $WAITED <$VCN_ROOT/run/vcn-nvidia`)
	for fault, want := range map[string]string{"0": "", "802": "not yet initialized; GPUs on a board with NVSwitches", "9999": "error 9999, unknown\n", "gpu": "1 of 2 GPUs", "uvm": "nvidia-uvm"} {
		s.env = append(s.env, "ERROR="+fault, "WAITED="+filepath.Join(s.root, fault))
		if out, code := s.run(nil, "builtin/nvidia/start"); code != 0 || !strings.Contains(out, want) || want == "" && out != "" {
			t.Errorf("fault %s: %q, %d", fault, out, code)
		}
		s.want("run/vcn-nvidia", "")
	}
}
