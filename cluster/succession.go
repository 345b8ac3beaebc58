package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"vcn/cluster/pki"
	"vcn/internal/durable"
)

// Succession says which Raft group the hosts follow after an earlier one was given up:
// see Found. The one with the highest era counts. Whoever has the CA's key can make
// one, and every host can check it.
type Succession struct {
	Era   uint64 `json:"era"`
	Group string `json:"group"` // hex of the group id
	Proof []byte `json:"proof"` // the CA's signature of statement
}

var stableSuccessionKey = []byte("vcn-succession")

// errOutdated: the Raft data is of a group that was given up.
var errOutdated = errors.New("cluster: raft data of a group that was given up")

func (s *Succession) statement(clusterID string) []byte {
	return fmt.Appendf(nil, "vcn raft group\ncluster %s\nera %d\ngroup %s\n", clusterID, s.Era, s.Group)
}

func (s *Succession) check(clusterID string, c *pki.Credentials) error {
	if _, err := parseGroupID(s.Group); err != nil {
		return err
	}
	if !c.SignedInEra(s.Era, s.statement(clusterID), s.Proof) {
		return fmt.Errorf("follow raft group %s of era %d: the cluster's CA has not signed it: %w", s.Group, s.Era, ErrRefused)
	}
	return nil
}

// Era counts how often the Raft group was founded anew, as far as this host knows.
func (n *Node) Era() uint64 {
	if s := n.follows.Load(); s != nil {
		return s.Era
	}
	return 0
}

// outdated reports whether a Raft group was given up. Nobody knows the id of the first
// group, so that before any succession no group is.
func (n *Node) outdated(group string) bool {
	s := n.follows.Load()
	return s != nil && group != "" && group != s.Group
}

// ahead reports whether a host that follows s will turn to the group that this one follows.
func (n *Node) ahead(s *Succession) bool { return n.Era() > 0 && (s == nil || s.Era < n.Era()) }

func successionPath(dataDir string) string { return filepath.Join(dataDir, "succession.json") }

// KnownEra returns the era that a stopped host has last heard of.
func KnownEra(dataDir string) (uint64, error) {
	s, err := readSuccession(dataDir)
	if s == nil {
		return 0, err
	}
	return s.Era, nil
}

// readSuccession returns nil if this host has never followed one.
func readSuccession(dataDir string) (*Succession, error) {
	b, err := os.ReadFile(successionPath(dataDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	s := &Succession{}
	if err == nil {
		err = json.Unmarshal(b, s)
	}
	if err != nil {
		return nil, fmt.Errorf("read which raft group to follow: %w", err)
	}
	return s, nil
}

// adopt remembers a succession that is newer than the one known; groupMu is held, or
// nothing runs yet. It is written before anything is done about it.
func (n *Node) adopt(s Succession) error {
	if s.Era <= n.Era() {
		return nil
	}
	if err := s.check(n.cfg.ClusterID, &n.id.now.Load().Credentials); err != nil {
		return err
	}
	if err := durable.WriteJSON(successionPath(n.cfg.DataDir), s); err != nil {
		return fmt.Errorf("remember which raft group to follow: %w", err)
	}
	n.follows.Store(&s)
	return nil
}

// follow turns to a newer Raft group. The data of the old one is set aside, so that its
// voters cannot go on without the others.
func (n *Node) follow(s Succession) error {
	n.groupMu.Lock()
	defer n.groupMu.Unlock()
	if n.closing() || s.Era <= n.Era() {
		return nil
	}
	if err := n.adopt(s); err != nil {
		return err
	}
	n.log.Warn("the raft group was founded anew; following the new one", "era", s.Era, "group", s.Group)
	if g := n.group.Load(); g != nil && n.outdated(g.id.String()) {
		if err := n.abandonGroup(); err != nil {
			return err
		}
	}
	return n.gossip.update(true, func(a *Advert) { a.Follows = n.follows.Load() })
}

// followNewest looks for a newer succession in what the others gossip.
func (n *Node) followNewest() {
	newest := Succession{Era: n.Era()}
	n.gossip.mu.Lock()
	for _, h := range n.gossip.hosts {
		if s := h.advert.Follows; s != nil && s.Era > newest.Era && s.check(n.cfg.ClusterID, &n.id.now.Load().Credentials) == nil {
			newest = *s
		}
	}
	n.gossip.mu.Unlock()
	if newest.Era == n.Era() {
		return
	}
	if err := n.follow(newest); err != nil {
		n.log.Error("follow the new raft group", "era", newest.Era, "err", err)
	}
}

// agree compares the storage's group with the succession: the founder of a new group
// has that in its storage.
func (n *Node) agree(g *group) error {
	b, err := g.stores.Stable.Get(stableSuccessionKey)
	if err != nil && err.Error() != "not found" { // raft's StableStore contract is that text
		return fmt.Errorf("read succession: %w", err)
	}
	if len(b) > 0 {
		var s Succession
		if err := json.Unmarshal(b, &s); err != nil {
			return fmt.Errorf("read succession: %w", err)
		}
		if err := n.adopt(s); err != nil {
			return err
		}
	}
	if n.outdated(g.id.String()) {
		return errOutdated
	}
	return nil
}
