package httpapi_test

import (
	"bytes"
	"context"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

// benchTerminal is a shell on a real terminal, however it is reached.
type benchTerminal struct {
	send func([]byte) error
	next func() ([]byte, error)
}

// until types text, and reads until a byte comes. It returns how many bytes came.
func (t benchTerminal) until(b *testing.B, text string, last byte) (n int) {
	err := t.send([]byte(text))
	for got := []byte(nil); err == nil && bytes.IndexByte(got, last) < 0; n += len(got) {
		got, err = t.next()
	}
	if err != nil {
		b.Error(err)
	}
	return n
}

// BenchmarkTerminals has a course work at once, each person with an account and a shell of their own. One case
// goes through a host that neither leads nor carries the frontend. The other is plain ssh to the same server.
// Clients, hosts, server and shells share this machine's cores.
func BenchmarkTerminals(b *testing.B) {
	people, keys, output := 200, 30, 1<<20
	if testing.Short() {
		people, keys, output = 10, 2, 1<<16
	}
	w, spec := newWorld(b, controltest.Options{}, 3), controltest.Spec("lab", 1)
	for len(spec.Users) < people {
		spec.Users = append(spec.Users, api.User{Name: fmt.Sprint("student", len(spec.Users)), Keys: []string{controltest.Key}})
	}
	booked, err := w.rig.Control.Reserve(b.Context(), caller.Caller{Token: "op"}, spec)
	if err != nil {
		b.Fatal(err)
	}
	w.rig.Settle()
	for _, way := range []struct {
		name string
		open func(*testing.B, *world, string) func(account string) (benchTerminal, error)
	}{{"direct", directTerminals}, {"host", hostTerminals}} {
		b.Run(way.name, func(b *testing.B) {
			open, terminals := way.open(b, w, booked.ID), make([]benchTerminal, people)
			for i, u := range spec.Users {
				if terminals[i], err = open(u.Name); err != nil {
					b.Fatal(err)
				}
				terminals[i].until(b, "", '$')
			}
			all := func(work func(int, benchTerminal)) {
				var busy sync.WaitGroup
				for i, t := range terminals {
					busy.Go(func() { work(i, t) })
				}
				busy.Wait()
			}
			const keyEvery = 200 * time.Millisecond
			echoes, writing := make([]time.Duration, people*keys), time.Duration(0)
			for b.Loop() {
				all(func(i int, t benchTerminal) {
					time.Sleep(keyEvery * time.Duration(i) / time.Duration(people))
					for k := range keys {
						began := time.Now()
						t.until(b, " ", ' ')
						echoes[i*keys+k] = time.Since(began)
						time.Sleep(keyEvery - echoes[i*keys+k])
					}
				})
				began := time.Now()
				all(func(_ int, t benchTerminal) {
					if n := t.until(b, fmt.Sprintf("head -c %d /dev/zero\r", output), '$'); n < output {
						b.Errorf("%d of %d bytes came", n, output)
					}
				})
				writing = time.Since(began)
			}
			slices.Sort(echoes)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(echoes[len(echoes)/2].Seconds()*1000, "ms/key-p50")
			b.ReportMetric(echoes[len(echoes)*99/100].Seconds()*1000, "ms/key-p99")
			b.ReportMetric(float64(people*output)/1e6/writing.Seconds(), "MB/s")
		})
	}
}

func hostTerminals(b *testing.B, w *world, reservation string) func(string) (benchTerminal, error) {
	if r, _ := w.rig.FSM.View().Reservation(reservation); r.Nodes[0].Host == controltest.HostID(2) {
		b.Fatal("the frontend is on the host that is asked")
	}
	srv := httptest.NewTLSServer(w.hosts[controltest.HostID(2)].server.Public())
	b.Cleanup(srv.Close)
	c, err := client.New(client.Config{Hosts: []string{srv.URL}, Token: w.rig.Operator, CA: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: srv.Certificate().Raw})})
	if err != nil {
		b.Fatal(err)
	}
	return func(account string) (benchTerminal, error) {
		ctx := context.Background()
		sh, err := c.Shell(ctx, reservation, account, api.WindowSize{Columns: 80, Rows: 24})
		if err == nil {
			b.Cleanup(sh.Close)
		}
		return benchTerminal{func(text []byte) error { return sh.Type(ctx, text) }, func() ([]byte, error) { return sh.Next(ctx) }}, err
	}
}

func directTerminals(b *testing.B, w *world, reservation string) func(string) (benchTerminal, error) {
	r, _ := w.rig.FSM.View().Reservation(reservation)
	check := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	hostKey, _, _, _, err := ssh.ParseAuthorizedKey([]byte(w.rig.Control.HostKey(r, api.FrontendName)))
	check(err)
	return func(account string) (benchTerminal, error) {
		key, err := ssh.ParsePrivateKey(w.rig.Control.AccountKey(r, account))
		check(err)
		tcp, err := w.frontends.Dial(b.Context(), reservation)
		check(err)
		b.Cleanup(func() { tcp.Close() })
		conn, channels, requests, err := ssh.NewClientConn(tcp, "", &ssh.ClientConfig{User: account, Auth: []ssh.AuthMethod{ssh.PublicKeys(key)}, HostKeyCallback: ssh.FixedHostKey(hostKey)})
		check(err)
		session, err := ssh.NewClient(conn, channels, requests).NewSession()
		check(err)
		in, err := session.StdinPipe()
		check(err)
		out, err := session.StdoutPipe()
		check(err)
		check(session.RequestPty("xterm", 24, 80, nil))
		buffer := make([]byte, 32<<10)
		return benchTerminal{
			func(text []byte) error { _, err := in.Write(text); return err },
			func() ([]byte, error) { n, err := out.Read(buffer); return buffer[:n], err },
		}, session.Shell()
	}
}
