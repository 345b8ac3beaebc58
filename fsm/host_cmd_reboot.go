package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// RebootsPlan begins a plan of reboots, in place of one that is over.
type RebootsPlan struct {
	Hosts    []PlannedReboot
	Deadline time.Time
	Disks    api.RebootDisks
	By       string
	model.RebootTimes
}

// PlannedReboot is one host of a RebootsPlan.
type PlannedReboot struct {
	Host, ID  string
	Turn      model.RebootTurn
	Announced []model.NodeName `json:",omitempty"` // the nodes that restart then
}

// RebootStep takes the reboot of a host to another state, or lets it wait for another turn.
type RebootStep struct {
	Host    string
	Index   uint64 // Reboot.Index that the step was decided on
	To      api.RebootState
	Turn    model.RebootTurn // for waiting and draining
	Message string           // for done and failed
	// Announced is for waiting: the nodes that restart at Turn. Staying is HostDrain.Staying, for draining.
	Announced, Staying []model.NodeName `json:",omitempty"`
}

// RebootStopNodes evicts the nodes that cannot leave a draining host. They shut down as for a restart elsewhere, and
// start again when the drain ends.
type RebootStopNodes struct {
	Host  string
	Index uint64 // see RebootStep
}

// RebootsCancel cancels the reboots that have not been ordered, and dismisses a failure.
type RebootsCancel struct{ By string }

var (
	_ = register[RebootsPlan](TypeRebootsPlan)
	_ = register[RebootStep](TypeRebootStep)
	_ = register[RebootStopNodes](TypeRebootStopNodes)
	_ = register[RebootsCancel](TypeRebootsCancel)
)

// rebootSteps lists the states that may follow each one.
var rebootSteps = map[api.RebootState][]api.RebootState{
	api.RebootWaiting:   {api.RebootDraining, api.RebootWaiting, api.RebootFailed},
	api.RebootDraining:  {api.RebootRebooting, api.RebootWaiting, api.RebootFailed},
	api.RebootRebooting: {api.RebootChecking, api.RebootFailed},
	api.RebootChecking:  {api.RebootDone, api.RebootFailed},
}

func (c RebootsPlan) apply(t *tx) error {
	if len(c.Hosts) == 0 || c.Disks != api.RebootDisksMove && c.Disks != api.RebootDisksPause {
		return invalid("reboots of %d hosts with disks %q: want a host, and move or pause", len(c.Hosts), c.Disks)
	}
	for _, h := range t.RebootHosts() {
		if h.Reboot.State.Pending() {
			return fmt.Errorf("host %s is %s in an earlier plan of reboots: %w", h.Name, h.Reboot.State, ErrState)
		}
		h.Reboot = nil
		t.put(tabHosts, &h)
	}
	var names []string
	for _, planned := range c.Hosts {
		h, err := t.member(planned.Host)
		if err != nil {
			return err
		}
		if h.Shared || h.Reboot != nil || !validID(planned.ID) {
			return invalid("reboot %q of host %s: want an id, and each machine once", planned.ID, h.Name)
		}
		if err := t.checkRebootTurn(planned.Turn); err != nil {
			return err
		}
		names = append(names, h.Name)
		t.storeReboot(new(*h), model.Reboot{ID: planned.ID, By: clip(c.By), Deadline: c.Deadline.UTC(), Disks: c.Disks, Turn: planned.Turn,
			RebootTimes: c.RebootTimes, Announced: planned.Announced, State: api.RebootWaiting})
	}
	t.emit("", "", event.RebootsPlanned{Hosts: clip(hostlist.Fold(names)), By: actorOf(c.By)})
	return nil
}

func (t *tx) checkRebootTurn(turn model.RebootTurn) error {
	if !turn.End.After(later(turn.Start, t.now)) || turn.End.After(t.now.Add(model.HorizonMax)) {
		return invalid("reboot from %s to %s: want times ahead in order", turn.Start, turn.End)
	}
	return nil
}

// rebootingHost returns a copy of a host whose reboot has made no step since an index.
func (t *tx) rebootingHost(id string, index uint64) (*model.Host, error) {
	h, err := t.member(id)
	if err != nil {
		return nil, err
	}
	if h.Reboot == nil || h.Reboot.Index != index {
		return nil, fmt.Errorf("the reboot of host %s: %w", h.Name, ErrChanged)
	}
	return new(*h), nil
}

func (c RebootStep) apply(t *tx) error {
	h, err := t.rebootingHost(c.Host, c.Index)
	if err != nil {
		return err
	}
	if !slices.Contains(rebootSteps[h.Reboot.State], c.To) {
		return fmt.Errorf("the reboot of host %s is %s, and cannot become %q: %w", h.Name, h.Reboot.State, c.To, ErrState)
	}
	switch c.To {
	case api.RebootWaiting:
		return t.postponeReboot(h, c.Turn, c.Announced)
	case api.RebootDraining:
		return t.drainForReboot(h, c.Turn, c.Staying)
	case api.RebootRebooting:
		return t.orderReboot(h)
	case api.RebootChecking:
		return t.beginRebootCheck(h)
	case api.RebootDone:
		t.emit("", h.ID, event.RebootDone{Host: h.Name, Result: api.Stored(clip(c.Message))})
		t.endReboot(*h, api.RebootDone, c.Message)
	default:
		t.failReboot(*h, c.Message)
	}
	return nil
}

func (t *tx) postponeReboot(h *model.Host, turn model.RebootTurn, announced []model.NodeName) error {
	if err := t.checkRebootTurn(turn); err != nil {
		return err
	}
	reboot := *h.Reboot
	reboot.State, reboot.Turn, reboot.Announced = api.RebootWaiting, turn, announced
	t.emit("", h.ID, event.RebootPostponed{Host: h.Name, Until: turn.Start.UTC()})
	t.returnToService(h, reboot)
	return nil
}

func (t *tx) drainForReboot(h *model.Host, turn model.RebootTurn, staying []model.NodeName) error {
	if err := t.checkRebootTurn(turn); err != nil {
		return err
	}
	for _, other := range t.RebootHosts() {
		if other.Reboot.State.UnderWay() {
			return fmt.Errorf("host %s is %s: %w", other.Name, other.Reboot.State, ErrChanged)
		}
	}
	if len(h.Reboot.Announced) > 0 && turn.Restarts && t.now.Before(h.Reboot.Turn.Start) {
		return fmt.Errorf("the restarts on host %s are announced for %s: %w", h.Name, h.Reboot.Turn.Start.Format(time.RFC3339), ErrChanged)
	}
	reboot := *h.Reboot
	reboot.State, reboot.Turn = api.RebootDraining, turn
	drain := HostDrain{Host: h.ID, Reason: model.RebootReason, By: reboot.By, Maintenance: reboot.ID, Staying: staying}
	shareSingleCordon(h, &reboot, &drain)
	t.storeReboot(h, reboot)
	if err := drain.apply(t); err != nil {
		return err
	}
	if reboot.Disks == api.RebootDisksPause {
		t.announcePause(h)
	}
	return nil
}

// announcePause tells the clusters whose nodes on other hosts use disks of a host.
func (t *tx) announcePause(h *model.Host) {
	var clusters []*model.Reservation
	for r, n := range t.NodesUsing(h.ID) {
		if n.Host != h.ID && r.Running() {
			clusters = append(clusters, r)
		}
	}
	for _, r := range slices.Compact(clusters) {
		t.announceReboot(clone(r), h, event.RebootPausesNodes{Cluster: r.Name},
			"nodes will stand still for some minutes and then go on, because the host of their disks reboots")
	}
}

// announceReboot records an event for the owner of a cluster and a notice for its users, and saves the cluster.
func (t *tx) announceReboot(r *model.Reservation, h *model.Host, e event.Event, notice string) {
	t.emit(r.ID, h.ID, e)
	t.notice(r, r.Name+": "+notice)
	t.save(r)
}

func (t *tx) orderReboot(h *model.Host) error {
	if why := t.WhyNotEmpty(h); why != "" {
		return fmt.Errorf("host %s is not empty: %s: %w", h.Name, why, ErrChanged)
	}
	if !h.MustBeEmpty() || h.Status != model.HostAlive || h.Boot.ID == "" {
		return fmt.Errorf("host %s is not drained, or cannot take an order: %w", h.Name, ErrChanged)
	}
	reboot := *h.Reboot
	reboot.State = api.RebootRebooting
	reboot.BootID, reboot.Accel, reboot.Devices = h.Boot.ID, h.Accel, h.Pools()
	t.emit("", h.ID, event.RebootOrdered{Host: h.Name})
	t.storeReboot(h, reboot)
	return nil
}

func (t *tx) beginRebootCheck(h *model.Host) error {
	reboot := *h.Reboot
	if h.Boot.ID == reboot.BootID {
		return fmt.Errorf("host %s has not rebooted: %w", h.Name, ErrChanged)
	}
	reboot.State = api.RebootChecking
	t.storeReboot(h, reboot)
	return nil
}

func (c RebootStopNodes) apply(t *tx) error {
	h, err := t.rebootingHost(c.Host, c.Index)
	if err != nil {
		return err
	}
	if h.Reboot.State != api.RebootDraining || !h.Reboot.Turn.Restarts || !h.MustBeEmpty() {
		return fmt.Errorf("the reboot of host %s may stop no node: %w", h.Name, ErrChanged)
	}
	for _, id := range t.ownersOn(h.ID) {
		if r, err := t.reservation(id); err == nil && r.Running() {
			t.stopForReboot(clone(r), h)
		}
	}
	return nil
}

func (t *tx) stopForReboot(r *model.Reservation, h *model.Host) {
	var names []string
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Host == h.ID && MayStopForReboot(n) && h.Reboot.MayStop(r.NameOf(n)) {
			n.BeginColdEviction(t.index)
			names = append(names, n.Name)
		}
	}
	if len(names) == 0 {
		return
	}
	t.touchAll(r.ID)
	t.announceReboot(r, h, event.RebootStopsNodes{Cluster: r.Name, Nodes: clip(hostlist.Fold(names))},
		"these nodes are off while their host reboots, workers when no job runs on them: "+nodeList(names))
	t.settle(r.ID)
}

// MayStopForReboot reports whether RebootStopNodes would evict a node of its host.
func MayStopForReboot(n *model.Node) bool {
	return !n.Evict && n.Migration == nil && n.Admits(model.OpEvict)
}

func (c RebootsCancel) apply(t *tx) error {
	t.cancelReboots(by("called off", c.By), event.RebootsCancelled{Cause: event.RebootCancelRequested, By: actorOf(c.By)},
		api.RebootWaiting, api.RebootDraining, api.RebootFailed)
	return nil
}
