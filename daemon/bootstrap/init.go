package bootstrap

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/config"
	"vcn/daemon/control"
	"vcn/daemon/identity"
	"vcn/fsm"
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
	NATNetwork  string // CIDR of the frontends behind NAT; it counts without a PublicPool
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
// host ever runs it; the others join. Nothing starts before "vcnd run". Where it
// fails it leaves neither an identity nor a token file.
func Init(c config.Config, o InitOptions) (InitResult, error) {
	var res InitResult
	if err := o.Check(c); err != nil {
		return res, err
	}
	pools, _ := o.pools() // Check has read them
	clusterID, hostID := identity.NewID(), identity.NewID()
	ca, err := pki.NewCA(clusterID, o.ClusterName)
	if err != nil {
		return res, err
	}
	csr, key, err := pki.NewCSR(hostID, c.Name)
	if err != nil {
		return res, err
	}
	dns, ips := identity.CertNames(c)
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
	id := identity.Identity{
		ClusterID: clusterID, HostID: hostID, Name: c.Name, CA: ca.CertPEM, Cert: cert, Key: key, GossipKey: gossipKey,
		Bootstrap: &fsm.ClusterInit{
			Meta: fsm.Meta{
				ClusterID: clusterID, Name: o.ClusterName, CACert: ca.CertPEM, CAKey: ca.KeyPEM, GossipKey: gossipKey,
				Expect: o.Expect, Pools: pools, Policy: fsm.DefaultPolicy(), Created: now,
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
	if err := identity.Create(c, &id); err != nil {
		if o.TokenFile != "" {
			err = errors.Join(err, os.Remove(o.TokenFile))
		}
		return res, err
	}
	return InitResult{ClusterID: clusterID, HostID: hostID, Token: text, CA: ca.CertPEM, API: "https://" + c.APIAddress()}, nil
}

// Check returns an error if Init would refuse the options on a host. It changes nothing.
func (o InitOptions) Check(c config.Config) error {
	if _, err := o.pools(); err != nil {
		return err
	}
	if o.Expect > c.Raft.Voters {
		return wrongFlag("expect", strconv.Itoa(o.Expect), fmt.Sprintf(
			"at most %d, which is raft.voters in the configuration: no more hosts ever vote (raft.voters is the same on every host)", c.Raft.Voters))
	}
	return identity.CheckNone(c.DataDir)
}

// pools checks what Init was given; every error names the flag.
func (o InitOptions) pools() (fsm.Pools, error) {
	p := fsm.Pools{SubnetBits: o.SubnetBits, MACPrefix: "02:76:63"}
	if !config.ValidName(o.ClusterName) {
		return p, wrongFlag("name", o.ClusterName, "1-40 of a-z, 0-9 and '-', starting with a letter")
	}
	if o.Expect != 1 && o.Expect != 3 && o.Expect != expectMax {
		return p, wrongFlag("expect", strconv.Itoa(o.Expect), "1, 3 or 5")
	}
	p, err := p.With(fsm.PoolRange{Kind: fsm.LeaseVLAN, Text: o.VLANs})
	if err == nil {
		p, err = p.With(fsm.PoolRange{Kind: fsm.LeaseSubnet, Text: o.Subnets})
	}
	switch {
	case err != nil:
	case o.PublicPool == "" && o.PublicGW == "":
		p, err = p.WithNAT(o.NATNetwork)
	default:
		p, err = p.With(fsm.PoolRange{Kind: fsm.LeasePublic, Text: o.PublicPool, Gateway: o.PublicGW})
	}
	if err == nil {
		err = p.Check()
	}
	if f, ok := errors.AsType[api.FieldError](err); ok {
		return p, wrongFlag(f.Field, f.Value, f.Want)
	}
	return p, err
}
