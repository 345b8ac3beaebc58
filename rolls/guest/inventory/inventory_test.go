package inventory

import (
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/rolls/guest/edits"
	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// machine is a node in a directory.
type machine struct {
	node.Node
	t        *testing.T
	packages map[string]string // stanzas by name
}

func (m *machine) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) write(name, text string) { m.must(m.Write(name, text, os.O_TRUNC)) }
func (m *machine) add(name, text string)   { m.must(m.Write(name, text, os.O_APPEND)) }
func (m *machine) remove(name string)      { m.must(os.RemoveAll(m.Path(name))) }

// seed writes a file as vcn does.
func (m *machine) seed(name, text string) {
	m.write(name, text)
	m.write(edits.RecordDir+name, edits.Digest([]byte(text))+"\n")
}

// install does what dpkg does. Each of conffiles has the package's version as its content.
func (m *machine) install(name, version, wanted string, conffiles ...string) {
	stanza := fmt.Sprintf("Package: %s\nStatus: %s ok installed\nArchitecture: amd64\nVersion: %s\nConffiles:\n", name, wanted, version)
	for _, file := range conffiles {
		m.write(file, version)
		stanza += fmt.Sprintf(" %s %x\n", file, md5.Sum([]byte(version)))
	}
	m.packages[name] = stanza + "Description: a package\n Version: not a field\n\n"
	m.write("/var/lib/dpkg/info/"+name+".list", "")
	m.writeStatus()
}

func (m *machine) writeStatus() {
	m.remove(dpkgStatus)
	for _, stanza := range m.packages {
		m.add(dpkgStatus, stanza)
	}
}

// booted returns a node that has got its seed, an account and a first-boot script's work. Before that, a handover may have brought files.
func booted(t *testing.T, handedOver ...string) *machine {
	m := &machine{Node: node.At(t.TempDir()), t: t, packages: map[string]string{}}
	m.install("ssh", "1", "install", "/etc/ssh/moduli", "/etc/ssh/ssh_config")
	m.install("less", "1", "install")
	for name, text := range map[string]string{
		passwdFile: "root:x:0:0::/root:/bin/bash\n", groupFile: "root:x:0:\nsudo:x:27:\n", shadowFile: "root:*:1:0:9:7:::\n",
		"/etc/fstab": "", "/etc/pam.d/common-auth": "one", "/etc/vcn/restarts": "", "/etc/skel/.bashrc": "", "/root/.bashrc": "",
		"/var/lib/postgresql/17/main/base/1": "empty", "/usr/local/bin/quota": "", aptStates: "", "/opt/\xff": "", "/run/x": "", "/proc/self/mounts": "frontend:/data /opt/data nfs4 rw 0 0\n",
	} {
		m.write(name, text)
	}
	built := time.Now().Add(-time.Hour)
	m.must(filepath.Walk(m.Path("/"), func(name string, _ os.FileInfo, _ error) error { return os.Chtimes(name, built, built) }))
	m.must(Record(m.Node))

	m.seed("/etc/hosts", "10.0.0.1 frontend\n")
	m.seed("/etc/slurm/slurm.conf", "one")
	m.seed(node.AccountList, "alice 2001 admin\n")
	m.seed(keepList, "path prometheus /etc/prometheus/rules.d\nowner /srv/wiki\nowner /etc/slurm\nowner /etc/skel\nimage /etc/skel/.bashrc\n")
	m.add(passwdFile, "alice:x:2001:2001:alice:/home/alice:/bin/bash\n")
	m.write(groupFile, "root:x:0:\nsudo:x:27:alice\nproject:x:60000:alice\nalice:x:2001:\n")
	m.add(shadowFile, "alice:*:1:0:9:7:::\n")
	m.write("/etc/machine-id", "1234")
	for _, name := range handedOver {
		m.write(name, "the owner's")
		m.mark(takenFile)
	}
	m.write("/etc/render/licence", "of the first boot")
	m.install("render", "1", "install")
	m.mark(firstRunDir + "/50-render")
	return m
}

// mark writes a file, and waits until the coarse clock of files has moved on.
func (m *machine) mark(name string) {
	m.write(name, "done")
	for s := (&survey{node: m.Node}); !s.changeTime("/run/x").After(s.changeTime(name)); {
		m.write("/run/x", "later")
	}
}

func (m *machine) want(additions ...string) guestapi.InventoryReport {
	m.t.Helper()
	report, err := Report(m.Node)
	m.must(err)
	var got []string
	for _, a := range report.Additions {
		got = append(got, strings.TrimSpace(a.Kind+" "+a.Name+" "+a.Version))
	}
	if !slices.Equal(got, additions) {
		m.t.Errorf("it reports %q, want %q", got, additions)
	}
	return report
}

func TestANodeThatOnlyVCNHasWrittenToReportsNothing(t *testing.T) {
	m := booted(t)
	m.want()
	m.seed("/etc/hosts", "10.0.0.1 frontend\n10.0.0.2 compute-0\n")
	m.write("/etc/slurm/slot.conf", "MaxTime=5")
	m.write("/etc/gres/gres.conf", generatedMark+" Remove this line to keep changes.\n")
	m.write("/root/.bash_history", "ls")
	m.write("/var/lib/slurm/slurmctld/job_state", "of a roll's service")
	m.write("/var/log/syslog", "a line")
	m.write("/var/lib/containers/users/2001/storage/overlay-images/images.json", "[]")
	m.write("/etc/pam.d/common-auth", "one") // saved without a change
	m.write("/opt/data/results", "on a volume")
	m.must(os.Mkdir(m.Path("/scratch"), 0o755))
	if report := m.want(); len(report.Versions) > 0 {
		t.Errorf("versions: %v", report.Versions)
	}
}

func TestEachKindOfAdditionIsNamed(t *testing.T) {
	m := booted(t)
	m.install("nginx", "2", "install", "/etc/nginx/nginx.conf")
	m.install("libpcre", "1", "install", "/etc/pcre/conf")
	m.write(aptStates, "Package: libpcre\nArchitecture: amd64\nAuto-Installed: 1\n")
	m.install("ssh", "1", "hold", "/etc/ssh/moduli", "/etc/ssh/ssh_config")
	delete(m.packages, "less")
	m.writeStatus()
	m.add(passwdFile, "bob:x:1000:1000::/home/bob:/bin/bash\n")
	m.add(groupFile, "bob:x:1000:\nlab:x:1001:alice\n")
	m.write(shadowFile, "root:$y$secret:1:0:9:7:::\n")
	for _, name := range []string{crontabDir + "/alice", "/etc/hosts", "/etc/ssh/ssh_config", "/etc/nginx/sites/mine", "/etc/render/licence",
		"/usr/local/bin/tool", "/opt/matlab/bin/matlab", "/opt/matlab/lib/a.so", "/apps/one", "/root/notes", "/var/lib/nginx/data"} {
		m.write(name, "the owner's")
	}
	m.must(os.Chmod(m.Path("/etc/fstab"), 0o600))
	m.remove("/etc/pam.d")
	m.remove("/etc/slurm/slurm.conf")
	report := m.want("package nginx 2", "held ssh", "removed less", "account bob", "crontab alice",
		"edited /etc/fstab", "edited /etc/group", "edited /etc/hosts", "edited /etc/shadow", "edited /etc/ssh/ssh_config",
		"added /apps/", "added /etc/nginx/", "added /etc/render/licence", "added /opt/matlab/", "added /root/notes", "added /usr/local/bin/tool", "added /var/lib/nginx/",
		"deleted /etc/pam.d/", "deleted /etc/slurm/slurm.conf")
	if version, differs := report.Versions["less"]; !differs || version != "" {
		t.Errorf("versions: %v", report.Versions)
	}
}

func TestDataOfAPreinstalledServiceIsOneAdditionUntilItIsKept(t *testing.T) {
	m := booted(t)
	m.write("/var/lib/postgresql/17/main/base/1", "a year's results")
	m.want("edited /var/lib/postgresql/")
	m.write("/var/lib/postgresql/17/main/base/2", "another table")
	m.want("edited /var/lib/postgresql/")
	m.seed(keepList, "owner /var/lib/postgresql\n")
	m.want()
}

func TestDataAnywhereInVarOrInLocalHomesIsAnAddition(t *testing.T) {
	m := booted(t)
	for _, name := range []string{"/home/alice/thesis", "/var/lib/containers/users/2001/storage/volumes/db/_data/table",
		"/var/lib/private/wiki/db", "/var/lib/results.db", "/var/spool/orders/1", "/var/www/index.html"} {
		m.write(name, "the owner's")
	}
	m.want("added /home/", "added /var/lib/containers/", "added /var/lib/private/", "added /var/lib/results.db", "added /var/spool/orders/", "added /var/www/")
}

func TestWhatTheNextDiskGetsIsNoAddition(t *testing.T) {
	m := booted(t)
	m.write(keepHooks+"/files", "#!/bin/sh\necho /opt/shared\n")
	m.must(os.Chmod(m.Path(keepHooks+"/files"), 0o755))
	m.write(copiedList, "./opt/copied\x00./opt/copied/one\x00")
	m.write(generatedDir+"/render", "/etc/render/*.state\n")
	for _, name := range []string{"/etc/prometheus/rules.d/mine.yml", "/srv/wiki/page", "/opt/shared/one", "/opt/copied/one", "/etc/render/a.state", "/etc/slurm/prolog"} {
		m.write(name, "kept")
	}
	m.want()
	for _, name := range []string{"/etc/slurm/slurm.conf", "/etc/skel/.bashrc", "/opt/copied/two", "/srv/other"} {
		m.write(name, "not kept")
	}
	m.want("edited /etc/skel/.bashrc", "edited /etc/slurm/slurm.conf", "added /opt/copied/", "added /srv/")
}

func TestAnUpdateInPlaceChangesVersionsAndIsNoAddition(t *testing.T) {
	m := booted(t)
	m.must(Adopt(m.Node, func() error {
		m.install("ssh", "2", "install", "/etc/ssh/moduli")
		m.remove("/etc/ssh/ssh_config")
		m.install("libnew", "1", "install", "/etc/new/conf")
		m.write("/etc/pam.d/common-auth", "generated anew")
		m.write("/etc/fstab.dpkg-dist", "")
		m.add(passwdFile, "sshd:x:100:100::/run/sshd:/bin/false\n")
		m.add(groupFile, "_ssh:x:101:\n")
		return os.Symlink("/lib/ssh.service", m.Path("/etc/vcn/sshd.service"))
	}))
	if report := m.want(); len(report.Versions) != 1 || report.Versions["ssh"] != "2" {
		t.Errorf("versions: %v", report.Versions)
	}
	m.install("ssh", "3", "install", "/etc/ssh/moduli")
	m.want("package ssh 3")
}

func TestAnUpdateInPlaceHidesNothingOfTheOwner(t *testing.T) {
	m := booted(t)
	m.install("nginx", "1", "install")
	m.write("/etc/pam.d/common-auth", "the owner's")
	m.add(passwdFile, "bob:x:1000:1000::/home/bob:/bin/bash\n")
	failure := errors.New("dpkg has failed")
	err := Adopt(m.Node, func() error {
		m.install("nginx", "2", "install")
		m.add("/etc/pam.d/common-auth", ", and the update's")
		for _, meanwhile := range []string{"/etc/ssh/ssh_config", "/etc/hosts", "/etc/mine", "/opt/mine"} {
			m.write(meanwhile, "the owner's")
		}
		return failure
	})
	if !errors.Is(err, failure) {
		t.Errorf("Adopt returns %v", err)
	}
	m.want("package nginx 2", "account bob", "edited /etc/hosts", "edited /etc/pam.d/common-auth", "edited /etc/ssh/ssh_config", "added /etc/mine", "added /opt/mine")
}

func TestALongReportNamesDirectoriesAndCountsTheRest(t *testing.T) {
	m := booted(t)
	for i := range 100 {
		m.write(fmt.Sprint("/usr/local/bin/tool", i), "")
	}
	m.write("/etc/mine", "")
	m.want("edited /usr/local/bin/", "added /etc/mine")
	for i := range 100 {
		m.write(fmt.Sprint("/etc/mine", i), "")
	}
	if report, _ := Report(m.Node); len(report.Additions) != guestapi.AdditionsMax || report.More != 102-guestapi.AdditionsMax {
		t.Errorf("%d additions and %d more", len(report.Additions), report.More)
	}
	if all, _ := List(m.Node); len(all.Additions) != 201 {
		t.Errorf("the whole list has %d additions", len(all.Additions))
	}
}

func TestWithoutItsBaselineANodeCannotAnswerAndStillUpdates(t *testing.T) {
	m := booted(t)
	m.remove(baselineFile)
	if _, err := Report(m.Node); err == nil {
		t.Error("it answers")
	}
	installed := false
	if m.must(Adopt(m.Node, func() error { installed = true; return nil })); !installed {
		t.Error("the update was not installed")
	}
}

func TestWhatAHandoverHasBroughtIsAnAdditionOnceItIsNoLongerKept(t *testing.T) {
	m := booted(t, "/srv/wiki/page", "/opt/dropped-before-the-first-report/tool")
	m.want("added /opt/dropped-before-the-first-report/")
	m.seed(keepList, "")
	m.want("added /opt/dropped-before-the-first-report/", "added /srv/")
}

func TestAnUpdateIsMissingWhileAServiceRunsTheFormerFiles(t *testing.T) {
	m := booted(t)
	update := func(version string) {
		m.must(Adopt(m.Node, func() error {
			m.install("ssh", version, "install")
			m.install("less", version, "install")
			m.write("/var/lib/dpkg/info/ssh.list", "/lib\n/lib/libssh.so.1."+version+"\n")
			return nil
		}))
	}
	want := func(ssh, less string) {
		t.Helper()
		if got := m.want().Versions; got["ssh"] != ssh || got["less"] != less {
			t.Errorf("versions: %v; want ssh %s and less %s", got, ssh, less)
		}
	}
	update("2")
	want("2", "2")

	update("3")
	m.write("/proc/7/maps", "1-2 r-xp 0 fe:00 7   /usr/lib/libssh.so.1.2 (deleted)\n")
	m.must(NoteUnrestarted(m.Node, []string{"7"}))
	want("2", "3")
	update("4")
	want("2", "4")

	m.remove("/proc/7")
	want("4", "4")
}
