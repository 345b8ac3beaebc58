package control

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cluster/pki"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const gossipKeyBytes = 32

// CA returns the certificate authority of the hosts, and how far its replacement is.
func (c *Control) CA() api.CA {
	v := c.cfg.State.View()
	k := v.Keyring()
	meta, _ := v.Meta()
	out := api.CA{Certificate: string(k.Used.CACert), Fingerprint: pki.Fingerprint(k.Used.CACert), ClientFingerprint: pki.Fingerprint(meta.CACert), Phase: k.Phase}
	for _, h := range k.Handovers {
		out.ReplacedFingerprints = append(out.ReplacedFingerprints, pki.Fingerprint(h.Former))
	}
	if !k.Since.IsZero() {
		out.Since = &k.Since
	}
	if k.Phase != "" {
		out.Waiting, out.Off = v.HostsBehind(k.Serial)
	}
	return out
}

// RotateCA begins to replace the CA and the key of the gossip. hostWatch takes the later steps.
func (c *Control) RotateCA(ctx context.Context, who caller.Caller) error {
	return c.beginPhase(ctx, who, api.PhasePin)
}

// RetireCA has hosts show clients the newest CA. New tokens name it from now on.
func (c *Control) RetireCA(ctx context.Context, who caller.Caller) error {
	return c.beginPhase(ctx, who, api.PhaseRetire)
}

func (c *Control) beginPhase(ctx context.Context, who caller.Caller, phase string) error {
	_, err := c.apply(ctx, fsm.RotationStep{From: c.cfg.State.View().Keyring().Serial, To: phase, By: who.Name})
	if !errors.Is(err, fsm.ErrState) {
		return problem(err)
	}
	next := wording.See("ca status", "shows how far it is")
	if errors.Is(err, fsm.ErrUnpinned) {
		next = wording.Run("upgrade and start each of them, or remove it for good", "host forget HOST")
	}
	return advise(api.CodeConflict, strings.TrimSuffix(err.Error(), ": "+fsm.ErrState.Error()), next)
}

// advanceRotation takes the next step of a rotation, once all living hosts have acknowledged the present one.
func (c *Control) advanceRotation(ctx context.Context, v *fsm.View) error {
	k := v.Keyring()
	if k.Phase == "" {
		return nil
	}
	if living, _ := v.HostsBehind(k.Serial); len(living) > 0 {
		return nil
	}
	step := fsm.RotationStep{From: k.Serial, To: fsm.NextPhase(k.Phase)}
	if step.To == api.PhaseOffer {
		meta, _ := v.Meta()
		next, link, err := HostsCA(v).Successor(meta.Name)
		if err != nil {
			return err
		}
		step.Next, step.Link = model.SiteKeys{CACert: next.CertPEM, CAKey: next.KeyPEM, GossipKey: make([]byte, gossipKeyBytes)}, link
		rand.Read(step.Next.GossipKey) // never fails
	}
	_, err := c.apply(ctx, step)
	return err
}
