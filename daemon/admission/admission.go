package admission

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"reflect"
	"time"

	"vcn/cluster"
	"vcn/daemon/certificate"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/hostops"
	"vcn/hostops/libvirt"
	"vcn/internal/place"
)

const removeTimeMax = 10 * time.Second

func newInquiry(c config.Config, id identity.Identity, log *slog.Logger) (*cluster.Inquiry, error) {
	conf, err := id.InquiryConfig(c, log)
	if err != nil {
		return nil, err
	}
	return cluster.NewInquiry(conf, id.Place.Address, id.Peers)
}

// CatchUp gets the credentials that this host has missed while it was off, and keeps them. If no host answers,
// it leaves them as they are, and the daemon asks again later.
func CatchUp(ctx context.Context, c config.Config, id *identity.Identity, log *slog.Logger) error {
	q, err := newInquiry(c, *id, log)
	if err != nil {
		return err
	}
	next, changed, _, err := certificate.Fetch(ctx, *id, q.Renew)
	if !changed {
		log.Debug("credentials stay", "err", err)
		return nil
	}
	caught := *id
	caught.SetCredentials(next)
	if err := identity.Save(c.DataDir, caught); err != nil { // a full disk is no reason to leave guests alone
		log.Warn("new credentials are not remembered", "err", err)
		return nil
	}
	*id = caught
	return nil
}

// Admit decides whether this machine is the host of the data directory, and keeps its place. It runs before
// gossip, Raft and the agent: a copy must not vote, and must not start the nodes of the kept assignment.
func Admit(ctx context.Context, c config.Config, id *identity.Identity, log *slog.Logger) error {
	q, err := newInquiry(c, *id, log)
	if err != nil {
		return err
	}
	was := id.Place
	now, err := place.Judge(was, identity.ReadPlace(c), q.Ask(ctx))
	if r, ok := errors.AsType[*place.Refusal](err); ok {
		if !q.Confess(ctx) {
			log.Warn("no other host could be told of this copy")
		}
		return Refuse(ctx, c, *id, r, log)
	}
	if id.Name != c.Name {
		return fmt.Errorf("name: %q: want %q, which this host had when it joined: set that name, or remove the setting. "+
			"Only if this machine is a clone of that host, empty %s and join anew", c.Name, id.Name, c.DataDir)
	}
	if reflect.DeepEqual(was, now) {
		return nil
	}
	// A copy that still has the configuration of its host must not make one of its changes the new normal.
	if err := holdsAddress(c); err != nil {
		return err
	}
	id.Place = now
	err = identity.Save(c.DataDir, *id)
	if err != nil && now.Incarnation <= max(was.Incarnation, 1) { // a full disk is no reason to leave guests alone
		log.Warn("the place of this host is not remembered", "err", err)
		return nil
	}
	return err
}

// holdsAddress returns an error unless this machine has the host's address, and no vcnd listens there.
func holdsAddress(c config.Config) error {
	l, err := net.Listen("tcp", c.Internal.Listen)
	if err != nil {
		return fmt.Errorf("internal.listen: want an address of this machine, at which no vcnd runs yet: %w", err)
	}
	return l.Close()
}

// Refuse returns the error that explains a refusal to the operator. A machine that was replaced first cuts the power of its nodes: they
// run elsewhere by now, and must never go on with their disks.
func Refuse(ctx context.Context, c config.Config, id identity.Identity, r *place.Refusal, log *slog.Logger) error {
	what := "a copy of the data directory"
	if r.Replaced {
		what = "an outdated data directory"
		if err := removeNodes(ctx, c, id, log); err != nil {
			log.Error("cannot remove the nodes of this machine", "err", err)
		}
	}
	return fmt.Errorf("%s is %s of host %s: %w. To make this machine a new host, empty the directory and join anew (vcnd join). "+
		"If it is to be %s, and the other machine is off for good, run \"vcnd adopt\"", c.DataDir, what, id.Name, r, id.Name)
}

func removeNodes(ctx context.Context, c config.Config, id identity.Identity, log *slog.Logger) error {
	var domains hostops.Domains
	domains, err := libvirt.New(libvirt.Config{Socket: c.Libvirt.Socket, Cluster: id.ClusterID, Accel: c.Libvirt.Accel, Log: log})
	if err != nil {
		return err
	}
	defer domains.Close()
	ctx, cancel := context.WithTimeout(ctx, removeTimeMax)
	defer cancel()
	all, err := domains.List(ctx)
	for _, d := range all {
		err = errors.Join(err, domains.Remove(ctx, d.Reservation, d.Node))
	}
	return err
}

// RefuseCopy returns an error if the marks of this machine alone show that the data directory is a copy.
func RefuseCopy(ctx context.Context, c config.Config, log *slog.Logger) error {
	id, err := identity.Load(c.DataDir)
	if err != nil {
		return nil // the target process may start before the host has joined
	}
	_, err = place.Judge(id.Place, identity.ReadPlace(c), place.Heard{})
	if r, ok := errors.AsType[*place.Refusal](err); ok {
		return Refuse(ctx, c, id, r, log)
	}
	return nil
}
