package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"vcn/internal/place"
	"vcn/internal/vitals"
)

// A copy of a data directory has the key of its host. If it joined gossip or Raft, the others would take it
// for the host. So a host asks the others where they know it, before it starts (Inquiry.Ask), and a copy that is
// refused only tells them so (Confess). Both are plain requests to the internal listener.

const (
	// witnessesMax is how many hosts are asked at once. The first that knows the host is believed.
	witnessesMax = 5
	// inquiryTimeMax bounds each question. It delays a start only while no host answers.
	inquiryTimeMax = 2 * time.Second
	// refusedLife is how long a host gossips a copy after that last told of itself.
	refusedLife = 15 * time.Minute
	refusedMax  = 8
)

// claimReply is what a host knows of the host that asks.
type claimReply struct {
	Known place.Claim `json:"known"`
	Led   bool        `json:"led,omitempty"` // another host than the asker leads
}

type confession struct {
	Address string `json:"address"`
}

func (n *Node) onClaim(_ context.Context, peer string, _ empty) (claimReply, error) {
	leader, _, ok := n.Leader()
	out := claimReply{Led: ok && leader != peer}
	n.gossip.mu.Lock()
	if h := n.gossip.hosts[peer]; h != nil {
		out.Known = h.advert.claim()
	}
	n.gossip.mu.Unlock()
	for _, k := range n.knownHosts() {
		if k.ID == peer && (out.Known.Address == "" || k.Incarnation > out.Known.Incarnation) {
			out.Known = place.Claim{Address: k.Internal, Incarnation: k.Incarnation}
		}
	}
	return out, nil
}

func (n *Node) onConfession(_ context.Context, peer string, in confession) (empty, error) {
	addr, err := netip.ParseAddrPort(in.Address)
	if err != nil {
		return empty{}, fmt.Errorf("read the address of a copy: %w", err)
	}
	if n.refused.add(vitals.Copy{Host: peer, Address: addr.String()}) {
		n.log.Warn("a copy of the data directory of a host was refused", "of", peer, "at", addr)
	}
	n.SetVitals(func(v *vitals.Vitals) { v.Copies = n.refused.recent() })
	return empty{}, nil
}

// refused remembers the copies that told this host of themselves.
type refused struct {
	mu     sync.Mutex
	copies []vitals.Copy
	told   map[vitals.Copy]time.Time
}

// add notes a copy, and returns whether it is news.
func (r *refused) add(c vitals.Copy) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.told == nil {
		r.told = map[vitals.Copy]time.Time{}
	}
	_, known := r.told[c]
	if !known && len(r.copies) >= refusedMax {
		return false
	}
	if r.told[c] = time.Now(); !known {
		r.copies = append(r.copies, c)
	}
	return !known
}

// recent forgets the copies that have long been quiet, and returns the others.
func (r *refused) recent() (out []vitals.Copy) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.copies {
		if time.Since(r.told[c]) < refusedLife {
			out = append(out, c)
		} else {
			delete(r.told, c)
		}
	}
	r.copies = slices.Clone(out)
	return out
}

func (a *Advert) claim() place.Claim {
	return place.Claim{Address: a.Internal, Incarnation: a.Incarnation}
}

// Replaced returns the claim of a later incarnation of this host, once gossip has told of one. The other hosts
// ignore this one then, and it should stop.
func (n *Node) Replaced() (place.Claim, bool) {
	if c := n.replaced.Load(); c != nil {
		return *c, true
	}
	return place.Claim{}, false
}

// Inquiry speaks to other hosts for a host that has not started.
type Inquiry struct {
	node      *Node    // only dials
	was       string   // the host's last address, if that is another one
	witnesses []string // internal addresses
	// Led says that another host leads, by the answer to Ask.
	Led bool
}

// NewInquiry prepares to ask the host's last address, and the hosts whose gossip addresses are given or
// remembered. It expects their internal listeners at the port of this host's.
func NewInquiry(c Config, was string, peers []string) (*Inquiry, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	id, err := newIdentity(&c, openExpelled(c.DataDir, c.credentials(), c.Log).has)
	if err != nil {
		return nil, err
	}
	q := &Inquiry{node: &Node{cfg: c, net: c.Net, id: id}}
	if c.Net == nil {
		q.node.net = sockets{}
	}
	if was != c.Bind.String() {
		q.was = was
	}
	q.witnesses = witnesses(&c, openPeersFile(c.DataDir, c.Log).list(), peers)
	return q, nil
}

// witnesses returns the internal addresses of a few hosts, from gossip addresses. The saved ones were alive lately,
// so they come first.
func witnesses(c *Config, saved, peers []string) (out []string) {
	rand.Shuffle(len(saved), func(i, j int) { saved[i], saved[j] = saved[j], saved[i] })
	for _, p := range append(saved, peers...) {
		gossip, err := netip.ParseAddrPort(p)
		addr := netip.AddrPortFrom(gossip.Addr(), c.Bind.Port())
		if err == nil && addr != c.Bind && !slices.Contains(out, addr.String()) && len(out) < witnessesMax {
			out = append(out, addr.String())
		}
	}
	return out
}

// Ask returns where other hosts know this one, and whether it runs there or at its last address.
func (q *Inquiry) Ask(ctx context.Context) (heard place.Heard) {
	if r, ok := q.first(ctx, q.witnesses, "claim", empty{}, func(r claimReply) bool { return r.Known.Address != "" }); ok {
		heard.Known, q.Led = r.Known, r.Led
	}
	for _, addr := range slices.Compact([]string{q.was, heard.Known.Address}) {
		if addr != "" && addr != q.node.cfg.Bind.String() && q.runsAt(ctx, addr) {
			heard.Running = addr
			break
		}
	}
	return heard
}

// runsAt reports whether something at addr has this host's key. A handshake is enough to show that.
func (q *Inquiry) runsAt(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, inquiryTimeMax)
	defer cancel()
	conn, err := q.node.dial(ctx, q.node.cfg.HostID, addr, protoHTTP1)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// Confess tells other hosts that a copy was refused here. It returns whether one has heard it.
func (q *Inquiry) Confess(ctx context.Context) bool {
	to := q.witnesses
	if q.was != "" && !slices.Contains(to, q.was) {
		to = append(slices.Clone(to), q.was)
	}
	_, ok := q.first(ctx, to, "copy", confession{q.node.cfg.Bind.String()}, func(claimReply) bool { return true })
	return ok
}

// DropLog sets this host's Raft data aside. A copy lacks the votes and entries that its original has
// acknowledged since, so it must not vote with them. The leader takes the host in again as a new peer.
func (q *Inquiry) DropLog() error {
	s := q.node.cfg.files()
	if there, err := s.Exists(); err != nil || !there {
		return err
	}
	return s.SetAside()
}

// first posts to all addresses at once, and returns the first good answer.
func (q *Inquiry) first(ctx context.Context, addrs []string, path string, in any, good func(claimReply) bool) (claimReply, bool) {
	ctx, cancel := context.WithTimeout(ctx, inquiryTimeMax)
	defer cancel()
	answers := make(chan *claimReply, len(addrs))
	for _, addr := range addrs {
		go func() {
			r, err := q.post(ctx, addr, path, in)
			if err != nil {
				q.node.cfg.Log.Debug("host gave no answer", "addr", addr, "path", path, "err", err)
			}
			answers <- r
		}()
	}
	for range addrs {
		if r := <-answers; r != nil && good(*r) {
			return *r, true
		}
	}
	return claimReply{}, false
}

// post asks whichever host of the cluster listens at addr.
func (q *Inquiry) post(ctx context.Context, addr, path string, in any) (*claimReply, error) {
	body, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+addr+"/_cluster/"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	t := &http.Transport{DisableKeepAlives: true, DialTLSContext: func(context.Context, string, string) (net.Conn, error) {
		conn, err := q.node.dial(ctx, "", addr, protoHTTP1)
		if err != nil {
			return nil, err // not conn: a nil *tls.Conn is no nil net.Conn
		}
		return conn, nil
	}}
	res, err := t.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("it answers %s", res.Status)
	}
	var out claimReply
	if err := json.NewDecoder(io.LimitReader(res.Body, internalBodyMax)).Decode(&out); err != nil {
		return nil, err
	}
	return &out, nil
}
