//go:build rooted

package images

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/rolls"
)

// probing is a project's script. It notes where it runs, and looks for the host.
const probing = `#!/bin/sh
set -eu
cat /proc/cmdline >/etc/where
id -u >>/etc/where
ls /sys/class/net >>/etc/where
cat /etc/probe/given >>/etc/where
[ "$VCN_ROLL" = probe@1.0 ]
adduser --system --quiet prober
echo all is set up
`

func TestAProjectsRollIsAppliedInAMachineOfItsOwn(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	s, _, _ := builtImages(ctx, t)
	build := func(script string) (hostops.Image, error) {
		r := withRoll(t, rolls.Apply{Scripts: []string{"s.sh"}, Enable: []string{"probe.service"},
			Files: []rolls.FileSpec{{Path: "/etc/probe/given", Source: "given"}, {Path: "/etc/systemd/system/probe.service", Source: "unit"}}},
			map[string][]byte{"s.sh": []byte(script), "given": []byte("a file\n"), "unit": []byte("[Service]\nExecStart=true\n[Install]\nWantedBy=multi-user.target\n")})
		r.Rolls[len(r.Rolls)-1].Project = "studio"
		return s.Build(ctx, hostops.BuildSpec{Recipe: r}, nil)
	}
	began := time.Now()
	im, err := build(probing)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("built in %.1f s", time.Since(began).Seconds())
	if got := im.Manifest.Output; got != "+ probe@1.0: s.sh\nall is set up" {
		t.Errorf("its script has printed %q", got)
	}
	cat := func(path string) string {
		out, err := exec.CommandContext(ctx, "debugfs", "-R", "cat "+path, im.Root).Output()
		if err != nil {
			t.Error(err)
		}
		return string(out)
	}
	if got := cat("/etc/where"); !strings.Contains(got, "vcn.seed=none") || !strings.HasSuffix(got, "0\nlo\na file\n") {
		t.Errorf("the script saw %q: want a kernel of its own, root there, no card and its file", got)
	}
	if out, _ := exec.CommandContext(ctx, "debugfs", "-R", "stat /etc/systemd/system/multi-user.target.wants/probe.service", im.Root).CombinedOutput(); !strings.Contains(string(out), "Type: symlink") {
		t.Errorf("its unit is not enabled: %s", out)
	}
	if out, _ := exec.CommandContext(ctx, "debugfs", "-R", "stat /var/lib/vcn/build", im.Root).CombinedOutput(); !strings.Contains(string(out), "not found") {
		t.Errorf("the machine has left its orders in the image: %s", out)
	}
	if id := cat("/etc/machine-id"); strings.TrimSpace(id) != "" {
		t.Errorf("the image has machine-id %q", id)
	}
	if out, err := exec.CommandContext(ctx, "e2fsck", "-fn", im.Root).CombinedOutput(); err != nil {
		t.Errorf("e2fsck: %v\n%s", err, out)
	}
	if _, err := os.Stat("/etc/where"); err == nil {
		t.Error("the script has written to the host")
	}

	_, err = build("#!/bin/sh\nprintf '\\033[31mthe last words\\n'\nexit 3\n")
	if !errors.Is(err, ErrBuild) || !strings.Contains(err.Error(), "probe@1.0: script s.sh failed") || !strings.Contains(err.Error(), "the last words") || strings.Contains(err.Error(), "\033") {
		t.Errorf("a script that fails: %v", err)
	}
	if failure, ok := errors.AsType[*hostops.BuildError](err); !ok || !strings.HasPrefix(failure.Output, "+ probe@1.0: s.sh\nthe last words\n") {
		t.Errorf("the output of a script that fails: %#v", failure)
	}
	leavesNothing(t, s)
}
