package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/fsm"
)

// checkElastic refuses upTo where workers could not follow a queue.
func (d *draft) checkElastic(v *fsm.View) error {
	i := slices.IndexFunc(d.spec.Workers, func(g api.WorkerGroup) bool { return g.UpTo > 0 })
	if i < 0 {
		return nil
	}
	refuse := func(want string) error {
		return invalid("", []api.FieldError{{Field: fmt.Sprintf("workers[%d].upTo", i), Value: strconv.Itoa(d.spec.Workers[i].UpTo), Want: want}})
	}
	most := 1
	for _, g := range d.spec.Workers {
		most += g.Most()
	}
	switch m, _ := v.Meta(); {
	case d.spec.Image != "":
		return refuse("nothing: vcn knows no scheduler in an imported image")
	case !d.recipes[api.FrontendName].recipe.TellsQueue():
		return refuse("nothing, or a scheduler that tells vcn of its queue, such as the latest version of the roll slurm. It has " + strings.Join(d.rolls, " "))
	case hasRoll(d.rolls, api.ScratchGroup) && d.spec.ScratchSpace() == nil:
		return refuse("nothing, or /scratch on data nodes (scratch.size): extra workers cannot keep files")
	case most > m.Pools.NodesFit():
		return refuse(fmt.Sprintf("at most %d workers in all: the operator gives each cluster a subnet of /%d", m.Pools.NodesFit()-1, m.Pools.SubnetBits))
	}
	return nil
}

// elastic checks and notes a change of what follows the queue.
func (w *changePlan) elastic() error {
	for _, g := range w.cmd.Spec.Workers {
		was, _ := w.r.Group(g.Name)
		text := func(upTo int) string { return strings.TrimPrefix(strconv.Itoa(upTo), "0") }
		w.note("workers."+g.Name+".upTo", text(was.UpTo), text(g.UpTo), api.HowInPlace, "")
	}
	for _, g := range w.r.Spec.Workers {
		if g.Count == 0 && g.UpTo > 0 && !slices.ContainsFunc(w.cmd.Spec.Workers, func(o api.WorkerGroup) bool { return o.Name == g.Name }) {
			w.note("workers."+g.Name+".upTo", strconv.Itoa(g.UpTo), "", api.HowInPlace, "the group goes")
		}
	}
	if !w.cmd.Spec.Elastic() || slices.Equal(w.cmd.Spec.Workers, w.r.Spec.Workers) && slices.Equal(w.cmd.Rolls, w.r.Rolls) {
		return nil
	}
	d := &draft{spec: w.cmd.Spec}
	if d.spec.Project, d.spec.Rolls = w.r.Project, w.cmd.Rolls; d.spec.Image == "" {
		if err := d.resolveRolls(w.recipes); err != nil {
			return err
		}
	}
	return d.checkElastic(w.v)
}
