package model

import (
	"slices"
	"strings"
	"time"

	"vcn/api"
)

// Reservation is the contract with its placement.
//
// Until provisioning begins it is a promise: every node has a seat (Host and Storage). The seats
// show that the promise can be kept, and may be changed. Bind adds identifiers, volumes and secrets.
type Reservation struct {
	ID, Name, Project, Owner string
	// CoOwners are the ids of people. The dates and openings of a series have none: those of the series count.
	CoOwners []string `json:",omitempty"`
	State    api.State
	// Outcome is the state after ending: ended, failed, cancelled or parked.
	Outcome    api.State
	Message    string
	Start, End time.Time
	Zone       string        `json:",omitempty"` // of the slot, as it was given
	Grace      time.Duration `json:",omitempty"` // after End until nodes are stopped
	// Provision is when provisioning begins: Start - Lead, or when it was booked if that is later.
	Provision time.Time
	Lead      time.Duration // how long provisioning was expected to take
	// Asap says that the reservation begins as soon as it is ready. Start is the expected
	// time of that, and the reservation may be active before it.
	Asap            bool `json:",omitempty"`
	Created         time.Time
	ReadyAt, Closed time.Time // zero until then
	Bound           bool      // identifiers, volumes and secrets are given
	Series          string    `json:",omitempty"`
	Wait            *Wait     `json:",omitempty"` // while waitlisted
	// Notices are shown in the cluster. Warned counts the warnings before the end that were given.
	Notices []NoticeWork `json:",omitempty"`
	Warned  int          `json:",omitempty"`
	// Kept says that the volumes exist although nothing runs: the reservation is parked, or was
	// parked and is booked again. ParkedAt and ParkedUntil are the times of the last parking, until
	// the disks are made anew. While ParkedAt is set and ReadyAt is not, a failure parks the
	// reservation again.
	Kept                  bool      `json:",omitempty"`
	ParkedAt, ParkedUntil time.Time // zero if never
	// FormerEnd is the latest end of a slot that was cut short by parking. A resume without a length lasts until then.
	FormerEnd time.Time `json:",omitzero"`
	// Reprieve keeps the disks after an outage or a restore, whatever the specification says.
	Reprieve Reprieve `json:",omitzero"`
	// StopAt is the end of the grace. It is set while ending, as long as users may save their work.
	StopAt time.Time `json:",omitzero"`
	// FrontendStops says that the frontend of a cluster that is being parked may stop, because no
	// worker runs any more. Workers write to the frontend's home until they stop.
	FrontendStops bool `json:",omitempty"`
	// Halt is set during a shutdown of the site; see fsm/reservation_halt.go.
	Halt Halt `json:",omitzero"`
	// HomesStay says that the homes are read after the end, so that the nodes stop cleanly. Purge says that the owner
	// wants them gone at once.
	HomesStay, Purge bool `json:",omitempty"`
	// UndeletePeriod is how long its homes stay booked after its other disks, so that they can be taken back. HomesDeleted says
	// that they have become a deleted volume, which has that booking now. See fsm/disk_undelete_period.go.
	UndeletePeriod time.Duration `json:",omitzero"`
	HomesDeleted   bool          `json:",omitzero"`
	// WorkersWait says that the frontend has yet to start. StallAt is when the boot counts as stalled. See fsm/node_boot.go.
	WorkersWait bool      `json:",omitempty"`
	StallAt     time.Time `json:",omitzero"`
	// Rebuilding says that it has lost disks, and is not whole yet; see fsm/node_cmd_rebuild.go.
	Rebuilding bool `json:",omitempty"`
	// NodesGone is set while ending, once no host holds a node any more. Volumes and networks go
	// only then.
	NodesGone bool
	// Freed lists the clean hosts of an ending reservation while others are not clean yet. Nothing is
	// booked on them any more.
	Freed []string
	// ReplacesDisks says that its plain workers do not wait long for a silent store. Those of earlier releases do.
	ReplacesDisks bool `json:",omitzero"`
	// SocketsByMemory says that the memory of its dedicated workers counts for their sockets. Workers of earlier releases
	// may be running, and their scheduler must not be told of other sockets than they have.
	SocketsByMemory bool `json:",omitzero"`
	// Plugs are the data volumes that come or go while it runs; see fsm/disk_hotplug.go.
	Plugs []Plug `json:",omitempty"`
	// Vacated are hosts that nodes have left while nobody knew what they do. A booking with any does not begin.
	Vacated []Vacated `json:",omitempty"`
	// FormerRoom is set while the frontend borrows room.
	FormerRoom FormerRoom `json:",omitzero"`
	// HeldNetwork is set while lost hosts may carry the network that it had before it was parked.
	HeldNetwork *HeldNetwork `json:",omitempty"`
	// EndIndex is the Raft index at which the present stage of ending began. A host counts as clean
	// only after a report that had seen it.
	EndIndex uint64
	Spec     api.Spec
	// HomeVolume is the data volume that atEnd.keepHomes has made of the homes; see fsm/disk_homes.go.
	HomeVolume string `json:",omitempty"`
	VLAN       int
	Subnet     string
	// FormerAddress is the public address that it preferred and did not get; see fsm/network_address.go.
	FormerAddress string `json:",omitempty"`
	Nodes         []Node
	Users         []User
	Codes         []Code                  // of people who have no account yet
	Left          map[string]api.Identity `json:",omitempty"` // whose the removed accounts were, if a list said it
	LeftMembers   map[string]string       `json:",omitempty"` // the same for those of members, by their ids
	Rolls         []string                // resolved, name@version, in order
	Recipes       map[string]string       // appliance to recipe digest
	Rollout       *Rollout                `json:",omitempty"` // while disks have other recipes
	Secrets       map[string][]byte       // rolls.Secrets; once it has ended, the frontend's host key alone
	Conditions    []api.Condition
	Phases        []api.Phase
	// Periods are the times in which the reservation ran, oldest first.
	Periods []Period
	// Waiting says why a job gets no extra workers; see fsm/node_autoscaling.go. Idle is set while nobody uses the cluster; see fsm/reservation_idle.go.
	Waiting api.Waiting `json:",omitzero"`
	Idle    api.Idle    `json:",omitzero"`
	Run     Run         `json:",omitzero"`
	Contest Contest     `json:",omitzero"`
	Scaling Scaling     `json:",omitzero"`
	// Patching is zero unless it runs.
	Patching Patching `json:",omitzero"`
	// Opens is the course of an opening, and ByStaff says that a teacher has asked for it. Access and LingersUntil
	// are of dates. See fsm/reservation_course.go.
	Opens        string    `json:",omitempty"`
	ByStaff      bool      `json:",omitzero"`
	Access       Access    `json:",omitzero"`
	LingersUntil time.Time `json:",omitzero"`
	// Trimmed says that this cancelled reservation no longer has its accounts and workers; see fsm/reservation_trim.go.
	Trimmed bool `json:",omitzero"`
	// Files is set if it is access to files; see fsm/reservation_files.go.
	Files FileAccess `json:",omitzero"`
	// WorkersOwed is until when the workers are refunded because vcn owes the frontend.
	WorkersOwed time.Time `json:",omitzero"`
	// Metered is up to when the ledger has what was booked. It is zero while the ledger has nothing of it.
	Metered time.Time `json:",omitzero"`
	// Modified is the Raft index of the last change to this record.
	Modified uint64
}

// Live is true until the reservation has reached ended, failed or cancelled.
// A live reservation holds its name, and its share of hosts.
func (r *Reservation) Live() bool {
	switch r.State {
	case api.StateEnded, api.StateFailed, api.StateCancelled:
		return false
	}
	return true
}

// Placed is true while hosts have, or may have, something of it.
func (r *Reservation) Placed() bool { return r.Running() || r.State == api.StateEnding || r.Kept }

// Running is true while its nodes are to run.
func (r *Reservation) Running() bool {
	switch r.State {
	case api.StateProvisioning, api.StateReady, api.StateActive:
		return true
	}
	return false
}

// Awaits reports whether the cluster waits for a node's boot.
func (r *Reservation) Awaits(n *Node) bool {
	return !n.Leaving && (r.State == api.StateProvisioning || n.Joining || n.Renewed && n.Role == api.RoleWorker)
}

// WorkersReady reports whether all nodes beside the frontend are ready that the cluster needs.
func (r *Reservation) WorkersReady() bool {
	ready, late := 0, 0
	for i := 1; i < len(r.Nodes); i++ {
		switch n := &r.Nodes[i]; {
		case n.Leaving:
		case !(api.WorkerGroup{Appliance: n.Appliance}).RunsJobs():
			if n.State != NodeReady {
				return false
			}
		case n.State == NodeReady:
			ready++
		default:
			late++
		}
	}
	return late == 0 || r.Spec.MinWorkers > 0 && ready >= r.Spec.MinWorkers
}

// Due returns when a cluster that is not ready was promised to be usable.
func (r *Reservation) Due() time.Time {
	if done := r.Provision.Add(r.Lead); done.After(r.Start) {
		return done
	}
	return r.Start
}

// Expected returns when a cluster that is not ready should be usable. Once it is due, the workers that are missing
// are expected at the pace of those that are ready, and at most after as long again as it has taken.
func (r *Reservation) Expected(now time.Time) time.Time {
	if due := r.Due(); !due.Before(now) || r.State != api.StateProvisioning {
		return due
	}
	ready := 0
	for i := range r.Nodes {
		if r.Nodes[i].State == NodeReady {
			ready++
		}
	}
	left := min(float64(len(r.Nodes)-ready)/float64(ready+1), 1) * float64(now.Sub(r.Provision))
	return now.Add(time.Duration(left) + time.Minute).Truncate(time.Minute)
}

// LeaveBehind lets the workers that a cluster has not waited for join it later. It returns their number.
func (r *Reservation) LeaveBehind() (late int) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.State != NodeReady && !n.Leaving {
			n.SetJoining(true)
			late++
		}
	}
	return late
}

// ForgetBoot is for a cluster whose nodes do not run any more.
func (r *Reservation) ForgetBoot() {
	r.WorkersWait, r.StallAt = false, time.Time{}
	for i := range r.Nodes {
		r.Nodes[i].SetStalls(0)
	}
}

// Vacate notes that a node has left a host of which nobody knows what it does.
func (r *Reservation) Vacate(host string, index uint64) {
	r.Vacated = slices.DeleteFunc(slices.Clone(r.Vacated), func(v Vacated) bool { return v.Host == host })
	r.Vacated = append(r.Vacated, Vacated{host, index})
}

// LeasedVLAN returns the VLAN that the cluster uses or holds, or 0.
func (r *Reservation) LeasedVLAN() int {
	if r.HeldNetwork != nil {
		return r.HeldNetwork.VLAN
	}
	return r.VLAN
}

// HasExtras reports whether the cluster has extra workers, also such that are leaving.
func (r *Reservation) HasExtras() bool { return hasExtras(r.Nodes) }

// Group returns the worker group with this name.
func (r *Reservation) Group(name string) (api.WorkerGroup, bool) {
	i := slices.IndexFunc(r.Spec.Workers, func(g api.WorkerGroup) bool { return g.Name == name })
	if i < 0 {
		return api.WorkerGroup{}, false
	}
	return r.Spec.Workers[i], true
}

// GrowsFrom reports whether extra workers of the cluster would be made of an image.
func (r *Reservation) GrowsFrom(recipe string) bool {
	return slices.ContainsFunc(r.Spec.Workers, func(g api.WorkerGroup) bool { return g.UpTo > 0 && r.Recipes[g.Appliance] == recipe })
}

// ExtraShare returns what the extra workers among some nodes of the cluster hold of its project's quota.
func (r *Reservation) ExtraShare(nodes []Node) (s Share) {
	for end, nodes := range ByEnd(nodes, r.End) {
		nodes = slices.DeleteFunc(nodes, func(n Node) bool { return n.LeftIndex != 0 })
		if len(nodes) > 0 && end.After(r.Start) {
			s = s.Plus(shareOf(nodes, r.Start, end))
		}
	}
	return s
}

// KeepsScratch reports whether a node's disk has a part of /scratch.
func (r *Reservation) KeepsScratch(n *Node) bool {
	if !slices.ContainsFunc(r.Rolls, func(id string) bool { return strings.HasPrefix(id, api.ScratchGroup+"@") }) {
		return false
	}
	if r.Spec.ScratchSpace() != nil {
		return n.Appliance == api.DataAppliance
	}
	return n.Role == api.RoleWorker && n.Appliance != api.LoginAppliance
}

// Installs reports whether workers of an appliance install themselves from the frontend.
func (r *Reservation) Installs(appliance string) bool {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Role == api.RoleWorker && n.Netboot && n.Appliance == appliance {
			return true
		}
	}
	return false
}

// Relieved is true of a worker that leaves once those that join its group are ready.
func (r *Reservation) Relieved(n *Node) bool {
	return n.LeaveDue || n.Extra() || !slices.ContainsFunc(r.Nodes, func(o Node) bool { return o.Joining && !o.Leaving && !o.Extra() && o.Group == n.Group })
}

// DisksOn returns the nodes whose disks are on a host, and are not about to be deleted.
func (r *Reservation) DisksOn(host string) (nodes []*Node) {
	if !r.Placed() || r.State == api.StateEnding && r.Outcome != api.StateParked {
		return nil
	}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Location().On(host) && n.Volume != "" {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// DisksUntil returns how long the disks of a reservation are kept at most.
func (r *Reservation) DisksUntil() time.Time {
	if r.State == api.StateParked {
		return r.ParkedUntil
	}
	return StorageUntil(r).Add(-Turnaround)
}

// DiskBookedUntil returns until when a store must have capacity for a node's disks. Homes are booked for their undelete period, too.
func (r *Reservation) DiskBookedUntil(n *Node) time.Time {
	until := r.DisksUntil().Add(Turnaround)
	if n.HomeBytes > 0 {
		return until.Add(r.UndeletePeriod)
	}
	return until
}

// InGrace reports whether the slot is over and the nodes still run. That time is booked, too: else a slot of
// a minute with a grace of an hour would get around every budget.
func (r *Reservation) InGrace() bool { return r.State == api.StateEnding && !r.StopAt.IsZero() }

// Lacks says what a booked reservation cannot have now, or returns "".
func (r *Reservation) Lacks() string {
	for _, c := range r.Conditions {
		if c.Type == CondMissing {
			return c.Message
		}
	}
	return ""
}

// KeepsDisks reports whether a reservation has disks that are not about to be deleted.
func (r *Reservation) KeepsDisks() bool {
	return r.Live() && r.Placed() && (r.State != api.StateEnding || r.Outcome == api.StateParked)
}

// Wait describes the slot for which a waitlisted reservation waits: it is of Length and starts within
// [Earliest, Latest].
type Wait struct {
	Earliest, Latest time.Time
	Length           time.Duration
	Passed           int    // number of later reservations that were booked before it
	Message          string // names the resource that is short
}

// Series is the common part of the reservations of one recurrence rule.
type Series struct {
	ID, Name, Project, Owner string
	CoOwners                 []string `json:",omitempty"` // ids of people
	Spec                     api.Spec // with its slot, rule and exceptions; the accounts are in its reservations
	Created                  time.Time
	// Ceiling is set while an earlier occurrence has taken the place of the last one; see fsm/series_ceiling.go.
	Ceiling *Ceiling `json:",omitempty"`
}

// Ceiling is the access that an added occurrence of a series gets. Its fields are those of [api.Spec].
type Ceiling struct {
	From                     string            // name of the occurrence that was the last
	Users                    []api.User        `json:",omitempty"`
	AllMembers               bool              `json:",omitzero"`
	Reach, ReachFrom, Expose []string          `json:",omitempty"`
	Volumes                  []api.VolumeMount `json:",omitempty"`
}

// Hold keeps the capacity of offers until one is taken or it expires. The offers
// answer one question, so only one can be taken, and each host holds the
// largest of them at any instant, not their sum.
type Hold struct {
	ID, Project, Owner string
	Requested          // the question; as long as the hold exists, it answers the same question again
	Created, Expires   time.Time
	Offers             []HeldOffer
	Reasons            []string // why the request does not fit as it is
	// Approval says that it is a request for approval, and Seatless that it books no hosts; see fsm/project_approval.go.
	Approval, Seatless bool `json:",omitempty"`
	// UndeletePeriod is that of the reservations which its offers would become.
	UndeletePeriod time.Duration `json:",omitzero"`
}

// HeldOffer is one of the alternatives.
type HeldOffer struct {
	ID    string
	Offer api.Offer
	Spec  api.Spec
	Parts []Promise
}

// Promise is one slot with seats for its nodes.
type Promise struct {
	Start, End, Provision time.Time
	Lead, Grace           time.Duration
	Nodes                 []Node
}

// Vacated is a host that a node has left, at a Raft index. Until the host has reported since, it may hold
// something of the cluster that nobody knows of, and the cluster has a booking of nothing there.
type Vacated struct {
	Host  string
	Index uint64
}

// HeldNetwork is the identifiers that a parked cluster has not given back; see fsm/network_held.go.
type HeldNetwork struct {
	VLAN             int
	Subnet, PublicIP string
	From, Until      time.Time // of their booking
	Hosts            []string  // whose reports are awaited
	Index            uint64    // Raft index that these reports must have seen
}

// Requested says which request a command answers, so that one that comes again,
// also to another leader, is not carried out twice.
type Requested struct {
	Key         string // idempotency key, unique per project; empty: none
	RequestHash []byte // of the request, to tell a reused key
}

// HeldUntil returns the end of the time for which nodes hold their hosts.
func HeldUntil(r *Reservation) time.Time { return r.End.Add(r.Grace + Turnaround) }

// StorageUntil returns the end of the time for which volumes are held. It includes the parking
// after the slot.
func StorageUntil(r *Reservation) time.Time {
	until := HeldUntil(r)
	if Parks(r) {
		until = until.Add(r.Spec.ParkFor())
	}
	if r.Reprieved() {
		until = r.Reprieve.Until.Add(Turnaround)
	}
	if again := r.ParkedUntil.Add(Turnaround); (r.Kept || Resumed(r)) && again.After(until) {
		until = again
	}
	return until
}

// Resumed reports whether the reservation comes back from being parked and has not been ready
// since. A failure until then must not cost its owner the disks.
func Resumed(r *Reservation) bool { return !r.ParkedAt.IsZero() && r.ReadyAt.IsZero() }

// Parks reports whether the volumes are kept at the end.
func Parks(r *Reservation) bool {
	if r.State == api.StateEnding {
		return r.Outcome == api.StateParked
	}
	return r.Spec.AtEnd != nil && r.Spec.AtEnd.Action == api.EndPark
}

// Rollout is set while nodes of a cluster are outdated.
type Rollout struct {
	// FrontendFirst says that the workers need something that the frontend's rolls lack.
	FrontendFirst bool `json:",omitempty"`
	// FrontendStays says why the frontend cannot get a new disk. It is empty if it can.
	FrontendStays string        `json:",omitempty"`
	Patience      time.Duration `json:",omitempty"` // for the jobs of a worker, from its turn on; zero: for ever
	// SparesScratch says that the cluster has files in /scratch. The rollout then skips a node whose files no other
	// can take, and Patience does not apply to nodes with such files.
	SparesScratch bool `json:",omitempty"`
	// Discard names the workers whose old disks the owner consents to lose; see Node.DiscardsDisk.
	Discard []string `json:",omitempty"`
	// Served has the image of each appliance that the frontend serves since it got its new disk; see fsm/assignment_netboot.go.
	Served map[string]string `json:",omitempty"`
	Told   string            `json:",omitempty"` // the state of the last event
}

const (
	CondDegraded = "degraded"
	CondMissing  = "missing_resources"
	CondChanged  = "resources_changed"
)
