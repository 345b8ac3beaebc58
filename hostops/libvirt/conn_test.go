package libvirt

import (
	"encoding/binary"
	"io"
	"net"
	"path/filepath"
	"sync"
	"testing"
)

// hangUp answers so many calls as libvirtd does in a handshake, and closes the connection.
func hangUp(c net.Conn, calls int) {
	defer c.Close()
	const headerBytes, kindAt, reply = 28, 16, 1
	for range calls {
		packet := make([]byte, headerBytes+4) // the answer is an empty list
		if _, err := io.ReadFull(c, packet[:headerBytes]); err != nil {
			return
		}
		_, _ = io.CopyN(io.Discard, c, int64(binary.BigEndian.Uint32(packet))-headerBytes)
		binary.BigEndian.PutUint32(packet, uint32(len(packet)))
		binary.BigEndian.PutUint32(packet[kindAt:], reply)
		_, _ = c.Write(packet)
	}
}

// A connection that ends right after its handshake is a case for the race detector.
func TestAConnectionMayEndAtAnyStepOfItsHandshake(t *testing.T) {
	d := &Driver{socket: filepath.Join(t.TempDir(), "s"), uri: "qemu:///system"}
	l, err := net.Listen("unix", d.socket)
	if err != nil {
		t.Fatal(err)
	}
	var server sync.WaitGroup
	defer server.Wait()
	defer l.Close()
	const whole = 2 // calls of a handshake
	for n := range 200 {
		calls := min(n, whole)
		server.Go(func() {
			if c, err := l.Accept(); err == nil {
				hangUp(c, calls)
			}
		})
		c, err := d.connect(t.Context(), 0)
		if (err == nil) != (calls == whole) {
			t.Fatalf("after %d answers: %v", calls, err)
		}
		if err == nil {
			<-c.raw.ended
			c.close()
		}
	}
}
