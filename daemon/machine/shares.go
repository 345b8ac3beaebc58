package machine

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"

	"vcn/daemon/config"
	"vcn/hostops/virtiofs"
	"vcn/internal/vitals"
)

// openShares opens the driver of shares, and puts all names into the record.
func (m *Machine) openShares(c config.Config) {
	all := map[string]virtiofs.Directory{}
	for _, s := range c.Shares {
		all[s.Name] = virtiofs.Directory{Path: s.Path, User: s.User, NoCache: s.NoCache}
		m.record.Shares = append(m.record.Shares, s.Name)
	}
	slices.Sort(m.record.Shares)
	m.Shares = virtiofs.New(virtiofs.Config{Dir: filepath.Join(c.DataDir, "shares"), Program: c.Libvirt.Virtiofsd, Shares: all})
}

// WatchShares keeps ShareHealth true until ctx ends.
func (m *Machine) WatchShares(ctx context.Context, log *slog.Logger) error {
	m.Shares.Watch(ctx, func(name, fault string) {
		log.Warn("the health of a share has changed", "share", name, "offered", fault == "", "why", fault)
		m.changed()
	})
	return nil
}

// ShareHealth returns the shares that this host offers, and why it does not offer the others.
func (m *Machine) ShareHealth() (healthy []string, faults []vitals.Share) {
	for _, name := range m.record.Shares {
		if why := m.Shares.Fault(name); why != "" {
			faults = append(faults, vitals.Share{Name: name, Fault: why})
		} else {
			healthy = append(healthy, name)
		}
	}
	return healthy, faults
}
