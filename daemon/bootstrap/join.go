package bootstrap

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/cluster/pki"
	"vcn/daemon/certificate"
	"vcn/daemon/config"
	"vcn/daemon/identity"
)

// Join makes this host a member of the cluster that the token names: it asks
// any of its hosts, whose CA the token pins. A member whose certificate has ended
// gets a new one, and stays who it was. Nothing starts before "vcnd run".
func Join(ctx context.Context, c config.Config, hosts []string, token string) (identity.Identity, error) {
	var id identity.Identity
	was, err := identity.Load(c.DataDir)
	if err == nil {
		_, err = certificate.Open(was, slog.New(slog.DiscardHandler))
	}
	back := errors.Is(err, certificate.ErrEnded)
	if !back {
		if err := identity.CheckNone(c.DataDir); err != nil {
			return id, err
		}
	}
	text, err := readJoinToken(token)
	if err != nil {
		return id, err
	}
	if back {
		return rejoin(ctx, c, hosts, text, token, was)
	}
	hostID := identity.NewID()
	csr, key, err := pki.NewCSR(hostID, c.Name)
	if err != nil {
		return id, err
	}
	dns, ips := identity.CertNames(c)
	req := api.JoinRequest{HostID: hostID, Name: c.Name, CSR: string(csr), Names: dns}
	for _, ip := range ips {
		req.Names = append(req.Names, ip.String())
	}
	res, err := askToJoin(ctx, hosts, token, req)
	if err != nil {
		return id, err
	}
	gossipKey, err := base64.StdEncoding.DecodeString(res.GossipKey)
	if err != nil {
		return id, fmt.Errorf("read answer to join: gossip key: %w", err)
	}
	id = identity.Identity{
		ClusterID: res.ClusterID, HostID: hostID, Name: c.Name, CA: []byte(res.CA), Cert: []byte(res.Cert), Key: key,
		GossipKey: gossipKey, Peers: res.Peers,
	}
	err = identity.Create(c, &id)
	return id, err
}

// rejoin renews the certificate of a member that was off for too long. It shows
// that it is the same host by the key that it has.
func rejoin(ctx context.Context, c config.Config, hosts []string, text api.TokenText, token string, id identity.Identity) (identity.Identity, error) {
	if text.ClusterID != id.ClusterID {
		return id, fmt.Errorf("renew certificate: the token is of cluster %s, and this host belongs to %s: %w", text.ClusterID, id.ClusterID, identity.ErrExists)
	}
	csr, err := pki.ProofCSR(id.Key, id.HostID, id.Name)
	if err != nil {
		return id, err
	}
	res, err := askToJoin(ctx, hosts, token, api.JoinRequest{HostID: id.HostID, Name: id.Name, CSR: string(csr), Cert: string(id.Cert)})
	if err != nil {
		return id, err
	}
	// The keys of the hosts may have been replaced meanwhile. vcnd gets the rest when it starts.
	gossipKey, err := base64.StdEncoding.DecodeString(res.GossipKey)
	if err != nil {
		return id, fmt.Errorf("read answer to join: gossip key: %w", err)
	}
	id.SetCredentials(pki.Credentials{CA: []byte(res.CA), Cert: []byte(res.Cert), GossipKey: gossipKey})
	id.Peers = res.Peers
	return id, identity.Save(c.DataDir, id)
}

func readJoinToken(token string) (api.TokenText, error) {
	text, err := api.ParseToken(token)
	if err != nil {
		return text, fmt.Errorf("read join token: %w", err)
	}
	if text.Kind != api.TokenJoin {
		return text, fmt.Errorf("read join token: it is a token of kind %s: make one with \"vcnctl token create --kind join\"", text.Kind)
	}
	return text, nil
}

// Connect returns a client with a join token. It takes the CA from the first host that has the one which the token pins.
func Connect(ctx context.Context, hosts []string, token string) (*client.Client, error) {
	text, err := readJoinToken(token)
	if err != nil {
		return nil, err
	}
	for _, h := range hosts {
		var ca []byte
		if ca, err = client.FetchCA(ctx, h, text.CAFingerprint); err == nil {
			return client.New(client.Config{Hosts: hosts, CA: ca, Token: token})
		}
	}
	return nil, fmt.Errorf("join cluster: no host of %s answered: %w", strings.Join(hosts, ", "), err)
}

func askToJoin(ctx context.Context, hosts []string, token string, req api.JoinRequest) (api.JoinResponse, error) {
	site, err := Connect(ctx, hosts, token)
	if err != nil {
		return api.JoinResponse{}, err
	}
	defer site.Close()
	res, err := site.Join(ctx, req)
	if err != nil {
		return res, fmt.Errorf("join cluster: %w", err)
	}
	return res, nil
}
