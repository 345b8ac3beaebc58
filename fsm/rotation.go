package fsm

import (
	"fmt"
	"time"

	"vcn/api"
)

// SiteKeys are the secrets that all hosts rely on.
type SiteKeys struct {
	CACert    []byte // PEM
	CAKey     []byte // PEM
	GossipKey []byte
}

// Handover is pki.Handover.
type Handover struct{ Former, Link []byte }

// Keyring has the keys of the hosts, and the rotation that replaces them. Until the first rotation they are those
// of Meta. Afterwards Meta keeps the CA that clients are shown.
type Keyring struct {
	// Serial rises with each step. It is 0 while hosts with older programs keep the state from knowing their keys.
	Serial uint64
	Phase  string   // one of api.RotationPhases or api.PhaseRetire; empty while nothing is under way
	Used   SiteKeys // sign certificates and encrypt gossip
	Other  SiteKeys // accepted, too: the next ones in the phase offer, the previous ones in the phase use
	Link   []byte   // from Used to Other, in the phase offer
	// Handovers lead from earlier CAs to that of Used. The newest comes first.
	Handovers []Handover
	Since     time.Time // of the last step
}

// HostPin is the public key by which a host proves itself. A host keeps its key for life.
type HostPin struct {
	Host  string
	Key   string // pki.KeyID
	Since time.Time
	Has   uint64 // the Serial that the host has last acknowledged
}

const (
	tabKeyring  table[Keyring] = "keyring"
	tabHostPins table[HostPin] = "hostpins"
)

var (
	_ = registerTable(tabKeyring, schema[Keyring]{
		place: 26, since: 6,
		id:     func(*Keyring) string { return theOne },
		checks: []func(*View) error{(*View).checkKeyring},
	})
	_ = registerTable(tabHostPins, schema[HostPin]{
		place: 27, since: 6,
		id: func(p *HostPin) string { return key(p.Host) },
	})
)

// Keyring returns the keys of the hosts.
func (v *View) Keyring() Keyring {
	k := v.keyring()
	if v.Format() < formatThirdRelease {
		k.Serial = 0
	}
	return k
}

func (r reader) keyring() Keyring {
	if k, ok := get[Keyring](r, tabKeyring, theOne); ok {
		return k
	}
	m, err := r.meta()
	if err != nil {
		return Keyring{}
	}
	return Keyring{Serial: 1, Used: SiteKeys{m.CACert, m.CAKey, m.GossipKey}}
}

// HostPin returns the key that is known of a host.
func (v *View) HostPin(host string) (HostPin, bool) {
	return get[HostPin](v.reader, tabHostPins, key(host))
}

// HostPins returns the keys of all hosts that were not forgotten, by id.
func (v *View) HostPins() (out []HostPin) {
	for p := range scan[HostPin](v.reader, tabHostPins, "id", "") {
		if !v.forgotten(p.Host) {
			out = append(out, *p)
		}
	}
	return out
}

// HostsBehind returns the names of the hosts that have not acknowledged a serial. A rotation waits for the living ones.
func (v *View) HostsBehind(serial uint64) (living, off []string) { return v.hostsBehind(serial) }

func (r reader) hostsBehind(serial uint64) (living, off []string) {
	for h := range scan[Host](r, tabHosts, "name", "") {
		switch p, _ := get[HostPin](r, tabHostPins, key(h.ID)); {
		case p.Has == serial || h.Status == HostForgotten || h.Shared:
		case h.Status == HostAlive:
			living = append(living, h.Name)
		default:
			off = append(off, h.Name)
		}
	}
	return living, off
}

// checkKeyring checks that there are two sets of keys in the phases offer and use, and in no other.
func (v *View) checkKeyring() error {
	k := v.keyring()
	if two := k.Phase == api.PhaseOffer || k.Phase == api.PhaseUse; two != (k.Other.CACert != nil) {
		return fmt.Errorf("the rotation is in phase %q, and has other keys: %v", k.Phase, !two)
	}
	return nil
}
