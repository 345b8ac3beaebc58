package lab

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"time"
)

const (
	ntpPort        = 123
	ntpPacketBytes = 48
	// ntpEpochOffset is the number of seconds from 1900 to 1970.
	ntpEpochOffset = 2208988800
)

// SiteClock serves this machine's time on a cable by SNTP (RFC 4330). The host needs an Address there.
func SiteClock(t TB, c *Cable) {
	t.Helper()
	var conn *net.UDPConn
	err := c.Do(func() (err error) {
		conn, err = net.ListenUDP("udp4", &net.UDPAddr{Port: ntpPort})
		return err
	})
	if err != nil {
		t.Fatalf("start the site's time server: %v", err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		request := make([]byte, ntpPacketBytes)
		for {
			_, peer, err := conn.ReadFromUDP(request)
			if err != nil {
				return
			}
			_, _ = conn.WriteToUDP(ntpAnswer(request, time.Now()), peer) // the client asks again
		}
	}()
	t.Cleanup(func() { _ = conn.Close(); <-done })
}

func ntpAnswer(request []byte, now time.Time) []byte {
	const version4Server, stratum = 0x24, 1
	stamp := uint64(now.Unix()+ntpEpochOffset)<<32 | uint64(now.Nanosecond())<<32/uint64(time.Second)
	answer := make([]byte, 16, ntpPacketBytes)
	answer[0], answer[1] = version4Server, stratum
	answer = binary.BigEndian.AppendUint64(answer, stamp) // reference
	answer = append(answer, request[40:]...)              // originate
	answer = binary.BigEndian.AppendUint64(answer, stamp) // receive
	return binary.BigEndian.AppendUint64(answer, stamp)   // transmit
}

// Forward returns an address on this machine's loopback that leads to an address on a cable. It is for programs that
// cannot run in the cable's namespace. The host needs an Address there.
func Forward(t TB, c *Cable, address string) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(context.WithoutCancel(t.Context()), "tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatalf("forward to %s: %v", address, err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			go c.relay(t.Context(), client, address)
		}
	}()
	return l.Addr().String()
}

// relay copies between a client and an address on the cable until one of them closes its connection.
func (c *Cable) relay(ctx context.Context, client net.Conn, address string) {
	defer client.Close()
	server, err := c.Dial(ctx, "tcp4", address)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}
