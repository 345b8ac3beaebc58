package fsm

import (
	"fmt"
	"strconv"
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
)

// GroupFounded is the first command of a Raft group that was founded anew from a copy of the state,
// because the group before it was lost or given up. What happened between From, the clock of that
// copy, and now is unknown.
type GroupFounded struct {
	Era  uint64 // counts the groups; the very first has 0
	From time.Time
}

var _ = register[GroupFounded](TypeGroupFounded)

// Era counts how often the Raft group was founded anew, as far as this state knows.
func (v *View) Era() uint64 { return v.st.Era }

// Gap returns the last time of which the state knows nothing; zero if there was none.
func (v *View) Gap() model.Gap { return v.st.Gap }

func (c GroupFounded) apply(t *tx) error {
	if c.Era <= t.state.Era {
		return fmt.Errorf("raft group of era %d, after that of era %d: %w", c.Era, t.state.Era, ErrState)
	}
	earlier, restored := t.state.Gap, ruleSet{t.state.Format}
	isEarly := !restored.has(projectUIDs) || t.inRecovery() && t.state.Recovery.Early
	rows := t.rowFormat()
	t.state.Era, t.state.Gap, t.state.Allowed = c.Era, model.Gap{From: c.From, To: t.now}, 0
	// Hosts may have seen later versions of their assignments than this state has.
	t.touchHosts()
	if t.has(recoveryMode) {
		t.beginRecovery(earlier)
		t.state.Recovery.Early = isEarly && t.has(projectUIDs)
		if t.has(restoreMigrations) {
			t.migrateAtMerge(rows)
		}
	} else if t.has(restoreCensus) {
		t.distrustData()
		t.beginCensus()
	}
	if err := t.skipIdentifiers(); err != nil {
		return err
	}
	t.emit("", "", event.SiteRestored{Snapshot: c.From.UTC(), Restored: t.now.UTC()})
	return nil
}

// skipIdentifiers makes the next clusters get identifiers from another part of each pool. The
// state does not know which of them hosts use for clusters that began in the gap: most likely those
// next in turn.
func (t *tx) skipIdentifiers() error {
	m, err := t.meta()
	if err != nil {
		return err
	}
	pools, err := m.Pools.all()
	if err != nil {
		return err
	}
	macParts := uint64(2)
	if t.has(distinctMACsPerEra) { // two restores of one copy must not give out the same MACs
		macParts <<= (t.state.Era - 1) % 12
	}
	t.state.LastSubnet, t.state.LastPublic = pools.subnets.skip(t.state.LastSubnet, 2), pools.publics.skip(t.state.LastPublic, 2)
	t.state.LastMAC = pools.macs.skip(t.state.LastMAC, macParts)
	t.state.LastVLAN, err = strconv.Atoi(pools.vlans.skip(strconv.Itoa(t.state.LastVLAN), 2))
	return err
}

// freeVLAN returns the next free VLAN. A host that was away may still have a network on one that is not leased.
func (t *tx) freeVLAN(p pool) (vlan string, err error) {
	last := strconv.Itoa(t.state.LastVLAN)
	asksHosts := t.state.Era > 0 || !t.infers()
	for range p.size {
		found, err := t.next(p, last, 1)
		if err != nil {
			return "", err
		}
		if last = found[0]; !asksHosts || !t.wired(last) {
			return last, nil
		}
	}
	return "", fmt.Errorf("find a free %s on which no host has a network: %w", p.kind, ErrPoolEmpty)
}

// wired reports whether a host has a network on the VLAN.
func (t *tx) wired(vlan string) bool {
	for h := range scan[model.Host](t.reader, tabHosts, "id", "") {
		if _, has := t.object(h.ID, model.KindNetwork, vlan); has {
			return true
		}
	}
	return false
}

// skip returns the identifier that is 1/parts of the pool after another one, or after its beginning.
func (p pool) skip(after string, parts uint64) string {
	n, ok := p.number(after)
	if !ok {
		n = 0
	}
	return p.name((n + p.size/parts) % p.size)
}
