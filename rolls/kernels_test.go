//go:build rooted && scenarios

package rolls

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// enterNode lays a node's files over this machine's, loads its rules, and runs $SCRIPT. "owner" runs a command as an
// account whose home has a path that is too long for a socket.
const enterNode = `ip link set lo up
PATH=$(dirname "$(command -v jupyter)"):$PATH # for the python3 that belongs to it
for dir in /etc /usr/lib; do mount -t overlay overlay -o "lowerdir=$NODE$dir:$dir" $dir; done
[ ! -e /etc/nftables.d/vcn-loopback.nft ] || nft -f /etc/nftables.d/vcn-loopback.nft
mount -t tmpfs tmpfs /home
mount -t tmpfs tmpfs /tmp
export HOME=/home/$(printf %0100d 0)
install -d -o 2001 -g 2001 "$HOME"
cd "$HOME"
owner() { setpriv --reuid 2001 --regid 2001 --clear-groups "$@"; }
eval "$SCRIPT"`

// onNodeWith runs a script in namespaces that have the files of some rolls, and returns what it prints.
func onNodeWith(t *testing.T, script string, names ...string) string {
	t.Helper()
	builtin, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	s := newShell(t)
	for _, f := range mustResolve(t, builtin, ApplianceWorker, names...).Files() {
		if !f.Dir && (f.Roll.Name == "jupyter" || f.Roll.Name == "users") {
			s.write(f.Path, string(f.Content()))
		}
	}
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "unshare", "--net", "--pid", "--mount-proc", "--kill-child", "sh", "-ec", enterNode)
	var stderr strings.Builder
	cmd.Env, cmd.Stderr = append(os.Environ(), "NODE="+s.root, "TESTDATA="+testdata, "SCRIPT="+script), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s%s", err, out, &stderr)
	}
	return string(out)
}

// eavesdrop starts a kernel from a command, and lets a second account listen.
const eavesdrop = `owner mkdir -p .local/share/jupyter/kernels/tried
echo '{"argv": [%s, "-m", "ipykernel_launcher", "-f", "{connection_file}"], "display_name": "K", "language": "python"}' >.local/share/jupyter/kernels/tried/kernel.json
owner jupyter kernel --kernel tried --KernelManager.connection_file="$HOME/kernel.json" >&2 &
until [ -s kernel.json ]; do kill -0 $!; sleep 0.1; done
python3 "$TESTDATA/eavesdrop.py" kernel.json 2001 2002 debug`

// TestKernelsServeOnlyTheirAccount uses the Jupyter that is first in PATH, which may also be conda's.
func TestKernelsServeOnlyTheirAccount(t *testing.T) {
	const direct, ofSharedEnvironment, unknown = `"python3"`, `"/bin/bash", "-c", ": module load lab && exec \\"$@\\"", "lab", "python3"`, `"env", "python3"`
	for _, c := range []struct{ name, users, jupyter, command, want string }{
		{"release 0.5 leaks", "users@1.4", "jupyter@1.3", direct, "tcp: the stranger reads the cell\n"},
		{"the roll jupyter alone", "users@1.4", "jupyter", direct, "ipc: the stranger reads nothing\n"},
		{"the roll users alone", "users", "jupyter@1.3", direct, "tcp: the stranger reads nothing\n"},
		{"a shared environment", "users", "jupyter", ofSharedEnvironment, "ipc: the stranger reads nothing\n"},
		{"an unknown kernel", "users", "jupyter", unknown, "tcp: the stranger reads nothing\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := onNodeWith(t, fmt.Sprintf(eavesdrop, c.command), c.users, c.jupyter); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// TestKernelsStartInEachWay also sees that no directory of sockets stays behind.
func TestKernelsStartInEachWay(t *testing.T) {
	const (
		transport = `import ipykernel.connect as c; print('over', c.get_connection_info(unpack=True)['transport'])`
		notebook  = `cat >sheet.ipynb <<'END'
{"nbformat": 4, "nbformat_minor": 4, "metadata": {}, "cells": [{"cell_type": "code", "source": "%s", "metadata": {}, "outputs": [], "execution_count": null}]}
END
owner jupyter nbconvert --execute --ExecutePreprocessor.kernel_name=%s --to markdown --no-input --stdout sheet.ipynb`
		// The console never has its kernel's manager clean up.
		consoleLeaves = "\nrm -r /tmp/jupyter-*"
		restart       = `owner python3 - <<'END'
from jupyter_client import KernelManager
from jupyter_core.application import JupyterApp
app = JupyterApp()
app.load_config_file()
manager = KernelManager(parent=app)
manager.start_kernel()
client = manager.client()
client.start_channels(hb=False)
client.wait_for_ready()
manager.restart_kernel()
client.wait_for_ready()
client.execute_interactive("` + transport + `")
manager.shutdown_kernel()
END`
	)
	for name, c := range map[string]struct{ script, want string }{
		"nbconvert": {fmt.Sprintf(notebook, transport, "python3"), "over ipc"},
		"console":   {`printf '%s\n' "` + transport + `" exit | owner jupyter console --simple-prompt --no-confirm-exit` + consoleLeaves, "over ipc"},
		"restart":   {restart, "over ipc"},
		"R":         {fmt.Sprintf(notebook, "cat('answer', 6 * 7)", "ir"), "answer 42"},
	} {
		t.Run(name, func(t *testing.T) {
			got := onNodeWith(t, c.script+"\nls /tmp", "jupyter")
			if !strings.Contains(got, c.want) || strings.Contains(got, "jupyter-") {
				t.Errorf("want %q, and nothing of Jupyter's in /tmp:\n%s", c.want, got)
			}
		})
	}
}
