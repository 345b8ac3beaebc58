package daemon

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"vcn/api"
	"vcn/api/client"
	"vcn/cluster/pki"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/internal/durable"
)

const (
	operatorTokenLife = 365 * 24 * time.Hour
	gossipKeyBytes    = 32
	expectMax         = 5
)

// InitOptions are what the operator decides once, for all hosts.
type InitOptions struct {
	ClusterName string
	Expect      int    // voters to wait for before reservations are accepted: 1, 3 or 5
	VLANs       string // FIRST-LAST
	Subnets     string // CIDR that clusters' private networks are cut from
	SubnetBits  int
	PublicPool  string // FIRST-LAST/BITS
	PublicGW    string // may be empty
	// TokenFile is a new file for the operator's token (mode 0600); empty: the
	// caller shows InitResult.Token.
	TokenFile string
}

// InitResult is what the operator needs to go on.
type InitResult struct {
	ClusterID string
	HostID    string
	Token     string // the operator's, shown once
	CA        []byte
	API       string // https://address:port, as other hosts reach it
}

// Init makes a cluster of hosts and this host its first member. Exactly one
// host ever runs it; the others join. Nothing starts before Run. Where it
// fails it leaves neither an identity nor a token file.
func Init(c Config, o InitOptions) (InitResult, error) {
	var res InitResult
	pools, err := o.pools()
	if err != nil {
		return res, err
	}
	if o.Expect > c.Raft.Voters {
		return res, wrongFlag("expect", strconv.Itoa(o.Expect), fmt.Sprintf(
			"at most %d, which is raft.voters in the configuration: no more hosts ever vote (raft.voters is the same on every host)", c.Raft.Voters))
	}
	if err := freshHost(c.DataDir); err != nil {
		return res, err
	}
	clusterID, hostID := newID(), newID()
	ca, err := pki.NewCA(clusterID, o.ClusterName)
	if err != nil {
		return res, err
	}
	csr, key, err := pki.NewCSR(hostID, c.Name)
	if err != nil {
		return res, err
	}
	dns, ips := certNames(c)
	cert, err := ca.SignHost(csr, hostID, c.Name, dns, ips)
	if err != nil {
		return res, err
	}
	now := time.Now().UTC()
	text, token, err := control.NewToken(clusterID, ca.CertPEM, api.TokenOperator)
	if err != nil {
		return res, err
	}
	token.Note, token.Created, token.Expires = "made by vcnd init", now, now.Add(operatorTokenLife)
	gossipKey := make([]byte, gossipKeyBytes)
	rand.Read(gossipKey) // never fails since Go 1.24
	id := Identity{
		ClusterID: clusterID, HostID: hostID, Name: c.Name, CA: ca.CertPEM, Cert: cert, Key: key, GossipKey: gossipKey,
		Bootstrap: &fsm.ClusterInit{
			Meta: fsm.Meta{
				ClusterID: clusterID, Name: o.ClusterName, CACert: ca.CertPEM, CAKey: ca.KeyPEM, GossipKey: gossipKey,
				Expect: o.Expect, Pools: pools, Created: now,
			},
			Token: token,
		},
	}
	// The token goes first: an identity whose token was lost is of no use, and
	// stands in the way of another init.
	if o.TokenFile != "" {
		if err := writeToken(o.TokenFile, text); err != nil {
			return res, err
		}
	}
	if err := saveNewIdentity(c, &id); err != nil {
		if o.TokenFile != "" {
			err = errors.Join(err, os.Remove(o.TokenFile))
		}
		return res, err
	}
	return InitResult{ClusterID: clusterID, HostID: hostID, Token: text, CA: ca.CertPEM, API: "https://" + c.APIAddress()}, nil
}

// freshHost is ErrIdentity on a host that belongs to a cluster already.
func freshHost(dataDir string) error {
	switch _, err := loadIdentity(dataDir); {
	case err == nil:
		return fmt.Errorf("find %s: %w", identityPath(dataDir), ErrIdentity)
	case !errors.Is(err, ErrNoIdentity):
		return err
	}
	return nil
}

// writeToken keeps the operator's token in a new file, durably.
func writeToken(path, token string) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("--token-file: %q: want a file that does not exist yet", path)
	}
	if err != nil {
		return fmt.Errorf("--token-file: %q: want a new file in a directory that can be written: %w", path, err)
	}
	_, err = f.WriteString(token + "\n")
	if err == nil {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err == nil {
		err = durable.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("--token-file: %q: write operator's token: %w", path, err), os.Remove(path))
	}
	return nil
}

func wrongFlag(flag, value, want string) error {
	return api.FieldError{Field: "--" + flag, Value: value, Want: want}
}

// pools checks what Init was given; every error names the flag.
func (o InitOptions) pools() (fsm.Pools, error) {
	p := fsm.Pools{SubnetBits: o.SubnetBits, MACPrefix: "02:76:63"}
	if !hostNamePattern.MatchString(o.ClusterName) {
		return p, wrongFlag("name", o.ClusterName, "1-40 of a-z, 0-9 and '-', starting with a letter")
	}
	if o.Expect != 1 && o.Expect != 3 && o.Expect != expectMax {
		return p, wrongFlag("expect", strconv.Itoa(o.Expect), "1, 3 or 5")
	}
	var err error
	for _, r := range []fsm.PoolRange{{Kind: fsm.LeaseVLAN, Text: o.VLANs}, {Kind: fsm.LeaseSubnet, Text: o.Subnets},
		{Kind: fsm.LeasePublic, Text: o.PublicPool, Gateway: o.PublicGW}} {
		if err == nil {
			p, err = p.With(r)
		}
	}
	if err == nil {
		err = p.Check()
	}
	if f, ok := errors.AsType[api.FieldError](err); ok {
		return p, wrongFlag(f.Field, f.Value, f.Want)
	}
	return p, err
}

// Join makes this host a member of the cluster that the token names: it asks
// any of its hosts, whose CA the token pins. A member whose certificate has ended
// gets a new one, and stays who it was. Nothing starts before Run.
func Join(ctx context.Context, c Config, hosts []string, token string) (Identity, error) {
	var id Identity
	was, err := loadIdentity(c.DataDir)
	if err == nil {
		_, err = openCertificate(was, slog.New(slog.DiscardHandler))
	}
	back := errors.Is(err, ErrCertificateEnded)
	if !back {
		if err := freshHost(c.DataDir); err != nil {
			return id, err
		}
	}
	text, err := api.ParseToken(token)
	if err != nil {
		return id, fmt.Errorf("read join token: %w", err)
	}
	if text.Kind != api.TokenJoin {
		return id, fmt.Errorf("read join token: it is a token of kind %s: make one with \"vcnctl token create --kind join\"", text.Kind)
	}
	if back {
		return rejoin(ctx, c, hosts, text, token, was)
	}
	hostID := newID()
	csr, key, err := pki.NewCSR(hostID, c.Name)
	if err != nil {
		return id, err
	}
	dns, ips := certNames(c)
	req := api.JoinRequest{HostID: hostID, Name: c.Name, CSR: string(csr), Names: dns}
	for _, ip := range ips {
		req.Names = append(req.Names, ip.String())
	}
	res, err := askToJoin(ctx, hosts, text, token, req)
	if err != nil {
		return id, err
	}
	gossipKey, err := base64.StdEncoding.DecodeString(res.GossipKey)
	if err != nil {
		return id, fmt.Errorf("read answer to join: gossip key: %w", err)
	}
	id = Identity{
		ClusterID: res.ClusterID, HostID: hostID, Name: c.Name, CA: []byte(res.CA), Cert: []byte(res.Cert), Key: key,
		GossipKey: gossipKey, Peers: res.Peers,
	}
	err = saveNewIdentity(c, &id)
	return id, err
}

// rejoin renews the certificate of a member that was off for too long. It shows
// that it is the same host by the key that it has.
func rejoin(ctx context.Context, c Config, hosts []string, text api.TokenText, token string, id Identity) (Identity, error) {
	if text.ClusterID != id.ClusterID {
		return id, fmt.Errorf("renew certificate: the token is of cluster %s, and this host belongs to %s: %w", text.ClusterID, id.ClusterID, ErrIdentity)
	}
	csr, err := pki.ProofCSR(id.Key, id.HostID, id.Name)
	if err != nil {
		return id, err
	}
	res, err := askToJoin(ctx, hosts, text, token, api.JoinRequest{HostID: id.HostID, Name: id.Name, CSR: string(csr), Cert: string(id.Cert)})
	if err != nil {
		return id, err
	}
	id.Cert, id.Peers = []byte(res.Cert), res.Peers
	return id, saveIdentity(c.DataDir, id, false)
}

// askToJoin posts the request to the first host that answers and whose CA is
// the one the token pins.
func askToJoin(ctx context.Context, hosts []string, text api.TokenText, token string, req api.JoinRequest) (api.JoinResponse, error) {
	var res api.JoinResponse
	var last error
	for _, h := range hosts {
		ca, err := client.FetchCA(ctx, h, text.CAFingerprint)
		if err != nil {
			last = err
			continue
		}
		cl, err := client.New(client.Config{Hosts: hosts, CA: ca, Token: token})
		if err != nil {
			return res, err
		}
		res, err = cl.Join(ctx, req)
		if err != nil {
			return res, fmt.Errorf("join cluster: %w", err)
		}
		return res, nil
	}
	return res, fmt.Errorf("join cluster: no host of %s answered: %w", strings.Join(hosts, ", "), last)
}

// newID is a UUID of version 7 (RFC 9562): unique without asking, ordered by
// the time it was made.
func newID() string { return uuid.Must(uuid.NewV7()).String() }
