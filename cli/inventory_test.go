//go:build programs

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
)

// ansible runs a program of Ansible, whose ssh knows the port of the test's servers.
func (c *sshCluster) ansible(t *testing.T, program string, args ...string) (string, error) {
	t.Helper()
	ssh, err := exec.LookPath("ssh")
	if _, lacks := exec.LookPath(program); errors.Join(err, lacks) != nil {
		t.Fatalf("run make test-deps (%v)", errors.Join(err, lacks))
	}
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "ssh"), fmt.Appendf(nil, "#!/bin/sh\nexec %s -F %s \"$@\"\n", ssh, c.conf), 0o700); err != nil {
		t.Fatal(err)
	}
	sockets, err := os.MkdirTemp("", "cp") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(sockets) })
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "HOME=" + c.home, "LC_ALL=C.UTF-8", "ANSIBLE_TIMEOUT=60", "ANSIBLE_HOST_KEY_CHECKING=false",
		"ANSIBLE_SSH_ARGS=-o ControlMaster=auto -o ControlPersist=1s", "ANSIBLE_SSH_CONTROL_PATH_DIR=" + sockets}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestAnsibleReachesEachNodeWithPinnedKeys(t *testing.T) {
	c := newSSHCluster(t)
	file := filepath.Join(c.home, "hosts.yaml")
	inventory, _ := c.run(t, 0, "inventory", "mine", "-i", c.key)
	write(t, file, inventory)
	out, err := c.ansible(t, "ansible", "-i", file, "all", "-m", "raw", "-a", "echo {{ inventory_hostname }} at $AT")
	if err != nil || !strings.Contains(out, "frontend at 127.0.0.1") || !strings.Contains(out, "compute-0 at 127.0.0.2") || strings.Contains(out, "WARNING") {
		t.Errorf("Ansible says (%v):\n%s\nof:\n%s", err, out, inventory)
	}

	// A server with another key is refused, although Ansible is set to check none.
	c.edit.Store(new(func(r *api.Reservation) { r.Nodes[1].HostKey = r.Frontend.HostKey }))
	c.run(t, 0, "inventory", "mine")
	if out, err := c.ansible(t, "ansible", "-i", file, "workers", "-m", "raw", "-a", "true"); err == nil || !strings.Contains(out, "REMOTE HOST IDENTIFICATION HAS CHANGED") {
		t.Errorf("Ansible says (%v):\n%s", err, out)
	}
	c.run(t, 0, "ssh-config", "mine", "--remove")
	if left, err := os.ReadDir(filepath.Join(c.home, ".ssh", "vcn")); err != nil || len(left) > 0 {
		t.Errorf("%v stays (%v)", left, err)
	}
}

func TestBothFormsOfAnInventoryHaveTheSameGroups(t *testing.T) {
	c := &sshCluster{realHost: newRealHost(t)}
	c.run(t, 0, "reserve", "-f", c.file(t, "spec.yaml", `name: mine
slot: {start: asap, for: 8h}
workers: [{name: big-mem, count: 3}, {name: all, count: 1}, {name: "no", count: 1}]
users: [{name: alice, keys: [`+testKey+`]}]`))
	c.Settle()
	c.prepare(t, "node stop mine big-mem-1")
	c.Settle()

	static, stderr := c.run(t, 0, "inventory", "mine")
	if !strings.Contains(stderr, "left out, because they do not run: big-mem-1\n") {
		t.Errorf("a stopped worker is left out in silence: %q", stderr)
	}
	dynamic, _ := c.run(t, 0, "inventory", "mine", "-o", "json")
	write(t, filepath.Join(c.home, "hosts.yaml"), static)
	if err := os.WriteFile(filepath.Join(c.home, "script"), []byte("#!/bin/sh\ncat <<'END'\n"+dynamic+"END\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"hosts.yaml", "script"} {
		out, err := c.ansible(t, "ansible-inventory", "-i", filepath.Join(c.home, file), "--list")
		var got map[string]struct {
			Hosts, Children []string
			HostVars        map[string]struct {
				User string `json:"ansible_user"`
			}
		}
		if err := errors.Join(err, json.Unmarshal([]byte(out), &got)); err != nil { // also for a warning
			t.Fatalf("%s: %v\n%s", file, err, out)
		}
		const want = "[frontend] [all_ big_mem no] [big-mem-0 big-mem-2] [all-0] [no-0] alice 5"
		vars := got["_meta"].HostVars
		if groups := fmt.Sprintln(got["frontends"].Hosts, got["workers"].Children, got["big_mem"].Hosts, got["all_"].Hosts, got["no"].Hosts, vars["no-0"].User, len(vars)); groups != want+"\n" {
			t.Errorf("%s has %swant %s", file, groups, want)
		}
	}

	c.prepare(t, "park mine")
	c.Settle()
	if _, stderr := c.run(t, 1, "inventory", "mine"); !strings.Contains(stderr, "vcnctl resume mine") {
		t.Errorf("of a parked cluster it says: %s", stderr)
	}
}
