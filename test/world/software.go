package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
)

// otherPackages returns the packages that an owner asks for beside a change, or nil. Some time later the
// owner renews the frontend.
func (p *people) otherPackages(r *model.Reservation) *[]string {
	w := p.w
	if r.Modified%3 == 0 || r.State == api.StateProvisioning {
		return nil
	}
	w.sched.spawn(p.life.ctx, p.life, w.some(20*time.Minute), "renew a frontend", func(ctx context.Context) {
		if w.leader != nil && !w.healed {
			w.forgetGuests(r.ID)
			_, err := w.leader.proc.control.Reinstall(ctx, somebody(), r.ID, api.ReinstallRequest{Nodes: []string{api.FrontendName}})
			p.hears("renew the frontend of "+r.Name, nil, err)
		}
	})
	if len(r.Spec.Packages) > 0 {
		return &[]string{}
	}
	return &[]string{"hello"}
}

// packing names one start of a frontend.
type packing struct {
	reservation string
	generation  uint64
}

// notePacked remembers the frontends that were asked to pack what their rolls keep.
func (w *World) notePacked(reservation string, generation uint64, c hostops.GuestCommand) {
	if len(c.Args) > 3 && c.Args[1] == "sync" && slices.Contains(c.Args[3:], api.FrontendName) {
		w.packed[packing{reservation, generation}] = true
	}
}

// checkRenewals returns an error if an entry has taken the disk of a frontend that had not packed, or has
// given a node of a rollout a disk whose image is not built. A disk that its storage misses has nothing to pack.
func (w *World) checkRenewals(before, v *fsm.View) error {
	for r := range v.EachReservation() {
		if !r.Running() || r.Rollout == nil && !r.Nodes[0].Renewed {
			continue
		}
		old, _ := before.Reservation(r.ID)
		for _, o := range old.Nodes {
			i := slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Name == o.Name })
			if i < 0 || r.Nodes[i].Volume == o.Volume {
				continue
			}
			was, _ := before.Volume(o.Volume)
			if store, _ := before.Host(was.Location().Server()); o.Role == api.RoleFrontend && o.Power.OffCause() == model.OffByOwner && store.Status == model.HostDead {
				continue // by the stop its owner has given up what is on it
			}
			there, _ := v.DiskReport(&was.Disk)
			burnt := w.host(was.Location().Server()) != nil && w.host(was.Location().Server()).gone
			if o.Role == api.RoleFrontend && !o.Renewed && !w.packed[packing{r.ID, o.Generation}] && !there.Missing() && !burnt {
				return fmt.Errorf("the frontend of %s has lost its disk, and had not packed", r.Name)
			}
			disk, _ := v.Volume(r.Nodes[i].Volume)
			if img, _ := v.Image(disk.Recipe); img.Digest == "" && disk.Recipe != was.Recipe {
				return fmt.Errorf("%s of %s has lost its disk for an image that is not built", o.Name, r.Name)
			}
		}
	}
	return nil
}

// stalled says why the rollout of an active cluster has not got as far as it can, or returns "".
func (w *World) stalled(r *model.Reservation) string {
	p := w.log.view.Rollout(r)
	held := r.Nodes[0].Power.Off || slices.ContainsFunc(r.Nodes, func(n model.Node) bool {
		return w.homeless(r, &n) || n.Renewal != nil && !n.LeaveDue && w.queues.runsOn(r.ID, n.Name) // a rollout kills no job
	})
	if p == nil || r.State != api.StateActive || p.State == api.RolloutWaiting || held {
		return ""
	}
	return fmt.Sprintf("%v are outdated: %s", p.Outdated, p.Message)
}
