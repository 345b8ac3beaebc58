package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/fsm/model"
)

const (
	tabKeyring  table[model.Keyring] = "keyring"
	tabHostPins table[model.HostPin] = "hostpins"
)

var (
	_ = registerTable(tabKeyring, schema[model.Keyring]{
		place: 26, since: 6,
		id:     func(*model.Keyring) string { return theOne },
		checks: []func(*View) error{(*View).checkKeyring},
	})
	_ = registerTable(tabHostPins, schema[model.HostPin]{
		place: 27, since: 6,
		id: func(p *model.HostPin) string { return key(p.Host) },
	})
)

// Keyring returns the keys of the hosts.
func (v *View) Keyring() model.Keyring {
	k := v.keyring()
	if v.NeedsJointRestart() {
		k.Serial = 0
	}
	return k
}

func (r reader) keyring() model.Keyring {
	if k, ok := get[model.Keyring](r, tabKeyring, theOne); ok {
		return k
	}
	m, err := r.meta()
	if err != nil {
		return model.Keyring{}
	}
	return model.Keyring{Serial: 1, Used: model.SiteKeys{CACert: m.CACert, CAKey: m.CAKey, GossipKey: m.GossipKey}}
}

// HostPin returns the key that is known of a host.
func (v *View) HostPin(host string) (model.HostPin, bool) {
	return get[model.HostPin](v.reader, tabHostPins, key(host))
}

// HostPins returns the keys of all hosts that were not forgotten, by id.
func (v *View) HostPins() (out []model.HostPin) {
	for p := range scan[model.HostPin](v.reader, tabHostPins, "id", "") {
		if !v.forgotten(p.Host) {
			out = append(out, *p)
		}
	}
	return out
}

// HostsBehind returns the names of the hosts that have not acknowledged a serial. A rotation waits for the living ones.
func (r reader) HostsBehind(serial uint64) (living, off []string) {
	for h := range scan[model.Host](r, tabHosts, "name", "") {
		switch p, _ := get[model.HostPin](r, tabHostPins, key(h.ID)); {
		case p.Has == serial || h.Status == model.HostForgotten || h.Shared:
		case h.Status == model.HostAlive:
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
