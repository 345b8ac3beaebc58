package plan

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// volumes notes which data volumes come and go. Whether the calendar has them free is checked with the seats.
func (w *changePlan) volumes() error {
	old, now := w.r.Spec.Volumes, w.cmd.Spec.Volumes
	come, gone := model.MountsWithout(now, old), model.MountsWithout(old, now)
	if len(come)+len(gone) == 0 {
		return nil
	}
	if err := w.checkComing(come); err != nil {
		return err
	}
	comes, goes := "", "its files stay on it"
	if w.r.Running() {
		if err := w.checkPlugging(come); err != nil {
			return err
		}
		comes = "all nodes mount it within seconds"
		goes = "all nodes unmount it, and then it is free; while a program uses it, it stays. Its files stay on it"
	}
	for _, m := range gone {
		w.note("volumes."+m.Name, strings.TrimPrefix(m.Text(), m.Name+":"), "", api.HowInPlace, goes)
	}
	for _, m := range come {
		w.note("volumes."+m.Name, "", strings.TrimPrefix(m.Text(), m.Name+":"), api.HowInPlace, comes)
	}
	return nil
}

// checkComing refuses data volumes that the project does not have, or that the rolls cannot mount there.
func (w *changePlan) checkComing(come []api.VolumeMount) error {
	if len(come) == 0 {
		return nil
	}
	d := &draft{spec: w.cmd.Spec}
	d.spec.Project, d.spec.Rolls, d.spec.Volumes = w.r.Project, w.cmd.Rolls, come
	if err := volumesMissing(w.v, d.spec); err != nil {
		return err
	}
	for _, m := range come {
		if m.Name == w.r.HomeVolume || m.Name == w.cmd.Spec.KeptHomes() {
			return w.conflict("the data volume "+m.Name+" has its homes", wording.Do("name another data volume"))
		}
	}
	for i := range w.r.Nodes {
		if n := &w.r.Nodes[i]; slices.ContainsFunc(come, readOnly) && !w.v.MountsReadOnly(n) {
			return w.conflict(n.Name+" has no version of the roll home that mounts a data volume read-only", wording.Run("mount a copy of the volume", "volume clone "+come[0].Name+" NAME"))
		}
	}
	return d.resolveRolls(w.recipes)
}

func readOnly(m api.VolumeMount) bool { return m.ReadOnly }

// checkPlugging refuses what the nodes of a running cluster cannot follow now.
func (w *changePlan) checkPlugging(come []api.VolumeMount) error {
	if w.r.State == api.StateProvisioning {
		return w.conflict("it is being provisioned", wording.Do("change its data volumes when it is ready"))
	}
	for i := range w.r.Nodes {
		if n := &w.r.Nodes[i]; !w.v.CanHotplug(n) {
			return w.conflict(n.Name+" has no version of the roll home that mounts data volumes while it runs",
				api.Step("park it%s, make this change, and resume it%s", api.Hint("vcnctl park %s", w.r.Name), api.Hint("vcnctl resume %s", w.r.Name)))
		}
	}
	for _, m := range come {
		if o, ok := w.r.InTheWay(w.cmd.Spec.Volumes, m); ok {
			next := "add " + m.Name + " once " + o.Name + " is given back"
			if slices.Contains(w.r.Spec.Volumes, o) {
				next = "give " + o.Name + " back first, and add " + m.Name + " in a second change"
			}
			return w.conflict("its nodes still have the data volume "+o.Name+" at "+o.Mount, wording.Do(next))
		}
	}
	return nil
}

// changed returns the reservation with the data volumes that it holds after the change.
func (w *changePlan) changed() *model.Reservation {
	r := w.r
	r.Spec.Volumes = w.cmd.Spec.Volumes
	r.Plugs = w.r.PlugsAfter(w.cmd.Spec.Volumes)
	return &r
}
