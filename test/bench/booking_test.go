//go:build rooted

package bench

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/audit"
	"vcn/daemon/httpapi"
	"vcn/daemon/webui"
	"vcn/internal/caller"
)

// Each booking takes ten whole hosts for four hours, somewhere in 30 days.
const (
	bookingHosts, bookingCores, bookingNodes = 1000, 16, 10
	bookingsBefore, bookingsMeasured         = 4000, 300
)

func bookingStart(i int) time.Time {
	hour := 24 + rand.New(rand.NewPCG(1, uint64(i))).IntN(30*24)
	return time.Now().UTC().Truncate(time.Hour).Add(time.Duration(hour) * time.Hour)
}

// booker is a server that has its first bookings. Bookings are numbered.
type booker struct {
	pid       int
	commands  func(from, n int) *exec.Cmd // starts a command for each booking
	oneClient func(from, n int) *exec.Cmd // makes all bookings itself
	released  func(from, n int) *exec.Cmd // as commands, with the last release's; may be nil
	count     func() int
}

// BenchmarkBookingBesideSlurm measures the processor time that vcn's leader and slurmctld take for one more
// booking. Clients are other processes: a command for each booking, and then one client for all. That one keeps
// its TLS connection to vcn; Slurm's protocol has no such thing.
func BenchmarkBookingBesideSlurm(b *testing.B) {
	var ours, theirs bookingCost
	b.Run("vcn", func(b *testing.B) { ours = startLeader(b).measure(b) })
	b.Run("slurm", func(b *testing.B) { theirs = startSlurm(b).measure(b) })
	if ours.command > 0 && theirs.command > 0 {
		note("A booking by a command takes the leader %.1f ms of processor time: %.2f times slurmctld's %.1f ms. From one client it takes %.1f ms: %.2f times %.1f ms.",
			ours.command, ours.command/theirs.command, theirs.command, ours.oneClient, ours.oneClient/theirs.oneClient, theirs.oneClient)
		note("The command vcnctl reserve takes %.1f ms of processor time, and scontrol %.1f ms.", ours.client, theirs.client)
	}
}

// bookingCost has a server's milliseconds for one booking, and those of the command itself.
type bookingCost struct{ command, oneClient, client float64 }

// processorTime returns what the server has used so far.
func (k booker) processorTime(b *testing.B) time.Duration {
	u, err := usageOf(k.pid)
	if err != nil {
		b.Fatal(err)
	}
	return u.cpu
}

func (k booker) measure(b *testing.B) (cost bookingCost) {
	each := func(client *exec.Cmd) float64 {
		before := k.processorTime(b)
		outputOf(b, client)
		return ms(k.processorTime(b)-before) / bookingsMeasured
	}
	commands := k.commands(bookingsBefore, bookingsMeasured)
	cost.command = each(commands)
	cost.oneClient = each(k.oneClient(bookingsBefore+bookingsMeasured, bookingsMeasured))
	if got, want := k.count(), bookingsBefore+2*bookingsMeasured; got != want {
		b.Fatalf("the server has %d bookings, want %d", got, want)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(cost.command, "server-cpu-ms/command")
	b.ReportMetric(cost.oneClient, "server-cpu-ms/one-client")
	cost.client = clientCost(commands)
	b.ReportMetric(cost.client, "client-cpu-ms/command")
	if k.released != nil {
		released := k.released(bookingsBefore+2*bookingsMeasured, bookingsMeasured)
		outputOf(b, released)
		note("vcnctl reserve takes %.2f times the %.1f ms of release 0.4.", cost.client/clientCost(released), clientCost(released))
	}
	return cost
}

// clientCost returns the milliseconds of processor time that a finished client has taken for each booking.
func clientCost(client *exec.Cmd) float64 {
	return ms(client.ProcessState.UserTime()+client.ProcessState.SystemTime()) / bookingsMeasured
}

func outputOf(b *testing.B, cmd *exec.Cmd) string {
	b.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, out[max(0, len(out)-2000):])
	}
	return string(out)
}

// fed gives a command the lines of n bookings as its input.
func fed(cmd *exec.Cmd, from, n int, line func(i int) string) *exec.Cmd {
	var text strings.Builder
	for i := range n {
		fmt.Fprintln(&text, line(from+i))
	}
	cmd.Stdin = strings.NewReader(text.String())
	return cmd
}

func bookingSpec(i int) api.Spec {
	s := spec(fmt.Sprint("r", i))
	s.Slot = api.Slot{Start: bookingStart(i).Format(time.RFC3339), For: "4h"}
	s.Frontend.CPUs, s.Workers[0].CPUs, s.Workers[0].Count = bookingCores, bookingCores, bookingNodes-1
	return s
}

// startLeader makes this process a leader. It is the only voter, as slurmctld has no backup.
func startLeader(b *testing.B) booker {
	percent := debug.SetGCPercent(200) // as in vcnd
	b.Cleanup(func() { debug.SetGCPercent(percent) })
	s := newSite(b, 1, bookingHosts, bookingCores)
	others := s.states[0].View().ReservationCount()
	_, err := drive(1, bookingsBefore, func(i int) error {
		_, err := s.controls[0].Reserve(b.Context(), caller.Caller{Token: "op", Key: fmt.Sprint(i)}, bookingSpec(i))
		return err
	})
	s.must(err)
	url, dir := s.serve(), b.TempDir()
	ca := filepath.Join(dir, "ca.pem")
	s.must(os.WriteFile(ca, s.ca.CertPEM, 0o600))
	const vcnctl = "../../build/vcnctl"
	config := filepath.Join(dir, "config.yaml")
	outputOf(b, exec.Command("sh", "-c", fmt.Sprintf("%s --config %s context add bench --host %s --token %s", vcnctl, config, url, s.operator)))
	body := func(i int) []byte {
		text, err := json.Marshal(bookingSpec(i))
		s.must(err)
		return text
	}
	commandsOf := func(program string) func(from, n int) *exec.Cmd {
		if _, err := os.Stat(program); err != nil {
			return nil
		}
		return func(from, n int) *exec.Cmd {
			return fed(exec.Command("sh", "-e"), from, n, func(i int) string {
				return fmt.Sprintf("echo '%s' | %s --config %s --host %s reserve -f - >/dev/null", body(i), program, config, url)
			})
		}
	}
	return booker{
		pid:      os.Getpid(),
		count:    func() int { return s.states[0].View().ReservationCount() - others },
		commands: commandsOf(vcnctl),
		released: commandsOf(filepath.Join(os.Getenv("VCN_CACHE"), "upgrade", "0.4", "vcnctl")), // "make test-hosts" leaves it there
		oneClient: func(from, n int) *exec.Cmd {
			return fed(exec.Command("curl", "-sS", "--fail-early", "-K", "-"), from, n, func(i int) string {
				request := fmt.Sprintf("url %s\nnoproxy *\ncacert %s\noauth2-bearer %s\nheader Idempotency-Key:booking-%d\njson %q\nfail\noutput /dev/null",
					url+api.PathReservations, ca, s.operator, i, body(i))
				if i > from {
					return "next\n" + request
				}
				return request
			})
		},
	}
}

// serve gives the first host an audit trail, and the handlers and the kind of certificate that vcnd has. It returns the URL.
func (s *site) serve() string {
	state := s.states[0]
	trail := audit.New(audit.Config{Path: filepath.Join(s.b.TempDir(), "audit.db"), State: state.View})
	state.SetWitness(trail.Witness)
	var writer sync.WaitGroup
	writer.Go(func() { trail.Run(s.b.Context()) })
	answers, err := httpapi.New(s.controls[0], httpapi.Config{HostID: hostID(0), State: state, Cluster: soleHost{}, Audit: trail})
	s.must(err)
	pages, err := webui.New(webui.Config{API: answers.Public()})
	s.must(err)
	csr, key, err := pki.NewCSR(hostID(0), hostID(0))
	s.must(err)
	cert, err := s.ca.SignHost(csr, hostID(0), hostID(0), nil, []net.IP{loopback.Addr().AsSlice()})
	s.must(err)
	pair, err := tls.X509KeyPair(slices.Concat(cert, s.ca.CertPEM), key)
	s.must(err)
	server := httptest.NewUnstartedServer(answers.WithApps(answers.Limited(pages, webui.Token)))
	server.EnableHTTP2, server.TLS = true, &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	s.b.Cleanup(func() { pages.Stop(); answers.Stop(); server.Close(); writer.Wait(); s.must(trail.Close()) })
	return server.URL
}
