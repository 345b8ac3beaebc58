package patch

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// dropItemsMax bounds the additions that are named for one cluster at a time, since its nodes say them. Further nodes
// are named when earlier ones are renewed.
const dropItemsMax = 2000

// planDrops keeps what was named of the nodes that are to be renewed, and names what is new. The nodes of one appliance
// share one list. It returns the time from which on each node may lose its disk.
func (p *patcher) planDrops() (from map[string]time.Time) {
	kept, unnamed := map[model.NodeDisk]bool{}, []*laggard{}
	for i := range p.behind {
		l := &p.behind[i]
		if !p.needsNaming(l) {
			continue
		}
		d, added := p.was.Drop(l.Node), p.additions(l.Node)
		switch hasSome := d.Unknown || !new(model.PatchDrop).Names(added); {
		case d.Names(added) && !p.unread(d.Told, d.From):
			kept[l.NodeDisk()] = true
		case hasSome:
			unnamed = append(unnamed, l)
		}
	}
	items := 0
	for _, d := range p.was.Drops {
		if d.Nodes = slices.DeleteFunc(slices.Clone(d.Nodes), func(n model.NodeDisk) bool { return !kept[n] }); len(d.Nodes) > 0 {
			p.next.Drops, items = append(p.next.Drops, d), items+len(d.Items)
		}
	}
	byAppliance := map[string]int{}
	for _, l := range unnamed {
		if items >= dropItemsMax {
			break
		}
		i, ok := byAppliance[l.Appliance]
		if !ok {
			i = len(p.next.Drops)
			byAppliance[l.Appliance], p.next.Drops = i, append(p.next.Drops, model.PatchDrop{From: p.afterNotice()})
		}
		items += p.addToDrop(&p.next.Drops[i], l.Node)
	}
	from = map[string]time.Time{}
	for _, d := range p.next.Drops {
		for _, n := range d.Nodes {
			from[n.Node] = d.From
		}
	}
	return from
}

// needsNaming reports whether it is time to say what a node will lose. A worker's notice is over when it is due.
func (p *patcher) needsNaming(l *laggard) bool {
	switch {
	case l.exempt != "":
		return false
	case l.HasLogins():
		return p.needsRestart(l)
	}
	return !p.now.Before(l.deadline.Add(-p.pace.Lead() - p.pace.Notice()))
}

// additions returns what a node has last said. Silence counts as "it cannot say" only after a question in its turn.
func (p *patcher) additions(n *model.Node) api.NodeAdditions {
	added := p.v.Additions(n)
	if turn := p.was.Turn(n); turn == nil || !p.hasWaitedForAnswer(turn) {
		added.Pending, added.Known = false, added.Failure == ""
	}
	return added
}

func (p *patcher) hasWaitedForAnswer(turn *model.PatchTurn) bool {
	return !turn.Asked.IsZero() && p.now.Sub(turn.Asked) >= answerWait
}

// addToDrop adds a node to a drop, and returns the number of new items. A node that once could not say stays so, or one
// that answers now and then would be named anew for ever.
func (p *patcher) addToDrop(d *model.PatchDrop, n *model.Node) int {
	added, had := p.additions(n), len(d.Items)
	d.Nodes, d.More = append(d.Nodes, n.NodeDisk()), max(d.More, added.More)
	d.Unknown = d.Unknown || !added.IsCurrent() || p.was.Drop(n).Unknown
	for _, item := range added.Items {
		if item.Version = ""; !slices.Contains(d.Items, item) {
			d.Items = append(d.Items, item)
		}
	}
	return len(d.Items) - had
}
