package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// With Policy.PatchWithin the leader gives new disks to nodes that lack updates. It plans each step
// (daemon/plan/patch.go), and the state refuses one that nobody was told of:
//
//	told      owners learn of the restart of nodes with logins, and of all that a new disk would drop
//	turn      a worker is drained, and stays ready. A node with logins has its turn at the announced time
//	asked     it is idle, and says once more what people have added to it
//	cleared   all of that was named in time. It is renewed as in a rollout (node_reinstall.go,
//	          node_handover.go), or leaves if it is an extra worker
//
// Until it is cleared a turn is no operation of the node, so all that owners and operators ask for goes first.

// PatchPace returns the times of the site's policy. Within is zero if that is off.
func (v *View) PatchPace() model.PatchPace { return v.patchPace(v.st.PatchSince) }

func (r reader) patchPace(since time.Time) model.PatchPace {
	m, err := r.meta()
	if err != nil {
		return model.PatchPace{}
	}
	return model.PatchPace{Within: m.Policy.PatchWithin, Since: since}
}

// Interruptions returns the last outage, shutdown and restore of the site: times in which an announcement may have
// reached nobody. A restore has no beginning, because an owner's answer may be lost with the log.
func (v *View) Interruptions() []model.Gap {
	return []model.Gap{v.st.Outage, v.st.PatchPause, {To: v.st.Gap.To}}
}

// NextImage returns the image of which a node would get a new disk. ok is false if that is not built, if it is the image of
// the present disk, or while a rollout waits for images.
func (v *View) NextImage(r *model.Reservation, n *model.Node) (recipe string, ok bool) {
	has, found := v.diskImage(n)
	if !found || v.unbuilt(r) != nil {
		return "", false
	}
	next, _ := v.Image(v.recipeFor(r, n, has.Recipe))
	return next.Recipe, next.Digest != "" && next.Recipe != has.Recipe
}

// DrainState returns the state and the message of a worker's drain, as its scheduler has answered during its turn. Both are
// empty until then.
func (v *View) DrainState(r *model.Reservation, turn *model.PatchTurn) (state, message string) {
	front := &r.Nodes[0]
	o, ok := v.object(front.Host, model.KindDrain, nodeID(r.ID, turn.Node))
	if !ok || !v.hasSeen(front.Host, turn.Index) {
		return "", ""
	}
	return o.State, o.Message
}

// followPatchPolicy runs after a change of Policy.PatchWithin.
func (t *tx) followPatchPolicy(was, now time.Duration) {
	t.touchHosts() // frontends and login nodes update themselves by it
	if was == 0 || now < was {
		t.state.PatchSince = t.now
	}
	if now > 0 {
		return
	}
	for _, old := range all(scan[model.Reservation](t.reader, tabReservations, "name", "")) {
		if !old.Patching.IsZero() {
			t.storePatching(clone(old), model.Patching{}, "the operator has switched the policy off")
		}
	}
}

// notePatchPause records the end of a shutdown of the site.
func (t *tx) notePatchPause(s *model.Shutdown) {
	if t.patchPace(time.Time{}).Within > 0 {
		t.state.PatchPause = model.Gap{From: s.Start, To: t.now}
	}
}

// storePatching replaces the record of a cluster, and tells its owner and its hosts what is new in it. Announcements
// without a time are new. why is the reason for which a restart has another time, or is called off.
func (t *tx) storePatching(r *model.Reservation, next model.Patching, why string) {
	was := r.Patching
	r.Patching = next
	t.tellPatching(r, &was, why)
	t.touch(r.Nodes[0].Host) // whose scheduler drains the workers
	for _, h := range noticeHosts(r) {
		t.touch(h)
	}
	t.save(r)
	t.settle(r.ID)
}

// PatchStep replaces what is told and under way for the updates of a cluster.
type PatchStep struct {
	ID       string
	Modified uint64 // the record's, that the leader planned on
	Patching model.Patching
	Why      string     // an announced restart has another time, or is called off
	Disk     model.Disk // for the frontend, if it is cleared by this step
}

// PatchMove gives an announced restart the time that its owner wants.
type PatchMove struct {
	ID string
	At time.Time // one that is over means now
	By string
}

var (
	_ = register[PatchStep](TypePatchStep)
	_ = register[PatchMove](TypePatchMove)
)

// stampLag is how much older than the time of its entry a plan may be.
const stampLag = 30 * time.Second

func (c PatchStep) apply(t *tx) error {
	r, err := t.unchanged(c.ID, c.Modified)
	if err != nil {
		return err
	}
	pace, next := t.patchPace(t.state.PatchSince), c.Patching
	if pace.Within == 0 || !r.Running() {
		return fmt.Errorf("reservation %q is %s, and patchWithin is %s: %w", r.ID, r.State, pace.Within, ErrState)
	}
	if err := checkNotices(&r.Patching, &next, t.now.Add(pace.Notice()-stampLag)); err != nil {
		return err
	}
	next.Turns, next.Drops = slices.Clone(next.Turns), slices.Clone(next.Drops)
	for i := range next.Turns {
		if err := c.advanceTurn(t, r, &next.Turns[i]); err != nil {
			return err
		}
	}
	t.storePatching(r, next, c.Why)
	return nil
}

// checkNotices refuses a new announcement of something before a time. A restart may always be postponed.
func checkNotices(was, next *model.Patching, earliest time.Time) error {
	isNew := func(n model.NodeDisk) bool { return !slices.Contains(was.Restart.Nodes, n) }
	worse := next.Restart.At.Before(was.Restart.At) || slices.ContainsFunc(next.Restart.Nodes, isNew)
	fair := next.Restart.Told.IsZero() && !next.Restart.At.Before(earliest)
	if next.Restart.Announced() && worse && !fair {
		return fmt.Errorf("a restart at %s: want one that is announced, from %s on: %w", next.Restart.At, earliest, ErrChanged)
	}
	for _, d := range next.Drops {
		if d.Told.IsZero() && d.From.Before(earliest) {
			return fmt.Errorf("a loss from %s on: want %s or later: %w", d.From, earliest, ErrChanged)
		}
	}
	return nil
}

// advanceTurn does what is new in a node's turn.
func (c PatchStep) advanceTurn(t *tx, r *model.Reservation, turn *model.PatchTurn) error {
	n, ok := nodeNamed(r, turn.Node)
	if !ok {
		return invalid("node %q is not of reservation %s", turn.Node, r.ID)
	}
	if n.Volume != turn.Disk { // it boots from its new disk
		return nil
	}
	was := r.Patching.Turn(n)
	if was == nil {
		was, turn.Index = &model.PatchTurn{}, t.index
	}
	switch {
	case turn.Cleared && !was.Cleared:
		if err := t.checkCleared(r, n, was); err != nil {
			return err
		}
		return c.beginRenewal(t, r, n)
	case turn.Asked.After(was.Asked):
		t.askInventory(n)
	}
	return nil
}

// checkCleared refuses to take a disk before the announced time, or with something on it that was not named in time.
// Nobody has worked on a node that has not come back from a new disk.
func (t *tx) checkCleared(r *model.Reservation, n *model.Node, was *model.PatchTurn) error {
	restart := &r.Patching.Restart
	announced := slices.Contains(restart.Nodes, n.NodeDisk()) && !restart.At.After(t.now)
	switch {
	case n.Renewed:
		return nil
	case n.Operation().Kind != model.OpNone:
		return fmt.Errorf("%s: %w", busyWith(r, n, n.Operation().Kind), ErrState)
	case n.HasLogins() && !announced:
		return fmt.Errorf("no restart of %s is announced for now: %w", n.Name, ErrState)
	case was.Asked.IsZero() || !r.Patching.MayDrop(n, t.Additions(n), t.now):
		return fmt.Errorf("%s may have additions that were not named in time: %w", n.Name, ErrChanged)
	}
	return nil
}

func (c PatchStep) beginRenewal(t *tx, r *model.Reservation, n *model.Node) error {
	switch {
	case n.Extra():
		t.giveBackWorker(r, n)
	case n.Role == api.RoleWorker:
		n.EndNewDisk()
		n.BeginRenewal(&model.Volume{}, t.index)
	default:
		if why := ReinstallRefused(r, n); why != "" {
			return fmt.Errorf("%s: %w", why, ErrState)
		}
		if err := t.checkNewVolume(&model.Volume{Node: n.Name, Disk: c.Disk}, map[string]bool{}); err != nil {
			return err
		}
		n.QueueRenewal(model.Queued{ID: c.Disk.ID, User: c.Disk.User, Secret: c.Disk.Secret})
	}
	t.emit(r.ID, n.Host, event.NodePatching{Cluster: r.Name, Node: n.Name})
	return nil
}

func (c PatchMove) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	next, at := old.Patching, later(c.At.UTC(), t.now.Truncate(time.Second))
	switch {
	case !next.Restart.Announced():
		return fmt.Errorf("no restart of %s is announced: %w", old.Name, ErrState)
	case next.RestartBegun():
		return fmt.Errorf("the restart of %s has begun: %w", old.Name, ErrState)
	case c.At.After(later(next.Restart.Latest, t.now)):
		return invalid("a restart at %s: want %s at the latest", at, next.Restart.Latest)
	case at.Equal(next.Restart.At):
		t.result = old
		return nil
	}
	next.Restart.At, next.Restart.Told, next.Restart.Reminded = at, t.now, false
	next.Drops = slices.Clone(next.Drops)
	for i := range next.Drops { // who moves the restart has read what it drops
		if d := &next.Drops[i]; restartsWith(d, &next.Restart) {
			d.From = model.Earliest(d.From, at)
		}
	}
	r := clone(old)
	t.emit(r.ID, "", event.PatchMoved{Cluster: r.Name, Nodes: nodeDiskSet(next.Restart.Nodes), At: at, By: actorOf(c.By)})
	t.storePatching(r, next, "")
	t.result, err = t.reservation(r.ID)
	return err
}

// restartsWith reports whether a drop is of nodes that a restart renews.
func restartsWith(d *model.PatchDrop, restart *model.PatchRestart) bool {
	return slices.ContainsFunc(d.Nodes, func(n model.NodeDisk) bool { return slices.Contains(restart.Nodes, n) })
}
