package plan

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// nodeLosses notes the files that a change destroys with the disks of nodes, so that the caller must consent.
func (w *changePlan) nodeLosses() error {
	if !w.r.Running() && !w.r.Kept {
		return nil
	}
	w.noteLostWithWorkers()
	if w.cmd.Rollout == nil {
		return nil
	}
	if w.r.Kept { // its nodes are renewed after it is resumed
		if w.hasScratch() && !hasRoll(w.cmd.Rolls, api.ScratchGroup) {
			w.note("scratch", "", "removed", api.HowLosesData, "all files of /scratch are deleted when the cluster is resumed")
		}
		return nil
	}
	w.noteUnkeptDisks()
	return nil
}

// noteLostWithWorkers notes the files that are lost with the workers that leave, and passes the caller's consent on.
func (w *changePlan) noteLostWithWorkers() {
	leaving := w.newlyLeaving()
	losses := scratchLosses(&w.r, leaving, w.scratchStays(), w.ch.Deadline != nil)
	for _, n := range leaving {
		if w.r.HasOwnFiles(n) && n.Volume != "" && w.r.HasRunOnDisk(n) && !n.Leaving {
			losses = append(losses, NodeLoss{n.Name, "the files on the disk of " + n.Name + " are deleted"})
		}
	}
	var names []string
	for _, l := range losses {
		names = append(names, l.Node)
	}
	slices.Sort(names)
	w.note("files", "", hostlist.Fold(slices.Compact(names)), api.HowLosesData, strings.Join(lossTexts(losses), "; "))
	if !w.v.Uses(fsm.ReplacedDisks) { // older hosts do not wait for /scratch
		return
	}
	var released []string
	for i := range w.cmd.Leave {
		l := &w.cmd.Leave[i]
		n := nodesNamed(&w.r, []string{l.Node})[0]
		consentedBefore := n.Leaving && n.DiscardsDisk
		l.Discard = w.r.KeepsScratch(n) && (w.confirmed || consentedBefore)
		if l.Discard && n.Leaving && !consentedBefore {
			released = append(released, n.Name)
		}
	}
	w.note("scratch", "", hostlist.Fold(released), api.HowLosesData, "files of /scratch that no other node can take are lost")
}

// newlyLeaving returns the workers that this change removes, or gives a deadline to. It leaves out extra workers.
func (w *changePlan) newlyLeaving() (nodes []*model.Node) {
	stays := map[string]bool{}
	for _, n := range w.cmd.Nodes {
		stays[n.Name] = true
	}
	for _, l := range w.cmd.Leave {
		stays[l.Node] = false
	}
	for i := range w.r.Nodes {
		n := &w.r.Nodes[i]
		isNews := !n.Leaving || w.ch.Deadline != nil && !n.DiscardsDisk
		if !stays[n.Name] && isNews && !n.Extra() {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// scratchStays reports whether a node that stays or joins can take the files of /scratch.
func (w *changePlan) scratchStays() bool {
	return slices.ContainsFunc(w.cmd.Nodes, func(n model.Node) bool {
		return w.r.KeepsScratch(&n) && !n.Extra() && n.Power.OffCause() != model.OffByOwner && !w.leaves(n.Name)
	})
}

// hasScratch reports whether the cluster has /scratch now. Its frontend keeps the index of all files.
func (w *changePlan) hasScratch() bool {
	rolls, _ := w.v.Software(&w.r, &w.r.Nodes[0])
	return hasRoll(rolls, api.ScratchGroup) && hasRoll(w.r.Rolls, api.ScratchGroup)
}

// spareScratch has a rollout to the software of d keep the files of /scratch. If it cannot, it returns why.
func (w *changePlan) spareScratch(plan *model.Rollout, d *draft) (why string) {
	switch {
	case !w.hasScratch():
	case !hasRoll(d.rolls, api.ScratchGroup):
		if w.r.Running() {
			return "all files of /scratch are deleted with the roll " + api.ScratchGroup
		}
	case w.v.Uses(fsm.ReplacedDisks):
		plan.SparesScratch = true
	case slices.ContainsFunc(w.r.Nodes, func(n model.Node) bool { return w.r.AloneKeepsScratch(&n) }):
		return "no other node can take the files of /scratch, and not all hosts are upgraded yet"
	}
	return ""
}

// rolloutExceptions describes the nodes that a rollout treats in another way than plain workers. after is the
// reservation with the new recipes and its rollout.
func (w *changePlan) rolloutExceptions(after *model.Reservation) (text api.Text) {
	var kept []string
	for _, n := range nodesNamed(after, w.v.Outdated(after)) {
		switch {
		case after.SparedByRollout(n):
			text = api.Textf("%s. %s is skipped, because it has the only copy of /scratch; if that may be lost: %s", text, n.Name,
				api.Verbatim("vcnctl node reinstall %s %s --allow-data-loss %[1]s", w.cmd.Name, n.Name))
		case n.Role == api.RoleWorker && w.v.OldDisk(after, n) == fsm.OldDiskKept:
			kept = append(kept, n.Name)
		}
	}
	if len(kept) > 0 {
		text = api.Textf("%s. The old disks of %s stay for a while as deleted volumes", text, hostlist.Fold(kept))
	}
	if after.Rollout.SparesScratch && after.Rollout.Patience > 0 {
		text = api.Textf("%s. The deadline does not apply to nodes with files of /scratch", text)
	}
	return text
}

// noteUnkeptDisks notes the workers whose old disks the rollout should keep but cannot, and has the rollout discard
// these disks. The frontend is checked when its owner renews it.
func (w *changePlan) noteUnkeptDisks() {
	after := w.r
	after.Recipes = w.cmd.Recipes
	workers := slices.DeleteFunc(nodesNamed(&w.r, w.v.Outdated(&after)), func(n *model.Node) bool {
		return n.Role != api.RoleWorker || w.leaves(n.Name)
	})
	unkept := w.UnkeptDisks(&w.r, workers, w.now)
	for _, l := range unkept {
		w.cmd.Rollout.Discard = append(w.cmd.Rollout.Discard, l.Node)
	}
	w.note("old disks", "", hostlist.Fold(w.cmd.Rollout.Discard), api.HowLosesData, strings.Join(lossTexts(unkept), "; "))
}

// refuseLosses returns the refusal of a change that loses data without the caller's consent.
func (w *changePlan) refuseLosses() error {
	var next advice
	if w.cmd.Rollout != nil && len(w.cmd.Rollout.Discard) > 0 {
		next = append(next, freeCapacity)
	}
	next = append(next, wording.Flag(api.RemedyConfirm, "confirm it",
		fmt.Sprintf("with --allow-data-loss %s (or ?allowDataLoss=%[1]s); --dry-run shows the whole plan", w.r.Name)))
	return &Refusal{Code: api.CodeDataLoss, Detail: "this change deletes what is on the disks of " + w.r.Name,
		Causes: wording.Plain(w.losses()...), Remedies: next}
}
