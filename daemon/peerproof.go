package daemon

import (
	"bytes"
	"context"

	"vcn/daemon/control"
)

// provePeer has this host gossip its proof as soon as its state has the CA's key, and a new one after a rotation.
// A host without the state gossips none.
func (d *Daemon) provePeer(ctx context.Context) error {
	var signer []byte // the certificate of the CA that has signed the last proof
	for ctx.Err() == nil {
		v := d.state.View()
		if ca := control.HostsCA(v); len(ca.KeyPEM) > 0 && !bytes.Equal(ca.CertPEM, signer) {
			signer = ca.CertPEM
			if err := d.node.ProvePeer(ca); err != nil {
				d.log.Error("other hosts will not follow this one if it leads", "err", err)
			}
		}
		d.state.WatchIndex(ctx, v.Index())
	}
	return nil
}

// SignByCA signs with the CA of this host's state.
func (v clusterView) SignByCA(statement []byte) ([]byte, error) {
	return control.HostsCA(v.state.View()).Sign(statement)
}
