package ceph

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"vcn/internal/pause"
)

// StartGateway starts Ceph's S3 server, and returns its URL once it listens. It needs Debian's radosgw.
func (c *Cluster) StartGateway(ctx context.Context) (string, error) {
	l, err := net.Listen("tcp", netip.AddrPortFrom(c.Monitor.Addr(), 0).String())
	if err != nil {
		return "", err
	}
	address := l.Addr().String()
	l.Close()
	if err := c.daemon("radosgw", "admin", "--rgw-frontends=beast endpoint="+address, "--rgw-data="+c.dir, "--rgw-thread-pool-size=16"); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	for {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			return "http://" + address, conn.Close()
		}
		if !pause.For(ctx, 200*time.Millisecond) {
			return "", fmt.Errorf("start radosgw: %w", err)
		}
	}
}

// AddS3User makes a user of the gateway, whose access key is its name.
func (c *Cluster) AddS3User(ctx context.Context, name, secret string) error {
	_, err := c.Run(ctx, "radosgw-admin", "user", "create", "--uid", name, "--display-name", name, "--access-key", name, "--secret-key", secret)
	return err
}
