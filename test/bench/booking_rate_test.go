//go:build rooted

package bench

import (
	"fmt"
	"os/exec"
	"testing"
	"time"
)

const rateClients, bookingsOfEachClient = 16, 60

// BenchmarkBookingRateBesideSlurm measures how many bookings vcn's leader and slurmctld accept each second from many
// clients. Each client is a process that waits for the answer to one booking before it sends the next.
//
// The two answers promise different things. vcn has flushed the booking to its log, here that of a single voter.
// slurmctld has it only in memory, and saves all reservations within about five seconds.
func BenchmarkBookingRateBesideSlurm(b *testing.B) {
	var ours, theirs bookingRate
	b.Run("vcn", func(b *testing.B) { ours = startLeader(b).measureRate(b) })
	b.Run("slurm", func(b *testing.B) { theirs = startSlurm(b).measureRate(b) })
	if ours.perSecond > 0 && theirs.perSecond > 0 {
		note("From %d clients, vcn takes %.0f bookings a second, each flushed before its answer: %.2f times slurmctld's %.0f, which are saved later.",
			rateClients, ours.perSecond, ours.perSecond/theirs.perSecond, theirs.perSecond)
		note("Each of them takes the leader %.2f ms of processor time, and slurmctld %.2f ms.", ours.serverMs, theirs.serverMs)
	}
}

// bookingRate has the bookings of a second, and the server's processor time for each.
type bookingRate struct{ perSecond, serverMs float64 }

func (k booker) measureRate(b *testing.B) bookingRate {
	const bookings = rateClients * bookingsOfEachClient
	var clients []*exec.Cmd
	for i := range rateClients {
		clients = append(clients, k.oneClient(bookingsBefore+i*bookingsOfEachClient, bookingsOfEachClient))
	}
	before := k.processorTime(b)
	took, err := drive(rateClients, rateClients, func(i int) error { return runClient(clients[i]) })
	if err != nil {
		b.Fatal(err)
	}
	rate := bookingRate{bookings / took.all.Seconds(), ms(k.processorTime(b)-before) / bookings}
	if got, want := k.count(), bookingsBefore+bookings; got != want {
		b.Fatalf("the server has %d bookings, want %d", got, want)
	}
	var ofClients time.Duration
	for _, c := range clients {
		ofClients += c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(rate.perSecond, "bookings/s")
	b.ReportMetric(rate.serverMs, "server-cpu-ms/booking")
	b.ReportMetric(ms(ofClients)/bookings, "client-cpu-ms/booking")
	return rate
}

func runClient(client *exec.Cmd) error {
	if out, err := client.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", client, err, out[max(0, len(out)-2000):])
	}
	return nil
}
