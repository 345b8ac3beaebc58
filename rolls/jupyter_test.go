//go:build programs

package rolls

import (
	"os/exec"
	"strings"
	"testing"
)

// python runs a Python program. mmdebstrap, which builds images, brings Python.
func python(args ...string) (out string, err error) {
	b, err := exec.Command("python3", args...).CombinedOutput()
	return string(b), err
}

func TestJupyterLinkLetsInWhoAskedForItOnce(t *testing.T) {
	if out, err := python("testdata/jupyter.py", "builtin/jupyter/jupyterhub_config.py"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestJupyterCountsQuietWorkAndExplainsKills(t *testing.T) {
	if out, err := python("testdata/server_extension.py", "builtin/jupyter/vcn_server.py"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestJupyterProgramsCompileAndSayThatTheHubIsAway(t *testing.T) {
	const compiles = "import sys\nfor f in sys.argv[1:]: compile(open(f).read(), f, 'exec')"
	if out, err := python("-c", compiles, "builtin/jupyter/jupyter-link", "builtin/jupyter/jupyter-ready"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	out, err := python("-IS", "builtin/jupyter/jupyter-link")
	if err == nil || !strings.HasPrefix(out, "jupyter-link: JupyterHub does not answer: ") || strings.Count(out, "\n") != 1 {
		t.Errorf("%v, %q", err, out)
	}
}
