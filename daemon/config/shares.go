package config

import (
	"fmt"
	"path/filepath"
	"slices"

	"vcn/api"
)

// Share is a directory of this host that nodes may read.
type Share struct {
	Name string `json:"name"` // what projects are granted, such as genomes; the same on all hosts
	Path string `json:"path"` // a directory of a mounted file system other than the root file system
	User string `json:"user"` // the account that reads it for nodes; not root, and used for nothing else
	// NoCache keeps nodes from caching the share. Set it [if files on NFS are deleted or replaced](../howto/host-storage.md#files-that-change-on-nfs) while nodes run.
	NoCache bool `json:"noCache,omitempty"`
}

// checkShares touches no path, because one that hangs must not stop the start.
func (c *Config) checkShares(bad func(field string, value any, want string)) {
	if len(c.Shares) > api.PoolsMax {
		bad("shares", len(c.Shares), fmt.Sprintf("at most %d entries", api.PoolsMax))
		return
	}
	if p := c.Libvirt.Virtiofsd; p != "" && !filepath.IsAbs(p) {
		bad("libvirt.virtiofsd", p, "an absolute path")
	}
	for i, s := range c.Shares {
		at := fmt.Sprintf("shares[%d]", i)
		if !api.ValidPoolName(s.Name) || slices.ContainsFunc(c.Shares[:i], func(o Share) bool { return o.Name == s.Name }) {
			bad(at+".name", s.Name, api.WantPoolName+", each once")
		}
		if data, _ := filepath.Rel(s.Path, c.DataDir); !filepath.IsAbs(s.Path) || filepath.IsLocal(data) {
			bad(at+".path", s.Path, "an absolute path that does not contain dataDir")
		}
		if s.User == "" || s.User == "root" || s.User == "libvirt-qemu" {
			bad(at+".user", s.User, "an account of its own without privileges, as useradd --system vcn-share makes one")
		}
	}
}
