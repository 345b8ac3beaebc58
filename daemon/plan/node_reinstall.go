package plan

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// ReinstallLosses refuses a reinstall that would destroy files, unless the request allows that. It returns the nodes
// whose files may then be lost. An old disk that its store can keep is kept in any case.
func (p *Planner) ReinstallLosses(r *model.Reservation, req api.ReinstallRequest, now time.Time) (discard []string, err error) {
	if req.AllowDataLoss != "" && req.AllowDataLoss != r.Name {
		return nil, invalid("", []api.FieldError{{Field: "allowDataLoss", Value: req.AllowDataLoss, Want: "the name of the cluster, " + r.Name}})
	}
	nodes := nodesNamed(r, req.Nodes)
	hasTaker, couldTakeTurns := scratchTaker(r, req)
	scratch, unkept := scratchLosses(r, nodes, hasTaker, req.Deadline != ""), p.UnkeptDisks(r, nodes, now)
	if req.AllowDataLoss == "" {
		return nil, refuseLosses(r, scratch, unkept, !hasTaker && couldTakeTurns)
	}
	if !p.state.View().Uses(fsm.ReplacedDisks) { // older hosts neither keep a disk nor wait for /scratch
		return nil, nil
	}
	for _, n := range nodes {
		isUnkept := slices.ContainsFunc(unkept, func(l NodeLoss) bool { return l.Node == n.Name })
		if isUnkept || r.KeepsScratch(n) && !r.HasOwnFiles(n) {
			discard = append(discard, n.Name)
		}
	}
	return discard, nil
}

// SkipsHandover reports whether a request gives a frontend that is not ready a new disk without the state of its
// services. It refuses such a request unless it names the frontend alone and confirms the loss.
func (p *Planner) SkipsHandover(r *model.Reservation, req api.ReinstallRequest, now time.Time) (bool, error) {
	v := p.state.View()
	if !slices.Contains(req.Nodes, api.FrontendName) || !v.MaySkipHandover(r) {
		return false, nil
	}
	if why := p.FrontendStays(v, r); why != "" {
		return false, &Refusal{Code: api.CodeConflict, Detail: api.FrontendName + " cannot get a new disk: " + why}
	}
	front := &r.Nodes[0]
	detail := fmt.Sprintf("the frontend of %s is %s, so it cannot hand over the state of its services", r.Name, front.State)
	if len(req.Nodes) > 1 {
		return false, &Refusal{Code: api.CodeConflict, Detail: detail,
			Remedies: advice{wording.Run("reinstall it alone", "node reinstall "+r.Name+" "+front.Name)}}
	}
	if req.AllowDataLoss != "" {
		return true, nil
	}
	losses := []string{"a new disk would lose the job queue, the accounting records and the kept paths; the homes and data volumes stay"}
	losses = append(losses, lossTexts(p.UnkeptDisks(r, []*model.Node{front}, now))...)
	if v.OldDisk(r, front) == fsm.OldDiskDropped {
		losses = append(losses, "the old disk would not be kept as a deleted volume")
	}
	return false, &Refusal{Code: api.CodeDataLoss, Name: r.Name, Detail: detail, Causes: wording.Plain(losses...),
		Remedies: advice{wording.Do("if it can still become ready, ask again when it is"), confirmLoss(r)}}
}

// confirmLoss is the advice for a reinstall that needs the caller's consent.
func confirmLoss(r *model.Reservation) api.Remedy {
	return wording.Flag(api.RemedyConfirm, "if the files may be lost, confirm it", fmt.Sprintf("with --allow-data-loss %s (or allowDataLoss)", r.Name))
}

// scratchTaker reports whether some node can take the files of /scratch at all times during a reinstall, and whether
// that would be so if the nodes took turns.
func scratchTaker(r *model.Reservation, req api.ReinstallRequest) (exists, inTurns bool) {
	together := 0
	for i := range r.Nodes {
		switch n := &r.Nodes[i]; {
		case !takesScratch(r, n):
		case n.Renews() || slices.Contains(req.Nodes, n.Name):
			together++
		default:
			return true, true
		}
	}
	return req.AtOnce > 0 && req.AtOnce < together, together > 1
}

func refuseLosses(r *model.Reservation, scratch, unkept []NodeLoss, turnsHelp bool) error {
	if len(scratch)+len(unkept) == 0 {
		return nil
	}
	var next advice
	if turnsHelp {
		next = append(next, api.Step("let them take turns%s", api.Hint("--at-once 1")))
	}
	if len(unkept) > 0 {
		next = append(next, freeCapacity)
	}
	next = append(next, confirmLoss(r))
	return &Refusal{Code: api.CodeDataLoss, Name: r.Name, Detail: "new disks would destroy the only copy of files in " + r.Name,
		Causes: wording.Plain(lossTexts(slices.Concat(scratch, unkept))...), Remedies: next}
}
