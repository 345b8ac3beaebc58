package rolls

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestKeepRefusesWhatCannotBeKept(t *testing.T) {
	for section, want := range map[string]string{
		"worker: {keep: [/var/lib/x]}":                 "under frontend",
		`"*": {keep: [/var/lib/x]}`:                    "under frontend",
		"frontend: {keep: [/var]}":                     "below a top directory",
		"frontend: {keep: [/var/lib/../x]}":            "below a top directory",
		`frontend: {keep: ["/var/lib/a b"]}`:           "below a top directory",
		"frontend: {keep: [/home/x]}":                  "neither is in nor contains",
		"frontend: {keep: [/var/lib]}":                 "neither is in nor contains",
		"frontend: {keep: [/var/lib/x, /var/lib/x/y]}": "none within another",
	} {
		_, err := Load(dir("name: r\nversion: \"1\"\ndescription: d\napply: {"+section+"}\n", nil), "r")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", section, err, want)
		}
	}
}

func TestKeptNamesTheUnitsThatOthersStart(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	r, err := c.Resolve([]string{"accounting"}, ApplianceFrontend)
	if err != nil {
		t.Fatal(err)
	}
	kept := r.Kept()
	last := kept[len(kept)-1]
	if !r.HandsOver() || last.Roll != "accounting" || !slices.Equal(last.Units, []string{"slurmdbd.service", "vcn-slurm-db.service", "vcn-slurm-users.service"}) {
		t.Errorf("hands over: %v, keeps %+v", r.HandsOver(), kept)
	}
	if r, err = c.Resolve([]string{"base@1.2"}, ApplianceFrontend); err != nil || r.HandsOver() {
		t.Errorf("base 1.2 hands over, or %v", err)
	}
}

func TestSuccessorWaitsForNoWorker(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	r, err := c.Resolve([]string{"slurm"}, ApplianceFrontend)
	if err != nil {
		t.Fatal(err)
	}
	for _, successor := range []bool{false, true} {
		cluster := testCluster(t, r)
		cluster.Nodes[0].Successor = successor
		seed, err := Render(cluster, cluster.Nodes[0].Name, r, testManifest(r))
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"slurm-ready 0 ", "handover taken", "Wants=vcn-handover.service"} {
			if strings.Contains(string(seed), text) != successor {
				t.Errorf("successor: %v, and its seed has %q: %v", successor, text, !successor)
			}
		}
		if !strings.Contains(string(seed), "NodeName=") {
			t.Errorf("successor: %v, and nodes.conf names no worker", successor)
		}
	}
}

// frontendDisk is a frontend whose roll queue keeps a directory. Its systemctl notes what it is told.
func frontendDisk(t *testing.T, homes string) *shell {
	s := newShell(t)
	s.write("etc/vcn/keep", "path queue /var/lib/queue\npath queue /var/lib/absent\nunit queue queue.service\nunit queue idle.timer\n")
	s.write("var/lib/vcn/seed", "x")
	s.write("etc/machine-id", filepath.Base(s.root))
	errs := []error{os.MkdirAll(filepath.Join(homes, ".vcn"), 0o700), os.Symlink(homes, filepath.Join(s.root, "home"))}
	for _, name := range []string{"handover", "handover-extras"} {
		script, err := os.ReadFile("builtin/base/" + name)
		s.write("usr/lib/vcn/"+name, string(script))
		errs = append(errs, err, os.Chmod(filepath.Join(s.root, "usr/lib/vcn", name), 0o755))
	}
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	s.stub("journalctl", ":")
	s.stub("dpkg-query", `if [ $# = 1 ]; then echo hello 1; else cat $VCN_ROOT/conffiles; fi`)
	s.env = append(s.env, "VCN_SCHEDULERS="+t.TempDir())
	s.stub("sync", ":")
	s.stub("systemd-run", `shift 3; exec "$@"`)
	s.stub("systemctl", `case $* in list-units*) echo "queue.service loaded active running" ;; *is-active*) exit 3 ;; daemon-reload) ;; *) echo "$*" >>$VCN_ROOT/told ;; esac`)
	return s
}

func (s *shell) wantDrain(want string, nodes ...string) {
	s.t.Helper()
	if out, code := s.run(nil, "builtin/base/drain", append([]string{"sync", "vcn: gets a new disk"}, nodes...)...); out != want || code != 0 {
		s.t.Fatalf("drain %v: %q, %d, want %q", nodes, out, code, want)
	}
}

func TestHandoverCarriesWhatRollsKeepToEachNewDiskUntilOneStays(t *testing.T) {
	homes := t.TempDir()
	old := frontendDisk(t, homes)
	old.write("var/lib/queue/job 1", "waits")
	old.write("etc/my app", "listed")
	old.write("usr/lib/vcn/keep.d/queue", "#!/bin/sh\necho /etc/my app\n")
	if err := os.Chmod(filepath.Join(old.root, "usr/lib/vcn/keep.d/queue"), 0o755); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		old.wantDrain("w-0 unknown the frontend is getting a new disk\nfrontend idle\n", "w-0", "frontend")
	}
	old.want("told", "stop queue.service idle.timer\n")
	var next *shell
	for range 2 { // the first one never gets ready
		next = frontendDisk(t, homes)
		next.write("var/lib/queue/of the image", "x")
		if out, code := next.run(nil, "builtin/base/handover", "take"); code != 0 {
			t.Fatal(out)
		}
		next.want("var/lib/queue/job 1", "waits")
		next.want("var/lib/queue/of the image", "")
		next.want("etc/my app", "listed")
	}
	next.write("var/lib/queue/job 1", "done")
	next.run(nil, "builtin/base/handover", "take")
	next.want("var/lib/queue/job 1", "done")
	next.wantDrain("")
	next.want("home/.vcn/handover/queue.paths", "")
}

func TestServicesGoOnWhenPackingFails(t *testing.T) {
	s := frontendDisk(t, t.TempDir())
	s.write("var/lib/queue/job", "waits")
	s.stub("tar", `echo "tar: Cannot write: No space left on device" >&2; exit 2`)
	for range 2 {
		s.wantDrain("frontend failed tar: Cannot write: No space left on device\n", "frontend")
	}
	s.want("told", "stop queue.service idle.timer\n--no-block start queue.service\n")
	s.want("home/.vcn/handover.new/queue.paths", "")
	if err := os.Remove(filepath.Join(s.bin, "tar")); err != nil {
		t.Fatal(err)
	}
	s.wantDrain("")
	s.wantDrain("frontend idle\n", "frontend")
}

func TestServicesDoNotStartWithoutWhatWasKept(t *testing.T) {
	s := frontendDisk(t, t.TempDir())
	s.write("home/.vcn/handover/queue.paths", "./var/lib/queue\n")
	s.write("home/.vcn/handover/queue.tar", "damaged")
	if _, code := s.run(nil, "builtin/base/handover", "take"); code == 0 {
		t.Error("a damaged archive was taken")
	}
	s.want("run/systemd/system/queue.service.d/vcn-handover.conf", "[Unit]\nConditionPathExists=!"+s.root+"/run/vcn-handover/held\n")
	if out, code := s.run(nil, "builtin/base/handover", "taken"); code == 0 || !strings.Contains(out, "cannot be unpacked: tar: ") {
		t.Errorf("%q, %d", out, code)
	}
}
