package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"

	"vcn/api"
)

// portCeph is the default port of a monitor.
const portCeph = 3300

// Ceph names a pool in which disks are kept.
type Ceph struct {
	// Monitors are the addresses of Ceph's monitors, each with its port if that is not 3300; default: no Ceph.
	Monitors []string `json:"monitors,omitempty"`
	Pool     string   `json:"pool,omitempty"`    // the pool, which needs a quota; default vcn
	User     string   `json:"user,omitempty"`    // vcn's user, without "client."; default vcn
	Keyring  string   `json:"keyring,omitempty"` // the file with that user's key, which only hosts that can lead need; default /etc/ceph/ceph.client.USER.keyring
	Class    string   `json:"class,omitempty"`   // the class of storage, and the store's name among hosts; default ceph
	KeyType  string   `json:"keyType,omitempty"` // the [type of the disks' keys](../howto/ceph.md#key-types), aes or aes256k; default aes
}

// Backup names the repository of backups.
type Backup struct {
	// Repository is a repository of restic: a directory that these hosts share, or s3:https://HOST/BUCKET; default: no backups.
	Repository   string `json:"repository,omitempty"`
	PasswordFile string `json:"passwordFile,omitempty"` // the file with the repository's password
	// EnvironmentFile has lines NAME=VALUE for restic, such as AWS_ACCESS_KEY_ID; default: none.
	EnvironmentFile string `json:"environmentFile,omitempty"`
	// NoPrune leaves it to the operator to [free the room of forgotten backups](../howto/backups.md#prune-the-repository).
	NoPrune bool `json:"noPrune,omitempty"`
}

var cephNamePattern = regexp.MustCompile(`^[a-zA-Z0-9_][a-zA-Z0-9_-]{0,39}$`)

func (c *Ceph) complete() {
	if len(c.Monitors) == 0 {
		return
	}
	c.Pool, c.User, c.Class = cmp.Or(c.Pool, "vcn"), cmp.Or(c.User, "vcn"), cmp.Or(c.Class, "ceph")
	c.Keyring = cmp.Or(c.Keyring, "/etc/ceph/ceph.client."+c.User+".keyring")
}

// Addresses returns the address of each monitor, or the zero value for one that cannot be parsed.
func (c *Ceph) Addresses() []netip.AddrPort {
	out := make([]netip.AddrPort, len(c.Monitors))
	for i, m := range c.Monitors {
		if addr, err := netip.ParseAddr(m); err == nil {
			out[i] = netip.AddrPortFrom(addr, portCeph)
		} else {
			out[i], _ = netip.ParseAddrPort(m)
		}
	}
	return out
}

func (c *Config) checkCopies(bad func(field string, value any, want string)) {
	const wantName = "1-40 of a-z, 0-9 and '-', starting with a letter"
	path := func(field, value string, needed bool) {
		if (needed || value != "") && !filepath.IsAbs(value) {
			bad(field, value, "the absolute path of a file")
		}
	}
	if c.Storage.Class != "" && !ValidName(c.Storage.Class) {
		bad("storage.class", c.Storage.Class, wantName)
	}
	if c.Backup != (Backup{}) && c.Backup.Repository == "" {
		bad("backup.repository", "", "a directory, or s3:https://HOST/BUCKET")
	}
	path("backup.passwordFile", c.Backup.PasswordFile, c.Backup.Repository != "")
	path("backup.environmentFile", c.Backup.EnvironmentFile, false)
	ceph := &c.Ceph
	if len(ceph.Monitors) == 0 {
		if ceph.Pool+ceph.User+ceph.Keyring+ceph.Class+ceph.KeyType != "" {
			bad("ceph.monitors", "", "the addresses of Ceph's monitors")
		}
		return
	}
	for i, at := range ceph.Addresses() {
		if at.Port() == 0 {
			bad(fmt.Sprintf("ceph.monitors[%d]", i), ceph.Monitors[i], "an address, such as 10.0.0.9 or 10.0.0.9:3300")
		}
	}
	for _, f := range [][2]string{{"ceph.pool", ceph.Pool}, {"ceph.user", ceph.User}} {
		if !cephNamePattern.MatchString(f[1]) {
			bad(f[0], f[1], "1-40 letters, digits, '_' and '-'")
		}
	}
	if !ValidName(ceph.Class) || ceph.Class == cmp.Or(c.Storage.Class, api.StorageStandard) {
		bad("ceph.class", ceph.Class, wantName+", that no storage host has")
	}
	if !slices.Contains([]string{"", "aes", "aes256k"}, ceph.KeyType) {
		bad("ceph.keyType", ceph.KeyType, "aes or aes256k")
	}
	path("ceph.keyring", ceph.Keyring, true)
}
