package main

import (
	"errors"
	"net"
	"os"
	"time"
)

const (
	pingTries = 5
	pingWait  = 2 * time.Second
)

// echoRequest is ICMP type 8 with its checksum, identifier 1 and sequence number 1 (RFC 792).
var echoRequest = []byte{8, 0, 0xf7, 0xfd, 0, 1, 0, 1}

// ping succeeds if an address answers an echo request with any ICMP message. It needs root.
func ping(address string) error {
	conn, err := net.Dial("ip4:1", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	answer := make([]byte, block)
	for range pingTries {
		if _, err := conn.Write(echoRequest); err != nil {
			return err
		}
		if err := conn.SetReadDeadline(time.Now().Add(pingWait)); err != nil {
			return err
		}
		if _, err := conn.Read(answer); !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
	}
	return errors.New("no answer")
}
