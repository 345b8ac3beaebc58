package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// beginCourse has a teacher book a course in one world of eleven. Its students open it, and go away again.
func (p *people) beginCourse() {
	w := p.w
	if w.seed%11 != 7 {
		return
	}
	w.idling.forsaken, p.studying = map[string]bool{}, map[*control.Control]bool{}
	for at := w.some(time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(2 * time.Hour))) {
		w.sched.spawn(p.life.ctx, p.life, at, "somebody of a course", p.study)
	}
}

func (p *people) study(ctx context.Context) {
	w := p.w
	if w.leader == nil || w.healed || p.studying[w.leader.proc.control] {
		return
	}
	c, all := w.leader.proc.control, w.log.view.AllSeries()
	p.studying[c] = true // a leader has the others wait, which the scheduler of a world cannot see
	defer delete(p.studying, c)
	start := w.leader.wall().Add(time.Duration(1+w.rng.IntN(120)) * time.Minute).UTC().Format(time.RFC3339)
	if len(all) == 0 {
		_, err := c.CreateVolume(ctx, somebody(), api.VolumeRequest{Name: "course", Project: "studio", Size: api.GiB})
		p.hears("create the homes of a course", nil, err)
		_, _, err = c.ReserveSeries(ctx, somebody(), api.Spec{Name: "course", Workers: []api.WorkerGroup{{Count: 1}}, Users: []api.User{lina},
			Slot:    api.Slot{Start: start, For: "40m", Zone: "UTC", Repeat: "FREQ=HOURLY;INTERVAL=4;COUNT=2"},
			Volumes: []api.VolumeMount{{Name: "course", Mount: api.HomeMount}}}, true, false)
		p.hears("book a course", nil, err)
		return
	}
	p.hears("let students open the course", nil, c.SetAccess(ctx, somebody(), all[0].ID, api.AccessChange{Weekly: "5h", After: "6h"}))
	r, err := c.Open(ctx, all[0].ID, w.rng.IntN(4) == 0)
	p.clicks++
	if p.hears("open the course", nil, err); err == nil && r.Opens != "" && w.rng.IntN(2) == 0 {
		w.idling.forsaken[r.ID] = true
		w.pokeAll()
	}
	if w.rng.IntN(4) == 0 {
		r, err := c.AddDate(ctx, somebody(), all[0], api.DateRequest{Start: pick(w, []string{start, api.StartAsap})})
		p.hears("add a date", r, err)
	}
}

// checkOpenings returns an error if an opening has workers or is not the only one, or if the leader's task has ended one in use.
func (w *World) checkOpenings(before, v *fsm.View, e *entry) error {
	for r := range v.Openings() {
		w.people.told[r.ID] = &promise{given: true} // it may end at any time
		if len(r.Nodes) != 1 || v.Course(r.Course()).Running != r {
			return fmt.Errorf("%s has workers, or runs beside another opening", r.Name)
		}
		w.visits.noteSudo(r)
	}
	for old := range before.Openings() {
		hasLeft := old.IsFileAccess() && (len(old.Spec.Users) == 0 || v.RoleIn(old.Project, old.Files.Asker) == "")
		inUse := !w.idling.forsaken[old.ID] && old.Nodes[0].State != model.NodeStopped && !hasLeft && !w.visits.losesSudoByUpgrade(before, old)
		r, _ := v.Reservation(old.ID)
		if e.by == "openings" && !r.Running() && inUse && !w.excuseIf(slices.Contains(w.gaps.doubted, r.ID), unknownLastUse) {
			return fmt.Errorf("%s is in use, and is ended", r.Name)
		}
	}
	return nil
}

// openingDebts lists the openings that are idle. Each click gives one its idle time anew.
func openingDebts(v *fsm.View, clicks int) (out []debt) {
	for r := range v.Openings() {
		if !r.Idle.Since.IsZero() {
			out = append(out, debt{fmt.Sprintf("%s is idle since %s and click %d, and goes on", r.Name, r.Idle.Since, clicks), control.OpeningIdle + 5*time.Minute})
		}
	}
	return out
}
