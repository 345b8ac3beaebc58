package main

import (
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// link measures against answer: first a ping-pong of one byte, then streams that send at once.
func link(streams int, address string) {
	conn, b := dial(address), make([]byte, 1)
	pingPong := func(int) {
		must(conn.Write(b))
		must(conn.Read(b))
	}
	pingPong(0) // the other end may not have accepted yet
	rate("round-trips", 1, pingPong, nil)
	fmt.Println("mtu", pathMTU(conn))
	conn.Close()
	network(streams, address)
}

func pathMTU(conn *net.TCPConn) (mtu uint32) {
	must(0, must(conn.SyscallConn()).Control(func(fd uintptr) {
		mtu = must(unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)).Pmtu
	}))
	return mtu
}

// answer echoes the first connection, and discards what the streams after it send. Then it returns, which ends its job.
func answer(streams int, l net.Listener) {
	defer l.Close()
	conn := must(l.Accept())
	defer conn.Close()
	for b := make([]byte, 1); ; must(conn.Write(b)) {
		if _, err := conn.Read(b); err != nil {
			break
		}
	}
	var reading sync.WaitGroup
	for range streams {
		stream := must(l.Accept())
		reading.Go(func() { discard(stream) })
	}
	reading.Wait()
}

// listen returns a listener, and ends the program after sinkLife, in case that its parent dies.
func listen(address string) net.Listener {
	time.AfterFunc(sinkLife, func() { os.Exit(0) })
	return must(net.Listen("tcp", address))
}
