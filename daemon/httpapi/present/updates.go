package present

import (
	"reflect"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Updates returns what the nodes of a cluster run, with those together that are alike.
func (pr *Presenter) Updates(r *model.Reservation) api.ClusterUpdates {
	out := api.ClusterUpdates{Name: r.Name, State: r.State, Imported: r.Spec.Image, Groups: []api.UpdateGroup{}}
	seesNames := pr.seesAdditions(r)
	for i := range r.Nodes {
		n := &r.Nodes[i]
		g := api.UpdateGroup{Netboot: n.Netboot, Updates: pr.v.Updates(n), Additions: pr.v.Additions(n)}
		if g.Updates.Built.IsZero() {
			continue
		}
		disk, _ := pr.v.Volume(n.Volume)
		g.BuildFailure = pr.v.EditionFailure(disk.Recipe)
		if !seesNames {
			g.Additions = api.NodeAdditions{Known: g.Additions.Known, Pending: g.Additions.Pending, Answered: g.Additions.Answered, More: g.Additions.Count()}
		}
		at := slices.IndexFunc(out.Groups, func(o api.UpdateGroup) bool { return alike(o, g) })
		if at < 0 {
			at, out.Groups = len(out.Groups), append(out.Groups, g)
		}
		same := &out.Groups[at]
		same.Nodes, same.Additions.Answered = append(same.Nodes, n.Name), model.Earliest(same.Additions.Answered, g.Additions.Answered)
	}
	return out
}

func alike(a, b api.UpdateGroup) bool {
	if !slices.Equal(a.Additions.Items, b.Additions.Items) { // most differ here, and reflection is slow
		return false
	}
	a.Nodes, a.Additions.Answered = nil, time.Time{}
	b.Nodes, b.Additions.Answered = nil, time.Time{}
	return reflect.DeepEqual(a, b)
}
