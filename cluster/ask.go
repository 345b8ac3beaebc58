package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// standing is what a host says of its place in the Raft group, to whoever is about to
// found another one.
type standing struct {
	Follows *Succession `json:"follows,omitempty"`
	Group   string      `json:"group,omitempty"` // empty outside the Raft group
	Index   uint64      `json:"index,omitempty"` // of its last entry
	Term    uint64      `json:"term,omitempty"`
	// Leads says that it leads and has just heard from a majority.
	Leads bool `json:"leads,omitempty"`
}

// Answer is what one host said to Ask.
type Answer struct {
	Server
	Err         error // it did not answer, or not as a host of this cluster
	Group       string
	Era         uint64
	Index, Term uint64
	Leads       bool // it leads, with a majority behind it
}

const askTimeMax = 3 * time.Second

func (n *Node) onStanding(ctx context.Context, _ string, _ empty) (standing, error) {
	out := standing{Follows: n.follows.Load()}
	g := n.group.Load()
	if g == nil {
		return out, nil
	}
	st, err := g.stats()
	if err != nil {
		return out, err
	}
	out.Group, out.Index, out.Term = g.id.String(), st.LastIndex, st.LastTerm
	ctx, cancel := context.WithTimeout(ctx, rpcTime)
	defer cancel()
	out.Leads = n.IsLeader() && n.VerifyLeader(ctx) == nil
	return out, nil
}

// Ask asks hosts for their place in the Raft group, from a host that is stopped.
// It returns an answer for each, by host id.
func Ask(ctx context.Context, c Config, hosts []Server) ([]Answer, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	id, err := newIdentity(&c, openExpelled(c.DataDir, c.credentials(), c.Log).has)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeMax)
	defer cancel()
	out := make([]Answer, len(hosts))
	var wg sync.WaitGroup
	for i, h := range hosts {
		wg.Go(func() { out[i] = askStanding(ctx, &c, id, h) })
	}
	wg.Wait()
	slices.SortFunc(out, func(a, b Answer) int { return cmp.Compare(a.HostID, b.HostID) })
	return out, nil
}

// Reach returns a way to the internal listener of a host, for a program that runs no Node.
func Reach(c Config, h Server) (*http.Transport, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	id, err := newIdentity(&c, openExpelled(c.DataDir, c.credentials(), c.Log).has)
	if err != nil {
		return nil, err
	}
	return reach(&c, id, h), nil
}

func reach(c *Config, id *identity, h Server) *http.Transport {
	n := &Node{net: c.Net, id: id}
	if n.net == nil {
		n.net = sockets{}
	}
	return &http.Transport{DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return n.dial(ctx, h.HostID, h.Addr, protoHTTP1)
	}}
}

func askStanding(ctx context.Context, c *Config, id *identity, h Server) Answer {
	a := Answer{Server: h}
	t := reach(c, id, h)
	defer t.CloseIdleConnections()
	var s standing
	a.Err = getJSON(ctx, t, h.HostID, "raft/standing", &s)
	if a.Err != nil {
		return a
	}
	a.Group, a.Index, a.Term, a.Leads = s.Group, s.Index, s.Term, s.Leads
	if s.Follows != nil && s.Follows.check(c.ClusterID, c.credentials()) == nil {
		a.Era = s.Follows.Era
	}
	return a
}

// getJSON makes one request from a stopped host, and decodes the answer.
func getJSON[Out any](ctx context.Context, t *http.Transport, hostID, path string, out *Out) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+hostID+"/_cluster/"+path, nil)
	if err != nil {
		return err
	}
	resp, err := t.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, internalBodyMax))
	switch {
	case err != nil:
		return err
	case resp.StatusCode != http.StatusOK:
		return fmt.Errorf("%s: %s", resp.Status, strings.TrimSpace(string(b)))
	}
	return json.Unmarshal(b, out)
}
