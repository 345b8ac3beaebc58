package plan

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// newGroups checks the worker groups that come, and gives d the recipes that it lacks for them. These are made of
// the reservation's own rolls and packages.
func (w *changePlan) newGroups(d *draft) (err error) {
	groups := api.Spec{Workers: w.ch.AddGroups}.Defaults().Workers
	if len(groups) == 0 {
		return nil
	}
	for _, g := range groups {
		if err := w.checkNewGroup(g, d.rolls); err != nil {
			return err
		}
	}
	own := &draft{spec: w.cmd.Spec, firmware: d.firmware}
	own.spec.Project, own.spec.Rolls = w.r.Project, d.rolls
	if err = own.resolveRolls(w.recipes); err != nil {
		return err
	}
	if err := own.checkHardware(w.v, "addGroups", groups); err != nil {
		return err
	}
	for _, g := range groups {
		if _, has := d.recipes[g.Appliance]; !has {
			d.recipes[g.Appliance] = own.recipes[g.Appliance]
		}
	}
	d.unchecked, err = w.checkSoftware(own)
	return err
}

// checkNewGroup refuses a group that cannot join the nodes that exist.
func (w *changePlan) checkNewGroup(g api.WorkerGroup, rolls []string) error {
	switch {
	case slices.ContainsFunc(w.r.Nodes, func(n model.Node) bool { return n.Group == g.Name }):
		return w.conflict("workers of an earlier group "+g.Name+" are still leaving", wording.Do("add the group when they are gone, or choose another name"))
	case !g.Netboot():
	case !hasRoll(rolls, api.NetbootRoll):
		return w.conflict("it lacks the roll "+api.NetbootRoll+", which workers need to install themselves", api.Step("leave boot out, or give it that roll first%s", api.Hint("--rolls")))
	case w.r.Running() && !slices.ContainsFunc(w.r.Nodes, func(n model.Node) bool { return n.Netboot && n.Appliance == g.Appliance && n.LeftIndex == 0 }):
		return w.conflict("its frontend gets the images that workers install when it starts, and has none of "+g.Appliance,
			wording.Do("leave boot out"), wording.Do("or park it, make this change, and resume it"))
	}
	return nil
}

func hasRoll(ids []string, name string) bool {
	return slices.ContainsFunc(ids, func(id string) bool { return strings.HasPrefix(id, name+"@") })
}

// keptWorkers adds and removes workers of a cluster that does not run but has its disks. New workers have neither
// seat nor disk until it is resumed.
func (w *changePlan) keptWorkers() error {
	if len(w.ch.Workers)+len(w.ch.Remove)+len(w.ch.AddGroups) == 0 {
		return nil
	}
	leaving, err := w.chooseLeaving()
	if err != nil {
		return err
	}
	var gone []string
	for _, n := range w.r.Nodes {
		if !leaving[n.Name] {
			continue
		}
		if n.Volume != "" && w.r.KeepsScratch(&n) {
			return w.conflict(n.Name+" keeps a part of /scratch, which only running nodes can take over", wording.Do("resume it first, then remove workers"))
		}
		gone = append(gone, n.Name)
	}
	w.addJoining(leaving)
	if err := w.setCounts(leaving); err != nil {
		return err
	}
	w.cmd.Nodes = slices.DeleteFunc(w.cmd.Nodes, func(n model.Node) bool { return leaving[n.Name] })
	var come []string
	for _, n := range w.joining {
		come = append(come, n.Name)
	}
	w.note("workers leave", "", strings.Join(gone, " "), api.HowInPlace, "what is on their disks is deleted now")
	w.note("workers join", "", strings.Join(come, " "), api.HowInPlace, "they get their disks when it is resumed")
	w.joining = nil // they are placed with all others
	if err := subnetFits(w.v, len(w.cmd.Nodes)); err != nil {
		return err
	}
	return nil
}
