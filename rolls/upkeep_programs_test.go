//go:build programs

package rolls

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/rolls/guestapi"
)

// aptNode is a node with the real apt and dpkg, which see only its directory and its mirror.
type aptNode struct {
	*shell
	index string // of the mirror
}

// deb is a package with the program /usr/bin/NAME, which holds its version, and the configuration file /etc/NAME.
type deb struct{ name, version, fields, postinst string }

func newAptNode(t *testing.T, installed ...deb) *aptNode {
	n := &aptNode{shell: newShell(t)}
	for _, dir := range []string{"etc/apt/apt.conf.d", "etc/apt/preferences.d", "etc/apt/sources.list.d", "var/lib/dpkg/updates", "var/lib/dpkg/info",
		"var/lib/apt/lists/partial", "var/cache/apt/archives/partial", "var/log/apt", "mirror"} {
		if err := os.MkdirAll(filepath.Join(n.root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	n.write("var/lib/dpkg/status", "")
	n.write("etc/apt/sources.list", "deb [trusted=yes] copy:"+n.root+"/mirror ./\n")
	n.write("apt.conf", fmt.Sprintf(`Dir %q; Dir::State::status "%[1]s/var/lib/dpkg/status"; Dir::Bin::dpkg "%s/dpkg"; APT::Sandbox::User "root";`+"\n", n.root, n.bin))
	n.env = append(n.env, "APT_CONFIG="+n.root+"/apt.conf")
	n.stub("dpkg", `exec /usr/bin/dpkg --root="$VCN_ROOT" --log=/dev/null --force-not-root --force-script-chrootless --force-bad-path --force-unsafe-io "$@"`)
	n.stub("dpkg-query", `exec /usr/bin/dpkg-query --admindir="$VCN_ROOT/var/lib/dpkg" "$@"`)
	n.stub("systemctl", ":")
	for _, p := range installed {
		n.sh("dpkg -i " + n.build(p))
	}
	return n
}

func (n *aptNode) sh(script string) string {
	n.t.Helper()
	cmd := exec.CommandContext(n.t.Context(), "sh", "-ec", script)
	cmd.Env, cmd.Dir = n.env, n.root
	out, err := cmd.CombinedOutput()
	if err != nil {
		n.t.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

func (p deb) control() string {
	return fmt.Sprintf("Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: M <m@example.org>\n%sDescription: d\n", p.name, p.version, p.fields)
}

// build returns the file of a package, from the node's root.
func (n *aptNode) build(p deb) string {
	tree := "build/" + p.name + "_" + p.version
	n.write(tree+"/DEBIAN/control", p.control())
	n.write(tree+"/DEBIAN/conffiles", "/etc/"+p.name+"\n")
	n.write(tree+"/DEBIAN/postinst", "#!/bin/sh\n"+cmp.Or(p.postinst, ":")+"\n")
	n.write(tree+"/etc/"+p.name, p.version)
	n.write(tree+"/usr/bin/"+p.name, p.version)
	n.sh("chmod 755 " + tree + "/DEBIAN " + tree + "/DEBIAN/postinst; dpkg-deb -Znone --build " + tree)
	return tree + ".deb"
}

func (n *aptNode) publish(packages ...deb) {
	for _, p := range packages {
		file := n.build(p)
		content, err := os.ReadFile(filepath.Join(n.root, file))
		if err != nil {
			n.t.Fatal(err)
		}
		n.index += fmt.Sprintf("%sFilename: ../%s\nSize: %d\nSHA256: %x\n\n", p.control(), file, len(content), sha256.Sum256(content))
	}
	n.write("mirror/Packages", n.index)
	n.write("mirror/Release", fmt.Sprintf("Date: %s\nSHA256:\n %x %d Packages\n", time.Now().UTC().Format(time.RFC1123), sha256.Sum256([]byte(n.index)), len(n.index)))
}

func (n *aptNode) update(wantCode int, wantSaid string) {
	n.t.Helper()
	cmd := n.command(n.ability(guestapi.Upkeep), "update")
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != wantCode || !strings.Contains(string(out), wantSaid) {
		n.t.Fatalf("the update ends with %d, want %d and %q:\n%s", cmd.ProcessState.ExitCode(), wantCode, wantSaid, out)
	}
}

// wantInstalled checks the packages that are installed and configured, as NAME=VERSION.
func (n *aptNode) wantInstalled(want string) {
	n.t.Helper()
	got := n.sh(`dpkg-query -W -f '${db:Status-Status} ${Package}=${Version}\n' | sed -n 's/^installed //p' | paste -sd ' '`)
	if got != want+"\n" {
		n.t.Errorf("installed: %swant:      %s", got, want)
	}
}

func (n *aptNode) await(file string) {
	n.t.Helper()
	n.sh("timeout 120 sh -c 'until [ -e " + file + " ]; do sleep 0.05; done'")
}

func TestUpdateLeavesWhatMustStay(t *testing.T) {
	t.Parallel()
	const slurm = "Source: slurm-wlm\n"
	old := []deb{{name: "ssh", version: "1"}, {name: "held", version: "1"}, {name: "pinned", version: "1"}, {name: "pinned-apart", version: "1"},
		{name: "edited", version: "1"}, {name: "lab", version: "1+vcn"}, {name: "linux-image-cloud", version: "1"}, {name: "rival", version: "1"},
		{name: "slurmctld", version: "24.11.5-1", fields: slurm}, {name: "slurm-client", version: "24.11.5-1", fields: slurm}}
	n := newAptNode(t, old...)
	n.sh("echo held hold | dpkg --set-selections")
	n.write("etc/apt/preferences", "Package: pinned\nPin: version 1\nPin-Priority: 990\n")
	n.write("etc/apt/preferences.d/mine", "Package: pinned-apart\nPin: version 2\nPin-Priority: -1\n")
	n.write("etc/ssh", "the owner's")
	n.write("usr/bin/edited", "a roll's")
	n.publish(deb{name: "ssh", version: "2", fields: "Depends: libnew\n"}, deb{name: "libnew", version: "1"},
		deb{name: "held", version: "2"}, deb{name: "pinned", version: "2"}, deb{name: "pinned-apart", version: "2"}, deb{name: "edited", version: "2"},
		deb{name: "lab", version: "2"}, deb{name: "rival", version: "2", fields: "Conflicts: lab\n"},
		deb{name: "linux-image-cloud", version: "2", fields: "Depends: linux-image-2\n"}, deb{name: "linux-image-2", version: "2"},
		deb{name: "slurmctld", version: "24.11.6-1", fields: slurm}, deb{name: "slurm-client", version: "25.05.1-1", fields: slurm})

	n.update(0, "edited stays at 1: an update would overwrite the edited file /usr/bin/edited")
	n.wantInstalled("edited=1 held=1 lab=1+vcn libnew=1 linux-image-cloud=1 pinned=1 pinned-apart=1 rival=1 slurm-client=24.11.5-1 slurmctld=24.11.6-1 ssh=2")
	n.want("etc/ssh", "the owner's")
	n.want("etc/slurmctld", "24.11.6-1")
	if got := n.sh("apt-mark showhold; apt-mark showauto"); got != "held\nlibnew\n" {
		t.Errorf("held and automatic packages: %q", got)
	}
}

func TestUpdateChangesNothingUntilItsObstacleIsGone(t *testing.T) {
	t.Parallel()
	n := newAptNode(t, deb{name: "ssh", version: "1"})
	n.update(1, "apt-get") // the mirror is away

	n.publish(deb{name: "ssh", version: "2"})
	lock, err := os.OpenFile(filepath.Join(n.root, "var/lib/dpkg/lock-frontend"), os.O_WRONLY|os.O_CREATE, 0o600)
	if err = cmp.Or(err, syscall.FcntlFlock(lock.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK})); err != nil {
		t.Fatal(err)
	}
	n.update(1, "lock")
	lock.Close()

	n.write("run/vcn-handover/state", "busy")
	n.update(1, "new disk")
	n.sh("rm run/vcn-handover/state")

	n.publish(deb{name: "ssh", version: "3", fields: "Installed-Size: 999999999999\n"})
	n.update(1, "MiB free")
	n.wantInstalled("ssh=1")

	n.publish(deb{name: "ssh", version: "4"})
	n.update(0, "installed ssh 4")
	n.wantInstalled("ssh=4")
}

func TestUpdateFinishesAfterAPowerCut(t *testing.T) {
	t.Parallel()
	n := newAptNode(t, deb{name: "libc", version: "1"}, deb{name: "ssh", version: "1"})
	next := deb{name: "ssh", version: "2", fields: "Depends: libc (>= 2)\n"}
	n.publish(next, deb{name: "libc", version: "2"})
	n.sh("dpkg --unpack " + n.build(next) + "; : >var/lib/dpkg/updates/0000")
	n.update(0, "")
	n.wantInstalled("libc=2 ssh=2")
}

func TestNeitherAPowerOffNorAHandoverInterruptsDpkg(t *testing.T) {
	t.Parallel()
	n := newAptNode(t, deb{name: "ssh", version: "1"})
	n.publish(deb{name: "ssh", version: "2", postinst: `cd "$VCN_ROOT"; : >begun; until [ -e go-on ]; do sleep 0.05; done`})
	n.write("etc/vcn/patch-within", "1\n")
	watch := n.command(n.ability(guestapi.Upkeep), "watch")
	if err := watch.Start(); err != nil {
		t.Fatal(err)
	}
	n.await("begun")
	if err := watch.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	n.sh("if flock -w 0.3 run/vcn-update/change.lock true; then exit 1; fi")
	n.write("go-on", "")
	if err := watch.Wait(); err != nil {
		t.Error(err)
	}
	n.wantInstalled("ssh=2")
}

func TestOnlyServicesThatHoldNobodyAreRestarted(t *testing.T) {
	t.Parallel()
	policy, err := filepath.Abs("builtin/base/policy-rc.d")
	if err != nil {
		t.Fatal(err)
	}
	n := newAptNode(t, deb{name: "web", version: "1"})
	n.publish(deb{name: "web", version: "2", postinst: "sh " + policy + " web restart; echo $? >$VCN_ROOT/allowed"})
	rules, err := os.ReadFile("builtin/base/restarts")
	if err != nil {
		t.Fatal(err)
	}
	n.write("etc/vcn/restart.d/00-base", string(rules))
	n.write("etc/vcn/restart.d/mine", "database.service\nshell.service systemctl reload shell\n")
	const stale, fresh = "1-2 r-xp 0 fe:00 7   /usr/lib/libc.so.6 (deleted)\n", "1-2 rw-s 0 00:01 7   /memfd:x (deleted)\n"
	const packaged, own = "/usr/lib/systemd/system", "/etc/systemd/system"
	var units strings.Builder
	for i, s := range []struct{ name, dir, maps, killMode string }{
		{"chrony", packaged, stale, ""}, {"unaffected", packaged, fresh, ""}, {"web", packaged, fresh, ""}, {"dbus", packaged, stale, ""},
		{"dnsmasq", own, stale, ""}, {"jupyterhub", own, stale, ""}, {"database", packaged, stale, ""}, {"shell", own, stale, ""},
		{"batch", packaged, stale, ""}, {"cron", packaged, stale, "process"},
	} {
		n.write(fmt.Sprintf("proc/%d/maps", i+1), s.maps)
		fmt.Fprintf(&units, "MainPID=%d\nControlGroup=/system.slice/%s.service\nKillMode=%s\nId=%[2]s.service\nFragmentPath=%[4]s/%[2]s.service\n\n", i+1, s.name, s.killMode, s.dir)
	}
	n.process(100, 2001, "/system.slice/batch.service/job", 0)
	n.process(101, 2001, "/system.slice/cron.service", 0)
	n.write("units", units.String())
	n.stub("systemctl", `if [ $1 = show ]; then cat $VCN_ROOT/units; else echo "$*" >>$VCN_ROOT/told; fi`)

	n.update(0, "jupyterhub.service uses its former files")
	n.want("allowed", "101\n")
	n.want("told", "try-restart -- chrony.service\ntry-restart -- cron.service\ntry-restart dnsmasq.service\nreload shell\ntry-restart -- web.service\n")
	n.want("run/vcn-update/asked", "")
	n.want("run/vcn-update/unrestarted", "9\n7\n4\n6")
	for action, want := range map[string]int{"restart": 0, "(start)": 101} {
		if _, code := n.run(nil, policy, "--quiet", "web", action); code != want {
			t.Errorf("%s for the owner's own apt: %d, want %d", action, code, want)
		}
	}
}

// process gives the node a process that has started on a day after the boot.
func (s *shell) process(pid, uid int, cgroup string, day int) {
	dir := fmt.Sprint("proc/", pid)
	s.write(dir+"/status", fmt.Sprintf("Name:\tx\nUid:\t%d\t%[1]d\n", uid))
	s.write(dir+"/cgroup", "0::"+cgroup+"\n")
	s.write(dir+"/stat", fmt.Sprintf("%d (a) b) S%s %d 0\n", pid, strings.Repeat(" 0", 18), day*8640000))
}

func TestTemporaryFilesOfALongJobAreSpared(t *testing.T) {
	uid := os.Getuid()
	if uid == 0 {
		uid = 2001
	}
	s := newShell(t)
	s.write("proc/uptime", fmt.Sprint(20*86400, ".5 0\n"))
	s.write("tmp/job/input", "x")
	if err := os.Chown(filepath.Join(s.root, "tmp/job"), uid, -1); err != nil {
		t.Fatal(err)
	}
	s.stub("systemd-tmpfiles", `if flock -n $VCN_ROOT/tmp/job true; then echo cleaned; else echo spared; fi >$VCN_ROOT/outcome`)
	for startDay, want := range map[int]string{5: "spared\n", 19: "cleaned\n"} {
		s.process(100, uid, "/", startDay)
		s.run(nil, s.ability(guestapi.Upkeep), "clean-tmp")
		s.want("outcome", want)
	}
}
