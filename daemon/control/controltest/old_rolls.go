package controltest

import (
	"maps"
	"slices"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls"
)

// ForceRolls gives a reservation of Debian 13 some rolls without the checks of the leader, as if an earlier release had
// booked it. asked is what its specification names, and versions is what that resolved to. A cluster that runs gets
// new disks.
func (r *Rig) ForceRolls(id string, asked, versions []string) {
	r.tb.Helper()
	was, _ := r.FSM.View().Reservation(id)
	cmd := fsm.ReservationChange{ID: id, Modified: was.Modified, Name: was.Name, Start: was.Start, End: was.End, Provision: was.Provision,
		Lead: was.Lead, Grace: was.Grace, Asap: was.Asap, Zone: was.Zone, Spec: was.Spec, Nodes: was.Nodes, Recipes: map[string]string{}, Reinstall: was.Running()}
	cmd.Spec.Rolls = asked
	for _, appliance := range slices.Sorted(maps.Keys(was.Recipes)) {
		recipe, err := r.Catalog.Resolve(versions, appliance)
		r.must(err)
		recipe = recipe.On(rolls.Debian13)
		cmd.Rolls, cmd.Recipes[appliance] = recipe.Names(), recipe.Digest()
		cmd.Images = append(cmd.Images, fsm.ImageWant{Recipe: recipe.Digest(), Appliance: appliance, OS: rolls.Debian13.String(), Rolls: cmd.Rolls, Builder: HostID(0)})
	}
	for _, disk := range r.FSM.View().Volumes(id) {
		if i := slices.IndexFunc(was.Nodes, func(n model.Node) bool { return n.Volume == disk.ID }); i >= 0 {
			disk.ID, disk.Recipe, disk.Made = disk.ID+"-old", cmd.Recipes[was.Nodes[i].Appliance], false
			cmd.Binding.Volumes = append(cmd.Binding.Volumes, disk)
		}
	}
	r.Apply(cmd)
}
