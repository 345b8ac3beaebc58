//go:build rooted && scenarios

package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"vcn/api"
)

// socket is one that listens on a node.
type socket struct {
	kind    string // tcp, udp, u_str, u_dgr or u_seq
	address string
	program string // "kernel" if no process has it
	pid     string
}

func (s socket) String() string { return s.program + " " + s.kind + " " + s.address }

var socketProcess = regexp.MustCompile(`\("([^"]+)",pid=(\d+)`)

// parseSockets reads the output of ss, and keeps the sockets that take connections or datagrams from anybody.
func parseSockets(listing string) (all []socket) {
	for line := range strings.Lines(listing) {
		f := strings.Fields(line)
		s, state := socket{kind: f[0], address: f[4], program: "kernel", pid: "1"}, f[1]
		for _, process := range socketProcess.FindAllStringSubmatch(line, -1) {
			if s.pid == "1" { // systemd keeps the sockets that it has handed over
				s.program, s.pid = process[1], process[2]
			}
		}
		switch {
		case state == "LISTEN", s.kind == "udp" && state == "UNCONN", s.kind == "u_dgr" && s.address != "*":
			all = append(all, s)
		}
	}
	return all
}

// connectProgram prints what becomes of a connection to a socket of a kind and an address.
const connectProgram = `use IO::Socket::IP; use IO::Socket::UNIX;
($kind, $address) = @ARGV;
%types = (u_str => SOCK_STREAM, u_dgr => SOCK_DGRAM, u_seq => SOCK_SEQPACKET);
$connected = $kind eq "tcp" ? IO::Socket::IP->new($address) : IO::Socket::UNIX->new(Type => $types{$kind}, Peer => $address);
print $connected ? "connected" : $!, "\n"`

// refusal returns the proof that an account cannot connect, although it sees the same mounts as the socket's process.
func (s socket) refusal() proof {
	script := fmt.Sprintf("sudo LC_ALL=C nsenter --mount --target %s --setuid $UID --setgid $UID perl -e '%s' %s '%s'", s.pid, connectProgram, s.kind, s.address)
	if s.kind == "tcp" {
		return proof{script, "Connection refused"}
	}
	return proof{script, "Permission denied"}
}

// socketsAreGuarded lists the sockets of each node, and finds each in socketGuards. alice, who owns none of them,
// then tries their guards without sudo.
func socketsAreGuarded(t *testing.T, alice login, cluster string) {
	for _, node := range namesOf(must[api.Reservation](t, "show", cluster)) {
		t.Run(node, func(t *testing.T) {
			sockets := parseSockets(alice.run(t, askMax, cluster, node, "sudo ss --no-header --all --numeric --processes --tcp --udp --unix\n"))
			if !slices.ContainsFunc(sockets, func(s socket) bool { return strings.HasSuffix(s.address, ":22") }) {
				t.Fatalf("not even sshd is among %v", sockets)
			}
			proofs := map[string]proof{}
			for _, s := range sockets {
				i := slices.IndexFunc(socketGuards, func(g socketGuard) bool { return g.covers(s) })
				if i < 0 {
					t.Errorf("nothing says what guards %q against a second account: add it to socketGuards", s)
					continue
				}
				g := socketGuards[i]
				t.Logf("%s: %s", s, g.guard)
				if g.closed {
					proofs[s.String()] = s.refusal()
				} else if g.proof.script != "" {
					proofs[s.String()] = proof{strings.ReplaceAll(g.proof.script, "ADDRESS", s.address), g.proof.says}
				}
			}
			tryGuards(t, alice, cluster, node, proofs)
		})
	}
}

// tryGuards runs the proofs of some sockets by one login.
func tryGuards(t *testing.T, alice login, cluster, node string, proofs map[string]proof) {
	const mark = "====="
	var script strings.Builder
	var names []string
	for name, p := range proofs {
		names = append(names, name)
		fmt.Fprintf(&script, "(%s) </dev/null 2>&1; echo %s\n", p.script, mark)
	}
	said := strings.Split(alice.run(t, provisionMax, cluster, node, script.String()), mark)
	for i, name := range names {
		if want := proofs[name].says; !strings.Contains(said[i], want) {
			t.Errorf("at %q alice gets %q, want %q", name, strings.TrimSpace(said[i]), want)
		}
	}
}
