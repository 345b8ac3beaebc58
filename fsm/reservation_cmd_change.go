package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ReservationChange replaces what an owner may change of a reservation, all of
// it or nothing: slot, nodes, rolls, what happens at the end. Of one that runs,
// new workers join and others leave, and the frontend may get a NextSize; the
// start and the shapes of nodes that exist stay.
type ReservationChange struct {
	ID       string
	Modified uint64
	model.Requested
	By                    string
	Name                  string
	Start, End, Provision time.Time
	Lead, Grace           time.Duration
	Asap                  bool // of a booked one: active as soon as it is ready
	Zone                  string
	Wait                  *model.Wait // of a waitlisted one: its new window
	Spec                  api.Spec
	// Accounts stands for Spec.Users if it is not nil; see Against.
	Accounts *AccountChanges `json:",omitempty"`
	// Nodes are all that it shall have: those that exist, by name, and new ones
	// with their seats. Those that Leave are among them.
	Nodes   []model.Node
	Leave   []Leave
	Rolls   []string
	Recipes map[string]string
	Images  []ImageWant
	// Binding is for the new nodes, and the new accounts, of one that runs.
	Binding Binding
	// Reinstall: every node gets a new disk, and what was on the old ones is
	// lost. Binding is then for all nodes.
	Reinstall bool
	// Rollout says that Rolls and Recipes reach the disks one by one.
	Rollout *model.Rollout `json:",omitempty"`
	// Changes lists what the command changes. Only its event uses the list.
	Changes []model.FieldChange `json:",omitempty"`
}

// Leave is a worker that is to leave a running cluster, once no job runs on it.
// After By, if it is not zero, it goes even if jobs are known to run on it.
type Leave struct {
	Node string
	By   time.Time
	// Discard says that the owner consents to losing the worker's files; see Node.DiscardsDisk.
	Discard bool `json:",omitempty"`
}

var _ = register[ReservationChange](TypeReservationChange)

func (c ReservationChange) apply(t *tx) error {
	r, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if t.result, err = t.repeated(r.Project, c.Requested); t.result != nil || err != nil {
		return err
	}
	if r.Lingers() {
		return c.lingering(t, r)
	}
	if r, err = t.unchanged(c.ID, c.Modified); err != nil {
		return err
	}
	if (c.Reinstall || len(c.Leave) > 0) && !r.Running() {
		return fmt.Errorf("reservation %q is %s, no node of it can leave or be installed anew: %w", r.ID, r.State, ErrState)
	}
	if c.Spec.KeepAddress != r.Spec.KeepAddress {
		return invalid("whether reservation %s keeps its address cannot change", r.ID)
	}
	if r.IsFileAccess() && !c.onlyProlongs(r, t.now) {
		return onlyFiles(r)
	}
	old := clone(r)
	r.Name, r.Spec, r.Zone, r.Files.CutShort = c.Name, c.Spec, c.Zone, ""
	if c.Accounts != nil {
		r.Spec.Users = c.Accounts.applyTo(old.Spec.Users)
	}
	if !validID(r.Name) {
		return invalid("reservation name %q", r.Name)
	}
	if err := t.checkName(r); err != nil {
		return err
	}
	if err := t.changeAccounts(old, r); err != nil {
		return err
	}
	for _, w := range c.Images {
		if err := t.wantImage(w); err != nil {
			return err
		}
	}
	if err := c.rollOut(t, r); err != nil {
		return err
	}
	if err := c.rebook(t, r, old); err != nil {
		return err
	}
	if err := t.replug(r, old); err != nil {
		return err
	}
	if err := t.fitHomes(r, old); err != nil {
		return err
	}
	if err := t.parkQuota(r, old); err != nil {
		return err
	}
	r.Scaling.Failures = nil // the change may have mended their cause
	t.emitAbout(model.Event{Reservation: r.ID, Changes: c.Changes}, event.ClusterChanged{Cluster: r.Name, By: actorOf(c.By), Slot: bookedSlot(r)})
	if r.Running() {
		c.announce(t, r, old)
	}
	t.remember(r.Project, c.Requested, r.ID)
	t.save(r)
	if err := t.takeVolumes(r); err != nil {
		return err
	}
	t.giveBack(r, old.Spec.Volumes)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}

// changeAccounts brings the accounts of a reservation up to its specification.
func (t *tx) changeAccounts(old, r *model.Reservation) error {
	if t.has(removedAccountRecords) {
		r.Left = leftAfter(old, r.Spec)
	}
	if t.has(mutableAccounts) {
		r.Users = accountsAfter(r.Users, r.Spec)
		if len(r.Users) > accountsEverMax(t.ruleSet) {
			return fmt.Errorf("reservation %q has had %d accounts, at most %d: %w", r.ID, len(r.Users), accountsEverMax(t.ruleSet), ErrTooLarge)
		}
		t.recordAccounts(old, r)
	}
	return nil
}

// rebook takes over the slot and the nodes, as far as the reservation's state allows it.
func (c ReservationChange) rebook(t *tx, r, old *model.Reservation) (err error) {
	if err := resizeHomes(r, c.Nodes); err != nil {
		return err
	}
	if r.Running() && c.End.Before(old.End) {
		r.FormerEnd = time.Time{} // whoever shortens the slot does not want a later end
	}
	switch {
	case r.State == api.StateWaitlisted:
		err = c.waiting(t, r)
	case r.State == api.StateBooked:
		err = c.promise(t, r)
	case r.Running():
		err = c.running(t, r)
	case r.State == api.StateParked:
		err = c.parked(t, r, old)
	default:
		err = fmt.Errorf("reservation %q is %s: %w", r.ID, r.State, ErrState)
	}
	if err != nil {
		return err
	}
	return t.reconform(r)
}

// announce tells the people and the nodes of a cluster that runs what has changed.
func (c ReservationChange) announce(t *tx, r, old *model.Reservation) {
	switch {
	case !old.End.Equal(r.End):
		t.rewarn(r, old.End)
	case !slices.Equal(old.Spec.Warnings(), r.Spec.Warnings()):
		r.Warned = passedWarnings(r, t.now)
	}
	if t.has(warningAfterChange) && overtaken(old, r, t.now) {
		t.warn(r)
	} else if wasWarned(r) && old.Spec.KeptHomes() != r.Spec.KeptHomes() && t.has(homesInEndTexts) {
		t.warn(r) // the last warning is untrue now
	}
	if !c.Reinstall {
		t.reconfigure(changedFor(old, r))
	}
}

// content takes over what the nodes are made of.
func (c ReservationChange) content(t *tx, r *model.Reservation) error {
	r.Rolls, r.Recipes = c.Rolls, c.Recipes
	return t.checkImages(r, c.Images)
}

func (c ReservationChange) waiting(t *tx, r *model.Reservation) error {
	if err := c.content(t, r); err != nil {
		return err
	}
	passed := r.Wait.Passed
	r.Nodes, r.Lead, r.Grace = slices.Clone(c.Nodes), c.Lead, c.Grace
	for i := range r.Nodes {
		r.Nodes[i].Reset(t.now)
	}
	if err := t.waits(r, c.Wait); err != nil {
		return err
	}
	r.Wait.Passed = passed
	return checkShapes(r.Nodes)
}

func (c ReservationChange) promise(t *tx, r *model.Reservation) error {
	r.Start, r.End, r.Provision, r.Lead, r.Grace = c.Start.UTC(), c.End.UTC(), c.Provision.UTC(), c.Lead, c.Grace
	r.Asap = c.Asap
	r.Warned = passedWarnings(r, t.now)
	if r.Kept {
		if err := c.keptNodes(t, r); err != nil {
			return err
		}
	} else {
		if err := c.content(t, r); err != nil {
			return err
		}
		r.Nodes = slices.Clone(c.Nodes)
		for i := range r.Nodes {
			r.Nodes[i].Reset(t.now)
		}
	}
	if err := t.checkPromise(r); err != nil {
		return err
	}
	return t.rebook(r.ID, bookingsOf(r))
}

// keptNodes takes over seats, cores and memory of nodes whose disks exist.
func (c ReservationChange) keptNodes(t *tx, r *model.Reservation) error {
	if err := c.keptWorkers(t, r); err != nil {
		return err
	}
	nodes := c.Nodes
	if len(nodes) != len(r.Nodes) {
		return invalid("%d nodes, and %d disks are kept", len(nodes), len(r.Nodes))
	}
	for i := range nodes {
		n := &r.Nodes[i]
		if nodes[i].Name != n.Name || nodes[i].DiskBytes != n.DiskBytes || r.State != api.StateParked && nodes[i].Location() != n.Location() {
			return invalid("node %s is not the %s whose disk is kept", nodes[i].Name, n.Name)
		}
		n.Resize(&nodes[i])
		if r.State == api.StateBooked {
			n.Host = nodes[i].Host
		}
	}
	return nil
}

func (c ReservationChange) parked(t *tx, r, old *model.Reservation) error {
	if err := c.keptNodes(t, r); err != nil {
		return err
	}
	if keep := r.Spec.ParkFor(); keep != old.Spec.ParkFor() {
		until := r.ParkedAt.Add(keep)
		if !until.After(t.now) || keep > model.ParkMax {
			return invalid("parked until %s: want a time ahead, at most %s after %s", until, model.ParkMax, r.ParkedAt)
		}
		r.ParkedUntil, r.Reprieve = until, model.Reprieve{}
	}
	if err := checkShapes(r.Nodes); err != nil {
		return err
	}
	return t.rebook(r.ID, bookingsOf(r))
}

func (c ReservationChange) running(t *tx, r *model.Reservation) error {
	r.End, r.Grace = c.End.UTC(), c.Grace
	if err := checkEnd(r, t.now); err != nil {
		return err
	}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Until.After(r.End) {
			n.Until, n.ToEnd = r.End, true
		}
	}
	before := len(r.Nodes)
	if r.State == api.StateProvisioning && (len(c.Nodes) != before || len(c.Leave) > 0) {
		// The frontend is ready when as many workers are as its seed says.
		return fmt.Errorf("reservation %q is being provisioned, its workers can be changed when it is ready: %w", r.ID, ErrState)
	}
	if err := c.join(t, r); err != nil {
		return err
	}
	if err := c.leave(t, r); err != nil {
		return err
	}
	if c.Reinstall {
		if err := c.reinstall(t, r); err != nil {
			return err
		}
	}
	if err := t.rebook(r.ID, bookingsOf(r)); err != nil {
		return err
	}
	getsDisks := len(r.Nodes) > before || c.Reinstall
	if getsDisks {
		if err := t.identify(r); err != nil {
			return err
		}
		if err := t.giveVolumes(r, c.Binding.Volumes); err != nil {
			return err
		}
	}
	if getsDisks || t.has(secretsOnChange) && len(c.Binding.Secrets) > 0 {
		r.Secrets = mergeSecrets(r.Secrets, c.Binding.Secrets)
	}
	t.touchAll(r.ID)
	return nil
}

// join appends the nodes that are new.
func (c ReservationChange) join(t *tx, r *model.Reservation) error {
	have := map[string]*model.Node{}
	for i := range r.Nodes {
		have[r.Nodes[i].Name] = &r.Nodes[i]
	}
	for i := range c.Nodes {
		n := c.Nodes[i]
		if o := have[n.Name]; o != nil {
			if !o.SameShape(&n) || o.Appliance != n.Appliance {
				return fmt.Errorf("node %s runs, its shape cannot be changed: %w", n.Name, ErrState)
			}
			o.Limits = n.Limits
			if err := planSize(o, n.NextSize); err != nil {
				return err
			}
			delete(have, n.Name)
			continue
		}
		if n.Role != api.RoleWorker {
			return invalid("node %q cannot join a running cluster", n.Name)
		}
		if r.Recipes[n.Appliance] == "" && c.Recipes[n.Appliance] == "" {
			return invalid("node %s is of appliance %q, which has no recipe", n.Name, n.Appliance)
		}
		n.Reset(t.now)
		n.SetJoining(true)
		if err := t.checkSeat(&n, t.now); err != nil {
			return err
		}
		r.Nodes = append(r.Nodes, n)
	}
	if len(have) > 0 {
		return invalid("%d nodes of the reservation are not named: they can only leave", len(have))
	}
	if err := c.content(t, r); err != nil {
		return err
	}
	return checkShapes(r.Nodes)
}

// leave marks the workers that are to be drained, and takes the mark from those
// that are not to leave any more and have not been stopped yet.
func (c ReservationChange) leave(t *tx, r *model.Reservation) error {
	by, discards := map[string]time.Time{}, map[string]bool{}
	for _, l := range c.Leave {
		if l.By.After(t.now.Add(model.HorizonMax)) {
			return invalid("node %s is to leave by %s: want at most %s from now", l.Node, l.By, model.HorizonMax)
		}
		by[l.Node], discards[l.Node] = l.By.UTC(), l.Discard
	}
	staying := 0
	for i := range r.Nodes {
		n := &r.Nodes[i]
		at, leaves := by[n.Name]
		switch {
		case n.Extra(): // its promised end is its only deadline
			if delete(by, n.Name); leaves {
				t.giveBackWorker(r, n)
			}
		case leaves && n.Role != api.RoleWorker:
			return invalid("node %s is no worker", n.Name)
		case leaves:
			n.BeginLeave(t.index)
			n.SetDiscardsDisk(discards[n.Name])
			n.SetDeadline(at, !at.IsZero() && !at.After(t.now))
			delete(by, n.Name)
		case n.Renews() && i == 0:
		case n.Renews():
			staying++
		case n.LeftIndex != 0:
			return fmt.Errorf("node %s has been stopped to leave: %w", n.Name, ErrState)
		default:
			recalled := n.Leaving && t.has(lateEviction)
			if n.CancelLeave(t.index); recalled {
				n.ForgetMove()
				t.evictLate(r, n)
			}
			if n.Role == api.RoleWorker {
				staying++
			}
		}
	}
	if len(by) > 0 {
		return invalid("%d of the workers that are to leave are not there", len(by))
	}
	if staying == 0 && needsWorker(r.Spec) {
		return invalid("no worker would stay")
	}
	return nil
}

// reinstall forgets all disks: their hosts delete them, and new ones are cloned.
func (c ReservationChange) reinstall(t *tx, r *model.Reservation) error {
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.Leaving || n.Extra() {
			return fmt.Errorf("node %s is leaving, or is an extra worker: %w", n.Name, ErrState)
		}
		if n.Loan != "" {
			return fmt.Errorf("node %s waits for room, so the cluster could not become ready: %w", n.Name, ErrState)
		}
		t.deleteDisk(n.Volume, api.CauseReplaced)
		n.Reprovision(t.now)
	}
	t.setState(r, api.StateProvisioning)
	r.Message, r.ReadyAt = "being installed anew", time.Time{}
	r.Phases, r.Waiting, r.Contest, r.Scaling = firstPhases(t.now), api.Waiting{}, model.Contest{}, model.Scaling{}
	r.ParkedAt, r.ParkedUntil = time.Time{}, time.Time{} // those disks are no more
	return nil
}
