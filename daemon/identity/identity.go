package identity

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"uuid"

	"vcn/cluster/pki"
	"vcn/daemon/config"
	"vcn/fsm"
	"vcn/internal/durable"
	"vcn/internal/place"
	"vcn/internal/qemupath"
)

// Identity is who this host is, kept in DataDir/identity.json (0600).
type Identity struct {
	ClusterID string
	HostID    string
	Name      string
	CA        []byte // PEM
	Cert      []byte // PEM
	Key       []byte // PEM
	GossipKey []byte
	Shown     []byte    `json:",omitempty"` // see pki.Credentials
	Trust     pki.Trust `json:",omitzero"`
	Peers     []string  // gossip addresses known when it joined
	// Place is where this data directory was last used. It tells the host from a copy.
	Place place.Place `json:",omitzero"`
	// Bootstrap is the first command ever, at the host that made the cluster
	// of hosts, until it has been applied.
	Bootstrap *fsm.ClusterInit `json:",omitempty"`
}

// Credentials returns the part of the identity that renewals and rotations replace.
func (id *Identity) Credentials() pki.Credentials {
	return pki.Credentials{CA: id.CA, Cert: id.Cert, GossipKey: id.GossipKey, Shown: id.Shown, Trust: id.Trust}
}

// SetCredentials replaces that part.
func (id *Identity) SetCredentials(c pki.Credentials) {
	id.CA, id.Cert, id.GossipKey, id.Shown, id.Trust = c.CA, c.Cert, c.GossipKey, c.Shown, c.Trust
}

// ErrExists: init or join on a host that already belongs to a cluster.
var ErrExists = errors.New("this host already belongs to a cluster of hosts")

// ErrNone: run on a host that belongs to none.
var ErrNone = errors.New("this host belongs to no cluster of hosts yet: run \"vcnd init\" on the first, \"vcnd join\" on others")

// Path returns the file of the identity.
func Path(dataDir string) string { return filepath.Join(dataDir, "identity.json") }

// Load reads the identity in a data directory. It returns ErrNone if there is none.
func Load(dataDir string) (Identity, error) {
	var id Identity
	b, err := os.ReadFile(Path(dataDir))
	if errors.Is(err, fs.ErrNotExist) {
		return id, ErrNone
	}
	if err != nil {
		return id, fmt.Errorf("read identity: %w", err)
	}
	if err := json.Unmarshal(b, &id); err != nil {
		return id, fmt.Errorf("read identity %s: %w", Path(dataDir), err)
	}
	return id, nil
}

func makeDataDir(dataDir string) error {
	// QEMU, which is not root, passes through it to its guests' files.
	if err := qemupath.Mkdir(dataDir); err != nil {
		return fmt.Errorf("make data directory: %w", err)
	}
	return nil
}

// Save replaces the identity in a data directory.
func Save(dataDir string, id Identity) error {
	if err := makeDataDir(dataDir); err != nil {
		return err
	}
	b, err := json.MarshalIndent(id, "", " ")
	if err != nil {
		return fmt.Errorf("encode identity: %w", err)
	}
	return durable.WriteFile(Path(dataDir), b, 0o600)
}

// SaveNew is Save for a data directory without an identity. Otherwise it returns ErrExists.
func SaveNew(dataDir string, id Identity) error {
	if _, err := os.Stat(Path(dataDir)); err == nil {
		return fmt.Errorf("write %s: %w", Path(dataDir), ErrExists)
	}
	return Save(dataDir, id)
}

// Create is SaveNew for a host's first incarnation. It sets id.Place to this machine.
func Create(c config.Config, id *Identity) error {
	if err := makeDataDir(c.DataDir); err != nil {
		return err
	}
	id.Place = ReadPlace(c)
	id.Place.Incarnation = 1
	return SaveNew(c.DataDir, *id)
}

// CheckNone returns ErrExists on a host that belongs to a cluster already.
func CheckNone(dataDir string) error {
	switch _, err := Load(dataDir); {
	case err == nil:
		return fmt.Errorf("find %s: %w", Path(dataDir), ErrExists)
	case !errors.Is(err, ErrNone):
		return err
	}
	return nil
}

// NewID returns a UUID of version 7 (RFC 9562): unique without asking, ordered by
// the time it was made.
func NewID() string { return uuid.NewV7().String() }

// CertNames returns the names and addresses for which the host's certificate must be valid.
func CertNames(c config.Config) (dns []string, ips []net.IP) {
	seen := map[string]bool{}
	add := func(s string) {
		if s == "" || seen[s] {
			return
		}
		seen[s] = true
		if ip := net.ParseIP(s); ip != nil {
			if !ip.IsUnspecified() {
				ips = append(ips, ip)
			}
			return
		}
		dns = append(dns, s)
	}
	add(c.Name)
	add(c.Address)
	add(c.UserAddress)
	if h, _, err := net.SplitHostPort(c.API.Listen); err == nil {
		add(h)
	}
	for _, n := range c.API.Names {
		add(n)
	}
	return dns, ips
}
