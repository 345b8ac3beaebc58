package rescue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/cluster"
	"vcn/cluster/pki"
	"vcn/daemon/config"
	"vcn/daemon/control"
	"vcn/daemon/identity"
	"vcn/fsm"
)

// RestoreOptions are the operator's.
type RestoreOptions struct {
	// Replace gives up a control state that still works.
	Replace bool
	// Older goes on although there is a newer snapshot.
	Older bool
	// KeyFile has the key of a sealed snapshot, and may name the site's CA.
	KeyFile string
	// Version is that of vcnd, for the snapshot of this host's newer state.
	Version string
}

// PlanRestore reads a snapshot, and asks the hosts in it where they stand. vcnd must be
// stopped here. A machine that belongs to no cluster of hosts yet becomes one of this
// cluster: the snapshot has all that is needed.
func PlanRestore(ctx context.Context, c config.Config, path string, o RestoreOptions) (*Plan, error) {
	keys, err := readKeyFile(o.KeyFile)
	if err != nil {
		return nil, err
	}
	about, state, err := readSnapshotFile(path, keys.Key)
	if err != nil {
		return nil, err
	}
	r := &Plan{state: fsm.New(quiet), from: "the snapshot " + path + " has"}
	if err := r.state.Restore(state); err != nil {
		return nil, fmt.Errorf("read snapshot %s: %w", path, err)
	}
	id, err := identity.Load(c.DataDir)
	isNew := errors.Is(err, identity.ErrNone)
	switch {
	case isNew:
	case err != nil:
		return nil, err
	case id.ClusterID != about.ClusterID:
		return nil, fmt.Errorf("snapshot %s is of cluster %s, and this host belongs to another: use a host of that cluster, or a new one", path, about.Cluster)
	}
	// This comes before any address in the state is contacted.
	if err := r.checkOrigin(about, knownTo(keys, id)); err != nil {
		return nil, fmt.Errorf("snapshot %s: %w.\n%s", path, err, adviceAfterForgery)
	}
	if isNew {
		if id, err = r.newIdentity(c); err != nil {
			return nil, err
		}
		r.newHost = &id
	}
	if r.conf, err = id.ClusterConfig(c, r.state, quiet); err != nil {
		return nil, err
	}
	if err := r.stopped(ctx); err != nil {
		return nil, err
	}
	known, err := cluster.KnownEra(c.DataDir)
	if err != nil {
		return nil, err
	}
	r.era = max(known, r.state.View().Era()) + 1
	answers, err := cluster.Ask(ctx, r.conf, r.hostsToAsk(nil))
	if err != nil {
		return nil, err
	}
	if err := r.checkKeys(id, answers); err != nil {
		return nil, err
	}
	if err := r.weigh(answers, o); err != nil {
		return nil, err
	}
	return r, r.findNewerCopies(ctx, path, answers, o)
}

// weigh says what becomes of the hosts that answer.
func (r *Plan) weigh(answers []cluster.Answer, o RestoreOptions) error {
	for _, a := range answers {
		name := r.hostName(a.HostID)
		if a.Err != nil {
			r.others = append(r.others, name+" does not answer")
			continue
		}
		r.era = max(r.era, a.Era+1)
		if !a.Leads {
			r.others = append(r.others, name+" answers")
			continue
		}
		if !o.Replace {
			return fmt.Errorf("host %s leads, and its control state works: --replace gives it up, with all that has happened since the snapshot: %w", name, ErrNotLost)
		}
		r.others = append(r.others, name+" leads with a state that works, which is given up")
	}
	return nil
}

// readKeyFile returns a file without key and CAs if path is empty.
func readKeyFile(path string) (keys snapshot.KeyFile, err error) {
	if path == "" {
		return keys, nil
	}
	text, err := os.ReadFile(path)
	if err == nil {
		keys, err = snapshot.ParseKeyFile(text)
	}
	if err != nil {
		return keys, fmt.Errorf("--key %s: %w", path, err)
	}
	return keys, nil
}

func readSnapshotFile(path string, key *snapshot.Key) (about api.Snapshot, state io.ReadCloser, err error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return about, nil, fmt.Errorf("read snapshot: %w", err)
	}
	about, state, err = snapshot.Unseal(file, key)
	if errors.Is(err, snapshot.ErrSealed) {
		err = fmt.Errorf("%w: --key must name the file that \"vcnctl snapshot seal\" has made", err)
	}
	if err != nil {
		err = fmt.Errorf("read snapshot %s: %w", path, err)
	}
	return about, state, err
}

// newIdentity makes a new machine a host of the cluster, as join does.
func (r *Plan) newIdentity(c config.Config) (identity.Identity, error) {
	m, _ := r.state.View().Meta()
	id := identity.Identity{ClusterID: m.ClusterID, HostID: identity.NewID(), Name: c.Name}
	if h, taken := r.state.View().HostByName(c.Name); taken {
		return id, fmt.Errorf("name: %q: want another one: the snapshot has a host of this name, with id %s", c.Name, h.ID)
	}
	csr, key, err := pki.NewCSR(id.HostID, c.Name)
	if err != nil {
		return id, err
	}
	dns, ips := identity.CertNames(c)
	id.Key = key
	own, err := control.Credentials(r.state.View(), func(ca pki.CA) ([]byte, error) { return ca.SignHost(csr, id.HostID, c.Name, dns, ips) })
	id.SetCredentials(own)
	return id, err
}

// stopped returns an error while vcnd answers on this host.
func (r *Plan) stopped(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	self, err := cluster.Ask(ctx, r.conf, []cluster.Server{{HostID: r.conf.HostID, Addr: r.conf.Bind.String()}})
	if err == nil && self[0].Err == nil {
		return errStopFirst
	}
	return err
}
