//go:build rooted

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runAnsible runs ansible with the inventory of a cluster, and returns what it printed.
func (l login) runAnsible(t *testing.T, cluster string, args ...string) string {
	t.Helper()
	home := t.TempDir()
	script := "#!/bin/sh\nexec '" + filepath.Join(places.bin, "vcnctl") + "' inventory " + cluster + " -i '" + l.key + "' -o json\n"
	if err := os.WriteFile(filepath.Join(home, "inventory"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(bounded(t, convergeMax), "ansible", append([]string{"-i", filepath.Join(home, "inventory"), "--timeout", "120"}, args...)...)
	cmd.Env = append(os.Environ(), "HOME="+home, "VCN_CONFIG="+bed.ContextFile(), "LC_ALL=C.UTF-8", "ANSIBLE_INVENTORY_UNPARSED_FAILED=1",
		"ANSIBLE_SSH_ARGS=-o ControlMaster=no") // no ssh stays behind
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("ansible %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

func (l *life) ansible(t *testing.T) {
	if out := l.runAnsible(t, "alpha", "compute[1]", "-m", "raw", "-a", "echo $USER@$(hostname -s)"); !strings.Contains(out, "alice@compute-1") {
		t.Errorf("Ansible says:\n%s", out)
	}
}
