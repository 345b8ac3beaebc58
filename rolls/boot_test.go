package rolls

import (
	"net"
	"os/exec"
	"testing"
	"time"
)

func TestWorkerWaitsLongerForASilentControllerAndKeepsItsDaemon(t *testing.T) {
	s := newShell(t)
	s.env = append(s.env, "VCN_RUN="+s.root, "SLURM_CONF=usual")
	s.stub("systemctl", `[ "$1" != restart ] || echo restart >>$VCN_ROOT/restarts`)
	s.stub("sleep", ":")
	for _, step := range []struct {
		sinfo, says string
	}{
		{"exit 1", "the controller does not answer\n"},
		{"echo 'idle* none'", "the controller says: idle*\n"},
		{"echo 'idle none'", ""},
	} {
		s.stub("sinfo", "echo $SLURM_CONF >>$VCN_ROOT/asked; "+step.sinfo)
		if out, code := s.run(nil, "builtin/slurm/slurmd-ready"); out != step.says || (code == 0) != (out == "") {
			t.Errorf("after %s it says %q with exit code %d, want %q", step.sinfo, out, code, step.says)
		}
	}
	s.want("asked", "usual\n/usr/lib/vcn/slurm-patient.conf\n/usr/lib/vcn/slurm-patient.conf\n")
	s.want("restarts", "")
}

func TestOnlyEmulatedNodesAwaitTheTimeOfTheirFrontend(t *testing.T) {
	for _, c := range []struct {
		name, node, cmdline, uptime string
		waits                       bool
	}{
		{"emulated worker", "compute-0", "quiet norandmaps", "40.00", true},
		{"worker with KVM", "compute-0", "quiet", "40.00", false},
		{"frontend", "frontend", "quiet norandmaps", "40.00", false},
		{"after a quarter of an hour", "compute-0", "quiet norandmaps", "900.00", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newShell(t)
			s.write("etc/hostname", c.node+"\n")
			s.write("proc/cmdline", c.cmdline+"\n")
			s.write("proc/uptime", c.uptime+" 0\n")
			server, err := net.ListenPacket("udp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			address, port, _ := net.SplitHostPort(server.LocalAddr().String())
			cmd := exec.CommandContext(t.Context(), "bash", "builtin/base/await-frontend", address, port)
			cmd.Env = s.env
			ended := make(chan error, 1)
			go func() {
				ended <- cmd.Run()
				server.Close()
			}()
			request := make([]byte, 100)
			n, client, err := server.ReadFrom(request)
			if asked := err == nil; asked != c.waits {
				t.Fatalf("it has asked: %v", asked)
			}
			if c.waits {
				if n != 48 || request[0] != 0x23 {
					t.Errorf("its request is %q", request[:n])
				}
				request[0] = 0xe4 // a server's answer, and no character of UTF-8
				if _, err := server.WriteTo(request[:n], client); err != nil {
					t.Fatal(err)
				}
			}
			select {
			case err := <-ended:
				if err != nil {
					t.Error(err)
				}
			case <-time.After(time.Minute):
				t.Error("it still waits")
			}
		})
	}
}
