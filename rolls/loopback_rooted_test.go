//go:build rooted

package rolls

import (
	"os/exec"
	"testing"
)

func TestLoopbackPortsOfAnAccountAreItsOwn(t *testing.T) {
	// A frontend loads the rules twice.
	const script = `ip link set lo up
ip address add 192.0.2.1/32 dev lo
nft -f builtin/users/loopback.nft
nft -f builtin/users/loopback.nft
python3 testdata/loopback.py`
	if out, err := exec.CommandContext(t.Context(), "unshare", "--net", "sh", "-ec", script).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
