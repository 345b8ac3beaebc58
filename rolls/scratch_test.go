package rolls

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// scratchShell is a node with /scratch. It has been up for as many seconds.
func scratchShell(t *testing.T, uptime string) *shell {
	t.Helper()
	s := newShell(t)
	s.write("proc/uptime", uptime+" 1.00\n")
	s.write("dev/kmsg", "")
	s.write("etc/hostname", "compute-0\n")
	s.write("var/lib/vcn/x", "")
	s.write("sys/block/vda/size", "8388608\n")
	s.write("etc/mfs/x", "")
	return s
}

// bash runs one of the roll's scripts.
func (s *shell) bash(script string, args ...string) (string, int) {
	s.t.Helper()
	cmd := exec.Command("bash", append([]string{"builtin/scratch/" + script}, args...)...)
	cmd.Env = s.env
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, _ := cmd.Output()
	if stderr.Len() > 0 {
		s.t.Logf("%s: %s", script, &stderr)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

func TestFrontendIsReadyWhenItReadsWhatEachWorkerWroteToScratch(t *testing.T) {
	s := scratchShell(t, "20.5")
	s.write("usr/lib/vcn/scratch-master", "")
	s.stub("mfssetgoal", `echo "goal $*" >>$STUB/updates`)
	s.stub("mfssettrashtime", `echo "trash $*" >>$STUB/updates`)
	if out, code := s.bash("scratch", "ready", "2"); out != "/scratch does not answer\n" || code != 1 {
		t.Errorf("not mounted: %q, %d", out, code)
	}
	s.write("scratch/.masterinfo", "")
	if out, code := s.bash("scratch", "ready", "2"); out != "0 of 2 workers share their disks\n" || code != 1 {
		t.Errorf("no worker: %q, %d", out, code)
	}
	if want := "goal -r 1 " + s.root + "/scratch\ntrash -r 0 " + s.root + "/scratch\n"; s.updates() != want {
		t.Errorf("updates %q, want %q", s.updates(), want)
	}
	if m := s.mode("scratch"); m.Perm() != 0o777 || m&os.ModeSticky == 0 {
		t.Errorf("/scratch has mode %v", m)
	}
	s.write("scratch/.vcn/workers/compute-0", "compute-0\n")
	s.write("scratch/.vcn/workers/compute-1", "") // its content has not come yet
	if out, code := s.bash("scratch", "ready", "2"); out != "1 of 2 workers share their disks\n" || code != 1 {
		t.Errorf("one worker: %q, %d", out, code)
	}
	s.write("scratch/.vcn/workers/compute-1", "compute-1\n")
	if out, code := s.bash("scratch", "ready", "2"); out != "" || code != 0 {
		t.Errorf("both: %q, %d", out, code)
	}
	// Later boots do not wait for workers.
	s.do(os.RemoveAll(filepath.Join(s.root, "scratch/.vcn/workers/compute-1")))
	if out, code := s.bash("scratch", "ready", "2"); out != "" || code != 0 {
		t.Errorf("a later boot: %q, %d", out, code)
	}
}

func TestNodeIsReadyWithoutScratchAfterFiveMinutes(t *testing.T) {
	s := scratchShell(t, "299.9")
	if out, code := s.bash("scratch", "ready"); out != "/scratch does not answer\n" || code != 1 {
		t.Errorf("before: %q, %d", out, code)
	}
	s.write("proc/uptime", "300.0 1.00\n")
	if out, code := s.bash("scratch", "ready"); out != "" || code != 0 {
		t.Errorf("after: %q, %d", out, code)
	}
	s.want("dev/kmsg", "<2>vcn: this node is ready without /scratch: /scratch does not answer\n")
}

func TestScratchLeavesAPartOfEachDiskToTheSystem(t *testing.T) {
	s := scratchShell(t, "1")
	for _, c := range []struct{ sectors, how, want string }{
		{"8388608", "stay", "~/var/lib/mfs/disk -1024MiB\n"},      // 4 GiB
		{"209715200", "stay", "~/var/lib/mfs/disk -10240MiB\n"},   // 100 GiB
		{"209715200", "leave", "*~/var/lib/mfs/disk -10240MiB\n"}, // gets no new data
	} {
		s.write("sys/block/vda/size", c.sectors+"\n")
		if out, code := s.bash("disk", c.how); out != "" || code != 0 {
			t.Errorf("%v: %q, %d", c, out, code)
		}
		s.want("etc/mfs/mfshdd.cfg", c.want)
	}
}

func TestWorkerEmptiesItsDiskWhileTheFrontendSaysSo(t *testing.T) {
	s := scratchShell(t, "1")
	s.write("scratch/.vcn/leave/compute-1", "")
	s.write("scratch/.vcn/workers/x", "")
	s.stub("systemctl", `cat $VCN_ROOT/etc/mfs/mfshdd.cfg >>$STUB/updates`)
	cmd := exec.Command("bash", "builtin/scratch/disk", "watch")
	cmd.Env, cmd.SysProcAttr = append(s.env, "VCN_PAUSE=0.05"), &syscall.SysProcAttr{Setpgid: true}
	s.do(cmd.Start())
	defer func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	}()
	until := func(what string, holds func() bool) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("%s: not within a minute; updates %q", what, s.updates())
			}
		}
	}
	until("its file for the frontend", func() bool {
		b, _ := os.ReadFile(filepath.Join(s.root, "scratch/.vcn/workers/compute-0"))
		return string(b) == "compute-0\n"
	})
	if got := s.updates(); got != "" {
		t.Errorf("nobody asked it to leave: %q", got)
	}
	const leaves, stays = "*~/var/lib/mfs/disk -1024MiB\n", "~/var/lib/mfs/disk -1024MiB\n"
	s.write("scratch/.vcn/leave/compute-0", "")
	until("it leaves", func() bool { return s.updates() == leaves })
	s.do(os.Remove(filepath.Join(s.root, "scratch/.vcn/leave/compute-0")))
	until("it stays", func() bool { return s.updates() == leaves+stays })
}

// scratchMaster answers as mfsmaster 3.0.117 does. Its disks are by address.
type scratchMaster struct {
	mu        sync.Mutex
	disks     map[string]string // shares, emptied or away
	lonely    uint32            // pieces that are only on disks that are being emptied
	lost      uint32
	version4  bool
	silent    bool // it ends every connection at once
	noTables  bool // it lists its servers, and ends the connection at the next question
	forgotten []string
}

func (m *scratchMaster) set(address, does string, lonely uint32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.disks[address], m.lonely = does, lonely
}

func (m *scratchMaster) hangsUpAt(kind uint32) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.silent || m.noTables && kind != 500
}

func (m *scratchMaster) answer(kind uint32, data []byte) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	var b []byte
	switch kind {
	case 500:
		for address, does := range m.disks {
			d := make([]byte, 69)
			copy(d[4:], net.ParseIP(address).To4())
			binary.BigEndian.PutUint16(d[8:], 9422)
			switch does {
			case "away":
				d[0] = 1
			case "shares":
				binary.BigEndian.PutUint64(d[20:], 4<<30)
			case "emptied":
				binary.BigEndian.PutUint64(d[40:], 4<<30)
			}
			if m.version4 {
				d = slices.Insert(d, 8, d[4], d[5], d[6], d[7])
			}
			b = append(b, d...)
		}
	case 516:
		b = make([]byte, 969)
		if m.version4 {
			b = make([]byte, 3873)
		}
		binary.BigEndian.PutUint32(b[1+44:], m.lost)
		binary.BigEndian.PutUint32(b[1+44+4:], 700+m.lonely)
		binary.BigEndian.PutUint32(b[1+484+44:], m.lost+m.lonely)
		binary.BigEndian.PutUint32(b[1+484+44+4:], 700)
	case 524:
		m.forgotten = append(m.forgotten, net.IP(data[1:5]).String())
		delete(m.disks, m.forgotten[len(m.forgotten)-1])
		b = []byte{0}
	}
	return b
}

func (m *scratchMaster) serve(c net.Conn) {
	defer c.Close()
	head := make([]byte, 8)
	for {
		if _, err := io.ReadFull(c, head); err != nil {
			return
		}
		if m.hangsUpAt(binary.BigEndian.Uint32(head)) {
			return
		}
		kind, data := binary.BigEndian.Uint32(head), make([]byte, binary.BigEndian.Uint32(head[4:]))
		if _, err := io.ReadFull(c, data); err != nil {
			return
		}
		b := m.answer(kind, data)
		out := binary.BigEndian.AppendUint32(make([]byte, 8), kind+1) // first that it is there
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(b))), b...)
		if _, err := c.Write(out); err != nil {
			return
		}
	}
}

// leavingScratch is a frontend with three workers, whose master answers.
func leavingScratch(t *testing.T) (*shell, *scratchMaster) {
	t.Helper()
	s := scratchShell(t, "1000")
	s.write("run/x", "")
	s.write("etc/hosts", "127.0.0.1 localhost\n10.1.0.1 frontend\n10.1.0.10 w-0 w-0.cluster.internal\n10.1.0.11 w-1\n10.1.0.12 w-2\n")
	s.do(os.MkdirAll(filepath.Join(s.root, "scratch/.vcn/leave"), 0o755))
	m := &scratchMaster{disks: map[string]string{"10.1.0.10": "shares", "10.1.0.11": "shares", "10.1.0.12": "shares"}, lost: 3}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go m.serve(c)
		}
	}()
	s.env = append(s.env, "VCN_MASTER="+strings.Replace(l.Addr().String(), ":", "/", 1))
	return s, m
}

func (s *shell) leave(reason string, workers ...string) string {
	s.t.Helper()
	out, code := s.bash("leave", append([]string{"sync", "vcn: " + reason}, workers...)...)
	if code != 0 {
		s.t.Errorf("exit code %d: %s", code, out)
	}
	return out
}

// told returns the workers that are to hand over their part.
func (s *shell) told() []string {
	s.t.Helper()
	names := []string{}
	all, err := os.ReadDir(filepath.Join(s.root, "scratch/.vcn/leave"))
	s.do(err)
	for _, f := range all {
		names = append(names, f.Name())
	}
	return names
}

func TestWorkerLeavesWhenItsPartOfScratchIsElsewhere_Slow(t *testing.T) {
	t.Run("MooseFS 3", func(t *testing.T) { workerLeavesScratch(t, false) })
	t.Run("MooseFS 4", func(t *testing.T) { workerLeavesScratch(t, true) })
}

func workerLeavesScratch(t *testing.T, version4 bool) {
	s, m := leavingScratch(t)
	m.mu.Lock()
	m.version4 = version4
	m.mu.Unlock()
	if got, want := s.leave("leaves the cluster", "w-1", "w-2"), "w-1 busy it is to hand over its part of /scratch\nw-2 busy it is to hand over its part of /scratch\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got := s.told(); !slices.Equal(got, []string{"w-1", "w-2"}) {
		t.Errorf("told: %v", got)
	}
	m.set("10.1.0.11", "emptied", 70000)
	if got, want := s.leave("leaves the cluster", "w-1"), "w-1 busy it hands over its part of /scratch: 70000 pieces are left\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got := s.told(); !slices.Equal(got, []string{"w-1"}) {
		t.Errorf("told: %v", got)
	}
	m.set("10.1.0.11", "emptied", 0)
	s.leave("leaves the cluster", "w-1")
	if got := s.leave("leaves the cluster", "w-1"); got != "w-1 idle\n" {
		t.Errorf("%q", got)
	}
	// It has left: nobody waits for its disk any more.
	m.set("10.1.0.11", "away", 0)
	s.write("etc/hosts", "10.1.0.1 frontend\n10.1.0.10 w-0\n10.1.0.12 w-2\n")
	if got := s.leave("none"); got != "" || len(s.told()) != 0 {
		t.Errorf("%q, told %v", got, s.told())
	}
	if !slices.Equal(m.forgotten, []string{"10.1.0.11"}) {
		t.Errorf("forgotten: %v", m.forgotten)
	}
}

func TestWorkerWaitsWhileItsPartOfScratchMayStillBeSaved(t *testing.T) {
	for name, change := range map[string]func(*scratchMaster){
		"the master answers only in part":      func(m *scratchMaster) { m.noTables = true },
		"the other workers are reconnecting":   func(m *scratchMaster) { m.disks["10.1.0.11"], m.disks["10.1.0.12"] = "away", "away" },
		"its disk is marked before its pieces": func(m *scratchMaster) { m.disks["10.1.0.10"] = "emptied" },
	} {
		t.Run(name, func(t *testing.T) {
			s, m := leavingScratch(t)
			m.mu.Lock()
			change(m)
			m.mu.Unlock()
			if got := s.leave("gets a new disk", "w-0"); !strings.HasPrefix(got, "w-0 busy ") {
				t.Errorf("got %q, want it to be busy", got)
			}
		})
	}
}

func TestFrontendThatGotReadyWithoutScratchSetsItUpLater(t *testing.T) {
	s, _ := leavingScratch(t)
	s.do(os.RemoveAll(filepath.Join(s.root, "scratch/.vcn")))
	script, err := os.ReadFile("builtin/scratch/scratch")
	s.do(err)
	s.write("usr/lib/vcn/scratch", string(script))
	s.write("usr/lib/vcn/scratch-master", "")
	s.write("scratch/.masterinfo", "")
	s.stub("mfssetgoal", "true")
	s.stub("mfssettrashtime", "true")
	s.leave("leaves the cluster", "w-1")
	if got := s.told(); !slices.Equal(got, []string{"w-1"}) {
		t.Errorf("told %v, want w-1", got)
	}
}

func TestScratchKeepsNoWorkerFromLeaving(t *testing.T) {
	s, m := leavingScratch(t)
	if got := s.leave("moves to another host", "w-0"); got != "w-0 idle\n" || len(s.told()) != 0 {
		t.Errorf("with its disk: %q, told %v", got, s.told())
	}
	if got := s.leave("gets a new disk", "w-0", "w-1", "w-2"); strings.Count(got, " idle no worker is left") != 3 {
		t.Errorf("all workers: %q", got)
	}
	m.set("10.1.0.10", "emptied", 5)
	s.leave("leaves the cluster", "w-0")
	s.write("run/vcn-scratch-leave/w-0", "emptied-5 1000\n") // long ago
	if got := s.leave("leaves the cluster", "w-0"); got != "w-0 idle a part of /scratch is lost with it\n" {
		t.Errorf("no room elsewhere: %q", got)
	}
	m.set("10.1.0.10", "emptied", 4)
	if got := s.leave("leaves the cluster", "w-0"); !strings.HasPrefix(got, "w-0 busy ") {
		t.Errorf("it goes on: %q", got)
	}
	m.mu.Lock()
	m.silent = true
	m.mu.Unlock()
	if got := s.leave("leaves the cluster", "w-0"); !strings.HasPrefix(got, "w-0 busy ") {
		t.Errorf("no answer: %q", got)
	}
	s.write("run/vcn-scratch-leave/w-0", "away-unknown 1000\n")
	if got := s.leave("leaves the cluster", "w-0"); !strings.HasPrefix(got, "w-0 idle ") {
		t.Errorf("no answer for long: %q", got)
	}
}

func TestLogOfScratchIsReadAfterAPowerCut(t *testing.T) {
	const line = "1: 1798016400|LENGTH(132,4,0)\n"
	zeros := strings.Repeat("\x00", 3000)
	for _, c := range []struct{ name, log, want string }{
		{"whole", line + line, line + line},
		{"zeros at the end", line + line + zeros, line + line},
		{"half a line", line + "2: 17980164", line},
		{"half a line and zeros", line + "2: 17980164" + zeros, line},
	} {
		s := scratchShell(t, "1")
		s.write("var/lib/mfs/metadata.mfs.back", "MFSM")
		s.write("var/lib/mfs/changelog.0.mfs", c.log)
		s.write("var/lib/mfs/changelog.1.mfs", line)
		s.stub("mfsmaster", `echo "$*" >>$STUB/updates`)
		if out, code := s.run(nil, "builtin/scratch/master"); out != "" || code != 0 || s.updates() != "-a start\n" {
			t.Errorf("%s: %q, %d, started with %q", c.name, out, code, s.updates())
		}
		s.want("var/lib/mfs/changelog.0.mfs", c.want)
		s.want("var/lib/mfs/changelog.1.mfs", line)
		s.want("var/lib/mfs/metadata.mfs", "")
		s.want("dev/kmsg", "")
	}
}

func TestScratchStartsWithADamagedLog(t *testing.T) {
	s := scratchShell(t, "1")
	s.write("var/lib/mfs/metadata.mfs.empty", "MFSM NEW")
	s.stub("chown", `echo "chown $*" >>$STUB/updates`)
	s.stub("mfsmaster", `echo "$*" >>$STUB/updates; [ "$2" = -i ]`)
	if out, code := s.run(nil, "builtin/scratch/master"); out != "" || code != 0 {
		t.Errorf("%q, %d", out, code)
	}
	s.want("var/lib/mfs/metadata.mfs", "MFSM NEW")
	if want := "chown mfs:mfs metadata.mfs\n-a start\n-a -i start\n"; s.updates() != want {
		t.Errorf("%q, want %q", s.updates(), want)
	}
	s.want("dev/kmsg", "<2>vcn: /scratch: its log is damaged, and the last changes are lost\n")
}
