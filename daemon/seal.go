package daemon

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"vcn/cluster"
	"vcn/daemon/advert"
	"vcn/internal/pause"
)

const (
	sealLookEvery  = time.Second
	sealRetryAfter = time.Minute
)

// sealing is how far this host is with the seal of its Raft data.
type sealing struct {
	failed atomic.Pointer[error]
}

// allUpgraded reports whether this host's state says that all hosts can read sealed files. Only such hosts gossip it.
// If the others repeated it, each start of a host would cost one more advert.
func (d *Daemon) allUpgraded() bool { return !d.state.View().NeedsJointRestart() }

// seal seals this host's Raft data as soon as all hosts are upgraded. Until then the operator may go back
// to a program that knows no seals. A host without the state learns of that moment by gossip.
func (d *Daemon) seal(ctx context.Context) error {
	seals := func(m cluster.Member) bool { return advert.Read(m).Seals }
	for !d.allUpgraded() && !slices.ContainsFunc(d.node.Members(), seals) {
		if !pause.For(ctx, sealLookEvery) {
			return nil
		}
	}
	for ctx.Err() == nil {
		err := d.node.Seal()
		if err == nil {
			d.sealing.failed.Store(nil)
			break
		}
		d.sealing.failed.Store(&err)
		d.log.Error("cannot seal raft data", "err", err)
		pause.For(ctx, sealRetryAfter)
	}
	return nil
}

// warning says why the data is not sealed although it should be; else it is empty.
func (s *sealing) warning() string {
	err := s.failed.Load()
	if err == nil {
		return ""
	}
	return fmt.Sprintf("this host's raft data is not sealed, and vcnd tries again each minute: %.400s", strings.ReplaceAll((*err).Error(), "\n", "; "))
}
