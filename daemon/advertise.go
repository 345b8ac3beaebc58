package daemon

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"vcn/cluster"
	"vcn/daemon/advert"
	"vcn/daemon/snapshots"
	"vcn/daemon/target"
	"vcn/fsm"
	"vcn/internal/pause"
	"vcn/internal/vitals"
)

const advertEvery = 5 * time.Second

// advertise tells the others by gossip what this host has.
func (d *Daemon) advertise(ctx context.Context) error {
	changed := d.node.WatchMembers(ctx)
	tick := time.NewTicker(advertEvery)
	defer tick.Stop()
	if acr := d.cfg.Login.Provider.ACR; len(acr) > 0 {
		d.node.SetVitals(func(v *vitals.Vitals) { v.ACR = acr })
	}
	for ctx.Err() == nil {
		d.abandon()
		_, trouble := d.machine.ShareHealth()
		trouble = append(trouble, d.agent.LostShares()...)
		if !slices.Equal(trouble, d.node.LocalAdvert().Vitals.Shares) {
			d.node.SetVitals(func(v *vitals.Vitals) { v.Shares = trouble })
		}
		if faults := d.machine.Images.SourceFaults(); !slices.Equal(faults, d.node.LocalAdvert().Vitals.Sources) {
			d.node.SetVitals(func(v *vitals.Vitals) { v.Sources = faults })
		}
		if faults := d.machine.Images.SandboxFaults(); faults != d.node.LocalAdvert().Vitals.Sandbox {
			d.node.SetVitals(func(v *vitals.Vitals) { v.Sandbox = faults })
		}
		if damaged := d.machine.Images.Damaged(); !slices.Equal(damaged, d.node.LocalAdvert().Vitals.DamagedImages) {
			d.node.SetVitals(func(v *vitals.Vitals) { v.DamagedImages = damaged })
		}
		if files := snapshots.ListBeforeRestore(d.cfg.DataDir); !slices.Equal(files, d.node.LocalAdvert().Vitals.BeforeRestore) {
			d.node.SetVitals(func(v *vitals.Vitals) { v.BeforeRestore = files })
		}
		if why := d.agent.Unobserved(); why != d.node.LocalAdvert().Vitals.Unobserved {
			d.node.SetVitals(func(v *vitals.Vitals) { v.Unobserved = why })
		}
		if err := d.node.SetAdvert(d.advert(ctx)); err != nil {
			d.log.Warn("cannot advertise", "err", err)
		}
	wait:
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-tick.C:
				break wait
			case <-changed:
				d.abandon()
				pause.Wake(d.members)
			}
		}
	}
	return nil
}

func (d *Daemon) gossipSilentTarget(silent bool) {
	if silent != d.node.LocalAdvert().Vitals.SilentTarget {
		d.node.SetVitals(func(v *vitals.Vitals) { v.SilentTarget = silent })
	}
}

func (d *Daemon) advert(ctx context.Context) cluster.Advert {
	h := d.machine.Sized(ctx)
	a := cluster.Advert{
		API: h.API, Storage: h.Storage, Underlay: h.Underlay, CPUs: h.CPUs, MemoryBytes: h.MemoryBytes, StorageBytes: h.StorageBytes,
		Version: h.Version, Accelerator: h.Accel, NetworkDriver: h.Network, Extra: d.extra(ctx).Encode(),
	}
	for _, c := range h.Classes {
		a.Classes = append(a.Classes, string(c))
	}
	return a
}

// extra returns the part of the advert that only daemons read.
func (d *Daemon) extra(ctx context.Context) advert.Extra {
	e := advert.Extra{
		Reads: fsm.FormatReads, Started: d.started, Newer: d.program.Newer(ctx, os.Getpid()),
		Blind: d.agent.Blind(), Installs: d.installs != nil, Seals: d.allUpgraded(), ACME: d.webCert.Wish(), Warnings: d.warnings(),
	}
	if d.machine.Targets == nil {
		return e
	}
	ctx, cancel := context.WithTimeout(ctx, target.AnswerMax)
	defer cancel()
	if pid, err := d.machine.Targets.PID(ctx); err == nil {
		e.NewerTarget = d.program.Newer(ctx, pid)
	}
	return e
}

// warnings returns the problems of this host that do not keep it from serving.
func (d *Daemon) warnings() []string {
	out := append(d.cfg.Warnings(), d.machine.Networks.Warnings()...)
	if d.blueprintsErr != nil {
		out = append(out, strings.Split(d.blueprintsErr.Error(), "\n")...)
	}
	for _, text := range []string{d.cert.Warning(), d.webCert.Warning(), d.sealing.warning(), d.trail.Warning(), d.pool.Warning(), d.machine.StorageWarning()} {
		if text != "" {
			out = append(out, text)
		}
	}
	return out
}
