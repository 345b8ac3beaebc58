package transfer

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"
)

// BenchmarkMigrationStream carries a memory over the loopback: on a channel, and on a plain TLS connection. The CPU time
// is that of both ends. "alone" has the bytes come from and go to memory. With "sockets" both also relay them between
// sockets like those of QEMU, whose side of these is counted too.
func BenchmarkMigrationStream(b *testing.B) {
	bytes := int64(512 << 20)
	if testing.Short() {
		bytes = 4 << 20
	}
	for _, name := range []string{"alone", "sockets"} {
		b.Run(name, func(b *testing.B) {
			var plain, channel cost
			for b.Loop() {
				plain.add(b, bytes, name == "sockets", copyPlainly)
				channel.add(b, bytes, name == "sockets", migrate)
			}
			gib := float64(bytes) * float64(b.N) / (1 << 30)
			b.ReportMetric(0, "ns/op")
			for prefix, c := range map[string]cost{"": channel, "TLS-": plain} {
				b.ReportMetric(gib/c.cpu.Seconds(), prefix+"GiB/cpu-s")
				b.ReportMetric(gib/c.clock.Seconds(), prefix+"GiB/s")
			}
			b.ReportMetric(plain.cpu.Seconds()/channel.cpu.Seconds(), "of-TLS")
		})
	}
}

// carrier copies one socket of QEMU to another, and closes both.
type carrier func(b *testing.B, from, to io.ReadWriteCloser)

func migrate(b *testing.B, from, to io.ReadWriteCloser) {
	_, err := newHostPair(b, sending(from)).receive(b.Context(), to)
	must(b, err)
}

func copyPlainly(b *testing.B, from, to io.ReadWriteCloser) {
	certified := httptest.NewTLSServer(nil)
	defer certified.Close()
	near, far := socketPair(b, "tcp", "127.0.0.1:0")
	client := certified.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	client.ServerName = "127.0.0.1"
	var wg sync.WaitGroup
	wg.Go(func() { relay(b, tls.Server(near, certified.TLS), from) })
	relay(b, to, tls.Client(far, client))
	wg.Wait()
}

// relay copies with a buffer as large as that of a migration, and closes both sides.
func relay(b *testing.B, to io.WriteCloser, from io.ReadCloser) (bytes int64) {
	defer from.Close()
	defer to.Close()
	bytes, err := io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, make([]byte, 256<<10))
	if err != nil {
		b.Error(err)
	}
	return bytes
}

type cost struct{ cpu, clock time.Duration }

// add measures one copy.
func (c *cost) add(b *testing.B, bytes int64, sockets bool, carry carrier) {
	var arrived tally
	var from, to io.ReadWriteCloser = writing(io.LimitReader(untouched{}, bytes)), reading(&arrived)
	var qemus sync.WaitGroup
	cpu, began := cpuTime(b), time.Now()
	if sockets {
		memory, copied := from, to
		var old, next net.Conn
		old, from = socketPair(b, "unix", filepath.Join(b.TempDir(), "s"))
		next, to = socketPair(b, "tcp", "127.0.0.1:0")
		qemus.Go(func() { relay(b, old, memory) })
		qemus.Go(func() { relay(b, copied, next) })
	}
	carry(b, from, to)
	qemus.Wait()
	c.cpu, c.clock = c.cpu+cpuTime(b)-cpu, c.clock+time.Since(began)
	if int64(arrived) != bytes {
		b.Fatalf("%d of %d bytes have arrived", arrived, bytes)
	}
}

// untouched is a memory that costs nothing to read.
type untouched struct{}

func (untouched) Read(b []byte) (int, error) { return len(b), nil }

type tally int64

func (t *tally) Write(b []byte) (int, error) {
	*t += tally(len(b))
	return len(b), nil
}

func socketPair(b *testing.B, network, address string) (accepted, dialed net.Conn) {
	l, err := net.Listen(network, address)
	must(b, err)
	defer l.Close()
	dialed, err = new(net.Dialer).DialContext(context.Background(), network, l.Addr().String())
	must(b, err)
	accepted, err = l.Accept()
	must(b, err)
	return accepted, dialed
}

func cpuTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
