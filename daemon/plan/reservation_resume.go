package plan

import (
	"errors"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// resumeDraft returns a parked reservation in a new slot as a draft.
func resumeDraft(r *model.Reservation, slot api.Slot, now time.Time) (*draft, error) {
	if r.State != api.StateParked {
		return nil, &Refusal{Code: api.CodeConflict, Detail: r.Name + " is " + string(r.State) + ", not parked",
			Remedies: advice{wording.See("show "+r.Name, "")}}
	}
	if slot.Repeat != "" {
		return nil, invalid("", []api.FieldError{api.UnusableField("slot.repeat", slot.Repeat, api.Words("a parked cluster is resumed for one slot"))})
	}
	spec := r.Spec
	spec.Slot = untilFormerEnd(r, slot, now)
	window, err := spec.ResolveWindow(now)
	if err != nil {
		return nil, SlotRefusal(err)
	}
	return &draft{spec: spec, window: window, id: r.ID, nodes: r.Nodes, grace: spec.Grace(), parkFor: timesOf(r).parkFor, undeletePeriod: r.UndeletePeriod,
		rolls: r.Rolls, recipes: digests(r.Recipes), pinStorage: true}, nil
}

// untilFormerEnd gives a slot without a length the end that the reservation had before it was parked. It returns the slot
// as it is if that end does not fit, so that the refusal asks for a length.
func untilFormerEnd(r *model.Reservation, slot api.Slot, now time.Time) api.Slot {
	if slot.For != "" || slot.End != "" || r.FormerEnd.IsZero() {
		return slot
	}
	ended := slot
	ended.End = r.FormerEnd.Format(time.RFC3339)
	var wrong api.FieldError
	_, err := api.Spec{Slot: ended}.ResolveWindow(now)
	if errors.As(err, &wrong) && (wrong.Field == "slot.end" || wrong.Field == "slot.latest") {
		return slot
	}
	return ended
}

// Resume asks for a new slot for a parked reservation. Its disks stay where they are.
type Resume struct {
	ID    string
	Slot  api.Slot
	Asked model.Requested
}

func (a *Resume) propose(r *round) (*Proposal, error) {
	was, ok := r.state.View().Reservation(a.ID)
	if !ok {
		return nil, NoReservation(a.ID)
	}
	d, err := resumeDraft(&was, a.Slot, r.now)
	if err != nil {
		return nil, err
	}
	times, m, err := r.findResume(&was, d)
	if err != nil {
		return nil, err
	}
	cmd := fsm.ReservationResume{Requested: a.Asked, ID: was.ID, Modified: was.Modified, Spec: d.spec, Zone: a.Slot.Zone,
		Start: times.start, End: times.end, Provision: times.provision, Lead: times.lead, Grace: times.grace, Asap: d.window.Asap}
	if !times.provision.After(r.now) {
		b, err := r.binding(&was, was.Nodes)
		if err != nil {
			return nil, err
		}
		cmd.Bind = &b
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s, err := r.site(was.ID, m)
	if err != nil {
		return nil, err
	}
	if err := checkUnchanged(s.v, &was); err != nil {
		return nil, err
	}
	whole := s.inv.Clone()
	whole.Add(s.held...)
	if until, _ := whole.Extend(s.held, times.provision); until.Before(times.provision) {
		return nil, keptTooShort(until, was.Zone)
	}
	plan, err := s.inv.Plan(d.request(times))
	if err != nil {
		return nil, errSlotTaken
	}
	cmd.Seats = seats(plan)
	p := r.keep(m, changePending(&was, calendar.Beyond(plan.Bookings(d.request(times)), s.held)))
	made := d.record(times, plan)
	p.made = &made
	return p.with(cmd), nil
}

// findResume finds the slot on a snapshot. If nothing fits, it also finds promises to move.
func (r *round) findResume(was *model.Reservation, d *draft) (slotTimes, relocations, error) {
	v, inv := r.snapshot()
	inv = forOwner(v, inv, was.ID)
	held := v.BookingsOf(was.ID)
	without := inv.Clone()
	without.Remove(held...)
	r.limit(v, d)
	waiting := d.behind(v, v.Waitlist())
	times, _, err := findSlot(without, d, r.leadOf(v, d, r.now), r.now, waiting)
	if err == nil {
		if until, _ := inv.Extend(held, times.provision); !until.Before(times.provision) {
			return times, nil, nil
		}
		if m, first, ok := r.moveFor(v, inv, d, held, waiting); ok {
			return first, m, nil
		}
		return times, nil, nil // propose refuses it: its disks cannot be kept so long
	}
	if wantsRoom(err) {
		if m, first, ok := r.moveFor(v, inv, d, held, waiting); ok {
			return first, m, nil
		}
	}
	err = noFit(err)
	if no := shortage(err); no != nil {
		err = r.nearestOn(v, without, d, no, 0, "")
	}
	return times, nil, err
}
