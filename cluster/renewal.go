package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"

	"vcn/cluster/pki"
)

// A host gets its credentials by a protocol of its own, with one request and one answer in JSON. The asker may
// have been off while the CA was replaced. So neither end can rely on a common CA: the asker follows the links
// from its own CA, and the other end knows the asker by its key. No host passes a request on, because only the
// handshake proves the key.

// Granter answers a petition from the replicated state of this host.
type Granter func(context.Context, pki.Petition) (pki.Credentials, error)

// renewalReply is the answer to a pki.Petition.
type renewalReply struct {
	Granted *pki.Credentials `json:"granted,omitempty"`
	Refusal string           `json:"refusal,omitempty"`
	Notice  string           `json:"notice,omitempty"` // of the asker's expulsion
	Leads   bool             `json:"leads,omitempty"`
	Leader  string           `json:"leader,omitempty"` // its internal address, if another host leads

	cas [][]byte // the successors of the asker's CA that the answering host has shown
}

// ServeRenewals sets who answers petitions; before that they are refused.
func (n *Node) ServeRenewals(g Granter) { n.granter.Store(&g) }

// serveRenewal answers one petition. Nobody has verified the certificate of the connection.
func (n *Node) serveRenewal(ctx context.Context, conn *tls.Conn) error {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.NetConn().Close() })()
	cs := conn.ConnectionState()
	var p pki.Petition
	if err := json.NewDecoder(io.LimitReader(conn, petitionBytesMax)).Decode(&p); err != nil {
		return fmt.Errorf("read petition: %w", err)
	}
	var ok bool
	if p.Host, ok = peerOf(&cs); !ok {
		return pki.ErrIdentity
	}
	p.Cert = pki.EncodeCert(cs.PeerCertificates[0])
	p.Believed = n.id.verify(cs.PeerCertificates, x509.ExtKeyUsageClientAuth, "") == nil
	p.Leads = n.Leading() && n.VerifyLeader(ctx) == nil
	return json.NewEncoder(conn).Encode(n.answerPetition(ctx, p))
}

func (n *Node) answerPetition(ctx context.Context, p pki.Petition) renewalReply {
	r := renewalReply{Leads: p.Leads, Notice: n.out.noticeOf(p.Host)}
	if id, addr, ok := n.Leader(); ok && id != n.cfg.HostID {
		r.Leader = addr
	}
	switch grant := n.granter.Load(); {
	case r.Notice != "":
		r.Refusal = "this host was forgotten"
	case grant == nil:
		r.Refusal = "it is starting"
	default:
		if c, err := (*grant)(ctx, p); err != nil {
			r.Refusal = err.Error()
		} else {
			r.Granted = &c
		}
	}
	return r
}

// Renew asks for this host's credentials, and reports whether the leader has answered. Without the leader any host
// with the state answers, because the asker's vote may be what a leader needs. peers are gossip addresses to try
// beside the remembered ones. A host that was forgotten learns so here.
func (n *Node) Renew(ctx context.Context, p pki.Petition, peers []string) (c pki.Credentials, led bool, err error) {
	var r renewalReply
	if _, addr, ok := n.Leader(); ok {
		r, err = n.petition(ctx, []string{addr}, p)
	}
	if !r.Leads {
		var addrs []string
		for _, m := range n.Members() {
			if m.HostID != n.cfg.HostID && m.Internal != "" {
				addrs = append(addrs, m.Internal)
			}
		}
		rand.Shuffle(len(addrs), func(i, j int) { addrs[i], addrs[j] = addrs[j], addrs[i] })
		r, err = n.petition(ctx, append(addrs[:min(len(addrs), witnessesMax)], witnesses(&n.cfg, n.saved.list(), peers)...), p)
	}
	if r.Notice != "" {
		for _, ca := range slices.Concat(n.id.now.Load().CAs(), r.cas) {
			if e, err := pki.ReadExpulsion(ca, r.Notice); err == nil && e.HostID == n.cfg.HostID && n.out.put(e, r.Notice) {
				n.shutOut(e, r.Notice)
			}
		}
	}
	if err != nil {
		return c, false, err
	}
	return *r.Granted, r.Leads, nil
}

// Renew is Node.Renew for a host that has not started.
func (q *Inquiry) Renew(ctx context.Context, p pki.Petition) (c pki.Credentials, led bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, inquiryTimeMax)
	defer cancel()
	r, err := q.node.petition(ctx, q.witnesses, p)
	if err == nil {
		_, err = q.node.id.read(*r.Granted)
	}
	if err != nil {
		return c, false, err
	}
	return *r.Granted, r.Leads, nil
}

// petition asks at all addresses at once, and at that of the leader when a host names it. It returns the leader's
// answer, or else the newest credentials. Without an error the reply has credentials.
func (n *Node) petition(ctx context.Context, addrs []string, p pki.Petition) (best renewalReply, err error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeMax)
	defer cancel()
	type answer struct {
		renewalReply
		err error
	}
	answers, asked := make(chan answer, askedMax), map[string]bool{"": true}
	waiting := 0
	ask := func(addr string) {
		if asked[addr] || len(asked) > askedMax {
			return
		}
		asked[addr] = true
		waiting++
		go func() {
			r, err := n.petitionAt(ctx, addr, p)
			answers <- answer{r, err}
		}()
	}
	for _, addr := range addrs {
		ask(addr)
	}
	for ; waiting > 0; waiting-- {
		a := <-answers
		if a.Leads || a.Notice != "" {
			return a.renewalReply, a.err
		}
		if a.err != nil {
			err = a.err
		} else if best.Granted == nil || a.Granted.Trust.Serial > best.Granted.Trust.Serial {
			best = a.renewalReply
		}
		ask(a.Leader)
	}
	if best.Granted == nil {
		return best, cmp.Or(err, errors.New("ask for credentials: no other host is known"))
	}
	return best, nil
}

// petitionAt asks whichever host of the cluster listens at addr. A refusal is an error beside the reply.
func (n *Node) petitionAt(ctx context.Context, addr string, p pki.Petition) (renewalReply, error) {
	raw, err := n.net.Dial(ctx, addr)
	if err != nil {
		return renewalReply{}, fmt.Errorf("ask %s for credentials: %w", addr, err)
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	var r renewalReply
	conf := n.id.client("", protoRenew)
	conf.VerifyConnection = func(cs tls.ConnectionState) error {
		b := *n.id.now.Load()
		links := pki.Successors(b.roots, cs.PeerCertificates)
		b.roots = b.roots.Clone()
		for _, link := range links {
			b.roots.AddCert(link)
			r.cas = append(r.cas, pki.EncodeCert(link))
		}
		return n.id.verifyBy(&b, cs.PeerCertificates, x509.ExtKeyUsageServerAuth, "")
	}
	conn := tls.Client(raw, conf)
	if err = json.NewEncoder(conn).Encode(p); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, internalBodyMax)).Decode(&r)
	}
	switch {
	case err != nil:
		return renewalReply{}, fmt.Errorf("ask %s for credentials: %w", addr, err)
	case r.Granted == nil:
		return r, fmt.Errorf("ask %s for credentials: %s: %w", addr, r.Refusal, ErrRefused)
	}
	return r, nil
}

// LeaderCredentials returns the serial of the credentials that the leader says it has; 0 if it says none.
// ok is false while no leader is known.
func (n *Node) LeaderCredentials() (serial uint64, ok bool) {
	id, _, ok := n.Leader()
	n.gossip.mu.Lock()
	defer n.gossip.mu.Unlock()
	if h := n.gossip.hosts[id]; h != nil {
		serial = h.advert.Credentials
	}
	return serial, ok
}
