package rolls

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
)

func TestReadyStartsFailedUnitsAgainAndAsksLessAndLessOften_Slow(t *testing.T) {
	s := newShell(t)
	for name, content := range map[string]string{"etc/hostname": "frontend\n", "proc/uptime": "5.00 0\n", "dev/kmsg": "", "run/keep": "",
		"etc/vcn/ready.d/02-home": "#!/bin/sh\nprintf 'noise\\nno NFS\\n'; [ $(wc -l <$VCN_ROOT/started) -ge 20 ]\n", "started": ""} {
		s.write(name, content)
	}
	if err := os.Chmod(filepath.Join(s.root, "etc/vcn/ready.d/02-home"), 0o755); err != nil {
		t.Fatal(err)
	}
	s.stub("sleep", `read -r now _ <$VCN_ROOT/proc/uptime; echo $((${now%.*} + $1)).00 0 >$VCN_ROOT/proc/uptime; echo $1 >>$VCN_ROOT/pauses`)
	s.stub("systemctl", `case $1 in list-units) echo 'proc-fs-nfsd.mount loaded failed failed NFSD';; start) echo "$*" >>$VCN_ROOT/started;; esac`)
	s.run(nil, "builtin/base/ready")
	s.want("started", strings.Repeat("start --no-block -- proc-fs-nfsd.mount multi-user.target\n", 20))
	s.want("dev/kmsg", "<2>vcn: phase systemd\n<2>vcn: waiting for home: no NFS\n<2>vcn: phase home\n<2>vcn: ready frontend\n"+
		"<2>vcn: no guest agent port; readiness is said on the console only\n")
	if pauses, _ := os.ReadFile(filepath.Join(s.root, "pauses")); !bytes.HasPrefix(pauses, []byte("1\n1\n")) || !bytes.HasSuffix(pauses, []byte("\n15\n15\n")) {
		t.Errorf("its pauses are %q", pauses)
	}
}

// systemd goes on with a service's further commands after a shutdown has killed one; see builtin/base/late.
func TestServicesOfTheLatestRollsRunOneCommand(t *testing.T) {
	units, err := fs.Glob(os.DirFS("builtin"), "*/*.service")
	if err != nil || len(units) == 0 {
		t.Fatal(units, err)
	}
	for _, unit := range units {
		if text, _ := os.ReadFile("builtin/" + unit); bytes.Count(text, []byte("\nExecStart=")) > 1 {
			t.Errorf("%s has several lines ExecStart: put them into a script", unit)
		}
	}
}

func TestLongFileThatGrowsIsSentAsItsNewEnd(t *testing.T) {
	s, old := newShell(t), strings.Repeat("10.1.0.9 compute-0\n", 1000)
	s.live("etc/hosts", old, "etc/ssh/known", old)
	has, err := ListLive(liveTar(t, "etc/hosts", old, "etc/ssh/known", old))
	if err != nil {
		t.Fatal(err)
	}
	push := func(tails bool, end string) (sent, code int) {
		news, err := LiveNews(liveTar(t, "etc/hosts", old+end, "etc/ssh/known", old+end), has, tails)
		if err != nil {
			t.Fatal(err)
		}
		_, code = s.run(news, s.ability(guestapi.Live), fmt.Sprintf("%x", sha256.Sum256(news)))
		return len(news), code
	}
	if sent, code := push(true, "new\n"); sent > 4096 || code != 0 {
		t.Errorf("%d bytes are sent, and the node says %d", sent, code)
	}
	s.want("etc/hosts", old+"new\n")
	s.want("etc/ssh/known", old+"new\n")
	s.want("etc/hosts.vcn-tail", "")
	s.write("etc/hosts", "mine\n")
	if _, code := push(true, "other\n"); code == 0 {
		t.Error("an end is added to a file that was edited")
	}
	s.want("etc/hosts", "mine\n")
	if _, code := push(false, "other\n"); code != 0 {
		t.Errorf("the whole file: %d", code)
	}
	s.want("etc/hosts.vcn-saved", "mine\n")
}

func TestReadyCommandsCountOnlyTheWorkersThatAreNeeded(t *testing.T) {
	cl, recipes, manifests := builtinCluster(t)
	cl.MinWorkers = 1
	seed, err := Render(cl, "frontend", recipes[ApplianceFrontend], manifests[ApplianceFrontend])
	if err != nil {
		t.Fatal(err)
	}
	if ready, hosts := member(t, seed, "etc/vcn/ready.d/03-slurm"), member(t, seed, "etc/hosts"); !bytes.Contains(ready, []byte("slurm-ready 1 ")) || !bytes.Contains(hosts, []byte("compute-1")) {
		t.Errorf("%s\n%s", ready, hosts)
	}
	if !recipes[ApplianceWorker].TakesTails() {
		t.Error("workers get long files whole")
	}
}
