package plan

import (
	"fmt"
	"maps"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// promisedNodes changes the nodes of a cluster that does not exist yet. So everything changes in place.
func (w *changePlan) promisedNodes() error {
	if len(w.ch.Remove) > 0 {
		return w.conflict("its workers do not exist yet", api.Step("give a new count instead%s", api.Hint("--workers")))
	}
	seats := map[string]model.Node{}
	for _, n := range w.r.Nodes {
		seats[n.Name] = n
	}
	w.cmd.Nodes = w.layOut()
	for i := range w.cmd.Nodes {
		n := &w.cmd.Nodes[i]
		had := seats[n.Name]
		n.OverheadBytes = overheadAfter(had, *n)
		n.Sit(had.Seat())
	}
	w.newLimits()
	w.noteShapes(api.HowInPlace, "")
	return nil
}

// overheadAfter returns the overhead of a node after a change. A node that keeps its size books what it has booked.
func overheadAfter(was, now model.Node) int64 {
	if was.Guest() == now.Guest() {
		return was.OverheadBytes
	}
	now.SetOverhead()
	return now.OverheadBytes
}

// noteShapes notes which groups and shapes differ between the two specifications.
func (w *changePlan) noteShapes(how, text string) {
	w.noteTexts("frontend", wording.ExactShape(w.r.Spec.Frontend), wording.ExactShape(w.cmd.Spec.Frontend), how, api.Words(text))
	groups := map[string][2]*api.WorkerGroup{}
	for i := range w.r.Spec.Workers {
		g := &w.r.Spec.Workers[i]
		groups[g.Name] = [2]*api.WorkerGroup{g, nil}
	}
	for i := range w.cmd.Spec.Workers {
		g := &w.cmd.Spec.Workers[i]
		groups[g.Name] = [2]*api.WorkerGroup{groups[g.Name][0], g}
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		var count [2]string
		var size [2]api.Text
		for i, g := range groups[name] {
			if count[i] = "0"; g != nil {
				count[i], size[i] = fmt.Sprint(g.Count), wording.ExactShape(g.NodeShape)
			}
		}
		if !w.r.Kept { // else the workers are named
			w.note("workers."+name+".count", count[0], count[1], how, text)
		}
		if size[0] != nil && size[1] != nil {
			w.noteTexts("workers."+name+".shape", size[0], size[1], how, api.Words(text))
		}
	}
}

// keptNodes changes the nodes of a cluster that does not run but has its disks. Of a node that stays, only
// cores and memory may change.
func (w *changePlan) keptNodes() error {
	if err := w.keptWorkers(); err != nil {
		return err
	}
	shapes := map[string]model.Node{}
	for _, n := range w.layOut() {
		shapes[n.Group] = n // all nodes of a group are alike
	}
	for i := range w.cmd.Nodes {
		n := &w.cmd.Nodes[i]
		s, ok := shapes[n.Group]
		if !ok {
			continue
		}
		if s.DiskBytes != n.DiskBytes {
			return w.conflict("the disk of "+n.Name+" is kept as it is", wording.Do("leave its size out"))
		}
		s.OverheadBytes = overheadAfter(*n, s)
		n.Resize(&s)
	}
	w.newLimits()
	w.noteShapes(api.HowReplace, "the nodes boot with it when it is resumed; their disks stay")
	return nil
}
