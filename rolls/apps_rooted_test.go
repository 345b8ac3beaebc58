//go:build rooted

package rolls

import (
	"archive/tar"
	"bytes"
	"io"
	"os/exec"
	"testing"

	"vcn/rolls/guestapi"
)

func TestNoAccountPosesAsAnotherToAnApplication(t *testing.T) {
	builtin, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	own := mustLoad(t, "apps: [{name: a, title: A, port: 8080}, {name: b, title: B, port: 8081, who: admins}, {name: c, title: C, socket: /run/app.sock}]\n"+minimal, nil)
	recipe := mustResolve(t, builtin.With(own), ApplianceFrontend, own.Name)
	c, err := trialCluster([]Recipe{recipe})
	if err != nil {
		t.Fatal(err)
	}
	seed, err := Render(c, ApplianceFrontend, recipe, trialManifest(recipe))
	if err != nil {
		t.Fatal(err)
	}
	s, files := newShell(t), tar.NewReader(bytes.NewReader(seed))
	for h, err := files.Next(); err == nil; h, err = files.Next() {
		if text, _ := io.ReadAll(files); h.Typeflag == tar.TypeReg {
			s.write(h.Name, string(text))
		}
	}
	s.write("etc/vcn/users", "alice 2000 admin\nbob 2001 user\n")
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--mount-proc", "--kill-child", "python3", "testdata/app_guard.py", s.ability(guestapi.AppGuard))
	cmd.Env = s.env
	if out, err := cmd.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("%v\n%s", err, out)
	}
}
