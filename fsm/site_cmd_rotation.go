package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

const (
	// handoversMax bounds the rotations through which a host can be off, and a client can lag.
	handoversMax = 16
	// joinTimeMax is how long after its join a host that has never registered is carried through a rotation. Nobody
	// can forget such a host, so a rotation must be able to shut it out.
	joinTimeMax = 24 * time.Hour
)

// RotationStep takes a rotation of the hosts' keys to its next phase. All living hosts must have acknowledged the
// present one. So any two of them can always talk.
type RotationStep struct {
	From uint64 // the Keyring's serial that it was decided on
	To   string // the phase; empty ends the rotation
	// Next and Link belong to the step to the phase offer. Before that a thief could still read the log.
	Next model.SiteKeys
	Link []byte
	By   string
}

var _ = register[RotationStep](TypeRotationStep)

// NextPhase returns the phase that follows one that is under way. It is empty after the last.
func NextPhase(phase string) string {
	if i := slices.Index(api.RotationPhases, phase); i >= 0 && i+1 < len(api.RotationPhases) {
		return api.RotationPhases[i+1]
	}
	return ""
}

func (c RotationStep) apply(t *tx) error {
	old, err := t.meta()
	if err != nil {
		return err
	}
	m, k := *old, t.keyring()
	if err := c.check(t, &k); err != nil {
		return err
	}
	switch c.To {
	case api.PhasePin:
		if err := t.pinHosts(); err != nil {
			return err
		}
		t.emit("", "", event.KeysRotating{By: actorOf(c.By)})
	case api.PhaseOffer:
		if len(c.Next.CACert) == 0 || len(c.Next.CAKey) == 0 || len(c.Next.GossipKey) == 0 || len(c.Link) == 0 {
			return invalid("the keys that are offered are incomplete")
		}
		k.Other, k.Link = c.Next, c.Link
	case api.PhaseUse:
		k.Handovers = append([]model.Handover{{Former: k.Used.CACert, Link: k.Link}}, k.Handovers[:min(len(k.Handovers), handoversMax-1)]...)
		k.Used, k.Other, k.Link, m.GossipKey = k.Other, k.Used, nil, nil
	case api.PhaseWithdraw:
		k.Other = model.SiteKeys{}
	case api.PhaseRetire:
		if bytes.Equal(m.CACert, k.Used.CACert) {
			return fmt.Errorf("clients get certificates of the newest CA already: %w", ErrState)
		}
		m.CACert, m.CAKey = k.Used.CACert, k.Used.CAKey
		t.emit("", "", event.CARetired{By: actorOf(c.By)})
	default:
		if k.Phase == api.PhaseWithdraw {
			t.emit("", "", event.KeysRotated{})
		}
	}
	k.Serial, k.Phase, k.Since = k.Serial+1, c.To, t.now
	t.put(tabKeyring, &k)
	t.put(tabMeta, &m)
	return nil
}

// check refuses a step that is not the next one, or for which a host is not ready.
func (c RotationStep) check(t *tx, k *model.Keyring) error {
	begins := c.To == api.PhasePin || c.To == api.PhaseRetire
	switch {
	case begins && k.Phase != "":
		return fmt.Errorf("a rotation is under way, in the phase %s: %w", k.Phase, ErrState)
	case c.From != k.Serial || !begins && (k.Phase == "" || c.To != NextPhase(k.Phase)):
		return fmt.Errorf("the keys have changed meanwhile: %w", ErrState)
	}
	if living, _ := t.HostsBehind(k.Serial); !begins && len(living) > 0 {
		return fmt.Errorf("the phase %s waits for %s: %w", k.Phase, strings.Join(living, ", "), ErrState)
	}
	return nil
}

// ErrUnpinned refuses a rotation that would shut a host out, because the host has never shown its key.
var ErrUnpinned = fmt.Errorf("they have not run this version of vcnd yet: %w", ErrState)

// pinHosts checks that the key of each host is known, and drops the keys of machines that are no hosts.
func (t *tx) pinHosts() error {
	var unknown []string
	for h := range scan[model.Host](t.reader, tabHosts, "name", "") {
		if _, ok := first[model.HostPin](t.reader, tabHostPins, "id", key(h.ID)); !ok && h.Status != model.HostForgotten && !h.Shared {
			unknown = append(unknown, h.Name)
		}
	}
	if len(unknown) > 0 {
		return fmt.Errorf("the keys of these hosts are not known: %s; %w", strings.Join(unknown, ", "), ErrUnpinned)
	}
	for _, p := range all(scan[model.HostPin](t.reader, tabHostPins, "id", "")) {
		if _, err := t.host(p.Host); t.expelled(p.Host) || err != nil && t.now.Sub(p.Since) > joinTimeMax {
			t.del(tabHostPins, p)
		}
	}
	return nil
}
