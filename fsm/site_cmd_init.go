package fsm

import (
	"errors"

	"vcn/api/event"
	"vcn/fsm/model"
)

// ErrInitialized: ClusterInit was applied before.
var ErrInitialized = errors.New("cluster is initialized already")

// ClusterInit is the first command ever: it makes the cluster of hosts. A
// second one is refused (ErrInitialized).
type ClusterInit struct {
	Meta  Meta
	Token model.Token // the operator's
}

var _ = register[ClusterInit](TypeClusterInit)

func (c ClusterInit) apply(t *tx) error {
	if _, err := t.meta(); err == nil {
		return ErrInitialized
	}
	m := c.Meta
	if m.ClusterID == "" {
		return invalid("cluster id is empty")
	}
	if m.Expect < 1 || m.Expect > 5 {
		return invalid("expected voters %d: want 1-5", m.Expect)
	}
	if err := m.Pools.Check(); err != nil {
		return err
	}
	m.Formed, m.Created = false, t.now
	t.put(tabMeta, &m)
	if err := t.addToken(c.Token); err != nil {
		return err
	}
	t.emit("", "", event.SiteCreated{Site: m.Name, Voters: m.Expect})
	return nil
}
