package cluster

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"vcn/internal/durable"
)

// peersFile remembers gossip addresses over a restart, so that a host finds the
// others again without being told. Losing it costs nothing but that.
type peersFile struct {
	path string // empty: memory only
	mu   sync.Mutex
	have []string
	// written is the content of the file. The addresses of a join are in have before they are written.
	written []string
}

func openPeersFile(dir string, log *slog.Logger) *peersFile {
	p := &peersFile{}
	if dir == "" {
		return p
	}
	p.path = filepath.Join(dir, "peers.json")
	b, err := os.ReadFile(p.path)
	if err != nil {
		return p
	}
	if err := json.Unmarshal(b, &p.have); err != nil {
		log.Warn("remembered peers are unreadable, going on without", "file", p.path, "err", err)
		p.have = nil
	}
	p.written = slices.Clone(p.have)
	return p
}

func (p *peersFile) list() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.have)
}

func (p *peersFile) add(addrs []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range addrs {
		if !slices.Contains(p.have, a) && len(p.have) < savedPeersMax {
			p.have = append(p.have, a)
		}
	}
}

// save replaces the list and writes it if it changed. An empty list is not news.
func (p *peersFile) save(addrs []string) error {
	slices.Sort(addrs)
	addrs = slices.Compact(addrs)
	if len(addrs) > savedPeersMax {
		addrs = addrs[:savedPeersMax]
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(addrs) == 0 {
		return nil
	}
	p.have = slices.Clone(addrs)
	if p.path == "" || slices.Equal(addrs, p.written) {
		return nil
	}
	if err := durable.WriteJSON(p.path, addrs); err != nil {
		return fmt.Errorf("save peers: %w", err)
	}
	p.written = addrs
	return nil
}
