package world

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// beginJobUse has frontends tell what their jobs have held. A third of their figures are absurd.
func (w *World) beginJobUse() {
	rng := rand.New(rand.NewPCG(w.seed, 2))
	for at := 20 * time.Minute; at < busyFor; at += 20 * time.Minute {
		w.sched.spawn(w.people.life.ctx, w.people.life, at, "use of jobs", func(ctx context.Context) {
			for r := range w.log.view.EachReservation() {
				if w.leader != nil && r.Bound {
					_ = w.leader.proc.control.RecordJobUse(ctx, r.Nodes[0].Host, someJobUse(rng, r)) // a host would repeat it
				}
			}
		})
	}
}

func someJobUse(rng *rand.Rand, r *model.Reservation) model.JobUse {
	use := model.JobUse{Reservation: r.ID, Meter: rng.Int64N(2)}
	for _, u := range r.Users {
		f := model.JobFigure{Day: int(time.Now().Unix() / (24 * 60 * 60)), UID: u.UID}
		f.Cores = 1 + rng.Int64N(1+max(int64(time.Since(r.Start).Seconds()), 0))
		f.MemoryMiB = f.Cores * 100
		if rng.IntN(3) == 0 {
			absurd := func() int64 { return []int64{math.MinInt64, -1, 1, 1 << 40, math.MaxInt64}[rng.IntN(5)] }
			f.Day, f.UID = f.Day+rng.IntN(3)-1, f.UID*rng.IntN(2)
			f.JobSeconds = model.JobSeconds{Cores: absurd(), MemoryMiB: absurd(), Devices: map[string]int64{"": absurd(), "none": absurd()}}
			for pool := range model.DevicesOf(r.Nodes).All() {
				f.Devices[pool] = absurd()
			}
		}
		use.Figures = append(use.Figures, f)
	}
	return use
}

// checkDivision returns an error if figures of jobs have changed a sum of the ledger, or if the shares of an account
// are negative or do not add up to it.
func (w *World) checkDivision(before, v *fsm.View, e *entry) error {
	if !w.queues.used {
		return nil
	}
	now := v.Clock()
	for _, project := range v.LedgerProjects() {
		whole, divided := sumAccounts(v, project, now), map[fsm.Account]fsm.Tally{}
		if typeOf(e.cmd) == fsm.TypeJobUseNote && !maps.Equal(whole, sumAccounts(before, project, now)) {
			return fmt.Errorf("figures of jobs have changed the ledger of %s", project)
		}
		for share, s := range v.DividedLedger(project, time.Time{}, fsm.Forever, now) {
			charged := s.Charged()
			if share.Part != "" && slices.Min(slices.Concat(charged[:], s.Ran[:], s.Refunded[:])) < 0 {
				return fmt.Errorf("the share %+v is negative: %+v", share, s)
			}
			divided[share.Account] = divided[share.Account].Plus(s.Tally)
		}
		if !maps.Equal(whole, divided) {
			return fmt.Errorf("the shares of %s add up to %v, want %v", project, divided, whole)
		}
	}
	return nil
}

func sumAccounts(v *fsm.View, project string, now time.Time) map[fsm.Account]fsm.Tally {
	sums := map[fsm.Account]fsm.Tally{}
	for a, s := range v.Ledger(project, time.Time{}, fsm.Forever, now) {
		sums[a] = sums[a].Plus(s.Tally)
	}
	return sums
}
