//go:build rooted && scenarios

package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"vcn/api"
)

// kernelPackages are what bob's conda environment needs of the site's channel.
var kernelPackages = []string{"python=3.13", "ipykernel"}

// installKernels gives bob a kernel from conda, and one that Jupyter does not know for Python's.
var installKernels = `sudo -iu bob <<'END'
set -e
micromamba create --yes --quiet --no-pyc --name own ` + strings.Join(kernelPackages, " ") + ` </dev/null
micromamba/envs/own/bin/python -m ipykernel install --user --name conda
mkdir .local/share/jupyter/kernels/other
echo '{"argv": ["env", "python3", "-m", "ipykernel_launcher", "-f", "{connection_file}"], "display_name": "Other", "language": "other"}' \
	>.local/share/jupyter/kernels/other/kernel.json
END
`

// python returns a command that runs a program of this repository on a node.
func python(t *testing.T, file string, args ...string) string {
	t.Helper()
	program, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("python3 - %s <<'END'\n%sEND\n", strings.Join(args, " "), program)
}

// kernelsArePrivate starts kernels in bob's server on the frontend and in his job, and has alice listen to them
// without sudo. They go on running, one of them with its debugger.
func kernelsArePrivate(t *testing.T, alice login, cluster string) {
	kernels := []struct{ name, option, transport string }{{"python3", "", "ipc"}, {"conda", "debug", "ipc"}, {"other", "", "tcp"}}
	for server, node := range map[string]string{"hub": api.FrontendName, "job": "compute-0"} {
		for _, k := range kernels {
			t.Run(server+" "+k.name, func(t *testing.T) {
				id := alice.run(t, provisionMax, cluster, api.FrontendName, "sudo -Hu bob "+python(t, "testdata/start-kernels.py", server, k.name))
				file := "/home/bob/.local/share/jupyter/runtime/kernel-" + strings.TrimSpace(id) + ".json"
				// The job's own /tmp is not what shall keep alice out.
				asRoot := fmt.Sprintf("sudo nsenter --mount --target $(pgrep --oldest --uid bob --full %s) ", file)
				got := alice.run(t, provisionMax, cluster, node, asRoot+python(t, "../../rolls/testdata/eavesdrop.py", file, "bob", "alice", k.option))
				if want := k.transport + ": the stranger reads nothing\n"; got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			})
		}
	}
}
