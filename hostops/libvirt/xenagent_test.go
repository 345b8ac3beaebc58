package libvirt

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/hostops"
	"vcn/hostops/facts"
)

// answering is a guest's agent that first sends what is left of earlier exchanges, then the answer to the sync, then a text.
// As the real one can, it drops the answer to a request that has more input behind it.
func answering(t *testing.T, stale, text string) net.Conn {
	host, guest := net.Pipe()
	t.Cleanup(func() { host.Close() })
	go func() {
		defer guest.Close()
		request := func() ([]byte, bool) {
			b := make([]byte, commandBytesMax)
			n, _ := guest.Read(b)
			b = bytes.TrimPrefix(b[:n], []byte{syncByte})
			return b, json.Valid(b) && bytes.HasSuffix(b, []byte("}"))
		}
		if sync, alone := request(); alone {
			fmt.Fprintf(guest, "%s\xff{\"return\": %s}\n", stale, regexp.MustCompile(`\d+`).Find(sync))
		}
		if _, alone := request(); alone {
			fmt.Fprint(guest, text)
		}
		request() // until the host hangs up
	}()
	return host
}

func TestAnExchangeSkipsOldAnswersAndEndsWithASilentOrEndlessGuest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const stale = "half an ans\xff{\"return\": 7}\n{\"return\": {\"pid\": 1}}\n"
		if got, err := exchange(answering(t, stale, "{\"return\": {\"pid\": 2}}\n"), statusCommand(1), time.Second); err != nil || !strings.Contains(got, `"pid": 2`) {
			t.Errorf("after old answers: %q, %v", got, err)
		}
		_, err := exchange(answering(t, "", `{"error": {"class": "GenericError", "desc": "Failed to execute child process"}}`+"\n"), statusCommand(1), time.Second)
		if _, ok := notStarted(err); !ok || !errors.Is(agentError(err), hostops.ErrNoAgent) {
			t.Errorf("a refusal: %v", err)
		}
		if _, err := exchange(answering(t, "", "{"), statusCommand(1), time.Second); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a silent guest: %v", err)
		}
		if _, err := exchange(answering(t, "", strings.Repeat("x", 3*answerBytesMax)), statusCommand(1), time.Second); err == nil {
			t.Error("an endless answer is taken")
		}
	})
}

func TestXenRefusesWhatOnlyAFullMachineHas(t *testing.T) {
	plain := hostops.DomainSpec{Reservation: "r", Node: "frontend", Generation: 1, CPUs: 1, MemoryBytes: 1 << 29, Kernel: "/k", SeedPath: "/seed", Disk: hostops.Disk{Path: "/dev/sda"},
		Data: []hostops.DataDisk{{Serial: "homes", Disk: hostops.Disk{Path: "/dev/sdb"}}}, NICs: []hostops.NIC{{MAC: "52:54:00:00:00:01", Bridge: "b", MTU: 1450}}}
	text, err := buildXML(input{DomainSpec: plain, accel: facts.Xen})
	for _, want := range []string{`type="xen"`, "vcn.mtu=1450", `/disk.homes"`, `dev="xvdb"`, "<on_reboot>destroy", hostops.TapName("r", "frontend", 1, 0, 0)} {
		if err != nil || !strings.Contains(text, want) {
			t.Errorf("no %s in %s (%v)", want, text, err)
		}
	}
	for name, spoil := range map[string]func(*hostops.DomainSpec){
		"a loader":      func(s *hostops.DomainSpec) { s.Kernel = "" },
		"a device":      func(s *hostops.DomainSpec) { s.Devices = [][]string{{"0000:01:00.0"}} },
		"a limit":       func(s *hostops.DomainSpec) { s.Limits.IOPS = 100 },
		"an overlay":    func(s *hostops.DomainSpec) { s.Disk.Base = "/image" },
		"its own iSCSI": func(s *hostops.DomainSpec) { s.Disk = hostops.Disk{ISCSI: &hostops.ISCSIDisk{}} },
	} {
		s := plain
		spoil(&s)
		if _, err := buildXML(input{DomainSpec: s, accel: facts.Xen}); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAConsolesLogIsBounded(t *testing.T) {
	dir := t.TempDir()
	for range 5 {
		if err := appendLog(filepath.Join(dir, "console.log"), bytes.Repeat([]byte("x"), consoleBytesMax/2)); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]int64{"console.log": consoleBytesMax / 2, "console.log.0": consoleBytesMax} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Size() != want {
			t.Errorf("%s: %+v, %v", name, info, err)
		}
	}
}
