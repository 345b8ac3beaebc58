package cluster

import (
	"errors"
	"log/slog"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/memberlist"

	"vcn/cluster/pki"
	"vcn/internal/durable"
)

// expelledMax bounds the hosts that one remembers as expelled. A notice needs the CA's key, so only
// operators can fill this.
const expelledMax = 4096

// expelled are the hosts that are no members any more, by the CA's word. Every host remembers them,
// also over a restart, and tells the others.
type expelled struct {
	believed atomic.Pointer[pki.Credentials]
	path     string // empty: memory only
	log      *slog.Logger

	mu    sync.RWMutex
	hosts map[string]shutOut
}

type shutOut struct {
	pki.Expulsion
	notice string
}

func openExpelled(dir string, believed *pki.Credentials, log *slog.Logger) *expelled {
	x := &expelled{log: log, hosts: map[string]shutOut{}}
	x.believed.Store(believed)
	if dir == "" {
		return x
	}
	x.path = filepath.Join(dir, "expelled.json")
	var notices []string
	if err := durable.ReadJSON(x.path, &notices); err != nil {
		log.Warn("remembered expulsions are unreadable; other hosts will tell them again", "file", x.path, "err", err)
	}
	for _, n := range notices {
		x.add(n)
	}
	return x
}

// add returns the expulsion of a notice if it is news.
func (x *expelled) add(notice string) (pki.Expulsion, bool) {
	if x.knows(notice) {
		return pki.Expulsion{}, false
	}
	e, err := x.believed.Load().ReadExpulsion(notice)
	if err != nil {
		x.log.Warn("expulsion not believed", "err", err)
		return e, false
	}
	return e, x.put(e, notice)
}

// put takes a notice whose signature was checked, and reports whether it is news.
func (x *expelled) put(e pki.Expulsion, notice string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, ok := x.hosts[e.HostID]; ok || len(x.hosts) >= expelledMax {
		return false
	}
	x.hosts[e.HostID] = shutOut{e, notice}
	return true
}

// noticeOf returns the notice of a host; empty if it was not expelled.
func (x *expelled) noticeOf(hostID string) string {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.hosts[hostID].notice
}

// knows reports whether a notice was added before, without checking its signature again.
func (x *expelled) knows(notice string) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for _, o := range x.hosts {
		if o.notice == notice {
			return true
		}
	}
	return false
}

func (x *expelled) has(hostID string) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	_, ok := x.hosts[hostID]
	return ok
}

// notices returns all that are known, in a fixed order.
func (x *expelled) notices() []string {
	x.mu.RLock()
	defer x.mu.RUnlock()
	out := make([]string, 0, len(x.hosts))
	for _, o := range x.hosts {
		out = append(out, o.notice)
	}
	slices.Sort(out)
	return out
}

func (x *expelled) save() {
	if x.path == "" {
		return
	}
	if err := durable.WriteJSON(x.path, x.notices()); err != nil {
		x.log.Warn("expulsions not remembered; after a restart other hosts tell them again", "file", x.path, "err", err)
	}
}

// Expel shuts hosts out for ever, by notices that the cluster's CA has signed. From now on no
// connection from or to them is accepted, gossip ignores them, and the Raft group goes on without
// them. This host tells all others. To repeat it costs little.
func (n *Node) Expel(notices ...string) {
	for _, text := range notices {
		if !n.expel(text) {
			continue
		}
		// Gossip tells a few hosts at random, dead ones too, and may miss one until its next full exchange.
		for id, addr := range n.gossip.someOthers(math.MaxInt) {
			to := &memberlist.Node{Name: id, Addr: addr.Addr().AsSlice(), Port: addr.Port()}
			_ = n.gossip.list.SendBestEffort(to, append([]byte{kindNotice}, text...))
		}
	}
}

// Expelled returns the notice of a host that was expelled. It may be this one.
func (n *Node) Expelled(hostID string) (pki.Expulsion, bool) {
	n.out.mu.RLock()
	defer n.out.mu.RUnlock()
	o, ok := n.out.hosts[hostID]
	return o.Expulsion, ok
}

// expel takes one notice, also from gossip, and reports whether it is news. It never calls memberlist.
func (n *Node) expel(text string) bool {
	e, news := n.out.add(text)
	if news {
		n.shutOut(e, text)
	}
	return news
}

// shutOut acts on an expulsion that is news.
func (n *Node) shutOut(e pki.Expulsion, text string) {
	n.spawn(n.out.save)
	n.gossip.broadcast(&notice{e.HostID, append([]byte{kindNotice}, text...)})
	if e.HostID == n.cfg.HostID {
		n.log.Error("this host was forgotten, and no other host talks to it any more", "when", e.Time, "by", e.By, "why", e.Reason)
	} else {
		n.log.Warn("host expelled", "expelled", e.HostID, "name", e.Name, "when", e.Time, "by", e.By, "why", e.Reason)
		n.gossip.forget(e.HostID)
		if g := n.group.Load(); g != nil {
			g.layer.cutOff(e.HostID)
		}
	}
	n.changed()
}

// kindNotice is the first byte of a gossip message with an expulsion.
const kindNotice = 2

// notice is an expulsion on its way out.
type notice struct {
	host    string
	message []byte
}

func (q *notice) Invalidates(other memberlist.Broadcast) bool {
	o, ok := other.(*notice)
	return ok && o.host == q.host
}

func (q *notice) Message() []byte { return q.message }
func (q *notice) Finished()       {}

// NotifyAlive refuses hosts that were expelled: memberlist then knows nothing of them.
func (g *gossip) NotifyAlive(m *memberlist.Node) error {
	if g.n.out.has(m.Name) && m.Name != g.n.cfg.HostID {
		return errors.New("host " + m.Name + " was expelled")
	}
	return nil
}

// forget removes what was heard of a host.
func (g *gossip) forget(id string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if h := g.hosts[id]; h != nil && h.inGossip {
		g.alive.Add(-1)
	}
	delete(g.hosts, id)
	delete(g.partial, id)
}

// isNotice tells an expulsion from a packed advert in an exchange of all that is known. No advert
// begins with these bytes, since DEFLATE has no such block.
func isNotice(frame []byte) bool {
	return strings.HasPrefix(string(frame[:min(len(frame), 4)]), "vcn-")
}
