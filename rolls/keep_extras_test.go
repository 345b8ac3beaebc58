package rolls

import (
	"cmp"
	"crypto/md5"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// handOver packs on one disk, and returns the next one after prepare has filled it and it has unpacked.
func (s *shell) handOver(homes string, prepare func(next *shell)) *shell {
	s.t.Helper()
	s.wantDrain("frontend idle\n", "frontend")
	next := frontendDisk(s.t, homes)
	prepare(next)
	if out, code := next.run(nil, "builtin/base/handover", "take"); code != 0 {
		s.t.Fatal(out)
	}
	next.wantDrain("")
	return next
}

func (s *shell) journal() string { return "var/log/journal/" + filepath.Base(s.root) }

func (s *shell) formerCopies() []string {
	copies, _ := filepath.Glob(filepath.Join(s.root, "var/backups/vcn/*"))
	return copies
}

func TestOwnersPathsBringNoOldFileOfARollOrAPackage(t *testing.T) {
	homes := t.TempDir()
	old := frontendDisk(t, homes)
	old.write("etc/vcn/keep", "owner /etc/ssh\nowner /absent\nimage /etc/ssh/vcn.conf\n")
	old.write("var/lib/vcn/written/etc/ssh/keys/gone", "digest")
	old.write("conffiles", fmt.Sprintf(" /etc/ssh/moduli %x\n /etc/ssh/edited %[1]x\n", md5.Sum([]byte("old"))))
	for _, name := range []string{"vcn.conf", "keys/gone", "moduli", "my key", "of a later roll"} {
		old.write("etc/ssh/"+name, "old")
	}
	old.write("etc/ssh/edited", "mine")
	next := old.handOver(homes, func(next *shell) {
		next.write("var/lib/vcn/written/etc/ssh/of a later roll", "digest")
		next.write("conffiles", fmt.Sprintf(" /etc/ssh/edited %x\n", md5.Sum([]byte("new"))))
		for _, name := range []string{"vcn.conf", "moduli", "edited", "of a later roll"} {
			next.write("etc/ssh/"+name, "new")
		}
	})
	for name, want := range map[string]string{"my key": "old", "edited": "mine", "vcn.conf": "new", "moduli": "new", "of a later roll": "new", "keys/gone": ""} {
		next.want("etc/ssh/"+name, want)
	}
}

func TestKeptFilesOfAnAccountThatIsGoneGoToRoot(t *testing.T) {
	homes := t.TempDir()
	old := frontendDisk(t, homes)
	old.write("etc/vcn/keep", "owner /opt/my\n")
	old.write("opt/my", "secret")
	const daemon = 1
	uid := cmp.Or(os.Getuid(), daemon)
	owner, err := user.LookupId(strconv.Itoa(uid))
	if err := cmp.Or(err, os.Chown(filepath.Join(old.root, "opt/my"), uid, -1)); err != nil {
		t.Fatal(err)
	}
	for table, want := range map[string]string{"etc/passwd": "", "etc/vcn/accounts": "", "etc/elsewhere": "-h 0 ./opt/my\n"} {
		next := old.handOver(homes, func(next *shell) {
			next.write(table, owner.Username+":x:7:7::/:\n")
			next.stub("chown", `echo "$*" >>$VCN_ROOT/given`)
		})
		next.want("given", want)
		old.wantDrain("")
	}
}

func TestHandoverBringsTheJournalAndTheLastCopiesOfEtc(t *testing.T) {
	homes := t.TempDir()
	old := frontendDisk(t, homes)
	old.write(old.journal()+"/system@1.journal", "logins")
	old.write("etc/motd", "mine")
	old.write("etc/large", strings.Repeat("x", 2<<20))
	old.write("etc/munge/munge.key", "secret")
	old.write("var/spool/cron/crontabs/alice", "daily")
	for month := 1; month <= 5; month++ {
		old.write(fmt.Sprintf("var/backups/vcn/2020-0%d-01T000000Z/packages", month), "earlier")
	}
	next := old.handOver(homes, func(*shell) {})
	next.want(next.journal()+"/system@1.journal", "logins")
	copies := next.formerCopies()
	if len(copies) != 5 || !strings.Contains(copies[0], "2020-02") {
		t.Fatalf("want the new copy and the four before it: %v", copies)
	}
	next.want("var/backups/vcn/"+filepath.Base(copies[4])+"/packages", "hello 1\n")
	names, err := exec.Command("tar", "-tf", copies[4]+"/etc.tar.gz").Output()
	for name, want := range map[string]bool{"etc/motd": true, "crontabs/alice": true, "large": false, "munge.key": false} {
		if strings.Contains(string(names), name) != want {
			t.Errorf("%s is in the copy: %v, %v", name, !want, err)
		}
	}
	if info, err := os.Stat(filepath.Dir(copies[4])); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("not for root alone: %v, %v", info, err)
	}
}

func TestFullHomesStopAHandoverOnlyForTheOwnersPaths(t *testing.T) {
	homes := t.TempDir()
	old := frontendDisk(t, homes)
	old.write(old.journal()+"/system@1.journal", "logins")
	old.write("var/lib/queue/job", "waits")
	old.stub("stat", "echo '0 * 4096'")
	old.stub("tar", `case $* in *.extras/*) echo "tar: No space left on device" >&2; exit 2 ;; esac; PATH=/usr/bin:/bin exec tar "$@"`)
	next := old.handOver(homes, func(*shell) {})
	next.want("var/lib/queue/job", "waits")
	next.want(next.journal()+"/system@1.journal", "")

	old.wantDrain("")
	old.write("etc/vcn/keep", "owner /var/lib/queue\n")
	old.wantDrain("frontend failed tar: No space left on device\n", "frontend")
}

func TestHandoverStopsNothingWhileAnUpdateRuns(t *testing.T) {
	s := frontendDisk(t, t.TempDir())
	s.write("run/vcn-update/change.lock", "")
	s.stub("flock", `echo "awaited ${3##*/run/}" >>$VCN_ROOT/told`)
	s.wantDrain("frontend idle\n", "frontend")
	s.want("told", "awaited vcn-update/change.lock\nstop queue.service idle.timer\n")
}

func TestFrontendIsToldOfKeptPathsAndThePolicyWhileItRuns(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	r := mustResolve(t, c, ApplianceFrontend, "slurm")
	cluster := testCluster(t, r)
	cluster.KeepPaths, cluster.PatchWithin = []string{"/etc/ssh/sshd_config.d"}, 14*24*time.Hour
	live, err := RenderLive(cluster, cluster.Nodes[0].Name, r, testManifest(r))
	for _, want := range []string{"owner /etc/ssh/sshd_config.d\nimage /etc/ssh/sshd_config.d/vcn.conf\n", "\x001209600\n", "start vcn-update.service"} {
		if !strings.Contains(string(live), want) {
			t.Errorf("the live files lack %q: %v", want, err)
		}
	}
}
