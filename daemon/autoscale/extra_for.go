package autoscale

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
	"vcn/placement"
	"vcn/rolls/guestapi"
)

const (
	// extraSlack is how much further than extraFor a worker may be booked, beside its boot. A job whose limit equals
	// extraFor needs some time to start.
	extraSlack = 5 * startWithin
	// overlongBy is how far beyond the bound a worker must end to be drained for it. Estimates of a boot vary.
	overlongBy = time.Hour
)

// extraBound is how far ahead the extra workers of one cluster are booked.
type extraBound struct {
	extraFor time.Duration // 0: until the slot ends
	slotLeft time.Duration
}

// FollowsExtraFor reports whether the policy extraFor binds a cluster. An older scheduler gives a job without a limit
// the rest of the slot, and would never start it on a worker that ends earlier.
func (s *Scaler) FollowsExtraFor(v *fsm.View, r *model.Reservation) bool {
	rolls, _ := v.Software(r, &r.Nodes[0])
	return s.planner.Catalog(r.Project).HasAbility(rolls, guestapi.OpenJobs)
}

func (r *round) boundsOf(res *model.Reservation) extraBound {
	b := extraBound{slotLeft: res.End.Sub(r.now)}
	if m, _ := r.v.Meta(); m.Policy.ExtraFor > 0 && r.FollowsExtraFor(r.v, res) {
		b.extraFor = m.Policy.ExtraFor
	}
	return b
}

// binds reports whether extra workers must end before the slot does.
func (b extraBound) binds() bool { return b.extraFor > 0 && b.extraFor < b.slotLeft }

// ahead returns for how long from now a worker that runs may be booked.
func (b extraBound) ahead() time.Duration {
	if !b.binds() {
		return b.slotLeft
	}
	return b.extraFor + extraSlack
}

func (b extraBound) excludes(need jobqueue.Need) bool {
	return b.binds() && time.Duration(longestLimit(need))*time.Second > b.extraFor
}

// planned returns a need with the time limit for which its workers are booked. A job without a limit has the one with
// which it starts.
func (b extraBound) planned(need jobqueue.Need) jobqueue.Need {
	if need.Seconds = longestLimit(need); need.Seconds == 0 && b.extraFor > 0 {
		need.Seconds = int(guestapi.OpenJobLimit(b.extraFor) / time.Second)
	}
	return need
}

// fit returns the jobs that extra workers may serve, with their needs as planned.
func (b extraBound) fit(all []jobqueue.Jobs) (jobs []jobqueue.Jobs) {
	for _, j := range all {
		if !b.excludes(j.Need) {
			jobs = append(jobs, jobqueue.Jobs{Count: j.Count, Need: b.planned(j.Need)})
		}
	}
	return jobs
}

func (b extraBound) hasOpenEnded(jobs []jobqueue.Jobs) bool {
	return b.extraFor > 0 && slices.ContainsFunc(jobs, func(j jobqueue.Jobs) bool { return longestLimit(j.Need) == 0 })
}

// reason says why a job that is excluded gets no extra worker.
func (b extraBound) reason() string {
	return fmt.Sprintf("the time limit is above the %s for which extra workers are booked (extraFor): "+
		"give it a shorter limit or none, or give the cluster fixed workers", api.FormatDuration(b.extraFor))
}

// horizon returns the latest end that an extra worker may get.
func (f *autoscaler) horizon() time.Time { return f.end(f.bounds.ahead() + f.boot) }

// planSeats places workers. While open-ended jobs wait, new ones go to the hosts on which they could stay longest.
func (f *autoscaler) planSeats(inv *placement.Inventory, s endStep, q placement.Request) (placement.Plan, error) {
	seats, err := inv.Plan(q)
	if err != nil || !s.had.IsZero() || !f.seatsForLong {
		return seats, err
	}
	for ahead := f.bounds.ahead(); f.end(ahead).After(s.until); ahead /= 2 {
		long := f.request(s.nodes, s.had, f.end(ahead))
		long.Brief = true
		if better, err := inv.Plan(long); err == nil {
			return better, nil
		}
	}
	return seats, nil
}
