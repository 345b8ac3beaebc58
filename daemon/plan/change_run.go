package plan

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// runningNodes works out which workers of a running cluster join and which leave.
func (w *changePlan) runningNodes() error {
	if err := w.resizeFrontend(); err != nil {
		return err
	}
	w.newLimits()
	leaving, err := w.chooseLeaving()
	if err != nil {
		return err
	}
	w.addJoining(leaving)
	if len(w.joining) > 0 {
		if err := subnetFits(w.v, len(w.cmd.Nodes)); err != nil {
			return err
		}
	}
	if err := w.setCounts(leaving); err != nil {
		return err
	}
	w.noteReplaced()
	w.noteLeaving(leaving)
	switch {
	case w.r.State == api.StateProvisioning && len(w.cmd.Leave)+len(w.joining) > 0:
		return w.conflict("it is being provisioned", wording.Do("change its workers when it is ready"))
	case w.cmd.Reinstall && w.r.HasExtras():
		return w.conflict("it has extra workers for its queue", wording.Do("change its rolls when they are gone"), api.Remedy{Text: "--up-to keeps others from coming"})
	case w.cmd.Reinstall && len(w.cmd.Leave) > 0:
		return w.conflict("workers are leaving it", api.Step("change its rolls when they are gone, or let them stay%s", api.Hint("--workers")))
	}
	return nil
}

// noteLeaving notes which workers leave, which stay after all, and which join.
func (w *changePlan) noteLeaving(leaving map[string]bool) {
	var by time.Time
	if w.ch.Deadline != nil {
		by = w.now.Add(duration(*w.ch.Deadline))
	}
	note := "each is drained in the scheduler, and stopped once no job runs on it; what is on its disk is deleted"
	var leave []string
	for _, n := range w.r.Nodes {
		if !leaving[n.Name] {
			continue
		}
		at := by
		if w.ch.Deadline == nil && n.Leaving {
			at = n.LeaveBy
		}
		w.cmd.Leave = append(w.cmd.Leave, fsm.Leave{Node: n.Name, By: at})
		if !n.Leaving || !at.Equal(n.LeaveBy) {
			leave = append(leave, n.Name)
		}
	}
	if len(leave) > 0 {
		w.note("workers leave", "", strings.Join(leave, " "), api.HowRolling, note)
	}
	var back []string
	for _, n := range w.r.Nodes {
		if n.Leaving && !leaving[n.Name] {
			back = append(back, n.Name)
		}
	}
	if len(back) > 0 {
		w.note("workers stay", "", strings.Join(back, " "), api.HowInPlace, "they are given jobs again")
	}
	if len(w.joining) > 0 {
		var names []string
		for _, n := range w.joining {
			names = append(names, n.Name)
		}
		w.note("workers join", "", strings.Join(names, " "), api.HowRolling, "the scheduler is told when they are there; jobs that run go on")
	}
}

// reshaped returns the old shapes of the groups whose workers get other cores, memory or disks. Nodes
// that run keep their shape: new nodes take their places.
func (w *changePlan) reshaped() map[string]api.NodeShape {
	old, out := map[string]api.NodeShape{}, map[string]api.NodeShape{}
	for _, g := range w.r.Spec.Workers {
		old[g.Name] = g.NodeShape
	}
	for _, g := range w.cmd.Spec.Workers {
		if was, ok := old[g.Name]; ok && was.Size() != g.Size() {
			out[g.Name] = was
		}
	}
	return out
}

func (w *changePlan) noteReplaced() {
	was := w.reshaped()
	for _, g := range w.cmd.Spec.Workers {
		if old, ok := was[g.Name]; ok {
			w.noteTexts("workers."+g.Name+".shape", wording.ExactShape(old), wording.ExactShape(g.NodeShape), api.HowRolling,
				api.Words("new workers take the places of those that run, when they are ready; both need room until then"))
		}
	}
}

// counts returns how many workers each group gets, for new groups and those with a new number or a new shape.
func (w *changePlan) counts() map[string]int {
	out, was := map[string]int{}, w.reshaped()
	maps.Copy(out, w.ch.Workers)
	for _, g := range w.ch.AddGroups {
		out[cmp.Or(g.Name, api.DefaultGroup)] = g.Count
	}
	for _, g := range w.cmd.Spec.Workers {
		if _, other := was[g.Name]; other {
			out[g.Name] = g.Count
		}
	}
	return out
}

// chooseLeaving returns the workers that are to leave: workers that the change names, workers that do
// not have their group's new shape, and the last workers of groups that shrink. Workers that are
// leaving already go on. If counts has their group, as many of them stay as the group needs.
func (w *changePlan) chooseLeaving() (map[string]bool, error) {
	out, counts := map[string]bool{}, w.counts()
	shape := map[string]api.NodeShape{}
	for _, g := range w.cmd.Spec.Workers {
		shape[g.Name] = g.Size()
	}
	groups := map[string][]model.Node{}
	for _, n := range w.r.Nodes[1:] {
		if !n.Extra() {
			groups[n.Group] = append(groups[n.Group], n)
		}
		s, wanted := shape[n.Group]
		other := wanted && s != nodeShape(&n) && w.r.Running()
		if _, given := counts[n.Group]; other || n.Leaving && (!given || n.LeftIndex != 0 || n.Extra()) {
			out[n.Name] = true
		}
	}
	for _, name := range w.ch.Remove {
		if !slices.ContainsFunc(w.r.Nodes[1:], func(n model.Node) bool { return n.Name == name }) {
			return nil, invalid("", []api.FieldError{{Field: "remove", Value: name, Want: "a worker of " + w.r.Name}})
		}
		out[name] = true
	}
	for group, count := range counts {
		nodes := groups[group]
		staying := len(nodes)
		for _, n := range nodes {
			if out[n.Name] {
				staying--
			}
		}
		// Workers that are leaving already go first, then those with the highest numbers.
		slices.SortStableFunc(nodes, func(a, b model.Node) int {
			if a.Leaving != b.Leaving {
				if a.Leaving {
					return -1
				}
				return 1
			}
			return cmp.Compare(number(b.Name), number(a.Name))
		})
		for _, n := range nodes {
			if staying > count && !out[n.Name] {
				out[n.Name] = true
				staying--
			}
		}
	}
	return out, nil
}

// number returns the number at the end of a worker's name.
func number(name string) int {
	n, _ := strconv.Atoi(name[strings.LastIndexByte(name, '-')+1:])
	return n
}

// addJoining adds the workers that groups lack, with the lowest free numbers.
func (w *changePlan) addJoining(leaving map[string]bool) {
	counts := w.counts()
	staying := map[string]int{}
	for _, n := range model.Fixed(w.r.Nodes) {
		if !leaving[n.Name] {
			staying[n.Group]++
		}
	}
	for _, g := range w.cmd.Spec.Workers {
		for _, name := range model.FreeNames(g.Name, w.r.Nodes, counts[g.Name]-staying[g.Name]) {
			n := model.WorkerOf(g, w.r.Spec.Storage, name)
			n.SetOverhead()
			n.UEFI, n.Shares = w.r.NeedsUEFI(), w.r.Nodes[0].Shares
			w.joining = append(w.joining, n)
		}
	}
	w.cmd.Nodes = append(w.cmd.Nodes, w.joining...)
}

// setCounts sets the specification's numbers of workers to those that there will be.
func (w *changePlan) setCounts(leaving map[string]bool) error {
	count := map[string]int{}
	for _, n := range model.Fixed(w.cmd.Nodes)[1:] {
		if !leaving[n.Name] {
			count[n.Group]++
		}
	}
	w.cmd.Spec.Workers = slices.Clone(w.cmd.Spec.Workers)
	for i := range w.cmd.Spec.Workers {
		g := &w.cmd.Spec.Workers[i]
		g.Count = count[g.Name]
	}
	w.cmd.Spec.Workers = w.cmd.Spec.RemainingGroups()
	if len(w.cmd.Spec.Workers) == 0 {
		return w.conflict("no worker would stay", wording.Do("keep one, or release it"))
	}
	return nil
}

// bind makes the secrets of nodes and accounts that are new to a running cluster.
func (w *changePlan) bind(fresh []model.Node) (err error) {
	r := w.r
	r.Rolls, r.Users = w.cmd.Rolls, fsm.Accounts(api.Spec{Users: w.ch.Users})
	if w.cmd.Reinstall { // other rolls may have other secrets
		r.Users = fsm.Accounts(w.cmd.Spec)
	}
	switch {
	case len(fresh) > 0:
		w.cmd.Binding, err = w.binding(&r, fresh)
	case len(w.ch.Users) > 0:
		w.cmd.Binding, err = w.accountSecrets(&r)
	}
	if err == nil && w.cmd.Rollout != nil {
		err = w.rolloutSecrets()
	}
	return err
}

// placeRunning keeps every node where it is until the new end, and finds seats for new nodes.
func (w *changePlan) placeRunning(s site) error {
	times := w.times
	times.provision = w.now
	q := placeRequest(nodeRequests(w.cmd.Nodes, true), times)
	q.Stay = true // hosts that are dead or cordoned keep what they have
	if !q.From.Before(q.Until) {
		return w.conflict("its slot is over", wording.Do("reserve another one"))
	}
	if err := volumesTaken(s.v, w.changed(), w.times); err != nil {
		return err
	}
	if err := w.quota().check(w.demand(w.cmd.Nodes, w.times.end)); err != nil {
		return w.searchLater(s, err, q)
	}
	plan := sameSeats(q.Nodes)
	if len(w.joining) > 0 || len(calendar.Beyond(plan.Bookings(q), s.held)) > 0 {
		var err error
		if plan, err = s.inv.Plan(q); err != nil {
			return w.searchLater(s, err, q)
		}
	}
	sit(w.cmd.Nodes, plan)
	fresh := w.cmd.Nodes[len(w.cmd.Nodes)-len(w.joining):]
	if w.cmd.Reinstall {
		fresh = slices.Clone(w.cmd.Nodes)
		for i := range fresh {
			fresh[i].Volume = ""
		}
	}
	if err := w.bind(fresh); err != nil {
		return err
	}
	w.keepBeyond(plan.Bookings(q), s)
	return nil
}
