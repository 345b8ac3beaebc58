package cluster

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"

	"vcn/cluster/pki"
)

// SetCredentials takes credentials for this host's key into use, and refuses bad ones. Open connections stay,
// unless their other end is no longer believed. One goroutine at a time may call it.
func (n *Node) SetCredentials(c pki.Credentials) error {
	b, err := n.id.read(c)
	if err != nil {
		return err
	}
	if err := setGossipKeys(n.gossip.keys, &c); err != nil {
		return err
	}
	n.id.now.Store(b)
	n.out.believed.Store(&b.Credentials)
	n.id.closeDoubted()
	n.recheckProofs()
	return n.gossip.update(true, func(a *Advert) { a.Credentials = c.Trust.Serial })
}

// setGossipKeys makes a ring hold the keys of c, and no others.
func setGossipKeys(ring *memberlist.Keyring, c *pki.Credentials) error {
	err := errors.Join(ring.AddKey(c.GossipKey), ring.UseKey(c.GossipKey))
	other := c.Trust.OtherGossipKey
	if rest := ring.GetKeys(); err == nil && (len(rest) != 2 || !bytes.Equal(rest[1], other)) {
		// From the end: otherwise RemoveKey moves keys in a slice that gossip is reading.
		for _, key := range slices.Backward(rest[1:]) {
			err = errors.Join(err, ring.RemoveKey(key))
		}
		if other != nil {
			err = errors.Join(err, ring.AddKey(other))
		}
	}
	if err != nil {
		return fmt.Errorf("set the keys of gossip: %w", err)
	}
	return nil
}

// connections are the open ones whose other end has shown nothing but a CA's word. A thief with the CA's key
// may have opened one before a rotation began.
type connections struct {
	mu    sync.Mutex
	peers map[*watchedConn]*x509.Certificate
}

// watchedConn is a connection below TLS that leaves its set when it is closed.
type watchedConn struct {
	net.Conn
	set *connections
}

func (c *watchedConn) Close() error {
	c.set.mu.Lock()
	delete(c.set.peers, c)
	c.set.mu.Unlock()
	return c.Conn.Close()
}

// watch notes a connection after its handshake. verifiedBy is the belief from before the handshake.
func (id *identity) watch(c *watchedConn, peer *x509.Certificate, verifiedBy *belief) {
	if verifiedBy.pins(peer) {
		return
	}
	id.open.mu.Lock()
	if id.open.peers == nil {
		id.open.peers = map[*watchedConn]*x509.Certificate{}
	}
	id.open.peers[c] = peer
	id.open.mu.Unlock()
	if id.now.Load() != verifiedBy {
		id.closeDoubted()
	}
}

// closeDoubted closes the connections that a handshake would refuse now. A connection with a pinned key
// is never doubted again, so it outlives the CA of its certificate.
func (id *identity) closeDoubted() {
	id.open.mu.Lock()
	defer id.open.mu.Unlock()
	b := id.now.Load()
	for c, peer := range id.open.peers {
		if b.pins(peer) {
			delete(id.open.peers, c)
		} else if id.verifyBy(b, []*x509.Certificate{peer}, x509.ExtKeyUsageAny, "") != nil {
			delete(id.open.peers, c)
			c.Conn.Close()
		}
	}
}
