package daemon

import (
	"context"
	"fmt"
	"sync"

	"vcn/cluster/pki"
	"vcn/daemon/certificate"
	"vcn/daemon/identity"
)

// wireCredentials joins the keeper of this host's credentials with the other hosts.
func (d *Daemon) wireCredentials() {
	peers := d.id.Peers
	d.cert.Sign, d.cert.Use, d.cert.Save, d.cert.Leader = d.agents.Renew, d.node.SetCredentials, d.saveCredentials, d.leaderOfCredentials
	d.cert.Ask = func(ctx context.Context, p pki.Petition) (pki.Credentials, bool, error) {
		return d.node.Renew(ctx, p, peers)
	}
	d.node.ServeRenewals(func(ctx context.Context, p pki.Petition) (pki.Credentials, error) {
		p.Leads = p.Leads && clusterView{d.node, d.state}.begun()
		return d.ctl.Grant(ctx, p)
	})
}

// leaderOfCredentials tells which credentials this host should have. The leader goes by its state, and the other
// hosts by the leader's advert.
func (d *Daemon) leaderOfCredentials() certificate.Leader {
	l := certificate.Leader{Era: d.node.Era()}
	if l.Serial, l.Known = d.node.LeaderCredentials(); d.node.Leading() {
		l.Serial = d.state.View().Keyring().Serial
	}
	return l
}

// watchCredentials wakes the keeper when gossip has news, or the state has other keys.
func (d *Daemon) watchCredentials(ctx context.Context) error {
	var gossip sync.WaitGroup
	defer gossip.Wait()
	gossip.Go(func() {
		for range d.node.WatchMembers(ctx) {
			d.cert.Wake()
		}
	})
	for told := uint64(0); ctx.Err() == nil; {
		v := d.state.View()
		if serial := v.Keyring().Serial; serial != told {
			told = serial
			d.cert.Wake()
		}
		d.state.WatchIndex(ctx, v.Index())
	}
	return nil
}

// saveCredentials keeps credentials for the next start.
func (d *Daemon) saveCredentials(c pki.Credentials) error {
	d.idMu.Lock()
	defer d.idMu.Unlock()
	was := d.id.Credentials()
	d.id.SetCredentials(c)
	if err := identity.Save(d.cfg.DataDir, d.id); err != nil {
		d.id.SetCredentials(was)
		return fmt.Errorf("keep new credentials: %w", err)
	}
	return nil
}
